"""The emergency halt.

It stops all changes and all data sent to models, because the person who halts does not yet know what is
wrong.

A halt is a database row that anyone may add and only the approvals side may lift. Fail closed: while the halt
state cannot be read from the store, nothing is sent and nothing is changed.
"""

from __future__ import annotations

from sqlalchemy import Connection, func, insert, select, update

from interlock.core.authorization import AuthzDecision, AuthzRequest, Policy
from interlock.core.identity import Principal
from interlock.core.policy.groups import list_own_namespaces, resolve_groups
from interlock.core.store import Store
from interlock.core.store.tables import halt

DEFAULT_HALT_REASON = "no reason is given"
HALT_RULE = "halt"
"""The rule name in refusals that a halt causes."""
_SELECT_ACTIVE_HALT = (
    select(halt.c.reason).where(halt.c.lifted_at.is_(None)).order_by(halt.c.id.desc()).limit(1)
)


class HaltedPolicy:
    """Wraps a policy and refuses everything except reads while a halt is active."""

    def __init__(self, policy: Policy, store: Store) -> None:
        self._policy = policy
        self._store = store
        self.read_rules_json: str | None = getattr(policy, "read_rules_json", None)

    @property
    def by_namespace(self) -> bool:
        """Whether the wrapped policy's decision on a read can depend on the namespace."""
        return self._policy.by_namespace

    def get_groups_for_reading(self, principal: Principal) -> frozenset[str]:
        """Return the groups by which the wrapped policy decides on reads."""
        return resolve_groups(self._policy, principal)

    @property
    def has_full_readers(self) -> bool:
        return getattr(self._policy, "has_full_readers", False)

    def list_own_namespaces(self, principal: Principal) -> frozenset[str]:
        """Return the namespaces to which the wrapped policy limits the principal."""
        return list_own_namespaces(self._policy, principal)

    def rule(self, principal: Principal, ask: AuthzRequest) -> AuthzDecision:
        """Return the wrapped policy's decision. During a halt, refuse every request that is not a read."""
        if ask.act != "read" and read_halt_reason(self._store):
            return AuthzDecision(allowed=False, rule=HALT_RULE)
        return self._policy.rule(principal, ask)


def read_halt_reason(store: Store) -> str:
    """Return the reason for the active halt, or '' if there is none."""
    with store.read() as connection:
        return read_halt_reason_in_transaction(connection)


def read_halt_reason_in_transaction(connection: Connection) -> str:
    """Return the reason for the active halt as the caller's transaction sees it, or '' if there is none."""
    row = connection.execute(_SELECT_ACTIVE_HALT).first()
    return (row.reason or DEFAULT_HALT_REASON) if row else ""


def read_halt_origin(store: Store) -> tuple[str, str] | None:
    """Return who started the active halt and its stored time, or None if there is no halt."""
    with store.read() as connection:
        row = connection.execute(_SELECT_ACTIVE_HALT.add_columns(halt.c.principal, halt.c.at)).first()
    return (row.principal, row.at) if row else None


def read_latest_halt_id(connection: Connection) -> int:
    """Return the id of the most recent halt, or 0 if there has never been one."""
    return connection.execute(select(func.max(halt.c.id))).scalar() or 0


def insert_halt(connection: Connection, reason: str, *, by: str, at: str) -> None:
    """Start a halt in the caller's transaction."""
    connection.execute(insert(halt).values(at=at, reason=reason, principal=by))


def lift_halts(connection: Connection, *, by: str, at: str, last_halt_id: int) -> None:
    """Lift all halts up to `last_halt_id`.

    Later halts stay active, because the person who lifts has not seen them.
    """
    should_lift = halt.c.lifted_at.is_(None) & (halt.c.id <= last_halt_id)
    connection.execute(update(halt).where(should_lift).values(lifted_at=at, lifted_by=by))
