"""Sharing an investigation changes no result, shows nobody more than they may read, and ends with a change."""

import gc
import random
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from itertools import permutations
from pathlib import Path
from tempfile import mkdtemp
from types import SimpleNamespace

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.intake.model import Question
from interlock.agent.investigation.sharing.freshness import Freshness
from interlock.agent.investigation.sharing.rights import describe_read_rights
from interlock.agent.runtime import open_runtime
from interlock.core.clusters.reader import Listing
from interlock.core.errors import Forbidden
from interlock.core.gc_pause import pause_garbage_collection
from interlock.core.identity import Principal
from interlock.core.messaging.inbox import NewDelivery
from interlock.core.messaging.work_kinds import WorkKind
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.policy import LocalReadPolicy
from interlock.core.settings import Settings
from interlock.core.slots import WorkSlots
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from tests.core.history.recording import ShiftedClock, put_config_map, record
from tests.fakes.changing import bundle
from tests.fakes.small_cluster import SmallCluster, crashing, pod_name
from tests.fakes.watched_kube import WatchedKube
from tests.support.company import open_company
from tests.support.installation import copy_installation
from tests.surfaces.slack.scripted_threads import build_note_request, execute_change, press_newest_offer

DEMO = Path(__file__).parents[4] / "replay/incidents/demo"
ANA = Principal("person:ana")
CY = Principal("person:cy", groups=("choir",))
RESTRICTED_PEOPLE = {
    'principal == Interlock::Person::"person:bo"': [Principal("person:bo")],
    'principal in Interlock::Group::"vendors"': [
        Principal("person:dee", groups=("vendors",)),
        Principal("person:eli", groups=("vendors", "choir")),
    ],
    'context.surface == "mcp"': [Principal("person:fay", surface="mcp")],
}
RESTRICTIONS = (
    'context.namespace == "ml-platform"',
    'context.namespace == "settlement"',
    'context.tool == "pod_logs"',
    'context.tool == "iac_search"',
)
DISPLAY_ID = re.compile(r"\bE\d+\b")
ALERT_WORD = "Zanzibar"
EVIDENCE_ID = re.compile(r"ev_[0-9a-f]{16}")


@pytest.fixture
def open_product(tmp_path, cache):
    """Each runtime has a database of its own."""

    def open_on_cluster(api=None, *, replay=None, clusters=None, **sections):
        named = {"prod": {"url": api.url}} if api else {}
        return open_runtime(
            Settings({"clusters": {"named": named, **(clusters or {})}, **sections}),
            principal=ANA,
            replay=replay,
            state_dir=copy_installation(Path(mkdtemp(dir=tmp_path))),
            cache_dir=cache,
            environment={},
        )

    return open_on_cluster


class Service:
    """A runtime with nothing to share yet, whose model investigates the words before the question's colon."""

    def __init__(self, runtime, **parts):
        self.runtime = replace(runtime, model=lambda: ScriptedModel(script=self.choose_reply), **parts)
        self.facts_by_question = {}

    def choose_reply(self, messages, tools):
        if not tools:
            return Says("1 holds")
        if messages[-1].type == "human" and ALERT_WORD in messages[-1].text:
            display_ids = dict.fromkeys(DISPLAY_ID.findall(messages[-1].text))
            return Says(f"Look at its settings [{', '.join(display_ids)}].")
        question = [message.text for message in messages if message.type == "human"][-1].partition("\n")[0]
        if messages[-1].type == "human":
            return Says(
                calls=(("investigate", {"subject": question.partition(":")[0], "symptom": "errors"}),)
            )
        self.facts_by_question[question] = messages[-1].text
        return Says("Look at its settings.")

    def ask(self, person, subject, conversation=""):
        """Return the answer, the model's facts, and the audit records of the results."""
        start = self.runtime.audit.size()
        text = f"{subject}: asks {person.id}"
        *_, event = self.runtime.ask(Question(text, person, conversation))
        records = [entry.body for entry in self.runtime.audit.of_kind("tool.outcome", after=start)]
        own_ids = dict(self.runtime.evidence.list_recent_evidence(person, limit=1_000))
        return (
            event.answer.model_dump(mode="json"),
            self.facts_by_question[text],
            [body for body in records if body["evidence"] in own_ids],
        )

    def triage(self, namespace, workload, channel=""):
        """Return the arguments of each diagnosis that the answer or its model got."""
        labels = {"alertname": f"{ALERT_WORD}Name", "namespace": namespace, "pod": pod_name(workload)}
        alert = Alert(
            labels["alertname"], "firing", summary=f"{ALERT_WORD} summary", labels=labels | {"a": ALERT_WORD}
        )
        principal = self.runtime.settings.get_section(AlertsSettings).build_triage_principal(channel)
        *_, event = self.runtime.ask(Question("", principal, alert=alert))
        return [
            evidence["args"]
            for evidence in event.answer.model_dump(mode="json")["evidence"]
            if evidence["tool"] == "diagnose"
        ]

    def list_shared_tools(self, person, subject="shop", conversation=""):
        return {body["tool"] for body in self.ask(person, subject, conversation)[2] if "shared_from" in body}

    def describe_results(self, person, subject):
        """Return all that a person and their model get, without ids, and whether the diagnosis was shared."""
        answer, facts, records = self.ask(person, subject)
        results = [self.runtime.evidence.get(body["evidence"], person) for body in records]
        texts = [repr((result, result.provenance.reads)) for result in results]
        assert set(EVIDENCE_ID.findall(str(texts))) == {result.id for result in results}
        facts = re.sub(r"(?m)^.*(BEGIN|END) EVIDENCE.*$", "", facts)
        view = facts, answer["limits"], sorted(EVIDENCE_ID.sub("ID", text) for text in texts)
        return view, any(body["tool"] == "diagnose" and "shared_from" in body for body in records)


