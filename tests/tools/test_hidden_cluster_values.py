"""Two clusters differ only in their hidden values. No selector, pattern or name tells them apart."""

from __future__ import annotations

import json
import random
import re
from contextlib import ExitStack, closing

import pytest

from interlock.core.audit import AuditLog
from interlock.core.clock import FixedClock
from interlock.core.clusters.redacting_reader import RedactingReader
from interlock.core.clusters.snapshot import SnapshotReader
from interlock.core.errors import BadInput, InterlockError
from interlock.core.identity import Principal
from interlock.core.policy import LocalReadPolicy
from interlock.core.redaction import Redactor
from interlock.core.store.evidence import EvidenceStore
from interlock.tools.registry import ToolDependencies, ToolRunner
from tests.fakes.memory_kube import MemoryKube, open_runtime_with
from tests.fakes.replays import NOW, Tree
from tests.fakes.small_cluster import SmallCluster
from tests.support.cluster.scenario import reader_of

ANA = Principal("local:ana")
PASSWORDS = ("Xk3vPq9LmZ27", "Rb8wTn4JcD65")
CARDS = ("4111111111111111", "4012888888801111")
IBAN = "DE89370400440532013000"
REDACTOR = Redactor(marker_key=b"k" * 32)
LABEL_TERMS = (
    *("app=api", "app!=api", "app in (api,web)", "app notin (web)", "card", "!card", "rank>1", "rank<3"),
    *(f"build={PASSWORDS[0]}", f"build!={PASSWORDS[0]}", f"build notin ({PASSWORDS[0]},7)"),
    *(f"build in ({PASSWORDS[0]},7)", "card>4100000000000000", "card<4100000000000000", f"card={CARDS[0]}"),
)


def build_pods(password, card, namespace="shop"):
    """In the first two pods, `build` is hidden only because it repeats the password."""
    pods = []
    for rank in range(5):
        labels = {"app": "api" if rank % 2 else "web", "rank": str(rank), "build": "7"}
        container = {"name": "app", "image": "registry.test/app:1"}
        annotations = {}
        if rank < 2:
            labels |= {"build": password, "card": card}
            annotations = {"note": f"password={password}"}
            container["env"] = [{"name": "DB_PASSWORD", "value": password}]
        if rank == 4:
            labels["account"] = IBAN
        name = f"refund-{card}" if rank == 3 else f"pod-{rank}"
        metadata = {"name": name, "namespace": namespace, "labels": labels, "annotations": annotations}
        pods.append(
            {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"containers": [container]}}
        )
    return pods


def build_events(password, namespace="shop"):
    return [
        {
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {"name": f"event-{index}", "namespace": namespace},
            "involvedObject": {"kind": "Pod", "name": "pod-0", "namespace": namespace},
            "reason": reason,
            "source": {"component": reason},
            "message": f"login failed password={password}",
            "type": "Warning",
        }
        for index, reason in enumerate((password, "Failed", "Failed"))
    ]


@pytest.fixture
def readers(tmp_path, served, make_object):
    cluster_readers = []
    for password, card in zip(PASSWORDS, CARDS, strict=True):
        tree = Tree(tmp_path / password)
        tree.objects("shop", "pods", *build_pods(password, card))
        tree.objects("shop", "events", *build_events(password))
        # Only the rendered line names this value as a password.
        settings = make_object("ConfigMap", "settings", data={"api.password": f"{password}\n# old"})
        vault = make_object("Service", "vault", spec={"password": {"value": password}})
        tree.objects("shop", "configmaps", settings).objects("shop", "services", vault)
        tree.objects("shop", "deployments.apps", make_object("Deployment", f"refund-{card}"))
        tree.log("shop", "pod-0", "app.log", f"password={password}\ncard {card}\npaid to {IBAN}\n".encode())
        cluster_readers.append(served(tree.replay()))
    return cluster_readers


def build_dependencies(reader, store):
    clock = FixedClock(NOW)
    return ToolDependencies(
        policy=LocalReadPolicy(),
        redactor=REDACTOR,
        clock=clock,
        clusters={reader.name: SnapshotReader(reader)},
        default_cluster=reader.name,
        backends=(),
        evidence=EvidenceStore(store),
        audit=AuditLog(store, clock),
    )


@pytest.fixture
def call_tool(store):
    def call_tool(reader, tool, **arguments):
        runner = ToolRunner(build_dependencies(reader, store), ANA, "conversation")
        try:
            evidence = runner.call_tool(tool, arguments)
        except InterlockError as error:
            return f"refused: {error.message} {error.hint}"
        result = json.dumps([evidence.text, evidence.data, evidence.limits])
        return re.sub(r"#\d{12}|ev[-_]?[0-9a-z]{6,}", "", result)

    return call_tool


