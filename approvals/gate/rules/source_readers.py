"""Keeps a draft or a declared request from those who may not read its repository or its source.

The approvals service has no sources. The chat side therefore stores their access rules with the
request, outside the arguments, where the requester cannot choose them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import NoReturn

from interlock.approvals.tasks.requests.bound_request import SeenTarget
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.identity import Principal
from interlock.core.policy import Policy
from interlock.core.policy.source_access import KNOWLEDGE_TOOL, SourceAccess

SourceFinder = Callable[[str], tuple[SourceAccess, ...]]
"""Returns the sources that guard the repository at a clone address."""
RuleFinder = Callable[[SourceAccess], SourceAccess]
"""Returns the rule that a card's source has now, or the card's own rule if this process does not know the source."""
TargetReader = Callable[[Principal, str, Mapping[str, object]], tuple[SeenTarget, SourceAccess] | None]
"""Reads the target of the task with this name and these parameters. Returns None unless it is a declared request."""


def require_source_reader(policy: Policy, principal: Principal, sources: Iterable[SourceAccess]) -> None:
    """Raise PolicyDenied unless the principal may read every source."""
    for source in sources:
        if source.allows_reader(policy, principal):
            continue
        if source.tool != KNOWLEDGE_TOOL:
            raise PolicyDenied(
                f"you may not read {source.label}, which holds the request's target",
                rule="source-readers",
                hint="the policy and the source's `readers` decide who may",
            )
        raise PolicyDenied(
            "this change shows a repository that you may not read in full",
            rule="repository-readers",
            hint="the policy and `readers` in knowledge.sources decide who may",
        )


def refuse_source_lookup(clone_url: str) -> NoReturn:
    """Stand in for the `SourceFinder` in a service without knowledge sources."""
    raise BadInput(
        "this service does not know who may read the repository", hint="request it from the chat's service"
    )