@pytest.mark.matrix(keep=1)
@pytest.mark.parametrize("seed", range(6))
def test_sharing_changes_nobodys_result(tmp_path, open_product, seed):
    generator = random.Random(seed)
    restrictions = generator.sample(RESTRICTIONS, len(RESTRICTED_PEOPLE))
    rules = [
        f'@id("rule-{number}") forbid(principal, action == Interlock::Action::"read", resource) when {{ {who} && {what} }};'
        for number, (who, what) in enumerate(zip(RESTRICTED_PEOPLE, restrictions, strict=True))
    ]
    policy = {"bundle": str(bundle(tmp_path / "policy", extra="\n".join(rules)))}
    people = [ANA, CY, *(person for group in RESTRICTED_PEOPLE.values() for person in group)]
    generator.shuffle(people)
    subject = ("checkout-api", "")[seed % 2]
    with open_product(replay=DEMO, policy=policy) as runtime:
        lone_views = [Service(runtime).describe_results(person, subject)[0] for person in people]
    with open_product(replay=DEMO, policy=policy) as runtime:
        service = Service(runtime)
        with ThreadPoolExecutor(2) as pool:
            outcomes = list(pool.map(service.describe_results, people, [subject] * len(people)))
    for lone_view, (view, _) in zip(lone_views, outcomes, strict=True):
        assert view == lone_view
    assert any(is_shared for _, is_shared in outcomes)
    assert len({facts for facts, _, _ in lone_views}) > 1


@pytest.mark.parametrize(
    "sections",
    [
        {"logs": {"sources": {"audit": {"readers": ["choir"]}}}},
        {"metrics": {"sources": {"prod": {"readers": {"person:cy": 'team="a"'}}}}},
        {"redaction": {"unredacted_search": {"logs:prod": ["user:person:cy"]}}},
        {"clusters": {"named": {"prod": {"url": "https://prod.example", "impersonate": True}}}},
    ],
)
def test_a_setting_that_can_tell_people_apart_gives_them_other_rights(sections):
    def count_rights(settings):
        return len({describe_read_rights(settings, LocalReadPolicy(), person) for person in (ANA, CY)})

    assert (count_rights(Settings({})), count_rights(Settings(sections))) == (1, 2)


@pytest.fixture(scope="module")
def two_troubles(tmp_path_factory):
    """The ledger crashes alone in `core`. In `catalog`, the search crashes beside a healthy search-web.

    In `cache`, a StatefulSet crashes beside a healthy Deployment of its name.
    """
    cluster = SmallCluster().workload("ledger", "core", **crashing())
    cluster.workload("search", "catalog", **crashing()).workload("search-web", "catalog")
    cluster.stateful("redis", "cache", 2, **crashing()).workload("redis", "cache")
    # Parallel reads word a kind that is recorded in only some namespaces by which of them comes first.
    for namespace in ("core", "catalog"):
        cluster.objects[namespace, "statefulsets"] = []
    return cluster.write(tmp_path_factory.mktemp("troubles"))


ACCESS = {"ask": ["sre"], "namespaces": {"tellers": ["core"], "guests": ["catalog"]}}
SRE, TELLER = Principal("person:sam", groups=("sre",)), Principal("person:tia", groups=("tellers",))


