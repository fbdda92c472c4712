"""Examples of checks that need a whole incident: what is wrong, what looks alike and is not, and one cluster that is well.

The tests serve them from a replay.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from interlock.tools.analysis.diagnose.checks.usual_errors import ALL_THE_TIME_PHRASE
from interlock.tools.sources.metrics.settings import MetricsSettings
from interlock.tools.sources.metrics.sources import MetricSources
from tests.fakes.small_cluster import SmallCluster
from tests.support.hours_of_logs import HOURS, build_long_log, format_work_line
from tests.tools.analysis.diagnose.diagnosing import DiagnosisResult
from tests.tools.analysis.diagnose.dump import Dump, ago, waiting
from tests.tools.analysis.diagnose.scenarios import APP, NS, SCENARIOS, H, ended, job, two_nodes

Make = Callable[[], Dump]
POD = f"{APP}-{H}-aaaaa"


def served(*lines: str, ready: int = 1) -> Dump:
    """A workload in good health whose log holds these lines, and a firing alert about its errors."""
    d = two_nodes().well(APP, NS, H, "aaaaa")
    d.deployment(APP, NS, 1, ready)
    step_minutes = 2 if len(lines) <= 5 else 8 / len(lines)  # A replay serves no line of the future.
    d.log(NS, POD, *((8 - step_minutes * place, line) for place, line in enumerate(lines)))
    return d.alert("HighErrorRate", NS, APP, "cart error rate is 30%")


def said(line: str, times: int = 2) -> Make:
    """A log that says so again and again."""
    return lambda: served(*[line] * times)


def recorded(name: str) -> Make:
    """One of the incidents of our own."""
    return SCENARIOS[name][0]


def scheduled(minutes: float, **spec: Any) -> Dump:
    """A CronJob for every five minutes that ran last so many minutes ago."""
    d = two_nodes()
    body = {"schedule": "*/5 * * * *", "jobTemplate": {"spec": job("sync")}, **spec}
    d.add("CronJob", "cronjobs", "sync", NS, {"spec": body, "status": {"lastScheduleTime": ago(minutes)}})
    return d


def reported(kind: str, reason: str) -> Dump:
    """A Job that ended so, after pods of it failed."""
    d = two_nodes()
    d.add("Job", "jobs", "report", NS, ended("report", 30, kind, reason))
    return d


def scaled(status: str, reason: str) -> Dump:
    """A workload with an autoscaler that says so."""
    d = two_nodes().well(APP, NS, H, "aaaaa")
    d.deployment(APP, NS, 1)
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": APP}, "maxReplicas": 5}
    condition = {
        "type": "ScalingActive",
        "status": status,
        "reason": reason,
        "message": "no metrics returned",
    }
    d.add("HorizontalPodAutoscaler", "horizontalpodautoscalers.autoscaling", APP, NS,
          {"spec": spec, "status": {"conditions": [condition]}})  # fmt: skip
    return d


def closed_peer(role: str) -> Dump:
    """A workload whose calls time out, and the policy of its peer, which admits pods of this label."""
    d = served(*["Error: connect ETIMEDOUT pricing:8080"] * 2)
    d.deployment("pricing", NS, 1)
    d.well("pricing", NS, "5b5b5b5b5", "aaaaa")
    d.service("pricing", NS, {"app": "pricing"}, 8080)
    rule = {"from": [{"podSelector": {"matchLabels": {"app": role}}}]}
    spec = {"podSelector": {"matchLabels": {"app": "pricing"}}, "policyTypes": ["Ingress"], "ingress": [rule]}
    body = {"apiVersion": "networking.k8s.io/v1", "spec": spec}
    d.add("NetworkPolicy", "networkpolicies.networking.k8s.io", "pricing-ingress", NS, body)
    return d


def warned(usual: int, new: int) -> Dump:
    """A workload in good health that says its usual words, and then warns again and again."""
    d = two_nodes().well(APP, NS, H, "aaaaa")
    d.deployment(APP, NS, 1, 1)
    calm = [(300 - minute, "INFO scored 12 payments") for minute in range(usual)]
    late = [(new - minute, f"WARN feature risk_{minute} is missing, using 0.0") for minute in range(new)]
    return d.log(NS, POD, *calm, *late)


def consumed(step: int, lag: int) -> Dump:
    """A consumer of a queue: how far it gets between two lines, and by how much it falls behind."""
    d = served()
    return d.log(
        NS,
        POD,
        *((20 - 5 * i, f"topic=orders offset={88211 + step * i} lag={10 + lag * i}") for i in range(4)),
    )


def preempted(ready: int) -> Dump:
    """A workload of which a pod had to go, and whose pods are ready by now, or not."""
    d = two_nodes().well(APP, NS, H, "aaaaa")
    d.deployment(APP, NS, 2, ready)
    if ready == 2:
        d.well(APP, NS, H, "ccccc", age=3)
    return d.event(
        "Pod",
        f"{APP}-{H}-bbbbb",
        NS,
        "Preempted",
        "Preempted by ml/trainer-0 on node node-b",
        4,
        type="Normal",
    )


def outside(**selector: str) -> Dump:
    """A Service whose address is kept by hand and does not answer, or one that selects pods."""
    d = two_nodes().well(APP, NS, H, "aaaaa").service("old-db", NS, selector)
    d.deployment(APP, NS, 1)
    body = {"subsets": [{"notReadyAddresses": [{"ip": "192.0.2.11"}], "ports": [{"port": 5432}]}]}
    if not selector:
        d.add("Endpoints", "endpoints", "old-db", NS, body)
    return d


def refused(message: str) -> Dump:
    """A workload whose pods the server does not admit."""
    d = two_nodes()
    d.deployment(APP, NS, 1, 0)
    return d.event("ReplicaSet", f"{APP}-{H}", NS, "FailedCreate", f"Error creating: {message}")


def starting(state: dict[str, Any], age: float = 5, **how: Any) -> Dump:
    """A workload with one pod, which does not run."""
    d = two_nodes()
    d.deployment(APP, NS, 1, 0)
    d.pod(POD, NS, APP, H, age=age, phase="Pending", state=state, **how)
    return d


def evicted(reason: str) -> Dump:
    """A workload with a failed pod beside a good one."""
    d = two_nodes().well(APP, NS, H, "bbbbb")
    d.deployment(APP, NS, 1)
    d.pod(POD, NS, APP, H, phase="Failed", ready=False, age=60, state={"terminated": {"exitCode": 1, "reason": "Error"}},
          status={"reason": reason, "message": "Pod was terminated in response to imminent node shutdown."})  # fmt: skip
    return d


def watched(state: str) -> Dump:
    """A workload in good health with monitors."""
    return served().monitor("cart CPU throttling", state).monitor("cart errors")


def killed(reason: str) -> Dump:
    """A workload whose container ended with exit code 137."""
    d = two_nodes()
    d.deployment(APP, NS, 1, 0)
    d.pod(POD, NS, APP, H, restarts=9, state=waiting("CrashLoopBackOff"), spec={"resources": {"limits": {"memory": "128Mi"}}},
          last={"terminated": {"exitCode": 137, "reason": reason, "finishedAt": ago(3)}})  # fmt: skip
    return d


def brokers(line: str) -> Dump:
    """A broker that logs a line, beside a consumer that was scaled to 0."""
    d = two_nodes().well(APP, NS, H, "aaaaa")
    d.deployment(APP, NS, 1)
    d.deployment("invoice-mailer", NS, 0)
    return d.log(NS, POD, (2, line))


def uploaded(path: str) -> Dump:
    """An Ingress with a limit for /api, whose controller refused an upload to this path."""
    d = two_nodes().well(APP, NS, H, "aaaaa").well("gateway", NS, "ccccc", "bbbbb")
    d.deployment(APP, NS, 1)
    d.deployment("gateway", NS, 1)
    d.service(APP, NS, {"app": APP})
    backend = {"service": {"name": APP, "port": {"number": 80}}}
    way = {"path": "/api", "pathType": "Prefix", "backend": backend}
    body = {
        "apiVersion": "networking.k8s.io/v1",
        "spec": {"rules": [{"host": "up.test", "http": {"paths": [way]}}]},
    }
    note = {"nginx.ingress.kubernetes.io/proxy-body-size": "10m"}
    d.add("Ingress", "ingresses.networking.k8s.io", "scans", NS, body, annotations=note)
    line = f'[error] 31#31: *4 client intended to send too large body: 57336323 bytes, client: 10.0.0.9, request: "POST {path} HTTP/1.1", host: "up.test"'
    return d.log(NS, "gateway-ccccc-bbbbb", (2, line))


def listening(address: str) -> Dump:
    """A server that says where it listens, behind a Service that sends requests to port 8080."""
    return served(f"INFO:     Uvicorn running on http://{address}").service(
        APP, NS, {"app": APP}, target=8080
    )


def throttled(uses: str) -> Dump:
    """A workload whose CPU limit was lowered to 150m, and what it uses."""
    d = two_nodes().well(APP, NS, H, "aaaaa")
    old, new = ({"resources": {"limits": {"cpu": limit}}} for limit in ("2", "150m"))
    d.deployment(APP, NS, 1, 1, **new)
    d.replicaset(APP, NS, "ddddd", 1, 0, 9000.0, old)
    d.replicaset(APP, NS, H, 2, 1, 90.0, new)
    measured = {"apiVersion": "metrics.k8s.io/v1beta1", "containers": [{"name": APP, "usage": {"cpu": uses}}]}
    d.add("PodMetrics", "pods.metrics.k8s.io", POD, NS, measured)
    return d


def defaulted(uses: str, caller: str = "WARN scoring timed out after 2000 ms") -> Dump:
    """A workload whose pod got a CPU limit of 200m from a LimitRange, what it uses, and what its caller logs."""
    note = {"kubernetes.io/limit-ranger": f"LimitRanger plugin set: cpu, memory limit for container {APP}"}
    limited = {"resources": {"limits": {"cpu": "200m"}}}
    d = two_nodes().well(APP, NS, H, "aaaaa", age=60, spec=limited, meta={"annotations": note})
    d.deployment(APP, NS, 1)
    d.add("LimitRange", "limitranges", "defaults", NS, {"spec": {"limits": [{"type": "Container", "default": {"cpu": "200m"}}]}})  # fmt: skip
    measured = {"apiVersion": "metrics.k8s.io/v1beta1", "containers": [{"name": APP, "usage": {"cpu": uses}}]}
    d.add("PodMetrics", "pods.metrics.k8s.io", POD, NS, measured)
    d.service(APP, NS, {"app": APP}).well("till", NS, "b2", "x")
    d.deployment("till", NS, 1, env=[{"name": "SCORING_URL", "value": f"http://{APP}:80"}])
    return d.log(NS, "till-b2-x", (170, "INFO started"), *((at, caller) for at in range(40, 0, -4)))


def split(canary: int, main: int = 200, weight: str = "20") -> Dump:
    """A workload and its canary behind one host, and the status that each answers with."""
    d, prefix = two_nodes(), "nginx.ingress.kubernetes.io/canary"
    for name, status, notes in (
        (APP, main, {}),
        ("next", canary, {prefix: "true", f"{prefix}-weight": weight}),
    ):
        d.well(name, NS, H, "aaaaa").service(name, NS, {"app": name}).deployment(name, NS, 1)
        path = {
            "path": "/",
            "pathType": "Prefix",
            "backend": {"service": {"name": name, "port": {"number": 80}}},
        }
        body = {
            "apiVersion": "networking.k8s.io/v1",
            "spec": {"rules": [{"host": "shop.test", "http": {"paths": [path]}}]},
        }
        d.add("Ingress", "ingresses.networking.k8s.io", name, NS, body, annotations=notes)
        d.log(
            NS, f"{name}-{H}-aaaaa", *((at, f"INFO GET /api/v3/items status={status}") for at in (9, 7, 5, 3))
        )
    return d


def pinned(selected: str) -> Dump:
    """A workload whose writes are refused, and a Service of one pod of a database whose primary is db-1."""
    d, label = two_nodes().well(APP, NS, H, "aaaaa"), "statefulset.kubernetes.io/pod-name"
    d.deployment(APP, NS, 1, env=[{"name": "DB_HOST", "value": "db-rw"}])
    template = d.deployment("db", NS, 2)
    d.objects[NS, "deployments"].remove(template)
    d.add("StatefulSet", "statefulsets", "db", NS, {key: template[key] for key in ("spec", "status")})
    for name, role in (("db-0", "replica"), ("db-1", "primary")):
        d.pod(name, NS, "db", "", owner_kind="StatefulSet", labels={label: name, "role": role})
    d.service("db-rw", NS, {"app": "db", label: selected}, 5432)
    return d.log(
        NS, POD, *((at, "ERROR cannot execute INSERT in a read-only transaction") for at in (9, 5, 1))
    )


def usual(lines: int) -> Dump:
    """A workload that has logged the same errors all day long, or only for some minutes."""
    return build_long_log(
        format_work_line,
        lambda m: f"ERROR card {m} declined by the bank: connection refused" if m % 2 and m < lines else "",
    )


def cut_off(*later: str) -> Dump:
    """A consumer whose channel was closed an hour ago, and what it logged since."""
    d = two_nodes().well(APP, NS, H, "aaaaa")
    d.deployment(APP, NS, 1, 1)
    closed = 'WARNING Received remote Channel.Close (406): "PRECONDITION_FAILED - delivery acknowledgement on channel 1 timed out"'
    return d.log(NS, POD, (60, closed), *((30 - place, line) for place, line in enumerate(later)))


def edited(*running: float, key: str = "") -> Dump:
    """A ConfigMap whose key FEE was edited an hour ago, and for how many minutes the containers run that read it."""
    source: dict[str, Any] = {"envFrom": [{"configMapRef": {"name": "prices"}}]}
    if key:
        source = {"env": [{"name": key, "valueFrom": {"configMapKeyRef": {"name": "prices", "key": key}}}]}
    d = two_nodes()
    d.deployment(APP, NS, len(running), **source)
    for letter, minutes in zip("ab", running, strict=False):
        d.well(APP, NS, H, letter * 5, running=minutes, spec=source)
    writes = [
        {"manager": manager, "operation": "Update", "apiVersion": "v1", "time": ago(age),
         "fieldsType": "FieldsV1", "fieldsV1": {"f:data": {f"f:{name}": {}}}}
        for manager, age, name in (("helm", 9000, "TAX"), ("kubectl-edit", 60, "FEE"))
    ]  # fmt: skip
    d.add("ConfigMap", "configmaps", "prices", NS, {"data": {"FEE": "45", "TAX": "19"}}, managedFields=writes)
    return d


def healthy() -> Dump:
    """One of everything that the checks look at, and all of it well."""
    d = build_long_log(format_work_line, lambda m: f'"GET /cart/{m} HTTP/1.1" 200 500')
    d.replicaset(APP, NS, H, 1, 1, 9000, {})
    d.service(APP, NS, {"app": APP}).service("mail", NS, {"app": "mail"})
    for item in (*scheduled(2).objects[NS, "cronjobs"], *reported("Complete", "CompletionsReached").objects[NS, "jobs"],
                 *scaled("True", "ValidMetricFound").objects[NS, "horizontalpodautoscalers.autoscaling"]):  # fmt: skip
        plural = {"CronJob": "cronjobs", "Job": "jobs"}.get(
            item["kind"], "horizontalpodautoscalers.autoscaling"
        )
        d.objects.setdefault((NS, plural), []).append(item)
    claim = {
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "5Gi"}},
        "volumeName": "pv-1",
    }
    d.add(
        "PersistentVolumeClaim",
        "persistentvolumeclaims",
        "data",
        NS,
        {"spec": claim, "status": {"phase": "Bound"}},
    )
    return d.monitor("cart CPU throttling").monitor("cart errors")


ASKED = {
    "config_not_read": {"kind": "deployment", "name": APP},
    "service_outside": {"kind": "service", "name": "old-db"},
    "usual_errors": {"kind": "deployment", "name": APP},
}
"""What is asked about, where it is not the whole namespace."""


def asked(check: str, d: Dump) -> dict[str, str]:
    """The arguments of a diagnosis of an example; none where an alert says what it is about."""
    return {} if d.told else {"namespace": NS, **ASKED.get(check, {})}


def statements(check: str, told: DiagnosisResult, workload: str = "") -> str:
    """What a check says is wrong now, with any workload or with the one named.

    The usual errors are no trouble: they stand among what was ruled out. A note stands in the report alone.
    """
    if check == "usual_errors":
        return " ".join(said for said in told.verdict["ruled_out"] if ALL_THE_TIME_PHRASE in said)
    if check == "config_not_read":
        return " ".join(said for said in told.data["report"] if said.startswith(f"checked {check}: a note"))
    found = [f for f in told.data["findings"] if f["check"] == check and f["state"] == "active"]
    return " ".join(
        said for each in found if each["workload"].endswith(workload) for said in each["statements"]
    )


def measured() -> SmallCluster:
    """Workloads that the Prometheus of the tests has measured, all of them Ready but one."""
    d = SmallCluster().workload("checkout-api", "shop", 3).stateful("ledger-api", "shop", 1)
    return (
        d.stateful("press", "shop", 1, ready=False)
        .stateful("quiet-api", "shop", 1)
        .stateful("vault", "vault", 1)
    )


def metrics_at(url: str) -> MetricSources:
    """The metric store of these workloads."""
    return MetricSources(MetricsSettings.model_validate({"sources": {"prod": {"url": url}}}), {})


# Which of them is wrong, near it, and well, each by its namespace and name, and words that the finding says.
MEASURED = {
    "failing_requests": (("shop", "checkout-api"), ("shop", "quiet-api"), ("vault", "vault"), ("9 % of the requests to checkout-api fail",)),
    "near_limit": (("shop", "ledger-api"), ("vault", "vault"), ("shop", "quiet-api"), ("ledger-api uses 92 % of its memory limit",)),
}  # fmt: skip

FORBIDDEN = 'configmaps is forbidden: User "system:serviceaccount:store:cart" cannot list resource "configmaps" in API group "" in the namespace "store"'
QUOTA = "pods is forbidden: exceeded quota: team-quota, requested: requests.memory=1Gi, used: requests.memory=8Gi, limited: requests.memory=8Gi"
FULL = "java.util.concurrent.RejectedExecutionException: Task x rejected from ThreadPoolExecutor[pool size = 8, queued tasks = 500]"
ALARM = "[warning] disk resource limit alarm {} on node 'rabbit@mq-0'."

# What is wrong, what is near it and is not, and words that the finding says.
INCIDENTS: dict[str, tuple[Make, Make, tuple[str, ...]]] = {
    "admission_denied": (recorded("webhook_denied"), lambda: refused("the server timed out"), ("policy.guard.test", "not signed")),
    "api_forbidden": (said(FORBIDDEN), said('ERROR 403: User "ana" cannot listen to resource "pods"'), ("system:serviceaccount:store:cart cannot list resource configmaps",)),
    "application_errors": (recorded("exception_after_rollout"), said("INFO the DefaultErrorHandler is set"), ("NoneType",)),
    "broker_blocked": (said(ALARM.format("set")), lambda: served(ALARM.format("set"), ALARM.format("cleared")), ("mq-0",)),
    "cache_full": (said("ERROR cart not kept: OOM command not allowed when used memory > 'maxmemory'."), said("WARN used memory 40 MB of maxmemory"), ("it has reached its memory limit",)),
    "canary_failing": (lambda: split(404), lambda: split(404, 404), ("20 %", "4 of 4 with 404")),
    "certificate_expired": (said("ERROR https://auth.store.svc:8443: x509: certificate has expired or is not yet valid"), said("INFO certificate of auth.store.svc expires in 60 days"), ("auth.store.svc:8443", "expired")),
    "channel_closed": (lambda: cut_off("INFO GET /healthz 200"), lambda: cut_off("INFO lesson 17: done"), ("acknowledgement on channel 1 timed out",)),
    "config_not_read": (lambda: edited(600, 600), lambda: edited(600, 10), ("ConfigMap prices", "older than the edit")),
    "connection_failure": (said("Error: connect ECONNREFUSED payments-gw.partner.svc.cluster.local:8443"), said("INFO connected to payments-gw.partner.svc.cluster.local:8443"), ("payments-gw.partner.svc.cluster.local:8443",)),
    "consumer_stalled": (lambda: consumed(0, 90), lambda: consumed(1, 90), ("offset 88211", "lag grew from 10 to 280")),
    "container_cannot_start": (recorded("command_not_found"), lambda: starting(waiting("ContainerCreating"), age=0.2), ("/app/srv",)),
    "cpu_cut": (lambda: throttled("149m"), lambda: throttled("20m"), ("150m",)),
    "cpu_default": (lambda: defaulted("199m"), lambda: defaulted("40m"), ("200m", "LimitRange defaults")),
    "crash_loop": (recorded("oom_in_a_sidecar"), recorded("flapping_now_stable"), ("log-shipper", "11 restarts")),
    "credential_refused": (said("ERROR https://api.parcel.test/v2/labels answered 401: access token expired at 2026-01-02T10:00:00Z"), said("INFO access token renewed, the next one is due at 2026-06-02T10:00:00Z"), ("api.parcel.test", "access token expired at 2026-01-02T10:00:00Z")),
    "cronjob_late": (lambda: scheduled(120), lambda: scheduled(120, schedule="0 6 * * *"), ("*/5 * * * *",)),
    "data_errors": (said("ERROR record 8841 rejected: schema mismatch, missing required field price"), said("ERROR missing fieldwork"), ("schema mismatch",)),
    "database_refuses": (said('ERROR relation "orders" does not exist'), said('ERROR correlation "orders" does not exist'), ('relation "orders" does not exist',)),
    "dns_failure": (said("ERROR dial tcp: lookup api.partner.test on 10.96.0.10:53: no such host"), said("ERROR FileNotFoundError: [Errno 2] No such file: '/etc/x.csv'"), ("api.partner.test",)),
    "evicted_pods": (recorded("evicted_by_disk_pressure"), lambda: evicted("Terminated"), ("ephemeral-storage",)),
    "failed_job": (lambda: reported("Failed", "BackoffLimitExceeded"), lambda: reported("Complete", "CompletionsReached"), ("BackoffLimitExceeded",)),
    "fell_silent": (lambda: HOURS["fell_silent"][0], lambda: build_long_log(format_work_line, until=300), ("5 hours",)),
    "file_permission": (said("store: open /data/spool/17.part: permission denied"), said("ERROR permission denieds=0"), ("/data/spool",)),
    "hpa": (lambda: scaled("False", "FailedGetResourceMetric"), lambda: scaled("False", "ScalingDisabled"), ("FailedGetResourceMetric",)),
    "image_pull": (recorded("image_manifest_unknown"), recorded("healthy_with_scary_old_events"), ("registry.test/cart:9.9-bad", "manifest unknown")),
    "loopback_only": (lambda: listening("127.0.0.1:8080"), lambda: listening("127.0.0.1:9090"), ("127.0.0.1:8080",)),
    "missing_reference": (recorded("missing_configmap_key"), lambda: starting(waiting("ContainerCreating"), spec={"envFrom": [{"configMapRef": {"name": "cart-env", "optional": True}}]}), ("key feature.json", "ConfigMap cart-settings")),
    "missing_setting": (said("FATAL missing required environment variable CART_DB_URL"), said("INFO environment variable CART_DB_URL is set"), ("CART_DB_URL",)),
    "monitors_firing": (lambda: watched("Alert"), lambda: watched("No Data"), ("Alert",)),
    "network_policy": (lambda: closed_peer("storefront"), lambda: closed_peer(APP), ("pricing-ingress", "app=storefront", "app=cart")),
    "new_warning": (lambda: warned(200, 20), lambda: warned(0, 20), ("is missing, using 0.0",)),
    "no_result": (lambda: HOURS["no_result"][0], lambda: build_long_log(lambda m: f"INFO done failed={0 if m < 300 else 2} ok=40"), ("rows is 0",)),
    "node_not_ready": (recorded("node_not_ready_pods_unknown"), recorded("node_recovered"), ("node-b", "Kubelet stopped posting")),
    "node_pressure": (recorded("evicted_by_disk_pressure"), lambda: evicted("Evicted"), ("DiskPressure",)),
    "oom_killed": (lambda: killed("OOMKilled"), lambda: killed("Error"), ("exit code 137", "128Mi")),
    "pending_placement": (recorded("taints"), recorded("pending_memory"), ("dedicated",)),
    "pending_resources": (recorded("pending_memory"), recorded("taints"), ("Insufficient memory",)),
    "pending_volume": (recorded("pvc_pending_class_missing"), recorded("taints"), ("fast-disk",)),
    "pods_not_ready": (recorded("readiness_failing"), lambda: preempted(2), ("not Ready",)),
    "pool_exhausted": (said("FATAL: remaining connection slots are reserved"), said("INFO 3 connection slots of 100 are in use"), ("remaining connection slots",)),
    "preempted_pods": (lambda: preempted(1), lambda: preempted(2), ("was Preempted by a pod on Node node-b",)),
    "probe_failing": (recorded("liveness_kill"), recorded("flapping_now_stable"), ("503", "failed liveness probe")),
    "pvc_filling": (said("ERROR write failed: No space left on device"), said("INFO 40 GB of space left on device"), ("No space left",)),
    "queue_full": (said(FULL), said("INFO ThreadPoolExecutor[pool size = 8, queued tasks = 3]"), ("queued tasks = 500",)),
    "queue_without_consumer": (lambda: brokers("queue invoice-mails: 771 ready, 0 consumers"), lambda: brokers("queue invoice-mails: 771 ready, 2 consumers"), ("771",)),
    "quota_exceeded": (lambda: refused(QUOTA), lambda: refused("pods is forbidden: maximum cpu usage per Container is 2, but limit is 4"), ("team-quota", "requests.memory=1Gi")),
    "recent_rollout": (recorded("exception_after_rollout"), recorded("rollout_rolled_back"), ("registry.test/cart:2.0",)),
    "replicas_mismatch": (recorded("pending_memory"), lambda: preempted(2), ("1 of 2",)),
    "rollout_stuck": (recorded("rollout_stuck_on_readiness"), recorded("rollout_rolled_back"), ("ProgressDeadlineExceeded",)),
    "server_errors": (said('"GET /api/basket/17 HTTP/1.1" 500 21', 3), lambda: served(*['"GET /a HTTP/1.1" 500 21'] * 3, *['"GET /a HTTP/1.1" 200 500'] * 4), ("GET /api/basket/*", "500: 3 of 3 requests failed")),
    "service_on_standby": (lambda: pinned("db-0"), lambda: pinned("db-1"), ("db-rw", "only pod db-0", "primary is db-1")),
    "service_outside": (outside, lambda: outside(app=APP), ("no selector", "192.0.2.11")),
    "service_without_endpoints": (recorded("service_selects_nothing"), outside, ("app=cart-v2",)),
    "slower_and_slower": (lambda: HOURS["slower_and_slower"][0], lambda: build_long_log(lambda m: f"INFO query took {900 if m > 400 else 90} ms"), ("takes longer and longer",)),
    "stale_data": (said("WARN serving stale prices: last import 4 hours ago"), said("WARN stale connection closed"), ("serving stale prices",)),
    "upload_limit": (lambda: uploaded("/api/studies"), lambda: uploaded("/other"), ("10m",)),
    "usage_at_limit": (lambda: watched("Alert"), lambda: watched("OK"), ("cart CPU throttling", "cpu")),
    "usual_errors": (lambda: usual(540), lambda: usual(30), ("declined",)),
    "volume_readonly": (said("OSError: [Errno 30] Read-only file system: '/data'"), said("INFO /data is mounted read-only, as it should be"), ("Read-only",)),
}  # fmt: skip
