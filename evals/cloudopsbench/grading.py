"""Grades the first words of an answer by keywords. A language model that read 66 answers agreed on 62.

Right names the faulty component and its cause; partly names only the component. Wrong blames something else or says that
all is healthy. Abstained says that it does not know.
"""

from __future__ import annotations

import re

from evals.cloudopsbench.checkout import Incident
from evals.runner import Outcome, says_unknown

CAUSES = {
    "namespace_cpu_quota_exceeded": r"quota.*cpu",
    "namespace_memory_quota_exceeded": r"quota.*memory",
    "namespace_pod_quota_exceeded": r"quota.*\bpods?\b",
    "namespace_service_quota_exceeded": r"quota.*\bservices?\b",
    "namespace_storage_quota_exceeded": r"quota.*(storage|claims)",
    "missing_service_account": r"service ?account",
    "containerd_unavailable": r"containerd|container runtime",
    "kube_proxy_unavailable": r"kube-proxy",
    "kube_scheduler_unavailable": r"scheduler",
    "kubelet_unavailable": r"kubelet|stopped (reporting|posting)",
    "node_network_delay": r"network.*(delay|slow|latency)",
    "node_network_packet_loss": r"packet",
    "pod_cpu_overload": r"\bcpu\b",
    "pod_network_delay": r"network.*(delay|slow|latency)",
    "liveness_probe_incorrect_port": r"liveness.*port \d+|port \d+.*liveness",
    "liveness_probe_incorrect_protocol": r"liveness.*(protocol|grpc|http/2)",
    "liveness_probe_incorrect_timing": r"liveness.*(more time|delay|too early)",
    "readiness_probe_incorrect_port": r"readiness.*port \d+|port \d+.*readiness",
    "readiness_probe_incorrect_protocol": r"readiness.*(protocol|grpc|http/2)",
    "oom_killed": r"oom|killed for memory|out of memory",
    "cpu_capacity_mismatch": r"enough cpu|asks for \S+ of cpu",
    "memory_capacity_mismatch": r"enough memory|asks for \S+ of memory",
    "node_affinity_mismatch": r"affinity|node with the label",
    "node_selector_mismatch": r"node with the label|node selector (matches|names|asks)",
    "node_cordon_mismatch": r"worker\S*.{0,40}cordoned",
    "pod_anti_affinity_conflict": r"anti-affinity|apart from|same node",
    "taint_toleration_mismatch": r"taint",
    "pv_binding_occupied": r"(bound|reserved) (to|by|for) another|released",
    "pvc_access_mode_mismatch": r"access mode|readwrite|readonlymany",
    "pvc_capacity_mismatch": r"capacity|too small|asks for \S+Gi",
    "pvc_selector_mismatch": r"selector|label",
    "pvc_storage_class_mismatch": r"storage ?class",
    "service_env_var_address_mismatch": r"_ADDR|variable|cannot resolve",
    "service_port_mapping_mismatch": r"targetport|sends port",
    "service_protocol_mismatch": r"\budp\b|protocol",
    "service_selector_mismatch": r"selects no pod|selector",
    "image_registry_dns_failure": r"(pull|registry).*(resolv|dns|no such host|lookup)",
    "incorrect_image_reference": r"pull.*(does not exist|not found)|invalid image",
    "missing_image_pull_secret": r"pull.*(secret|credential|denied|authori|login)",
    "volume_mount_permission_denied": r"permission|may not write",
    "db_connection_exhaustion": r"too many connections|connection slots|max_connections",
    "db_read_only": r"read.only",
    "deployment_zero_replicas": r"scaled (down )?to (0|zero)|\b0 replicas",
    "mysql_invalid_credentials": r"access denied|password|credential|login",
    "mysql_invalid_port": r"(mysql|database).*(port|:\d{4})|(port|:\d{4}).*(mysql|database)",
    "service_sidecar_port_conflict": r"already in use|port.*(taken|in use|conflict)",
    "gateway_misroute": r"gateway.*rout(es|ed|ing)",
    "service_dns_resolution_failure": r"\bdns|resolve",
    "missing_secret_binding": r"secret",
}
ASIDE = re.compile(r"No check finds a fault|that is over|\bis (well|healthy)\b|^\S+ logged\b|^Pod \S+ at \d")
"""A sentence that names a component without blaming it."""


def grade(brief: str, incident: Incident) -> Outcome:
    """The outcome of one answer."""
    blame = " ".join(part for part in re.split(r"(?<=[.”]) (?=[A-Za-z\"])", brief) if not ASIDE.search(part))
    names_cause = bool(re.search(CAUSES[incident.cause], blame, re.IGNORECASE))
    if incident.kind == "namespace":
        names_component = "quota" in blame
    else:
        named = re.search(rf"(?<![\w-]){re.escape(incident.name)}(?!\w)", blame)
        names_component = bool(named) or (incident.name == "master" and names_cause)
    if names_component:
        return "right" if names_cause else "partly"
    return "abstained" if says_unknown(blame) else "wrong"
