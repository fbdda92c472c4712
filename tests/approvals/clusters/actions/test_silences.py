"""Silences on a real Alertmanager: made with the stamp, verified, ended, made again; nothing else can be done to it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from interlock.approvals.contract.context import ActionContext, Fields
from interlock.approvals.contract.errors import ApiStatusError, NothingToDo, OutcomeUnknown
from interlock.approvals.contract.model import ApplyResult, WriteIntent
from interlock.approvals.gate.connector import AlertmanagerReads
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.registry import find_action
from interlock.core.clock import FixedClock, SystemClock, format_time
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import BadInput, NotFound, Unreachable
from interlock.core.formats.canonical_json import Digest
from tests.fakes.scripted_api import Answer, scripted
from tests.support.acting.alertmanager import alertmanager, asked, program
from tests.support.acting.senders import apply_action
from tests.support.acting.stage import DIGESTS, FixedSurroundings

ASKED: dict[str, Any] = {
    "cluster": "test",
    "matchers": [
        {"name": "alertname", "value": "PodDown"},
        {"name": "pod", "value": "web-.*", "is_regex": True},
    ],
    "minutes": 60,
    "comment": "known: https://example.org/1",
}
NOWHERE = Endpoint("http://127.0.0.1:1")


@dataclass
class AlertmanagerClients:
    """An Alertmanager with its reader and its mutator."""

    url: str
    mutator: HttpMutator
    intents: list[WriteIntent] = field(default_factory=list)

    @property
    def context(self) -> ActionContext:
        return ActionContext(
            SystemClock(), FixedSurroundings(), alertmanager_reader=AlertmanagerReads(self.url)
        )

    def apply(self, name: str, given: Any, digest: str = "") -> ApplyResult:
        action = find_action(name)
        args = action.resolve_time_args(action.parse_args(given), datetime.now(UTC))
        held = action.build_preconditions(action.read_current_state(args, self.context))
        named = Digest(digest or next(DIGESTS))
        return apply_action(action, self.mutator, args, self.context, held, named, self.intents.append)

    def effect(self, name: str, given: Any, applied: ApplyResult) -> str:
        action = find_action(name)
        args = action.resolve_time_args(action.parse_args(given), datetime.now(UTC))
        return action.check_effect(args, self.context, applied.intent).state

    def silences(self) -> list[dict[str, Any]]:
        found: list[dict[str, Any]] = asked(self.url, "GET", "/api/v2/silences")
        return found


@pytest.fixture(scope="module")
def running(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    path = program()
    if path is None:
        pytest.skip("not run: no Alertmanager (Debian: prometheus-alertmanager)")
    with alertmanager(path, tmp_path_factory.mktemp("alertmanager")) as url:
        yield url


@pytest.fixture
def clients(running: str) -> Iterator[AlertmanagerClients]:
    with closing(HttpMutator(NOWHERE, alertmanager=Endpoint(running))) as mutator:
        yield AlertmanagerClients(running, mutator)


def fire(url: str, **labels: str) -> None:
    asked(url, "POST", "/api/v2/alerts", [{"labels": labels}])


def test_a_silence_is_previewed_made_verified_ended_and_made_again(clients: AlertmanagerClients) -> None:
    fire(clients.url, alertname="PodDown", pod="web-1")
    fire(clients.url, alertname="PodDown", pod="other-1")
    action = find_action("silence")
    args = action.resolve_time_args(action.parse_args(ASKED), datetime.now(UTC))
    before = len(clients.silences())
    shown = action.preview_with_dry_run(args, clients.context, clients.mutator)
    assert shown.source == "reckoned"
    assert shown.diff == action.preview_offline(args, clients.context).diff
    assert shown.radius.notes == ("1 alerts that are firing now match",)
    assert len(clients.silences()) == before

    applied = clients.apply("silence", args.model_dump())
    assert clients.effect("silence", args.model_dump(), applied) == "verified"
    [made] = [each for each in clients.silences() if applied.intent.digest in each["comment"]]
    assert made["comment"] == f"{ASKED['comment']} [{PROPOSAL_ANNOTATION}={applied.intent.digest}]"
    assert made["createdBy"] == "interlock"

    inverse = applied.intent.inverse
    assert inverse.action == "silence-expire"
    expire = find_action("silence-expire")
    assert (
        expire.preview_with_dry_run(expire.parse_args(inverse.args), clients.context, clients.mutator).source
        == "reckoned"
    )
    ended = clients.apply("silence-expire", inverse.args)
    assert clients.effect("silence-expire", inverse.args, ended) == "verified"
    assert clients.effect("silence", args.model_dump(), applied) == "failed"

    again = ended.intent.inverse
    assert again.action == "silence"
    back = clients.apply("silence", again.args)
    assert clients.effect("silence", again.args, back) == "verified"
    [restored] = [each for each in clients.silences() if back.intent.digest in each["comment"]]
    for same in ("matchers", "endsAt", "createdBy"):
        assert restored[same] == made[same]


def test_a_silence_can_be_ended_by_its_id(clients: AlertmanagerClients) -> None:
    body = {
        "matchers": [{"name": "a", "value": "b", "isRegex": False, "isEqual": True}],
        "startsAt": format_time(datetime.now(UTC)),
        "endsAt": format_time(datetime.now(UTC) + timedelta(hours=1)),
        "createdBy": "alice",
        "comment": "hers",
    }
    made = asked(clients.url, "POST", "/api/v2/silences", body)["silenceID"]
    given = {"cluster": "test", "id": made}
    assert clients.effect("silence-expire", given, clients.apply("silence-expire", given)) == "verified"
    with pytest.raises(NothingToDo, match="ended already"):
        clients.apply("silence-expire", given)


def test_a_silence_that_does_not_exist_is_not_ended(clients: AlertmanagerClients) -> None:
    for given in ({"id": "00000000-0000-0000-0000-000000000000"}, {"proposal": "f" * 64}):
        with pytest.raises(NotFound):
            clients.apply("silence-expire", {"cluster": "test", **given})


def test_what_alertmanager_refuses_is_an_answer(clients: AlertmanagerClients) -> None:
    bad = ASKED | {"matchers": [*ASKED["matchers"], {"name": "x", "value": "(", "is_regex": True}]}
    with pytest.raises(ApiStatusError) as refused:
        clients.apply("silence", bad)
    assert refused.value.status == 400


def test_a_silence_of_an_unknown_fate_is_settled_by_its_stamp(clients: AlertmanagerClients) -> None:
    action, digest = find_action("silence"), Digest(next(DIGESTS))
    args = action.resolve_time_args(action.parse_args(ASKED), datetime.now(UTC))
    held = action.build_preconditions(action.read_current_state(args, clients.context))
    assert action.determine_write_outcome(args, clients.context, held, digest) == "not applied"
    clients.apply("silence", args.model_dump(), digest)
    assert action.determine_write_outcome(args, clients.context, held, digest) == "applied"
    expire = find_action("silence-expire")
    by_digest = expire.parse_args({"cluster": "test", "proposal": digest})
    assert expire.determine_write_outcome(by_digest, clients.context, held, digest) == "not applied"
    clients.apply("silence-expire", by_digest.model_dump())
    assert expire.determine_write_outcome(by_digest, clients.context, held, digest) == "applied"


def test_a_server_that_fails_leaves_the_outcome_unknown_and_reads_unreachable() -> None:
    # It answers GET only: a POST ends in 501, which tells nothing.
    with scripted(lambda request: Answer({"not": "a list"})) as (url, _):
        with (
            closing(HttpMutator(NOWHERE, alertmanager=Endpoint(url))) as mutator,
            pytest.raises(OutcomeUnknown),
        ):
            mutator.create_silence(
                dict.fromkeys(("matchers", "startsAt", "endsAt", "createdBy", "comment"), "")
            )
        with pytest.raises(Unreachable, match="does not answer as an Alertmanager"):
            AlertmanagerReads(url).list_silences()


@dataclass
class Held:
    """What an Alertmanager would hold."""

    firing: Sequence[Fields] = ()

    def list_silences(self) -> Sequence[Fields]:
        return ()

    def list_alerts(self) -> Sequence[Fields]:
        return self.firing


@pytest.mark.parametrize(
    ("matcher", "matches"),
    [
        ({"name": "pod", "value": "web", "is_regex": True}, False),
        ({"name": "pod", "value": "web.*", "is_regex": True}, True),
        ({"name": "pod", "value": "web.*", "is_regex": True, "is_equal": False}, False),
        ({"name": "absent", "value": "x", "is_equal": False}, True),
        ({"name": "pod", "value": "web-1"}, True),
    ],
)
def test_the_alerts_that_would_be_silenced_are_counted(matcher: Any, matches: bool) -> None:
    action = find_action("silence")
    given = ASKED | {"matchers": [{"name": "alertname", "value": "PodDown"}, matcher]}
    args = action.resolve_time_args(action.parse_args(given), datetime.now(UTC))
    held = Held([{"labels": {"alertname": "PodDown", "pod": "web-1"}}])
    radius = action.preview_offline(
        args, ActionContext(SystemClock(), FixedSurroundings(), alertmanager_reader=held)
    ).radius
    assert radius.notes[0].startswith("1" if matches else "0")


@pytest.mark.parametrize(
    "wrong",
    [
        {"matchers": []},
        {"matchers": [{"name": "pod", "value": ".*", "is_regex": True}]},
        {"matchers": [{"name": "pod", "value": ""}]},
        {"matchers": [{"name": "pod", "value": "x", "is_equal": False}]},
        {"minutes": 0},
        {"minutes": 7 * 24 * 60 + 1},
        {"minutes": None},
        {"minutes": 60, "ends_at": "2026-01-02T00:00:00Z"},
        {"minutes": 60, "starts_at": "2026-01-01T00:00:00Z", "ends_at": "2026-01-02T00:00:00Z"},
        {"minutes": None, "starts_at": "2026-01-02T00:00:00Z", "ends_at": "2026-01-01T00:00:00Z"},
        {"comment": ""},
        {"starts_at": "tomorrow"},
        {"unknown": 1},
    ],
)
def test_a_silence_over_everything_or_for_ever_is_refused(wrong: Any) -> None:
    with pytest.raises(BadInput):
        find_action("silence").parse_args(ASKED | wrong)


def test_a_silence_needs_its_start_fixed_and_an_end_to_come() -> None:
    action = find_action("silence")
    context = ActionContext(
        FixedClock(datetime(2026, 1, 2, tzinfo=UTC)), FixedSurroundings(), alertmanager_reader=Held()
    )
    with pytest.raises(BadInput, match="not fixed"):
        action.read_current_state(action.parse_args(ASKED), context)
    with pytest.raises(BadInput, match="over already"):
        action.read_current_state(
            action.resolve_time_args(
                action.parse_args(ASKED | {"starts_at": "2026-01-01T00:00:00Z"}), context.clock.now()
            ),
            context,
        )
    with pytest.raises(BadInput, match="no Alertmanager"):
        _ = ActionContext(SystemClock(), FixedSurroundings()).alertmanager
    with pytest.raises(BadInput, match="no cluster"):
        _ = ActionContext(SystemClock(), FixedSurroundings()).cluster
    assert action.assess_risk(action.parse_args(ASKED | {"minutes": 600})) == "high"
    assert action.assess_risk(action.parse_args(ASKED)) == "medium"


def test_which_silence_is_meant_is_said_once() -> None:
    for given in ({}, {"id": "00000000-0000-0000-0000-000000000000", "proposal": "f" * 64}, {"id": "x"}):
        with pytest.raises(BadInput):
            find_action("silence-expire").parse_args({"cluster": "test", **given})
