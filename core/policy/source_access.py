"""The rule for reading a source, in a form that a process without the source can check."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from pydantic import ConfigDict, with_config

from interlock.core.authorization import AuthzRequest, Policy, authorize
from interlock.core.identity import Principal
from interlock.core.policy.groups import is_among_readers

KNOWLEDGE_TOOL = "knowledge"


@with_config(ConfigDict(strict=False))  # it is read from JSON inside the strict arguments of a draft
@dataclass(frozen=True, order=True)
class SourceFiles:
    """The files of a repository that one source shares.

    `folder` is the source's folder in the repository. `clone` is the repository's folder in a source that holds
    several. The patterns match paths in the source.
    """

    folder: str = ""
    clone: str = ""
    include: tuple[str, ...] = ()
    exclude: tuple[str, ...] = ()


@dataclass(frozen=True, order=True)
class SourceAccess:
    """A source's name in policies, and the groups of its `readers` setting."""

    label: str
    readers: tuple[str, ...]
    files: tuple[SourceFiles, ...] = ()
    tool: str = KNOWLEDGE_TOOL
    """The tool for which the policy is asked."""

    def allows_reader(self, policy: Policy, principal: Principal) -> bool:
        """Return whether both the groups and the policy admit the principal. A policy that fails does not."""
        if not is_among_readers(policy, principal, self.readers):
            return False
        request = AuthzRequest(self.tool, self.label, kind="Source", source=self.label)
        return authorize(policy, principal, request).allowed


SourcesByRepository = Mapping[str, Sequence[SourceAccess]]
