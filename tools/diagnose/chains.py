"""Causes above symptoms: a small table of rules ties findings together.

An edge holds only where its relation names the objects, fields and times that justify it; a cause never begins after
its effect. Findings that no rule ties are independent, and stay so.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from datetime import timedelta

from interlock.core.clusters.objects import ObjectRef
from interlock.core.patterns import linear, stands_in
from interlock.tools.diagnose.check import all_checks
from interlock.tools.diagnose.checks import (
    address_wrong,
    certificate_not_renewed,
    context_length,
    cpu_default,
    node_link,
    node_routing,
    service_on_standby,
    slow_service,
)
from interlock.tools.diagnose.findings.activity import nodes_down
from interlock.tools.diagnose.findings.log_findings import upstreams_of
from interlock.tools.diagnose.findings.noise import UNSPECIFIC
from interlock.tools.diagnose.findings.onset import onset
from interlock.tools.diagnose.findings.producers import STOPPED, feeds
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.inputs.dependencies import Dependency
from interlock.tools.diagnose.model import CausalLink, Finding

Relation = Callable[[DiagnosisContext, Finding, Finding], str]
_SLACK = timedelta(minutes=5)
_SHORTLY = timedelta(minutes=30)
"""After the beginning of a rollout: a trouble that begins later has another cause."""
_PROVEN = timedelta(hours=1)
"""A new version that worked for so long is not the cause of errors that begin later."""

_LOG_CHECKS = frozenset(each.id for each in all_checks() if each.check.pattern)
LOGGED = _LOG_CHECKS | frozenset({
    "application_errors", "new_warning", "certificate_expired", "connection_failure", "data_errors", "dns_failure", "missing_setting",
    "pool_exhausted", "pvc_filling", "volume_readonly", "api_forbidden", "credential_refused", "file_permission",
    "queue_full", "switched_off", "database_refuses", "cache_full", "broker_blocked",
})  # fmt: skip
OF_PODS = LOGGED | frozenset({
    "container_cannot_start", "crash_loop", "evicted_pods", "image_pull", "loopback_only", "missing_reference", "oom_killed",
    "pending_placement", "pending_resources", "pending_volume", "preempted_pods", "probe_failing", "quota_exceeded", "admission_denied",
})  # fmt: skip
_OF_PROGRAM = LOGGED | {"loopback_only"}
# What each part of a pod template can bring about; an image can bring about whatever a program does.
_FIELDS: tuple[tuple[str, frozenset[str]], ...] = (
    (".image", frozenset({"image_pull", "container_cannot_start", "crash_loop", "oom_killed", "probe_failing"}) | _OF_PROGRAM),
    (".resources.limits.memory", frozenset({"oom_killed", "child_killed", "quota_exceeded", "admission_denied"})),
    (".resources", frozenset({"pending_resources", "quota_exceeded", "admission_denied", "probe_failing", "evicted_pods"})),
    ("Probe", frozenset({"probe_failing"})),
    (".env", frozenset({"missing_reference", "crash_loop", "probe_failing"}) | _OF_PROGRAM),
    # By convention the checksum of a ConfigMap or Secret, so that its change brings new pods.
    (".annotations.checksum", frozenset({"missing_reference", "crash_loop", "probe_failing"}) | LOGGED),
    (".args", frozenset({"container_cannot_start", "crash_loop", "oom_killed", "probe_failing"}) | _OF_PROGRAM),
    (".command", frozenset({"container_cannot_start", "crash_loop"}) | _OF_PROGRAM),
    ("volume", frozenset({"missing_reference", "pending_volume", "crash_loop", "volume_readonly"}) | LOGGED),
    ("nodeSelector", frozenset({"pending_placement"})),
    ("ffinity", frozenset({"pending_placement"})),
    ("toleration", frozenset({"pending_placement"})),
    ("topologySpread", frozenset({"pending_placement"})),
    (".ports", frozenset({"probe_failing", "service_without_endpoints", "connection_failure"})),
    ("labels", frozenset({"service_without_endpoints"})),
    ("ecurityContext", frozenset({"admission_denied", "crash_loop", "volume_readonly", "temp_directory", "file_permission"})),
    (".env", frozenset({"address_wrong"})),
    (".args", frozenset({"address_wrong"})),
    ("spec.dns", frozenset({"dns_policy"})),
    ("hostNetwork", frozenset({"dns_policy"})),
    ("schedulerName", frozenset({"scheduler_silent"})),
    ("Probe", frozenset({"probe_port"})),
    ("emptyDir", frozenset({"ephemeral_storage"})),
    ("ephemeral-storage", frozenset({"ephemeral_storage"})),
    ("serviceAccount", frozenset({"missing_reference", "missing_setting", "admission_denied"})),
)  # fmt: skip
_WAITING = linear(r"\bwait(?:s|ing) (?:for|on|until)\b", ignore_case=True)
_BUILD = linear(r"build|image|publish|push")
_KILLED_CODES = frozenset({"137", "143", "0", ""})
"""How containers end that something else stopped; with any other code the program ended itself."""


@dataclass(frozen=True)
class CausalRule:
    """`causes` bring about `effects` where `relation` gives a reason."""

    causes: frozenset[str]
    effects: frozenset[str]
    relation: Relation
    likely: bool = False
    own_order: bool = False
    """Whether the relation itself shows what was first: the log of the cause may reach back less far than its effect."""


def _same_pod(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    if cause.subject != effect.subject:
        return ""
    mine, theirs = cause.facts.get("container", ""), effect.facts.get("container", "")
    return f"both are about {cause.subject}" if not mine or not theirs or mine == theirs else ""


def _same_workload(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    if cause.subject == effect.subject:
        return f"both are about {cause.subject}"
    return f"{cause.subject} belongs to {effect.workload}" if cause.workload == effect.workload else ""


def _killed_by_probe(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    if (
        cause.facts.get("probe") == "readiness"
        or effect.facts.get("oom")
        or effect.facts.get("code", "") not in _KILLED_CODES
    ):
        return ""
    return _same_pod(scene, cause, effect)


def _builds(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """A job that was to build the image which is missing: its name holds that of the workload."""
    job, name = cause.workload.name, effect.workload.name
    return f"{cause.workload} is named after {name}, and failed" if _BUILD.search(job) and name in job else ""


def _not_ready_by_crash(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    if effect.facts.get("why") and cause.check in _OF_ANY_PROGRAM:
        return ""
    if cause.check in LOGGED:
        # The log of one pod speaks for all: they are set to use the same dependencies.
        return _same_workload(scene, cause, effect)
    own = (
        cause.facts.get("code", "") not in _KILLED_CODES
        or cause.facts.get("oom")
        or cause.check != "crash_loop"
    )
    return _same_pod(scene, cause, effect) if own else ""


_OF_ANY_PROGRAM = UNSPECIFIC | {"connection_failure"}


def _answers_the_probe(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """What a server logs, without naming a peer, while a probe that cannot succeed asks it or kills it."""
    return _same_pod(scene, cause, effect) if cause.facts.get("why") and not effect.facts.get("peer") else ""


def _says_more(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """A connection that fails and names no peer, beside a line of the same pod that gives the reason."""
    return "" if effect.facts.get("peer") else _same_pod(scene, cause, effect)


def _same_database(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """The database that has no slot left, and a client that it refuses."""
    same = cause.related == effect.related == (cause.workload,) and cause.workload != effect.workload
    return f"{cause.workload} refuses {effect.workload}" if same else ""


def _awaited(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """A pod whose last line says that it waits for another workload of its namespace, by name."""
    other = cause.workload
    lines = scene.lines_of(effect.subject) if other != effect.workload else []
    waits = bool(lines) and other.namespace == effect.workload.namespace and _WAITING.search(lines[-1].text)
    return (
        f"{effect.subject} logs that it waits for {other.name}"
        if waits and stands_in(lines[-1].text, other.name)
        else ""
    )


def _claim_of_pod(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    claim = cause.facts.get("claim", "")
    named = cause.subject.kind == "PersistentVolumeClaim" and claim in effect.facts.get("claim", "").split(
        ","
    )
    return f"{effect.subject} mounts {cause.subject}" if named and effect.subject.kind == "Pod" else ""


def _logged_before_end(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    if effect.facts.get("oom") or effect.facts.get("code") == "137":
        return ""
    return _same_workload(scene, cause, effect)


def _store_of(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """A workload that is told that its storage is full, and one whose disk is."""
    full = effect.facts.get("told") and not cause.facts.get("told") and cause.workload != effect.workload
    return (
        f"{effect.workload} is told that storage is full, and the disk of {cause.workload} is" if full else ""
    )


def _store_down_first(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """A store that crashes on its full disk keeps only the log of its last run: its pods tell when it began."""
    first = onset(scene, cause.workload) if dependency_between(scene, cause, effect) else None
    in_time = first is not None and effect.since is not None and first.at <= effect.since + _SLACK
    return _store_of(scene, cause, effect) if in_time else ""


def _backs(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    behind = cause.workload == effect.workload or cause.workload in scene.behind(effect.subject)
    return f"{effect.subject} selects pods of {cause.workload}" if behind else ""


def _is_peer(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    named = effect.facts.get("peer") or effect.facts.get("host")
    if cause.check == "service_without_endpoints" and str(cause.subject) == effect.facts.get("service"):
        return f"{named} is {cause.subject}"
    peers = effect.facts.get("peers", "").split(", ")
    if str(cause.workload) in peers and cause.workload != effect.workload:
        return f"{named} leads to {cause.workload}"
    return ""


def _is_upstream(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """What an ingress controller logs about a Service follows from what is wrong with that Service or its workload."""
    if cause.workload == effect.workload:
        return ""
    for service in upstreams_of(effect):
        missing = cause.check == "ingress_backend" and service == ObjectRef(
            "Service", cause.subject.namespace, cause.facts["key"].partition(" ")[0]
        )
        if missing or cause.subject == service or cause.workload in scene.behind(service):
            return f"{effect.workload} logs it of requests for {service}"
    return ""


def _closed(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """A policy that keeps this caller from this peer; a caller that it admits has another trouble."""
    peer = cause.facts.get("peer", "")
    reached = [*effect.facts.get("peers", "").split(", "), effect.facts.get("host", "")]
    named = reached if effect.facts.get("peer") else [peer]
    shut = cause.workload == effect.workload and peer in named
    return f"{cause.subject} keeps {effect.workload} from {peer}" if shut else ""


def dependency_between(scene: DiagnosisContext, cause: Finding, effect: Finding) -> Dependency | None:
    """By what the workload of the effect relies on that of the cause, or None."""
    if cause.workload == effect.workload:
        return None
    relied_on = scene.relied_on(effect.workload)
    return relied_on.get(cause.subject) or relied_on.get(cause.workload)


def _blamed(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """The workload's own warnings name the other one by its address, and something is wrong there."""
    relied = dependency_between(scene, cause, effect)
    return relied.why if relied and relied.failed else ""


