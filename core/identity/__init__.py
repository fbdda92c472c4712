"""The types that identify a user, and the ways to authenticate one. Only surfaces authenticate users.

`core.principal` defines the types. `people` maps every alias to one canonical person. `oidc`, `tokens` and
`certificates` verify presented credentials. `directory` reads groups from a source that tokens cannot
influence.
"""

from interlock.core.principal import Principal, PrincipalKind, local_principal

__all__ = ["Principal", "PrincipalKind", "local_principal"]
