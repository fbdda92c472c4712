"""What is looked at once more before a claim: each thing that is not as it was stops it, alone and in its own words."""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing
from dataclasses import dataclass, fields, replace
from pathlib import Path
from typing import Any

import pytest

from interlock.approvals.clusters.access_review import Access
from interlock.approvals.contract.errors import Conflict, NotSent
from interlock.approvals.contract.model import Target, UndoRequest, WriteIntent
from interlock.approvals.gate.connector import ClusterConnection, ClusterConnector
from interlock.approvals.gate.decisions import Decision, SignedDecision
from interlock.approvals.gate.execution.preflight import (
    ExecutionResult,
    PreflightValidator,
    ValidatedProposal,
)
from interlock.approvals.gate.proposal import Proposal, parse_and_verify_proposal
from interlock.approvals.gate.rules.checks import NoAnswer, ProposalInvalid, RetryLater
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.store import ChangeRow
from interlock.approvals.pull_requests.repositories import PullRequest
from interlock.core.authorization import AuthzDecision, AuthzRequest
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import BadInput, InterlockError, NotServed, PolicyDenied, StoreFailed, Unreachable
from interlock.core.formats.canonical_json import Digest
from interlock.core.store import open_store
from interlock.core.text.untrusted import Untrusted
from tests.approvals.tasks.gate import build_edit_step, build_scale_step, build_task_step
from tests.support import change_routes
from tests.support.gate.action_cases import CLUSTER_REQUESTS, FurnishedGate
from tests.support.gate.board import DryRuns
from tests.support.gate.world import World

WEB = ("deployments.apps", "shop", "web")
How = Callable[["Stage"], Any]


@dataclass
class Stage:
    """An approved change as its row holds it, and a judge of it whose rules and doors a test can move."""

    world: World
    row: ChangeRow
    signed: list[SignedDecision]
    rules: Callable[[], EffectivePolicy]
    connector: ClusterConnector

    @property
    def judge(self) -> PreflightValidator:
        # Asked anew each time: a test may move them meanwhile.
        rules = lambda: self.rules()  # noqa: E731, PLW0108
        return PreflightValidator(self.world.change_store, rules, self.world.signer, self.connector)

    @property
    def proposal(self) -> Proposal:
        return parse_and_verify_proposal(self.row.proposal, self.row.digest)

    def under(self, **changed: Any) -> None:
        """Rules that differ in this alone."""
        before = self.world.rules()
        self.rules = lambda: replace(before, **changed)

    def reseal(self, **values: Any) -> None:
        """Another proposal in the row, sealed and decided on by the approvals side itself."""
        made = replace(self.proposal, **values)
        signer = self.world.signer
        now = self.world.clock.now()
        said = Decision(self.row.id, made.digest, "oidc:ben", "approve", "r", now, "web", now, "")
        self.signed = [signer.sign_decision(said)]
        card = signer.seal_card(self.row.id, made.digest, {"title": "x"})
        self.row = replace(self.row, proposal=made.to_canonical_json(), digest=made.digest, card=card)


def opened(folder: Path) -> World:
    made = World(open_store(f"sqlite:///{folder / 'own.db'}"), folder)
    made.board.workload()
    return made


@pytest.fixture(scope="module")
def agreed(sqlite_made: Path, tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, str]:
    """The folder of a gate with an approved change, made once, and the change."""
    folder = tmp_path_factory.mktemp("agreed")
    shutil.copy(sqlite_made, folder / "own.db")
    world = opened(folder)
    with closing(world.store):
        return folder, world.approved("ana").id


@pytest.fixture
def stage(agreed: tuple[Path, str], tmp_path: Path) -> Iterator[Stage]:
    folder, id = agreed
    shutil.copytree(folder, tmp_path, dirs_exist_ok=True)
    world = opened(tmp_path)
    with closing(world.store):
        yield Stage(world, *world.change_store.get(id), world.rules, world)