def _set_to_reach(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Errors that name nobody, of a workload whose settings name the other one: likely, and no proof."""
    relied = dependency_between(scene, cause, effect)
    if relied is None or any(each.failed for each in scene.relied_on(effect.workload).values()):
        return ""
    return relied.why


def _some_peer(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """A connection that fails and does not say to whom, of a workload whose settings name one that is in trouble."""
    return "" if effect.facts.get("peer") else _set_to_reach(scene, cause, effect)


def _resolves_to_nothing(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """The name of a Service without cluster IP leads nowhere while no pod behind it is ready."""
    name, _, rest = effect.facts.get("key", "").partition(".")
    space = rest.partition(".")[0] or effect.workload.namespace
    service = ObjectRef("Service", space, name)
    if not name or cause.workload == effect.workload or cause.workload not in scene.behind(service):
        return ""
    served = any(pod.ready for pod in scene.pods_of(cause.workload))
    return "" if served else f"{name} is the name of {service}, and no pod of {cause.workload} is ready"


def _on_node(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    node = cause.facts.get("node", "")
    on_it = effect.facts.get("node") == node or any(
        pod.node == node and not pod.ready and not pod.done for pod in scene.pods_of(effect.workload)
    )
    return f"a pod of {effect.workload} is on Node {node}" if node and on_it else ""


def _lacks_pod_of_node(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """A DaemonSet that lacks no more pods than there are nodes down: its pod there may still be shown as Ready."""
    if effect.workload.kind != "DaemonSet":
        return ""
    down = nodes_down(scene)
    elsewhere = [pod for pod in scene.pods_of(effect.workload) if pod.node not in down]
    lacking = int(effect.facts["wanted"]) - int(effect.facts["ready"])
    there = any(pod.node == cause.subject.name for pod in scene.pods_of(effect.workload))
    only = there and lacking <= len(down) and all(pod.ready for pod in elsewhere)
    return f"{effect.workload} lacks only pods of nodes that are NotReady" if only else ""


def _pull_secret(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """A pull that was refused for want of rights, of a pod whose pull secret could not be read."""
    refused = cause.facts.get("pull") and effect.facts.get("why") in ("denied", "")
    return _same_pod(scene, cause, effect) if refused else ""


def _stands_in(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """A pod made after another of its workload was evicted, in its place."""
    gone, new = scene.pod_by_ref.get(cause.subject), scene.pod_by_ref.get(effect.subject)
    if cause.workload != effect.workload or not gone or not new or gone.ref == new.ref:
        return ""
    later = gone.raw.created and new.raw.created and new.raw.created > gone.raw.created
    return f"{new.ref} was made after {gone.ref} of {cause.workload}" if later else ""


def _changed(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    if cause.workload != effect.workload or cause.since is None:
        return ""
    other = (
        effect.facts.get("hash") and cause.facts.get("hash") and effect.facts["hash"] != cause.facts["hash"]
    )
    if other or not _began_with(scene, cause, effect) or _worked_since(scene, cause, effect):
        return ""
    for path in cause.facts.get("fields", "").split():
        if brings_about(path, effect.check):
            return f"{path} changed in {cause.workload} before that"
    return ""


def _failed_since(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Requests that began to fail while a new version was rolled out, or shortly after."""
    if cause.workload != effect.workload or cause.since is None or effect.since is None:
        return ""
    shortly = cause.since - _SLACK <= effect.since <= cause.since + _SHORTLY
    return f"requests began to fail when {cause.workload} was rolled out" if shortly else ""


def _refused_since(scene: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """The same for answers whose reason the workload logs itself."""
    return _failed_since(scene, cause, effect) if effect.facts.get("reason") else ""


def _began_with(scene: DiagnosisContext, change: Finding, effect: Finding) -> bool:
    """Whether the trouble began while the change was rolled out, or shortly after: an older revision worked."""
    first = onset(scene, effect.workload, change.facts.get("hash", ""))
    begun = first.at if first else effect.since
    if change.since is None:
        return False
    if begun is None:
        return scene.now - change.since <= scene.window
    return change.since - timedelta(minutes=1) <= begun <= change.since + _SHORTLY


def _worked_since(scene: DiagnosisContext, cause: Finding, effect: Finding) -> bool:
    """Whether the workload did its work after the change for long before the first error: the change did not bring it."""
    if effect.check not in LOGGED or cause.since is None or effect.since is None:
        return False
    if effect.facts.get("told") or "expired" in effect.facts.get("said", ""):
        return True
    calm = [
        line.at
        for workload, line in scene.spoken
        if workload == effect.workload and line.at and cause.since < line.at < effect.since and not line.warns
    ]
    return bool(calm) and max(calm) - min(calm) >= _PROVEN


def brings_about(path: str, check: str) -> bool:
    """Whether a change of this field of a pod template can bring about what the check finds."""
    return any(part in path and check in effects for part, effects in _FIELDS)


_OF_TEMPLATE = frozenset(
    {"address_wrong", "dns_policy", "ephemeral_storage", "probe_port", "scheduler_silent"}
)
_TOP = frozenset({"pods_not_ready", "replicas_mismatch", "rollout_stuck"})
_ALL = (
    OF_PODS
    | _TOP
    | {"service_without_endpoints", "node_not_ready", "node_pressure", "failed_job", "hpa", "usage_at_limit"}
)
_UNEXPLAINED = frozenset({"application_errors", "server_errors", "failing_requests"})
"""What a program says of its work, and not why."""
_OF_UPSTREAM = (_ALL - {"hpa"}) | _UNEXPLAINED | {
    "ingress_backend", "network_policy", "service_astray", "service_mixed_pods", "tag_moved",
}  # fmt: skip
"""What keeps a Service from answering."""
_OF_CONTROLLER = frozenset({"application_errors", "connection_failure", "new_warning", "server_errors"})
RULES: tuple[CausalRule, ...] = (
    CausalRule(OF_PODS | _TOP | {"near_limit"}, frozenset({"failing_requests"}), _same_workload),
    CausalRule(frozenset({"recent_rollout"}), frozenset({"failing_requests"}), _failed_since, likely=True),
    CausalRule(frozenset({"near_limit"}), frozenset({"probe_failing", "pods_not_ready"}), _same_workload),
    CausalRule(frozenset({"failing_requests"}), frozenset({"monitors_firing"}), _same_workload),
    *(CausalRule(frozenset({each.id}), each.check.explains, _same_workload) for each in all_checks() if each.check.explains),
    CausalRule(frozenset({"recent_rollout"}), OF_PODS | {"service_without_endpoints"}, _changed),
    CausalRule(frozenset({"oom_killed"}), frozenset({"crash_loop", "failed_job"}), _same_workload),
    CausalRule(frozenset({"probe_failing"}), frozenset({"crash_loop"}), _killed_by_probe),
    CausalRule(LOGGED | {"missing_reference", "container_cannot_start"}, frozenset({"crash_loop"}), _logged_before_end),
    CausalRule(LOGGED | {"crash_loop", "oom_killed", "image_pull", "missing_reference", "container_cannot_start"},
         frozenset({"probe_failing"}), _not_ready_by_crash),
    CausalRule(frozenset({"missing_reference"}), frozenset({"image_pull"}), _pull_secret),
    CausalRule(frozenset({"failed_job"}), frozenset({"image_pull"}), _builds),
    CausalRule(frozenset({"evicted_pods"}), frozenset({"pending_resources", "pending_placement"}), _stands_in),
    CausalRule(frozenset({"preempted_pods"}), frozenset({"pending_resources", "pending_placement"}), _same_workload),
    CausalRule(OF_PODS, frozenset({"failed_job"}), _same_workload),
    CausalRule(frozenset({"pending_volume"}), frozenset({"pending_volume"}), _claim_of_pod),
    CausalRule(OF_PODS, _TOP, _same_workload),
    CausalRule(OF_PODS | _TOP, frozenset({"custom_resource"}), _same_workload),
    CausalRule(frozenset({"pods_not_ready"}), frozenset({"replicas_mismatch"}), _same_workload),
    CausalRule(frozenset({"rollout_stuck"}), frozenset({"replicas_mismatch"}), _same_workload),
    CausalRule(OF_PODS | _TOP, frozenset({"service_without_endpoints"}), _backs),
    CausalRule(OF_PODS | _TOP | {"service_without_endpoints"}, frozenset({"connection_failure", "certificate_expired"}), _is_peer),
    CausalRule(_OF_UPSTREAM, _OF_CONTROLLER, _is_upstream),
    CausalRule(frozenset({"upload_limit"}), frozenset({"application_errors", "message_too_large", "new_warning"}), _is_upstream, own_order=True),
    CausalRule(OF_PODS | _TOP, frozenset({"dns_failure"}), _resolves_to_nothing),
    CausalRule(frozenset({"network_policy"}), frozenset({"connection_failure"}), _closed),
    CausalRule(_ALL - LOGGED, frozenset({"connection_failure"}), _some_peer, likely=True),
    CausalRule(LOGGED, frozenset({"server_errors", "consumer_stalled"}), _same_workload),
    CausalRule(LOGGED - {"application_errors"}, frozenset({"application_errors"}), _same_workload),
    CausalRule(frozenset({"node_not_ready", "node_pressure"}), OF_PODS | _TOP, _on_node),
    CausalRule(frozenset({"node_not_ready"}), frozenset({"replicas_mismatch"}), _lacks_pod_of_node),
    CausalRule(frozenset({"node_pressure"}), frozenset({"node_not_ready"}), _on_node),
    CausalRule(frozenset({"pvc_filling"}), frozenset({"pvc_filling"}), _store_of),
    CausalRule(frozenset({"pvc_filling"}), frozenset({"pvc_filling"}), _store_down_first, own_order=True),
    CausalRule(frozenset({"recent_rollout"}), frozenset({"server_errors"}), _refused_since, likely=True),
    CausalRule(frozenset({"recent_rollout"}), frozenset({"context_length"}), context_length.lowered),
    CausalRule(frozenset({"context_length"}), frozenset({"application_errors"}), context_length.refused, own_order=True),
    CausalRule(OF_PODS - LOGGED, frozenset({"usage_at_limit", "hpa"}), _same_workload),
    CausalRule(frozenset({"usage_at_limit"}), frozenset({"hpa"}), _same_workload),
    CausalRule(_ALL, frozenset({"monitors_firing"}), _same_workload),
    CausalRule(_ALL | {"application_errors"}, frozenset({"monitors_firing", "stale_data"}) | _UNEXPLAINED, _blamed),
    CausalRule(_ALL, _UNEXPLAINED, _set_to_reach, likely=True),
    CausalRule(frozenset({"stale_data"}), frozenset({"monitors_firing"}), _same_workload),
    CausalRule(frozenset({"cpu_default", "cpu_cut"}), _UNEXPLAINED | {"new_warning", "connection_failure", "slower_and_slower"}, cpu_default.waits_for),
    CausalRule(frozenset({"service_on_standby"}), frozenset({"database_refuses"}), service_on_standby.writes_through),
    CausalRule(frozenset({"certificate_not_renewed"}), frozenset({"certificate_expired", "custom_resource"}), certificate_not_renewed.left_to_expire, own_order=True),
    CausalRule(frozenset({"address_wrong"}), frozenset({"connection_failure"}), address_wrong.explains_call, own_order=True),
    CausalRule(frozenset({"node_routing"}), frozenset({"connection_failure"}), node_routing.from_the_node),
    CausalRule(frozenset({"node_link"}), frozenset({"slow_service", "monitors_firing", "connection_failure"}), node_link.carries, likely=True),
    CausalRule(frozenset({"slow_service", "usage_at_limit", "near_limit"}), frozenset({"slow_service"}), slow_service.waits_for),
    CausalRule(frozenset({"usage_at_limit", "near_limit"}), frozenset({"slow_service"}), _same_workload),
    CausalRule(frozenset({"probe_failing"}), frozenset({"application_errors", "connection_failure"}), _answers_the_probe),
    CausalRule(LOGGED - UNSPECIFIC - {"connection_failure"}, frozenset({"connection_failure"}), _says_more),
    CausalRule(frozenset({"pool_exhausted"}), frozenset({"pool_exhausted"}), _same_database, own_order=True),
    CausalRule(frozenset({"oom_killed"}), frozenset({"container_cannot_start"}), _same_pod),
    CausalRule(frozenset({"recent_rollout"}), _OF_TEMPLATE, _changed),
    CausalRule(STOPPED, frozenset({"probe_failing", "pods_not_ready"}), _awaited, own_order=True),
    CausalRule(STOPPED, frozenset({"stale_data", "monitors_firing"}), feeds, likely=True),
)  # fmt: skip


def tie(scene: DiagnosisContext, findings: Sequence[Finding]) -> list[CausalLink]:
    """Every edge that a rule justifies, between findings in the same state of activity."""
    by_check: dict[str, list[Finding]] = defaultdict(list)
    for finding in findings:
        by_check[finding.check].append(finding)
    edges: dict[tuple[object, object], CausalLink] = {}
    for rule in RULES:
        for cause in _of(by_check, rule.causes):
            for effect in _of(by_check, rule.effects):
                in_order = rule.own_order or _in_order(cause, effect)
                if cause.key == effect.key or not in_order or _settled_pair(cause, effect):
                    continue
                why = rule.relation(scene, cause, effect)
                if why and (effect.key, cause.key) not in edges:
                    edges.setdefault((cause.key, effect.key), CausalLink(cause, effect, why, rule.likely))
    explained = {edge.effect.key for edge in edges.values() if not edge.likely}
    certain = [edge for edge in edges.values() if not edge.likely or edge.effect.key not in explained]
    return [edge for edge in certain if not _explains_nothing(edge, certain)]


def _explains_nothing(edge: CausalLink, edges: Sequence[CausalLink]) -> bool:
    """Whether errors that nothing explains would stand above a fault that says what is wrong."""
    vague = edge.cause.part == "effect" and edge.cause.workload != edge.effect.workload
    if not vague or edge.effect.part != "fault" or upstreams_of(edge.effect):
        return False
    return all(finding.part != "fault" for finding in ancestors(edge.cause, edges))


def _of(by_check: dict[str, list[Finding]], checks: Iterable[str]) -> list[Finding]:
    return [finding for check in sorted(checks) for finding in by_check.get(check, ())]


def _in_order(cause: Finding, effect: Finding) -> bool:
    if cause.since is None or effect.since is None or cause.workload == effect.workload:
        return True
    return cause.since <= effect.since + _SLACK


def _settled_pair(cause: Finding, effect: Finding) -> bool:
    """An effect that an error of the program's own explains is not explained by its own crash output again."""
    own = cause.check == "application_errors" and cause.part == "effect" and cause.workload == effect.workload
    return own and effect.check != "monitors_firing"


def guesses(root: Finding, edges: Sequence[CausalLink]) -> list[CausalLink]:
    """What a trouble of the root's workload only probably brought about elsewhere, however many steps away."""
    links: dict[int, CausalLink] = {}
    reached = {root.workload}
    grown = True
    while grown:
        new = [
            e
            for e in edges
            if e.cause.workload in reached and e.effect.workload != e.cause.workload and id(e) not in links
        ]
        new = [e for e in new if e.likely or e.cause.workload != root.workload]
        links |= {id(edge): edge for edge in new}
        reached |= {edge.effect.workload for edge in new}
        grown = bool(new)
    return list(links.values())


def ancestors(finding: Finding, edges: Sequence[CausalLink]) -> list[Finding]:
    """Every finding above this one, nearest first, each once."""
    above: dict[object, list[Finding]] = defaultdict(list)
    for edge in edges:
        above[edge.effect.key].append(edge.cause)
    found: dict[object, Finding] = {}
    waiting = list(above[finding.key])
    while waiting:
        each = waiting.pop(0)
        if each.key not in found and each.key != finding.key:
            found[each.key] = each
            waiting += above[each.key]
    return list(found.values())


def effects_of(finding: Finding, edges: Sequence[CausalLink]) -> list[Finding]:
    """Every finding that surely follows from this one, nearest first, each once."""
    return ancestors(
        finding, [CausalLink(edge.effect, edge.cause, edge.why) for edge in edges if not edge.likely]
    )


def path_down(root: Finding, edges: Sequence[CausalLink], goal: Callable[[Finding], bool]) -> list[Finding]:
    """The longest simple way from a root down to a finding that satisfies `goal`; the root alone when there is none."""
    below: dict[object, list[Finding]] = defaultdict(list)
    for edge in edges:
        below[edge.cause.key].append(edge.effect)
    best: list[Finding] = [root]
    stack: list[list[Finding]] = [[root]]
    steps = 0
    while stack and steps < 2000:
        steps += 1
        way = stack.pop()
        if goal(way[-1]) and len(way) > len(best):
            best = way
        stack += [[*way, nxt] for nxt in below[way[-1].key] if all(nxt.key != seen.key for seen in way)]
    return best