def list_names(reader, resource, namespace="shop", **options):
    listing = reader.list_objects(resource, namespace, **options)
    return [kube_object.name for kube_object in listing.objects]


@pytest.mark.parametrize("seed", range(3))
def test_no_label_selector_tells_the_clusters_apart(readers, call_tool, seed):
    generator = random.Random(seed)
    for _ in range(12):
        labels = ",".join(generator.sample(LABEL_TERMS, generator.randint(1, 2)))
        tool, arguments = generator.choice(
            [
                ("kubernetes_list", {"kind": "pods", "limit": generator.randint(1, 4)}),
                ("kubernetes_list", {"kind": "pods", "limit": 1, "names_only": True}),
                ("kubernetes_query", {"kind": "pods", "only_count": True}),
                ("kubernetes_query", {"kind": "pods", "group_by": "name"}),
                ("kubernetes_fields", {"kinds": ["pods"], "fields": ["labels"], "count": True}),
            ]
        )
        first, second = (call_tool(reader, tool, labels=labels, **arguments) for reader in readers)
        assert first == second, (tool, labels)


@pytest.mark.parametrize(
    ("tool", "arguments", "expected_text"),
    [
        ("kubernetes_list", {"kind": "events", "fields": f"reason={PASSWORDS[0]}"}, "0 found"),
        (
            "kubernetes_list",
            {"kind": "events", "fields": f"source={PASSWORDS[0]}", "names_only": True},
            "0 found",
        ),
        ("kubernetes_list", {"kind": "events", "fields": f"reason!={PASSWORDS[0]}", "limit": 2}, "first 2"),
        ("kubernetes_list", {"kind": "pods", "labels": "card>4100000000000000"}, "were not compared"),
        ("kubernetes_list", {"kind": "pods", "labels": f"card={CARDS[0]}"}, "cannot be searched for"),
        ("kubernetes_list", {"kind": "pods", "labels": f"account={IBAN}"}, "pod-4"),
        ("kubernetes_events", {"name": f"refund-{CARDS[0]}"}, "cannot be searched for"),
        ("kubernetes_events", {"name": f"pod-0,reason={PASSWORDS[0]}"}, "0 events"),
        ("kubernetes_fields", {"kinds": ["pods"], "regex": "value: (Xk3|.secret)"}, "2 of 5"),
        ("kubernetes_fields", {"kinds": ["pods"], "regex": "password#[1-5]"}, "are not searched"),
        ("kubernetes_fields", {"kinds": ["pods"], "regex": "DB_", "exclude": "#[1-5]"}, "2 of 5"),
        ("kubernetes_fields", {"kinds": ["pods"], "regex": IBAN}, "1 of 5"),
        ("kubernetes_fields", {"kinds": ["pods"], "names": ["refund-411"]}, "0 of 0"),
        ("kubernetes_fields", {"kinds": ["services"], "regex": "Xk3"}, "0 of 1"),
        ("kubernetes_search", {"words": ["Xk3v"], "namespace": "shop"}, "are not searched"),
        (
            "kubernetes_search",
            {"words": [*"0123456789"], "settings": True, "namespace": "shop"},
            "0 statements",
        ),
        ("kubernetes_facts", {"name": "refund-411111111111", "namespace": "shop"}, "no object"),
        ("kubernetes_get", {"kind": "pod", "name": "refund-411111111111", "namespace": "shop"}, "no Pod"),
        ("pod_logs", {"namespace": "shop", "pod": "pod-0", "contains": "Xk3"}, "are not searched"),
        ("pod_logs", {"namespace": "shop", "pod": "pod-0", "contains": "5"}, "left out 3 of 3"),
        ("pod_logs", {"namespace": "shop", "pod": "pod-0", "contains": IBAN}, "paid to <iban"),
        ("dependencies", {"namespace": "shop", "name": "refund-411111111111"}, "refused"),
        (
            "diagnose",
            {"namespace": "shop", "kind": "deployment", "name": "refund-411111111111"},
            "no Deployment",
        ),
        (
            "diagnose",
            {"namespace": "shop", "alert": {"summary": "Xk3v", "labels": {"service": "Xk3v"}}},
            "shop",
        ),
    ],
)
def test_no_guess_tells_the_clusters_apart(readers, call_tool, tool, arguments, expected_text):
    first, second = (call_tool(reader, tool, **arguments) for reader in readers)
    assert first == second
    assert expected_text in first