def test_what_still_stands_is_ready_with_all_that_it_needs(stage: Stage) -> None:
    ready = stage.judge.validate_for_execution(stage.row, stage.signed)
    assert isinstance(ready, ValidatedProposal)
    assert ready.proposal == stage.proposal
    assert (ready.action.name, ready.args.cluster) == ("scale", "prod")
    assert ready.effective_policy == stage.world.rules()
    assert ready.previewer is ready.connection.previewer
    assert ready.allow_owned is False
    assert stage.world.board.written == []


def put(**values: Any) -> How:
    return lambda stage: setattr(stage, "row", replace(stage.row, **values))


def forged(stage: Stage) -> None:
    stage.signed = [SignedDecision(stage.signed[0].body, "00")]


def of_another(stage: Stage) -> None:
    other = "chg-other"
    card = stage.world.signer.seal_card(other, stage.row.digest, {"title": "x"})
    opened = replace(stage.world.signer.verify_decision(stage.signed[0]), change=other)
    stage.signed = [stage.world.signer.sign_decision(opened)]
    stage.row = replace(stage.row, id=other, card=card)


def denied(stage: Stage) -> None:
    stage.signed.append(
        stage.world.signer.sign_decision(
            replace(stage.world.signer.verify_decision(stage.signed[0]), verdict="deny")
        )
    )


class But:
    """The policy in force, but for one act."""

    by_namespace = False

    def __init__(self, stage: Stage, act: str) -> None:
        self._before = stage.world.rules().policy
        self._act = act

    def rule(self, principal: Any, ask: AuthzRequest) -> AuthzDecision:
        if ask.act == self._act:
            return AuthzDecision(allowed=False, rule="no-permit")
        return self._before.rule(principal, ask)


def recorded(kind: str) -> How:
    return lambda stage: stage.world.audit.append(kind, {"digest": stage.row.digest})


def edited(patch: Mapping[str, Any]) -> How:
    return lambda stage: stage.world.board.edit(*WEB, dict(patch))


@dataclass
class Moved:
    """The doors of the gate, but for what is behind one."""

    world: World
    change: Callable[[ClusterConnection], ClusterConnection]

    def open_connection(self, cluster: str) -> ClusterConnection:
        return self.change(self.world.open_connection(cluster))


class Admits(DryRuns):
    """Dry runs in which admission changes something more."""

    def patch(self, *args: Any, **more: Any) -> Mapping[str, Any]:
        made = dict(super().patch(*args, **more))
        return made | {"spec": {**made["spec"], "paused": True}}


def behind(**changed: Callable[[Stage], Any]) -> How:
    def moved(stage: Stage) -> None:
        now = {name: make(stage) for name, make in changed.items()}
        stage.connector = Moved(stage.world, lambda connection: replace(connection, **now))

    return moved


def without(stage: Stage) -> None:
    stage.world.board.objects.pop(WEB)


def during(change: How) -> How:
    """Something happens while the dry run is under way."""

    def reached(stage: Stage, point: str) -> None:
        if point == "dry run":
            change(stage)

    return lambda stage: setattr(stage.world.board, "reached", lambda point: reached(stage, point))


def owned(stage: Stage) -> None:
    stage.world.around.owned["web"] = ManagedBy("argocd", "shop", "Application shop", reverts=True)


