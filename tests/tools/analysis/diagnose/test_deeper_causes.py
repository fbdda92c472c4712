"""The cause one step behind a symptom is named where the cluster shows it, and only there."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from interlock.tools.analysis.diagnose.report.stored_problems import describe_field_change
from tests.tools.analysis.diagnose.diagnosing import Diagnose
from tests.tools.analysis.diagnose.dump import Dump, Json, ago

pytestmark = pytest.mark.system

Ask = Callable[[Dump], Json]
RBAC = "rbac.authorization.k8s.io"


@pytest.fixture
def ask(diagnose: Diagnose, tmp_path: Path) -> Ask:
    """The first brief about shop/web, of a diagnosis whose statements are all verified."""

    def run(dump: Dump) -> Json:
        told = diagnose(dump.write(tmp_path / "incident"), namespace="shop", kind="deployment", name="web")
        assert not told.unverified()
        first: Json = told.verdict["brief_facts"][0]
        return first

    return run


def failing(error: str, env: list[Json] | None = None, **pod: Any) -> Dump:
    """shop/web, which logs an error since 20 minutes."""
    dump = Dump()
    dump.deployment("web", "shop", 1, env=env or [])
    dump.pod("web-a1-x", "shop", "web", "a1", **pod)
    return dump.log("shop", "web-a1-x", *((at, f"ERROR {error}") for at in (20, 10, 3, 1)))


def written(minutes: float) -> list[Json]:
    return [{"manager": "helm", "operation": "Update", "time": ago(minutes), "fieldsV1": {"f:data": {}}}]


# -- DNS ----------------------------------------------------------------------------------------------------


def forwarded(name: str = "ldap.corp.example", how: str = "i/o timeout", edited: float = 22) -> Dump:
    dump = failing("dial tcp: lookup ldap.corp.example on 10.96.0.10:53: server misbehaving")
    dump.deployment("coredns", "kube-system", 1)
    dump.pod("coredns-b2-x", "kube-system", "coredns", "b2")
    error = f"[ERROR] plugin/errors: 2 {name}. A: read udp 10.1.0.4:41000->10.9.0.35:53: {how}"
    data = {"data": {"Corefile": "corp.example:53 {\n  forward . 10.9.0.35\n}\n"}}
    dump.add("ConfigMap", "configmaps", "coredns", "kube-system", data, managedFields=written(edited))
    return dump.log("kube-system", "coredns-b2-x", (10, error), (1, error))


def test_a_forwarder_that_times_out_is_named_with_the_edit_before_it(ask: Ask) -> None:
    brief = ask(forwarded())
    assert "to 10.9.0.35, which times out; ConfigMap coredns was edited just before" in brief["what"]
    assert brief["next"].startswith("check the forwarder 10.9.0.35 in ConfigMap coredns")


def test_an_old_edit_is_not_blamed_for_a_forwarder_that_refuses(ask: Ask) -> None:
    brief = ask(forwarded(how="read: connection refused", edited=9000))
    assert brief["what"].endswith("to 10.9.0.35, which refuses")
    assert brief["next"].startswith("restore the DNS server 10.9.0.35")


def test_a_forwarder_that_fails_for_another_name_is_not_blamed(ask: Ask) -> None:
    assert ask(forwarded(name="mail.other.example"))["next"].startswith("correct the host name")


# -- connection slots ---------------------------------------------------------------------------------------


def crowded() -> Dump:
    dump = failing("FATAL: sorry, too many clients already", [{"name": "DB_HOST", "value": "db"}])
    dump.deployment("db", "shop", 1, image="postgres:16")
    dump.well("db", "shop", "c3", "x").service("db", "shop", {"app": "db"}, 5432)
    before, after = (
        [{"name": "DB_HOST", "value": "db.shop"}, {"name": "DB_POOL_SIZE", "value": n}] for n in ("4", "48")
    )
    dump.deployment("export", "reports", 2, env=after)
    dump.replicaset("export", "reports", "d4", 1, 0, 9000, {"env": before})
    dump.replicaset("export", "reports", "e5", 2, 2, 23, {"env": after})
    return dump


def test_no_client_of_a_full_database_is_blamed_for_its_timing(ask: Ask) -> None:
    assert ask(crowded())["what"] == "runs out of a limited resource: too many clients"


# -- RoleBindings -------------------------------------------------------------------------------------------


def bound(*homes: str, verb: str = "create") -> Dump:
    dump = failing(
        'User "system:serviceaccount:shop:web" cannot create resource "jobs" in API group "batch" in the namespace "shop"'
    )
    version = {"apiVersion": f"{RBAC}/v1"}
    rules = [{"apiGroups": ["batch"], "resources": ["jobs"], "verbs": [verb]}]
    dump.add("Role", f"roles.{RBAC}", "runner", "shop", {**version, "rules": rules})
    subjects = [{"kind": "ServiceAccount", "name": "web", "namespace": home} for home in homes]
    body = {**version, "roleRef": {"kind": "Role", "name": "runner"}, "subjects": subjects}
    dump.add("RoleBinding", f"rolebindings.{RBAC}", "runner", "shop", body)
    return dump


def test_a_binding_of_the_namesake_in_another_namespace_is_named(ask: Ask) -> None:
    brief = ask(bound("old"))
    assert brief["what"].endswith(
        "RoleBinding runner names ServiceAccount web in namespace old instead of shop"
    )
    assert brief["next"] == "correct the namespace of that subject in RoleBinding shop/runner to shop"


@pytest.mark.parametrize("dump", [bound("old", "shop"), bound("old", verb="list")])
def test_a_binding_whose_correction_would_not_help_is_not_blamed(ask: Ask, dump: Dump) -> None:
    assert ask(dump)["next"] == "give its service account a Role with that right"


# -- certificates -------------------------------------------------------------------------------------------


def mounting(**mount: str) -> Json:
    return {
        "spec": {"volumeMounts": [{"name": "tls", "mountPath": "/tls", **mount}]},
        "pod_spec": {"volumes": [{"name": "tls", "secret": {"secretName": "identity"}}]},
    }


def renewed(dump: Dump, minutes: float = 2000) -> Dump:
    body = {"type": "kubernetes.io/tls", "data": {"tls.crt": "", "tls.key": ""}}
    dump.add("Secret", "secrets", "identity", "shop", body, managedFields=written(minutes))
    return dump


EXPIRED = 'Post "https://api.bank.example/pay": remote error: tls: expired certificate'


@pytest.mark.parametrize(
    ("mount", "said"), [({"subPath": "tls.crt"}, "by subPath and still use"), ({}, "probably still use")]
)
def test_pods_older_than_their_certificate_are_to_be_restarted(ask: Ask, mount: Json, said: str) -> None:
    brief = ask(renewed(failing(EXPIRED, **mounting(**mount))))
    assert said in brief["what"]
    assert brief["next"].startswith("restart web")


def test_a_container_that_started_after_the_renewal_has_the_new_certificate(ask: Ask) -> None:
    dump = renewed(failing(EXPIRED, running=1000, **mounting(subPath="tls.crt")))
    assert ask(dump)["next"].startswith("renew the certificate")


def test_the_server_is_to_be_restarted_where_its_certificate_is_the_old_one(ask: Ask) -> None:
    dump = renewed(failing('Get "https://stock:8443/items": x509: certificate has expired'))
    dump.deployment("stock", "shop", 1)
    dump.pod("stock-f6-x", "shop", "stock", "f6", **mounting(subPath="tls.crt"))
    assert ask(dump.service("stock", "shop", {"app": "stock"}, 8443))["next"].startswith("restart stock")


# -- autoscalers --------------------------------------------------------------------------------------------


def test_an_autoscaler_is_said_not_to_scale(ask: Ask) -> None:
    dump = Dump()
    dump.deployment("web", "shop", 1)
    dump.replicaset("web", "shop", "a0", 1, 0, 9000, {})
    new = dump.replicaset("web", "shop", "a1", 2, 1, 30, {})
    shipper = {"name": "shipper", "image": "shipper:3", "env": [{"name": "BATCH", "value": "5"}]}
    new["spec"]["template"]["spec"]["containers"].append(shipper)
    waits = [{"type": "Ready", "status": "True"}]
    dump.pod("web-a1-x", "shop", "web", "a1", age=30, conditions=waits)
    metric = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 70}}
    spec = {
        "scaleTargetRef": {"kind": "Deployment", "name": "web"},
        "maxReplicas": 5,
        "metrics": [{"type": "Resource", "resource": metric}],
    }
    off = {"type": "ScalingActive", "status": "False", "reason": "FailedGetResourceMetric"}
    status = {"conditions": [{**off, "lastTransitionTime": ago(29)}]}
    body = {"spec": spec, "status": status}
    dump.add("HorizontalPodAutoscaler", "horizontalpodautoscalers.autoscaling", "web", "shop", body)
    brief = ask(dump)
    assert brief["what"].startswith("does not scale by cpu: the autoscaler cannot compute")


def test_a_container_that_came_or_went_is_told_as_it_is() -> None:
    assert describe_field_change("removed container shipper") == "removed container shipper"


# -- evictions ----------------------------------------------------------------------------------------------


@pytest.mark.parametrize("events", [(50, 30, 4), (4,)])
def test_evictions_are_dated_by_the_first_that_can_be_seen(ask: Ask, events: tuple[int, ...]) -> None:
    said = 'Usage of EmptyDir volume "scratch" exceeds the limit "2Gi". '
    dump = Dump()
    dump.deployment("web", "shop", 1)
    dump.pod("web-a1-z", "shop", "web", "a1", age=4)
    for at in (50, 30, 4):
        state = {"terminated": {"exitCode": 137, "reason": "Error", "finishedAt": ago(at)}}
        status = {"reason": "Evicted", "message": said}
        dump.pod(
            f"web-a1-p{at}", "shop", "web", "a1", age=at + 12, phase="Failed", state=state, status=status
        )
        if at in events:
            dump.event("Pod", f"web-a1-p{at}", "shop", "Evicted", said, at, first=at, count=1)
    brief = ask(dump)
    assert brief["what"].startswith("is evicted because")
    assert brief["since"] == ago(50)
