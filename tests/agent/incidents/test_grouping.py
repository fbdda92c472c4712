"""Alerts become incidents: repeated, late and doubled ones change nothing, a storm is one."""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import permutations
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.incidents.incident import Incident
from interlock.agent.incidents.intake import AlertDelivery, AlertIntake, IntakeSummary
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.intake.alerts.alert import extract_alerts
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.store import Store, open_default_sqlite_store
from tests.agent.incidents.conftest import alert, webhook
from tests.support.database.migrated import migrated

AT = datetime(2026, 11, 19, 3, 0, tzinfo=UTC)


@dataclass
class Movable:
    """A clock that a test moves."""

    at: datetime = AT

    def now(self) -> datetime:
        return self.at


class Senders:
    """Brings webhooks at chosen times."""

    def __init__(self, store: Store, **settings: Any) -> None:
        self.clock = Movable()
        self.incidents = IncidentStore(store, self.clock)
        self._intake = AlertIntake(
            self.incidents, JobQueue(store, self.clock, "t"), AlertsSettings(**settings), lambda _: "prod"
        )

    def send(self, *alerts: dict[str, Any], after: timedelta = timedelta()) -> IntakeSummary:
        self.clock.at += after
        members = extract_alerts(webhook(*alerts))[0].members
        with self.incidents.lock_alerts() as connection:
            return self._intake.ingest_deliveries(connection, [AlertDelivery(members)])[0]

    def known(self) -> Sequence[Incident]:
        return [self.incidents.get(each.id) for each in self.incidents.list()]


@pytest.fixture
def senders(either_store: Store) -> Senders:
    return Senders(either_store)


def test_the_same_alert_again_and_a_late_one_change_nothing(senders: Senders) -> None:
    assert senders.send(alert()).begun == 1
    assert senders.send(alert(), after=timedelta(hours=4)).repeated == 1
    late = alert(status="resolved", startsAt="2026-11-19T01:00:00Z", endsAt="2026-11-19T02:00:00Z")
    assert senders.send(late).repeated == 1
    (incident,) = senders.known()
    assert (incident.state, incident.firing, len(incident.alerts)) == ("firing", 1, 1)


def test_a_resolved_alert_that_nobody_saw_fire_begins_nothing(senders: Senders) -> None:
    assert senders.send(alert(status="resolved")).incidents == ()
    assert senders.known() == []


def test_an_incident_is_over_with_its_last_alert_and_comes_back_as_the_same(senders: Senders) -> None:
    senders.send(alert("A"), alert("B"))
    senders.send(alert("A", status="resolved"), after=timedelta(minutes=1))
    assert senders.known()[0].state == "firing"
    senders.send(alert("B", status="resolved"), after=timedelta(minutes=1))
    assert senders.known()[0].state == "resolved"
    senders.send(alert("B", startsAt="2026-11-19T03:10:00Z"), after=timedelta(minutes=10))
    (incident,) = senders.known()
    assert [event.kind for event in incident.events] == ["opened", "joined", "resolved", "joined", "again"]


def test_an_alert_whose_end_nobody_told_begins_another_incident_the_next_time(senders: Senders) -> None:
    senders.send(alert())
    senders.send(alert(startsAt="2026-11-19T09:00:00Z"), after=timedelta(hours=6))
    assert [(each.state, each.firing) for each in senders.known()] == [("firing", 1), ("resolved", 0)]


def test_another_trouble_in_the_same_place_much_later_is_another_incident(senders: Senders) -> None:
    senders.send(alert("A"))
    senders.send(alert("B"), after=timedelta(minutes=20))
    senders.send(alert("C"), after=timedelta(minutes=45))
    assert sorted(len(each.alerts) for each in senders.known()) == [1, 2]