VOIDS: dict[str, tuple[How, str, str]] = {
    "no card": (put(card=None), "revoke", "the card of this change was not made here"),
    "other bytes": (put(proposal=b"{}"), "revoke", "not what its digest names"),
    "endless bytes": (put(proposal=b"[" * 100_000), "revoke", "not what its digest names"),
    "a forged decision": (forged, "revoke", "a decision on this change was not made here"),
    "another change's": (of_another, "revoke", "the proposal is of another change"),
    "its time": (lambda s: s.world.clock.pass_by(minutes=60), "expire", "the proposal expired 2026-11-23 13:00 UTC"),
    "another policy": (lambda s: s.under(version="x", decider_rules=()), "revoke", "the policy changed"),
    "alone no more": (lambda s: s.under(solo=True), "revoke", "the policy changed"),
    "no right to request": (lambda s: s.under(policy=But(s, "request")), "revoke", "may no longer request scale"),
    "no right to decide": (
        lambda s: s.under(policy=But(s, "decide")), "revoke", "^the quorum does not hold: 0 of 1 approvals are there$",
    ),
    "no decision": (lambda s: s.signed.clear(), "revoke", "^the quorum does not hold: 0 of 1"),
    "a deny": (denied, "deny", "it was denied: looks right"),
    "a claim on record": (recorded("change.claim"), "revoke", "the audit log says that this was executed before"),
    "an end on record": (recorded("change.deny"), "revoke", "the audit log says that this has ended"),
    "a replay's": (lambda s: s.reseal(source="replay"), "revoke", "it can never run on a cluster"),
    "a recording": (lambda s: s.world.recorded.add("prod"), "revoke", "it can never run on a cluster"),
    "no rights in the cluster": (lambda s: s.world.rights.refused.add("oidc:ana"), "revoke", "does not let oidc:ana"),
    "gitops": (owned, "revoke", "would undo"),
    "gone": (without, "stale", "^it cannot be made any more: .*not found"),
    "nothing to do": (edited({"spec": {"replicas": 2}}), "stale", "cannot be made any more: .* is already as asked"),
    "no dry run": (lambda s: setattr(s.world.board, "refuses_dry_runs", True), "stale", "any more: admission says no"),
    "another object": (edited({"metadata": {"uid": "u2"}}), "stale", "web in prod was deleted and created again"),
    "fields read": (edited({"spec": {"replicas": 5}}), "stale", "changed after the preview, in spec.replicas"),
    "another difference": (
        behind(previewer=lambda s: Admits(s.world.board)), "stale", "the same change would change something else now",
    ),
    "its time, meanwhile": (during(lambda s: s.world.clock.pass_by(minutes=60)), "expire", "the proposal expired"),
    "a role, meanwhile": (during(lambda s: s.under(policy=But(s, "decide"))), "revoke", "the quorum does not hold"),
}  # fmt: skip


@pytest.mark.parametrize("what", VOIDS)
def test_one_thing_that_does_not_hold_ends_it(what: str, stage: Stage) -> None:
    how, event, said = VOIDS[what]
    how(stage)
    with pytest.raises(ProposalInvalid, match=said) as over:
        stage.judge.validate_for_execution(stage.row, stage.signed)
    assert over.value.event == event
    assert stage.world.board.written == []


def down(stage: Stage) -> None:
    stage.world.board.down = True


def raises(error: InterlockError) -> Any:
    def broken(*_: Any) -> Any:
        raise error

    return broken


def frozen(stage: Stage) -> None:
    window = {"since": "2026-11-23T12:00", "until": "2026-11-23T12:30", "zone": "UTC"}
    held = type(stage.world.rules().changes).model_validate(
        {"freezes": [{"name": "lunch", "dated": [window]}]}
    )
    stage.under(changes=held)


class Unsendable(DryRuns):
    """Dry runs that do not leave."""

    def patch(self, *args: Any, **more: Any) -> Mapping[str, Any]:
        raise NotSent("no connection")


class Overtaken(DryRuns):
    """Dry runs whose object has always changed since it was read."""

    def patch(self, *args: Any, **more: Any) -> Mapping[str, Any]:
        raise Conflict("the object moved", status=409)


def ruled_by(error: InterlockError) -> How:
    return lambda stage: setattr(stage, "rules", raises(error))


WAITS: dict[str, tuple[How, str]] = {
    "a busy object": (
        behind(previewer=lambda stage: Overtaken(stage.world.board)),
        "^deployments.apps shop/web in prod kept changing while it was checked: the object moved$",
    ),
    "broken rules": (ruled_by(BadInput("line 3")), "^there are no rules in force: line 3$"),
    "no directory": (lambda s: s.under(get_groups=raises(Unreachable("the directory is away"))), "^the directory is away$"),
    "a freeze": (frozen, "lunch freezes such changes until 2026-11-23 12:30 UTC"),
    "a freeze, meanwhile": (during(frozen), "lunch freezes such changes"),
    "no cluster": (down, "^the cluster does not answer$"),
    "no door": (lambda s: setattr(s.world.board, "name", "elsewhere"), "unknown cluster 'prod'"),
    "not sent": (behind(previewer=lambda s: Unsendable(s.world.board)), "^no connection$"),
}  # fmt: skip


