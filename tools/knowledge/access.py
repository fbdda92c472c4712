"""Decides which principals may see which knowledge sources.

Threat: one team finds or reads another team's page through search, code questions or a guessed path.

Mechanism: every tool gets the library filtered for the requester. The requester needs permission from the
policy, one of the source's reader groups if it has any, and one of the groups that the pages are restricted
to in their original system if there are any.

Guarantee: a hidden source is not searched, read or named. The number of hidden sources is reported.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from interlock.core.policy import Policy
from interlock.core.policy.groups import is_among_readers
from interlock.core.policy.source_access import SourceAccess

if TYPE_CHECKING:
    from interlock.core.identity import Principal
    from interlock.tools.knowledge.folders import KnowledgeSource

MayRead = Callable[["KnowledgeSource"], bool]


def build_source_access_predicate(policy: Policy, principal: Principal) -> MayRead:
    """Return a function that says whether `principal` may see a source.

    The function returns False if the policy fails.
    """

    def can_read_source(source: KnowledgeSource) -> bool:
        if source.audience and not is_among_readers(policy, principal, source.audience):
            return False
        return SourceAccess(source.label, source.readers).allows_reader(policy, principal)

    return can_read_source
