"""Reads the whole objects or files of a proposal, what they refer to, and what names them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import islice
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.changes.advice.session import AdviceSession
from interlock.approvals.record.request_phrases import unwrap_pull_request_action
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.clusters.objects import KubeObject, ObjectRef, get_scale_target
from interlock.core.clusters.pod_template import get_pod_spec, list_pod_spec_references
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.core.formats.json_view import JsonView
from interlock.tools.iac.drafts.editing.repository import iter_draft_repositories
from interlock.tools.iac.repositories.iac_read import ReadReport
from interlock.tools.knowledge.library import KnowledgeBase

if TYPE_CHECKING:
    from interlock.approvals.record.changes import Change

_MAX_READS = 12
_Read = Callable[[str, Mapping[str, JsonValue]], Evidence]


def read_surroundings(change: Change, session: AdviceSession) -> dict[str, Evidence]:
    """Return the evidence by its title, and tell the session what is left out."""
    entries = _iter_objects(change, session.read_evidence)
    if change.card and change.card.preview:
        paths = [file.path for file in change.card.preview.files if file.operation != "add"]
        entries = _iter_files(JsonView(change.args).get_text("draft", "repository"), paths, session)
    first_entries = list(islice(entries, _MAX_READS))
    if len(first_entries) == _MAX_READS:
        session.unread.append(f"possibly the objects or files after the first {_MAX_READS}")
    return dict(first_entries)


def _iter_files(address: str, paths: Sequence[str], session: AdviceSession) -> Iterator[tuple[str, Evidence]]:
    repositories = iter_draft_repositories(session.tool_runner.get_backend(KnowledgeBase))
    names = [repository.name for repository in repositories if repository.find_address() == address]
    if not names:
        session.unread.append("the rest of the repository, which the requester has not connected")
    for path in paths if names else ():
        try:
            evidence = session.read_evidence("iac_read", {"paths": [f"{names[0]}/{path}"]})
        except InterlockError:
            session.unread.append(f"the rest of {path}")
            continue
        if any(file.end < file.total_lines for file in evidence.parse_data(ReadReport).files):
            session.unread.append(f"possibly the end of {path}")
        yield path, evidence


def _iter_objects(change: Change, read_evidence: _Read) -> Iterator[tuple[str, Evidence]]:
    targets = list(dict.fromkeys(_iter_targets(change)))
    refs = list(targets)
    for ref in refs:  # the list grows by the references of each object
        with suppress(InterlockError):
            args = {"kind": ref.kind, "namespace": ref.namespace, "name": ref.name}
            evidence = read_evidence("kubernetes_get", args)
            yield evidence.subject, evidence
            refs += [new_ref for new_ref in _list_references(evidence) if new_ref not in refs]
    for target in targets:
        with suppress(InterlockError):
            if target.kind == "configmaps":
                args = {"kind": "configmap", "namespace": target.namespace, "name": target.name}
                yield f"What uses {target.name}", read_evidence("kubernetes_uses", args)


def _iter_targets(change: Change) -> Iterator[ObjectRef]:
    for step in list_request_steps(change.action, change.args):
        action_name, args = unwrap_pull_request_action(*step)
        with suppress(InterlockError):
            action = find_action(action_name)
            target = action.resolve_target(action.parse_args({"cluster": change.cluster, **args.raw}))
            yield ObjectRef(target.kind, target.namespace, target.name)


def _list_references(evidence: Evidence) -> list[ObjectRef]:
    """Leave out Secrets and service accounts, which show little and which few people may read."""
    document = KubeObject(evidence.data if isinstance(evidence.data, dict) else {})
    references = list_pod_spec_references(get_pod_spec(document) or document.get_child("spec"))
    refs = [ObjectRef(reference.kind, document.namespace, reference.name) for reference in references]
    refs.append(get_scale_target(document))
    return [ref for ref in dict.fromkeys(refs) if ref.name and ref.kind not in ("Secret", "ServiceAccount")]