@pytest.mark.parametrize("what", WAITS)
def test_what_cannot_be_told_now_waits_and_ends_nothing(what: str, stage: Stage) -> None:
    how, said = WAITS[what]
    how(stage)
    with pytest.raises(RetryLater, match=said):
        stage.judge.validate_for_execution(stage.row, stage.signed)
    assert stage.world.board.written == []


def test_a_kind_that_the_cluster_serves_no_more_ends_it(stage: Stage) -> None:
    stage.connector = Moved(
        stage.world,
        lambda connection: replace(
            connection, context=replace(connection.context, cluster_reader=_Serves(stage.world.board))
        ),
    )
    with pytest.raises(ProposalInvalid, match="cannot be made any more: the cluster does not serve") as over:
        stage.judge.validate_for_execution(stage.row, stage.signed)
    assert over.value.event == "stale"


class _Serves:
    def __init__(self, board: Any) -> None:
        self._board = board

    def get(self, *_: Any, **__: Any) -> Any:
        raise NotServed("the cluster does not serve deployments")

    def __getattr__(self, name: str) -> Any:
        return getattr(self._board, name)


def test_a_run_of_the_last_hour_is_counted_at_the_claim_and_pods_here(stage: Stage) -> None:
    stage.reseal(pods=51)
    with pytest.raises(RetryLater, match="cap default allows 50 pods an action, and scale would touch 51"):
        stage.judge.validate_for_execution(stage.row, stage.signed)


def test_the_rules_that_count_are_those_after_the_dry_run(stage: Stage) -> None:
    asked: list[int] = []

    def counting() -> EffectivePolicy:
        asked.append(1)
        return replace(stage.world.rules(), is_known_person=lambda _: len(asked) > 1)

    stage.rules = counting
    ready = stage.judge.validate_for_execution(stage.row, stage.signed)
    assert len(asked) == 2
    assert ready.effective_policy is not None and ready.effective_policy.is_known_person("x")


def test_the_clusters_review_is_of_the_person_who_asked_first_with_their_groups(stage: Stage) -> None:
    asked: list[Any] = []

    class Keeps:
        def require_access(self, requester: str, groups: Any, permissions: Any) -> None:
            asked.append((requester, [*groups], [*permissions]))

    behind(access_reviewer=lambda _: Keeps())(stage)
    stage.under(get_groups=lambda who: frozenset({"sre", "apes"} if who == "oidc:ana" else ()))
    stage.reseal(requesters=("slack:T1/ANA", "oidc:cho"))
    stage.judge.validate_for_execution(stage.row, stage.signed)
    assert asked == [("oidc:ana", ["apes", "sre"], [Access("patch", "deployments.apps", "shop", "web")])]


def test_the_clusters_review_is_of_what_is_there_now(stage: Stage) -> None:
    asked: list[Any] = []

    class Keeps:
        def require_access(self, requester: str, groups: Any, permissions: Any) -> None:
            asked.extend(permissions)
            raise PolicyDenied("no", rule="cluster-rights")

    owner = {"kind": "ReplicaSet", "name": "web-1", "controller": True, "uid": "u"}
    meta = {"ownerReferences": [owner]}
    stage.world.board.put("pods", "shop", "web-0", kind="Pod", metadata=meta, spec={}, status={})
    args = {"cluster": "prod", "namespace": "shop", "name": "web-0"}
    stage.reseal(action="delete-pod", args=args, target=Target("prod", "pods", "shop", "web-0"))
    behind(access_reviewer=lambda _: Keeps())(stage)
    with pytest.raises(ProposalInvalid, match=r"^no ") as over:
        stage.judge.validate_for_execution(stage.row, stage.signed)
    assert over.value.event == "revoke"
    assert asked == [Access("delete", "pods", "shop", "web-0")]