def test_two_places_are_two_incidents_unless_one_rule_or_node_ties_them(senders: Senders) -> None:
    elsewhere = {"labels": {"namespace": "search"}}
    senders.send(alert("A"))
    senders.send(alert("B", **elsewhere), after=timedelta(minutes=2))
    assert len(senders.known()) == 2
    senders.send(alert("B", labels={"namespace": "billing", "node": "n1"}), after=timedelta(seconds=30))
    senders.send(alert("D", labels={"namespace": "ml", "node": "n1"}), after=timedelta(seconds=30))
    assert len(senders.known()) == 2
    senders.send(alert("C", labels={"namespace": "office"}), after=timedelta(seconds=1))
    assert len(senders.known()) == 3


def test_alerts_without_a_place_are_one_incident_only_by_their_name(senders: Senders) -> None:
    for name, pod in (("VpnDown", "a"), ("CertificateExpires", "a"), ("VpnDown", "b")):
        senders.send(alert(name, labels={"namespace": "", "pod": pod}), after=timedelta(minutes=2))
    assert sorted(len(each.alerts) for each in senders.known()) == [1, 2]


def test_the_namespace_of_an_exporter_is_not_the_place_of_its_alerts(senders: Senders) -> None:
    for name, space in (("A", "ml"), ("B", "shop")):
        senders.send(alert(name, labels={"namespace": "monitoring", "exported_namespace": space}))
    assert sorted((each.title, *each.namespaces) for each in senders.known()) == [
        ("A in ml", "ml"),
        ("B in shop", "shop"),
    ]


@pytest.mark.matrix
@pytest.mark.parametrize("order", list(permutations(range(4))))
@pytest.mark.parametrize("ends_name_their_start", [True, False])
def test_an_alert_that_fired_twice_is_over_in_any_order_of_delivery(
    tmp_path: Path, order: tuple[int, ...], ends_name_their_start: bool
) -> None:
    deliveries = []
    for start, end in (("02:00", "02:10"), ("02:30", "02:40")):
        times = {"startsAt": f"2026-11-19T{start}:00Z", "endsAt": f"2026-11-19T{end}:00Z"}
        deliveries.append(alert(startsAt=times["startsAt"]))
        deliveries.append(
            alert(status="resolved", **times if ends_name_their_start else {**times, "startsAt": ""})
        )
    with closing(open_default_sqlite_store(migrated(tmp_path))) as store:
        senders = Senders(store)
        for place in order:
            senders.send(deliveries[place], after=timedelta(seconds=10))
        assert {each.state for each in senders.known()} == {"resolved"}


def test_a_storm_from_many_senders_at_once_is_one_incident(senders: Senders) -> None:
    def send(number: int) -> int:
        return senders.send(*(alert(f"A{n}", labels={"namespace": f"ns{number}"}) for n in range(5))).begun

    with ThreadPoolExecutor(8) as pool:
        assert sum(pool.map(send, range(40))) == 200
    (incident,) = senders.known()
    assert incident.firing == 200


@pytest.mark.parametrize(
    ("labels", "care"),
    [
        ({"alertname": "Watchdog", "severity": "none"}, None),
        ({"severity": "info"}, "list"),
        ({"severity": "INFO"}, "list"),
        ({"severity": "Page"}, None),
        ({"severity": "warning"}, "triage"),
        ({"severity": "critical", "namespace": "sandbox-7"}, "list"),
    ],
)
def test_rules_say_what_is_triaged_listed_and_dropped(
    either_store: Store, labels: dict[str, str], care: str | None
) -> None:
    senders = Senders(
        either_store,
        rules=[{"namespace": ["sandbox-*"], "care": "list"}, {"severity": ["PAGE"], "care": "drop"}],
    )
    senders.send(alert(labels=labels))
    assert [each.care for each in senders.known()] == ([care] if care else [])


def test_a_different_alert_after_the_end_opens_a_new_incident(senders: Senders) -> None:
    senders.send(alert("A"))
    senders.send(alert("A", status="resolved"), after=timedelta(minutes=1))
    senders.send(alert("B"), after=timedelta(minutes=14))
    assert [incident.state for incident in senders.known()] == ["firing", "resolved"]
    senders.send(alert("A", startsAt="2026-11-19T03:16:00Z"), after=timedelta(minutes=2))
    names = [{member.name for member in incident.alerts} for incident in senders.known()]
    assert names == [{"A"}, {"B"}]
