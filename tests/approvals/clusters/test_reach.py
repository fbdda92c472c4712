"""What a change reaches beyond the objects that it writes."""

from types import SimpleNamespace

import pytest

from interlock.approvals.clusters.reach import collect_addressed_namespaces, concerns_node_access
from interlock.approvals.contract.writes import Create, Evict
from interlock.core.errors import Forbidden, NotServed
from tests.support.gate.board import Board

NODE_POD = {
    "hostPID": True,
    "volumes": [{"name": name, "configMap": {"name": name}} for name in ("settings", "rules")],
}
TEMPLATE = {"template": {"spec": NODE_POD}}


def build_object(kind, name, namespace="shop", spec=None, **metadata):
    return {"kind": kind, "metadata": {"name": name, "namespace": namespace, **metadata}, "spec": spec or {}}


def reaches_node(board, *documents, writes=()):
    preview = SimpleNamespace(versions=[(document, {}) for document in documents], writes=writes)
    return concerns_node_access(preview, board)


def test_a_written_or_created_workload_may_have_access_to_its_node():
    board, job = Board(), build_object("Job", "agent", spec=TEMPLATE)
    board.down = True
    assert reaches_node(board, build_object("Service", "web"), job)
    assert reaches_node(board, writes=[Create("jobs.batch", "shop", "agent", job)])
    assert not reaches_node(board, build_object("Service", "web"), writes=[Evict("shop", "web", "uid")])


@pytest.mark.parametrize(
    ("resource", "kind", "spec"),
    [
        ("deployments.apps", "Deployment", TEMPLATE),
        ("statefulsets.apps", "StatefulSet", TEMPLATE),
        ("daemonsets.apps", "DaemonSet", TEMPLATE),
        ("jobs.batch", "Job", TEMPLATE),
        ("cronjobs.batch", "CronJob", {"jobTemplate": {"spec": TEMPLATE}}),
        ("pods", "Pod", NODE_POD),
    ],
)
def test_a_configmap_reaches_the_node_through_whatever_reads_it(resource, kind, spec):
    board = Board()
    board.workload()
    board.put(resource, "shop", "agent", kind=kind, spec=spec)
    assert reaches_node(board, build_object("ConfigMap", "settings"))
    assert not reaches_node(
        board, build_object("ConfigMap", "other"), build_object("ConfigMap", "settings", "office")
    )


@pytest.mark.parametrize(("kind", "name"), [("DaemonSet", "agent"), ("Deployment", "web"), ("Job", "agent")])
def test_a_pod_and_an_autoscaler_reach_the_node_through_their_workload(kind, name):
    board, owner = Board(), {"kind": kind, "name": name}
    board.workload()
    board.put("daemonsets.apps", "shop", "agent", kind="DaemonSet", spec=TEMPLATE)
    pod = build_object("Pod", "a", ownerReferences=[owner | {"controller": True}])
    autoscaler = build_object("HorizontalPodAutoscaler", "a", spec={"scaleTargetRef": owner})
    assert reaches_node(board, pod) is reaches_node(board, autoscaler) is (kind == "DaemonSet")


def test_every_list_is_read_whole_and_a_kind_that_is_not_served_has_no_workloads():
    limits = []

    def refuse_list(*_, limit):
        limits.append(limit)
        raise NotServed("no such kind")

    assert not reaches_node(SimpleNamespace(list_objects=refuse_list), build_object("ConfigMap", "settings"))
    assert limits == [None] * 6


@pytest.fixture
def board():
    board = Board()
    for name in ("shop", "office"):
        board.put("namespaces", "", name)
    board.put("services", "billing", "db", spec={"clusterIP": "10.0.0.1"})
    addresses = {"clusterIPs": ["10.0.0.4", "fd00::9"], "externalIPs": ["192.0.2.4"]}
    balancer = {"loadBalancer": {"ingress": [{"ip": "192.0.2.5"}, {"hostname": "a1.elb.cloud.example"}]}}
    board.put("services", "billing", "dual", spec=addresses, status=balancer)
    status = {"podIP": "10.0.0.2", "podIPs": [{"ip": "10.0.0.2"}, {"ip": "fd00:1::2"}], "hostIP": "10.9.0.1"}
    board.put("pods", "mail", "smtp", status=status)
    aliases = {"alias": "db.billing.svc.", "short": "alias.", "shop": "alias", "loop": "loop"}
    for name, target in aliases.items():
        board.put("services", "shop", name, spec={"externalName": target})
    return board


def collect_namespaces(board, before, after):
    versions = [
        ({"data": {"a": "api.gone.svc"}}, {}),
        (before and {"data": before}, build_object("ConfigMap", "settings") | {"data": after}),
    ]
    return collect_addressed_namespaces(SimpleNamespace(versions=versions), board)