def test_what_gitops_keeps_is_ready_where_the_rules_allow_it(stage: Stage) -> None:
    owned(stage)
    stage.under(changes=stage.world.rules().changes.model_copy(update={"gitops_owned": ("live",)}))
    assert stage.judge.validate_for_execution(stage.row, stage.signed).allow_owned is True


def test_a_status_that_moved_is_no_matter(stage: Stage) -> None:
    stage.world.board.churn(*WEB)
    assert stage.judge.validate_for_execution(stage.row, stage.signed)


# A run that died.


def test_a_run_is_not_resumed_after_its_approval_has_expired(stage: Stage) -> None:
    recorded("change.claim")(stage)
    stage.world.clock.pass_by(minutes=60)
    with pytest.raises(ProposalInvalid, match="expired"):
        stage.judge.validate_for_resume(stage.row, stage.signed)


def test_a_run_is_resumed_in_a_freeze_and_whatever_it_moved(stage: Stage) -> None:
    frozen(stage)
    stage.world.clock.pass_by(minutes=59)
    edited({"spec": {"replicas": 2}})(stage)
    recorded("change.claim")(stage)
    ready = stage.judge.validate_for_resume(stage.row, stage.signed)
    assert ready.proposal == stage.proposal


UNWANTED = (
    "no card", "other bytes", "a forged decision", "another change's", "no right to request", "no right to decide",
    "no decision", "a deny", "an end on record", "a replay's", "a recording",
)  # fmt: skip


@pytest.mark.parametrize("what", UNWANTED)
def test_a_run_that_nobody_agrees_on_any_more_is_not_gone_on_with(what: str, stage: Stage) -> None:
    how, event, said = VOIDS[what]
    how(stage)
    with pytest.raises(ProposalInvalid, match=said) as over:
        stage.judge.validate_for_resume(stage.row, stage.signed)
    assert over.value.event == event


@pytest.mark.parametrize("what", ["broken rules", "no directory", "no door"])
def test_a_run_of_which_nothing_can_be_told_now_waits(what: str, stage: Stage) -> None:
    how, said = WAITS[what]
    how(stage)
    with pytest.raises(RetryLater, match=said):
        stage.judge.validate_for_resume(stage.row, stage.signed)


# To be looked at only.


@pytest.mark.parametrize("what", ["no decision", "a deny", "an end on record", "no card", "its time"])
def test_what_happened_is_looked_at_whoever_agrees(what: str, stage: Stage) -> None:
    VOIDS[what][0](stage)
    assert stage.judge.load_proposal_for_reading(stage.row).proposal == stage.proposal


def test_what_was_never_proposed_is_not_even_looked_at(stage: Stage) -> None:
    with pytest.raises(PolicyDenied, match="not what its digest names"):
        stage.judge.load_proposal_for_reading(replace(stage.row, digest="0" * 64))
    stage.world.board.name = "elsewhere"
    with pytest.raises(RetryLater, match="unknown cluster"):
        stage.judge.load_proposal_for_reading(stage.row)
    stage.rules = raises(StoreFailed("away"))
    with pytest.raises(StoreFailed):
        stage.judge.load_proposal_for_reading(stage.row)


# How it ended.

UNDO = UndoRequest("scale", {"replicas": 3}, "as before")
INTENT = WriteIntent(Target("prod", *WEB), Digest("d" * 64), "patch", "1", {}, UNDO)


@pytest.mark.parametrize("changed", [True, False, None])
@pytest.mark.parametrize("verified", [True, False])
def test_an_outcome_names_what_would_undo_it_when_something_was_changed(
    changed: bool | None, verified: bool
) -> None:
    said = ExecutionResult(changed, verified, Untrusted("raw"), "note", INTENT).to_outcome_json("cleaned")
    undo = {"action": "scale", "args": {"replicas": 3}, "reason": "as before"}
    assert said == {
        "changed": changed, "verified": verified, "evidence": "cleaned", "inverse": undo if changed else None,
        "cause": "other",
    }  # fmt: skip
    assert ExecutionResult(changed, verified, Untrusted("raw"), "note").to_outcome_json("")["inverse"] is None