def test_a_comparison_of_clusters_shows_that_hidden_values_differ_and_no_digest(tmp_path):
    with ExitStack() as stack:
        clusters = {}
        for name, password in zip(("east", "west"), PASSWORDS, strict=True):
            variables = {"DB_PASSWORD": password, "OPTIONS": f"{'verbose ' * 12}password={password}"}
            container = {"env": [{"name": key, "value": value} for key, value in variables.items()]}
            server = MemoryKube(SmallCluster().workload("api", "shop", 1, container=container))
            clusters[name] = {"url": stack.enter_context(server).url}
        settings = {"clusters": {"named": clusters, "default": "east"}}
        runtime = stack.enter_context(open_runtime_with(tmp_path, settings))
        password_row, options_row = runtime.call_tool("fleet_diff", {"clusters": ["east", "west"]}).data[
            "rows"
        ]
    assert all(cell.startswith("<secret:password#") for cell in password_row[2:])
    assert password_row[2] != password_row[3]
    assert [cell.rpartition(" ")[2] for cell in options_row[2:]] == ["#1", "#2"]


def test_a_guess_that_a_result_repeats_gets_no_number(readers, store):
    dependencies = build_dependencies(readers[0], store)
    evidence = ToolRunner(dependencies, ANA, "conversation").call_tool(
        "kubernetes_search", {"name": "absent", "words": ["password", PASSWORDS[0]]}
    )
    assert "<secret:" in evidence.text
    assert "#" not in evidence.text


def test_a_workload_finds_its_pods_by_a_hidden_label(readers):
    reader = RedactingReader(readers[0], REDACTOR.copy_for_origin("live"))
    marker = reader.get("pods", "pod-0", "shop").labels["card"]
    assert list_names(reader, "pods", label_selector=f"card={marker}") == ["pod-0", "pod-1"]


def test_the_reader_offers_no_way_to_real_values(readers):
    reader = RedactingReader(SnapshotReader(readers[0]), REDACTOR)
    assert not hasattr(reader, "transport")
    assert reader.prefetcher.load_list("pods", "shop", None, in_full=True) is None


def check_selectors(server_reader, namespace):
    """Selectors on visible values agree with the server. A guess of a hidden value selects nothing."""
    reader = RedactingReader(server_reader, REDACTOR)
    label_selectors = [*LABEL_TERMS[:8], "app==web,rank!=2", "app in (),rank", " app = api ", "missing!=x"]
    field_selectors = [
        "reason=Failed",
        "reason!=Failed",
        "source!=Failed,type=Warning",
        "metadata.name!=event-1",
    ]
    requests = [("pods", {"label_selector": selector}) for selector in label_selectors]
    requests += [("events", {"field_selector": selector}) for selector in field_selectors]
    requests += [("pods", {"field_selector": "spec.restartPolicy!=Never,status.phase!=Failed"})]
    for resource, selectors in requests:
        expected_names = [
            REDACTOR.clean_text(name) for name in list_names(server_reader, resource, namespace, **selectors)
        ]
        assert list_names(reader, resource, namespace, **selectors) == expected_names, selectors
        first_page = reader.list_metadata(resource, namespace, limit=2, **selectors)
        assert [kube_object.name for kube_object in first_page.objects] == expected_names[:2]
        assert first_page.complete == (len(expected_names) <= 2)
        if "label_selector" in selectors:
            assert len(reader.read_table(resource, namespace, **selectors).rows) == len(expected_names)
    for resource, selectors in [
        ("pods", {"label_selector": f"build={PASSWORDS[0]}"}),
        ("pods", {"label_selector": "card>4100000000000000"}),
        ("events", {"field_selector": f"reason={PASSWORDS[0]}"}),
        ("events", {"field_selector": f"source={PASSWORDS[0]}"}),
    ]:
        assert list_names(server_reader, resource, namespace, **selectors)
        assert not list_names(reader, resource, namespace, **selectors)
    for selectors in [
        *({"label_selector": selector} for selector in ("app in api", "app!=a b", "rank>x", "!a/b/c", "a,")),
        *({"field_selector": selector} for selector in ("spec.color=red", "spec.color!=red", "phase")),
    ]:
        for each_reader in (server_reader, reader):
            with pytest.raises(BadInput):
                list_names(each_reader, "pods", namespace, **selectors)


def test_selectors_agree_with_a_replay(readers):
    check_selectors(readers[0], "shop")


@pytest.mark.cluster
def test_selectors_agree_with_a_real_server(kube_cluster, kube_namespace):
    pods = build_pods(PASSWORDS[0], CARDS[0], kube_namespace)
    for pod in pods:
        pod["spec"]["schedulerName"] = "none"  # so that no further event appears
    kube_cluster.apply([*pods, *build_events(PASSWORDS[0], kube_namespace)])
    with closing(reader_of(kube_cluster)) as server_reader:
        check_selectors(server_reader, kube_namespace)