@pytest.mark.parametrize(
    ("value", "namespaces"),
    [
        ("API.Office", {"office"}),
        ("api.later.svc.cluster.local", {"later"}),
        ("api.later.svc", {"later"}),
        ("api.shop.svc.cluster.local", {"shop"}),
        ("postgres://API.Office:5432/orders", {"office"}),
        ("db-0.db.office", {"office"}),
        ("10.0.0.1:80", {"billing"}),
        ("192.0.2.7:80", set()),
        ("config.yaml", set()),
        ("web..pod.example", set()),
        ("api.svc", set()),
        ("example.com", set()),
        ("api.shop", set()),
        ("10.0.0.1", {"billing"}),
        ("10.0.0.2", {"mail"}),
        ("10.0.0.3", set()),
        ("alias:80", {"billing"}),
        ("short:80", {"billing"}),
        ("loop:80", set()),
        ("shop-0.shop", {"billing"}),
        ("api..svc", {""}),
        ("api.$(NAMESPACE).svc", {""}),
        ("api.$NAMESPACE.svc", {""}),
        ("api.${NAMESPACE}.svc.cluster.local", {""}),
        ("api.%s.svc:80", {""}),
        ("localhost,.svc,.svc.cluster.local,*.cluster.local", set()),
        ("--cluster-domain=cluster.local", set()),
        (".svc,.office.svc.cluster.local", {"office"}),
        ("https://A1.elb.cloud.example/", {"billing"}),
        ("https://b2.elb.cloud.example/", set()),
        ("api.office.cluster.local", {""}),
        ("$(SERVICE).office", {"office"}),
        ("${POD}.db.office", {"office"}),
        ('"$POD".db.office', {"office"}),
        ("host = name + '.db.office'", {"office"}),
        (".office.svc", {"office"}),
        (".env.office", set()),
        ('--env-file=/app/.env.office [".env.office"]', set()),
        ("localhost-proxy.office", {"office"}),
        ("API.Office.svc.Corp.Example.:80", {"office"}),
        ("_pg._tcp.db.office.svc.cluster.local", {"office"}),
        ("_pg._tcp.db.office", {"office"}),
        ("10-1-0-7.office.pod.corp.example", {"office"}),
        ("10-0-0-2.shop.pod.cluster.local", {"shop", "mail"}),
        ("fd00-1--2.shop.pod", {"shop", "mail"}),
        ("https%3A%2F%2Fapi%2Eoffice", {"office"}),
        ("[fd00::9]:5432", {"billing"}),
        ("host=FD00:0:0:0:0:0:0:0009", {"billing"}),
        ("fd00:1::2", {"mail"}),
        ("::ffff:10.0.0.1", {"billing"}),
        ("http://[::ffff:a00:1]/", {"billing"}),
        ("012.0.0.1", {"billing"}),
        ("010.0.0.1", {"billing"}),
        ("http://167772161/", {"billing"}),
        ({"DB_HOST": "0xa000001"}, {"billing"}),
        ("192.0.2.4 192.0.2.5", {"billing"}),
        ("10.9.0.1:30432", {""}),
        ("[2001:db8::1]:443", set()),
        ("api.office.example.com", set()),
        ("kubernetes.labels.pod.name", set()),
        (["api.office", 1, {"a": "api.later.svc"}], {"office", "later"}),
        ({"name": "DB_HOST", "value": "alias"}, {"billing"}),
        ({"name": "MODE", "value": "alias"}, set()),
        ({"DB_HOST": "alias"}, {"billing"}),
    ],
)
def test_a_new_value_addresses_the_namespace_of_its_service_or_pod(board, value, namespaces):
    assert collect_namespaces(board, {}, {"key": value}) == namespaces


def test_an_address_is_new_under_another_key_or_a_second_time(board):
    before = {"a": "api.office"}
    assert collect_namespaces(board, before, before | {"b": "1"}) == set()
    for after in ({"b": "api.office"}, {"a": "api.office api.office"}):
        assert collect_namespaces(board, before, after) == {"office"}


@pytest.mark.parametrize("value", ["30", "1.2.3", "12:30:45", "std::vector", "[::1]:80", "0.0.0.0:80"])
def test_a_value_that_is_no_address_needs_no_right_to_list_the_cluster(board, value):
    assert collect_namespaces(SimpleNamespace(get=board.get), {}, {"mode": value}) == set()


@pytest.mark.parametrize("value", [".env", ".env.office", "sqs.eu-west-1.cloud.example"])
def test_a_file_or_a_long_outside_name_needs_no_right_beyond_the_namespace(value):
    def refuse_read(*_, **__):
        raise Forbidden("only the namespace shop may be read")

    cluster = SimpleNamespace(get=refuse_read, list_objects=refuse_read)
    assert collect_namespaces(cluster, {}, {"key": value}) == set()


def test_the_services_are_read_whole_for_an_ip_address():
    def list_nothing(resource, limit=1, **_):
        limits[resource] = limit
        return SimpleNamespace(objects=())

    limits = {}
    collect_namespaces(SimpleNamespace(list_objects=list_nothing), {}, {"a": "10.0.0.1"})
    assert limits["services"] is None