@pytest.mark.matrix(keep=1)
@pytest.mark.parametrize("audience", ["", "sre", "tellers"])
@pytest.mark.parametrize("seed", range(2))
def test_a_triage_changes_nobodys_result_and_serves_equal_rights(open_product, two_troubles, seed, audience):
    settings = {
        "policy": {"access": ACCESS},
        "alerts": {"audiences": {"C1": {"group": audience}} if audience else {}},
    }
    people = random.Random(seed).sample([SRE, TELLER], 2)
    with open_product(replay=two_troubles, **settings) as runtime:
        lone_views = [Service(runtime).describe_results(person, "ledger")[0] for person in people]
    with open_product(replay=two_troubles, **settings) as runtime:
        service = Service(runtime)
        assert service.triage("core", "ledger", "C1") == [{"namespace": "core"}]
        for person, lone_view in zip(people, lone_views, strict=True):
            view, is_shared = service.describe_results(person, "ledger")
            assert view == lone_view
            assert ALERT_WORD not in str(view)
            assert is_shared == (person is SRE and audience != "tellers")


@pytest.mark.parametrize(
    ("namespace", "workload"),
    [("catalog", "search-web"), ("cache", "redis"), ("core", "gone"), ("nowhere", "web")],
)
def test_a_triage_diagnoses_its_alert_if_the_namespace_shows_another_trouble(
    open_product, two_troubles, namespace, workload
):
    with open_product(replay=two_troubles) as runtime:
        (arguments,) = Service(runtime).triage(namespace, workload)
    assert list(arguments) == ["alert"]


def test_a_triage_takes_nothing_from_people(open_product, two_troubles):
    with open_product(replay=two_troubles) as runtime:
        service = Service(runtime)
        service.ask(ANA, "ledger")
        service.triage("core", "ledger")
        assert not any(
            "shared_from" in entry.body for entry in runtime.audit.of_kind("tool.outcome", after=0)
        )


@pytest.mark.parametrize(("age_at_arrival", "is_accepted"), [(59, True), (61, False)])
@pytest.mark.parametrize("waiting_seconds", [0, 300])
def test_the_age_of_a_read_counts_from_the_arrival(age_at_arrival, is_accepted, waiting_seconds):
    asked_at = datetime(2026, 3, 1, tzinfo=UTC)
    freshness = Freshness(asked_at + timedelta(seconds=waiting_seconds), [], {}, asked_at, is_repeated=False)
    assert freshness.accepts_read(asked_at - timedelta(seconds=age_at_arrival), {"shop"}) == is_accepted


@pytest.fixture
def watched_shop(open_product):
    with WatchedKube() as api:
        put_config_map(api, {"POOL": "2"})
        api.put("Deployment", "shop", "web", spec={"replicas": 0})
        with (
            open_product(api, clusters={"cache": True}) as runtime,
            record(api, runtime.store) as recording,
        ):
            runtime.clusters.histories.cache_watchers.setdefault("prod", {}).update(recording.watchers)
            service = Service(runtime, clock=ShiftedClock())
            assert service.list_shared_tools(ANA, "web") == set()
            yield service, api, recording


def test_a_colleague_gets_the_time_and_their_own_evidence_but_no_old_good_news(watched_shop):
    service, _, _ = watched_shop
    answer, facts, records = service.ask(CY, "web")
    shared_records = {body["tool"]: body for body in records if "shared_from" in body}
    assert "recent_changes" in shared_records
    assert "diagnose" not in shared_records
    assert re.fullmatch(r"uses reads from [\d:]{8} UTC; ask again for fresh ones", answer["notices"][0])
    assert "were read earlier" in facts
    with pytest.raises(Forbidden):
        service.runtime.evidence.get(shared_records["recent_changes"]["shared_from"], CY)
    assert [service.list_shared_tools(person, "web") for person in (CY, ANA)] == [set(), set()]


def test_a_change_anywhere_ends_the_sharing_of_the_whole_cluster(watched_shop):
    service, api, recording = watched_shop
    service.ask(Principal("person:dee"), "")
    assert "recent_changes" in service.list_shared_tools(CY, "")
    api.put("Deployment", "other", "new", spec={"replicas": 1})
    recording.step()
    assert "recent_changes" not in service.list_shared_tools(Principal("person:eli"), "")


@pytest.mark.parametrize("is_follow_up", [False, True])
def test_a_repeated_question_replaces_the_shared_reads(watched_shop, is_follow_up):
    service, _, _ = watched_shop
    conversation = service.runtime.continue_last(ANA)[0].conversation if is_follow_up else ""
    newer_ids = {body["evidence"] for body in service.ask(ANA, "web", conversation)[2]}
    shared_ids = {body["shared_from"] for body in service.ask(CY, "web")[2] if "shared_from" in body}
    assert shared_ids
    assert shared_ids <= newer_ids


