"""Decides whether a principal may perform an action on a resource.

Anything other than an explicit allow is a refusal that names its rule.

`core.authorization` defines the request types and the default policy. `bundle` reads a team's own policies, and
`cedar` evaluates them. `widening` and `activation` ensure that one person alone cannot widen permissions.
`egress` decides which data may be sent to a model, and `budgets` limits how much.
"""

from interlock.core.authorization import (
    Act,
    AuthzDecision,
    AuthzRequest,
    LocalReadPolicy,
    Policy,
    ResourceKind,
    authorize,
    check,
    enforce,
    refusal,
)

__all__ = [
    "Act",
    "AuthzDecision",
    "AuthzRequest",
    "LocalReadPolicy",
    "Policy",
    "ResourceKind",
    "authorize",
    "check",
    "enforce",
    "refusal",
]
