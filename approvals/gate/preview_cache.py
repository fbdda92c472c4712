"""Lets the checks of one proposal share their reads, dry runs and access reviews.

A change of many objects would otherwise ask the same several times. The executor never uses this: it asks anew.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import cast

from interlock.approvals.clusters.access_review import Access, AccessReviewer
from interlock.approvals.contract.errors import Conflict
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.gate.connector import ClusterConnection
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import Forbidden, InterlockError, NotFound, NotServed

_CACHED_METHODS = ("get", "list_objects", "list_metadata", "patch")


def cache_connection(connection: ClusterConnection) -> ClusterConnection:
    """Return a connection that asks each question once. Use it for one proposal only."""
    answers: dict[str, object] = {}
    reader = cast("ClusterReads", _CachedClient(connection.context.cluster, answers))
    previewer = connection.previewer and cast("Previewer", _CachedClient(connection.previewer, answers))
    relations = (
        connection.build_relations(reader) if connection.build_relations else connection.context.relations
    )
    return replace(
        connection,
        context=replace(connection.context, cluster_reader=reader, relations=relations),
        previewer=previewer,
        access_reviewer=_CachedAccessReviewer(connection.access_reviewer),
    )


class _CachedClient:
    def __init__(self, client: object, answers: dict[str, object]) -> None:
        self._client = client
        self._answers = answers

    def __getattr__(self, name: str) -> object:
        attribute = getattr(self._client, name)
        if name not in _CACHED_METHODS:
            return attribute
        return lambda *args, **options: self._call_once(
            repr((name, args, options)), lambda: attribute(*args, **options)
        )

    def _call_once(self, key: str, call: Callable[[], object]) -> object:
        if key not in self._answers:
            try:
                self._answers[key] = call()
            except Conflict:
                self._answers.clear()  # The next attempt must read the object's new version.
                raise
            except (NotFound, NotServed, Forbidden) as error:
                self._answers[key] = error
        answer = self._answers[key]
        if isinstance(answer, InterlockError):
            raise answer
        return answer


class _CachedAccessReviewer:
    def __init__(self, reviewer: AccessReviewer) -> None:
        self._reviewer = reviewer
        self._granted: set[tuple[str, tuple[str, ...], Access]] = set()

    def require_access(self, requester: str, groups: Sequence[str], permissions: Sequence[Access]) -> None:
        questions = dict.fromkeys((requester, tuple(groups), access) for access in permissions)
        new_permissions = [question[2] for question in questions if question not in self._granted]
        self._reviewer.require_access(requester, groups, new_permissions)
        self._granted.update(questions)