def test_an_outcome_names_its_pull_request() -> None:
    values: dict[str, Any] = {field.name: field.name for field in fields(PullRequest)}
    outcome = ExecutionResult(True, True, Untrusted("raw"), "note", pull_request=PullRequest(**values))
    assert outcome.to_outcome_json("")["pull_request"] == values


@pytest.mark.parametrize(
    ("action", "has_steps"), [("scale", False), ("unknown", False), ("drain", True), ("steps", True)]
)
def test_the_signed_action_says_whether_a_change_has_steps(
    action: str, has_steps: bool, stage: Stage
) -> None:
    stage.reseal(action=action)
    row = replace(stage.row, plan={"progress": []})
    assert stage.judge.is_multi_step_change(row) is has_steps
    assert stage.judge.is_sequence(row) is (action == "steps")


@pytest.mark.parametrize(
    ("plan", "is_sequence"), [(None, False), ({"steps": []}, False), ({"progress": []}, True)]
)
def test_the_plan_tells_whether_an_altered_proposal_was_a_sequence(
    plan: Any, is_sequence: bool, stage: Stage
) -> None:
    row = replace(stage.row, proposal=b"{}", plan=plan)
    assert stage.judge.is_sequence(row) is is_sequence
    assert stage.judge.is_multi_step_change(row) is False


@pytest.mark.parametrize("error", [Unreachable("away"), BadInput("away")])
def test_only_a_silent_cluster_counts_as_no_answer(error: InterlockError, stage: Stage) -> None:
    stage.connector = Moved(stage.world, raises(error))
    with pytest.raises(RetryLater, match=r"^away$") as delay:
        stage.judge.load_proposal_for_reading(stage.row)
    assert isinstance(delay.value, NoAnswer) is isinstance(error, Unreachable)


def test_a_change_that_is_rated_higher_than_it_was_signed_is_stale(stage: Stage) -> None:
    stage.world.board.edit(*WEB, {"spec": {"replicas": 40}})
    change = stage.world.scale()
    stage.row, _ = stage.world.change_store.get(change.id)
    stage.reseal(risk="medium")
    with pytest.raises(ProposalInvalid, match="falls under stricter rules now") as refusal:
        stage.judge.validate_for_execution(stage.row, stage.signed)
    assert refusal.value.event == "stale"


def test_an_action_of_another_version_waits_for_that_version(stage: Stage) -> None:
    stage.reseal(action="unknown")
    with pytest.raises(RetryLater, match=r"^this version cannot make it"):
        stage.judge.load_proposal_for_reading(stage.row)


def test_the_run_gets_the_policy_that_was_loaded_after_the_dry_run(stage):
    stage.world.board.reached = lambda _: stage.under(login_groups=frozenset({"newer"}))
    validated = stage.judge.validate_for_execution(stage.row, stage.signed)
    assert validated.effective_policy.login_groups == {"newer"}


@pytest.fixture
def gate():
    with change_routes.open_store() as place:
        yield FurnishedGate(*place)


def reseal_and_validate(gate, request, **proposal_fields):
    change = gate.request_action(request)
    stage = Stage(gate, *gate.change_store.get(change.id), gate.rules, gate)
    stage.reseal(**proposal_fields)
    return stage.judge.validate_for_execution(stage.row, stage.signed)


def test_the_quorum_of_an_undo_holds_only_while_the_undo_is_known_to_be_safe(gate):
    assert reseal_and_validate(gate, build_scale_step(4), undo_quorum=1).proposal.undo_quorum == 1
    with pytest.raises(ProposalInvalid, match="stricter rules"):
        reseal_and_validate(gate, build_task_step(), undo_quorum=1)


def test_a_change_may_be_rated_lower_than_it_was_signed_but_not_higher(gate):
    with pytest.raises(ProposalInvalid, match="stricter rules"):
        reseal_and_validate(gate, CLUSTER_REQUESTS["cronjob-suspend"], risk="low")
    gate.changes(rate_by_effect=True, defaults={"high": {"quorum": 1}})
    sequence = {"action": "steps", "args": {"steps": [build_edit_step("new"), build_scale_step(4)]}}
    assert reseal_and_validate(gate, sequence, risk="high").proposal.risk == "high"