@pytest.mark.parametrize("adds_message", [False, True])
def test_whoever_asks_again_takes_only_a_read_that_began_after_their_last_message(watched_shop, adds_message):
    service, _, _ = watched_shop
    shared_tools = []
    queue = WorkQueue(service.runtime.store, service.runtime.clock, start_work=lambda work: work())
    queue.register_kind(
        WorkKind(
            name="question",
            handle=lambda _: shared_tools.append(service.list_shared_tools(ANA, "web")),
            slots=WorkSlots(1),
            report_stopped=print,
            report_failure=print,
        )
    )
    queue.enqueue(NewDelivery("first", "question", {}, lane="thread"))
    service.ask(CY, "web")
    service.ask(CY, "web")
    if adds_message:
        queue.enqueue(NewDelivery("second", "question", {}, lane="thread"))
    queue.dispatch_work()
    assert ("recent_changes" in shared_tools[0]) != adds_message


def test_nothing_is_shared_after_a_minute(watched_shop):
    service, _, _ = watched_shop
    service.runtime.clock.offset = timedelta(seconds=60)
    assert service.list_shared_tools(CY, "web") == set()


def test_an_edit_by_hand_ends_the_sharing_of_its_namespace(watched_shop):
    service, api, recording = watched_shop
    for namespace, person in (("other", CY), ("shop", Principal("person:dee"))):
        put_config_map(api, {"POOL": "20"}, namespace=namespace)
        recording.step()
        assert ("recent_changes" in service.list_shared_tools(person, "web")) == (namespace == "other")


def test_reads_after_an_approved_change_are_fresh(tmp_path):
    with open_company(tmp_path) as team:
        team.say("ana", "@interlock note it", calls=[build_note_request("new")])
        press_newest_offer(team, "ana")
        team.runtime.approvals.worker.run_single_pass()
        service = Service(team.runtime)
        service.ask(Principal("person:fay"), "web")
        assert "recent_changes" in service.list_shared_tools(CY, "web")
        execute_change(team, team.list_changes()[0])
        assert service.list_shared_tools(Principal("person:dee"), "web") == set()
        assert "recent_changes" not in service.list_shared_tools(Principal("person:eli"), "web")


@pytest.mark.parametrize("order", list(permutations(["change", "question", "read"])))
def test_after_a_change_only_a_read_that_follows_it_and_the_question_is_shared(order):
    now = datetime(2026, 3, 1, tzinfo=UTC)
    times = {event: now - timedelta(seconds=10 - index) for index, event in enumerate(order)}
    change = SimpleNamespace(began=times["change"], namespace="shop")
    freshness = Freshness(now, [change], {}, times["question"], is_repeated=False)
    assert freshness.accepts_read(times["read"], {"shop"}) == (order[-1] == "read")


def test_an_answered_question_frees_its_reads_without_the_collector(open_product):
    def count_reads():
        return sum(type(value) in (WorkloadLogLine, Listing) for value in gc.get_objects())

    with open_product(replay=DEMO) as runtime, pause_garbage_collection():
        earlier_count = count_reads()
        assert "OOMKilled" in Service(runtime).ask(ANA, "")[1]
        assert count_reads() == earlier_count


class KubeWithoutLogs(WatchedKube):
    def __init__(self):
        super().__init__()
        self.has_logs = threading.Event()

    def respond(self, path, query, user):
        if path.endswith("/log"):
            self.has_logs.wait()
        return super().respond(path, query, user)


@pytest.mark.system
def test_a_diagnosis_that_ran_out_of_time_goes_only_to_those_who_waited(open_product):
    status = {"name": "web", "restartCount": 9, "state": {"waiting": {"reason": "CrashLoopBackOff"}}}
    with KubeWithoutLogs() as api, open_product(api, agent={"context_seconds": 5}) as runtime:
        api.put(
            "Pod",
            "shop",
            "web",
            spec={"containers": [{"name": "web"}]},
            status={"phase": "Running", "containerStatuses": [status]},
        )
        service = Service(runtime, clock=ShiftedClock())
        service.runtime.clock.offset = timedelta(seconds=40)
        try:
            service.ask(ANA, "shop")
        finally:
            api.has_logs.set()
        service.runtime.clock.offset = timedelta()
        answer, _, records = service.ask(CY, "shop")
        assert "diagnose" in {body["tool"] for body in records if "shared_from" in body}
        assert "not everything was read: 5 seconds were used up" in answer["limits"]
        service.runtime.clock.offset = timedelta(seconds=40)
        assert "diagnose" not in service.list_shared_tools(Principal("person:dee"))
