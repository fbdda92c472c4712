"""The table of causal rules.

Each rule says which checks' findings can cause which others, and by which relation.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from interlock.tools.analysis.diagnose.checks import (
    address_wrong,
    certificate_not_renewed,
    cpu_default,
    node_link,
    service_on_standby,
)
from interlock.tools.analysis.diagnose.checks.registry import load_all_checks
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.relations.groups import (
    LOG_CHECKS,
    POD_FAULT_CHECKS,
    UNSPECIFIC_CHECKS,
)
from interlock.tools.analysis.diagnose.relations.peers import (
    link_backend_to_service,
    link_configured_dependency_to_errors,
    link_dependency_named_in_errors,
    link_dependency_to_unnamed_connection_failure,
    link_earlier_store_failure_to_client,
    link_full_disk_to_client_error,
    link_network_policy_to_blocked_call,
    link_peer_to_failed_call,
    link_unready_pods_to_dns_failure,
    link_upstream_to_ingress_errors,
)
from interlock.tools.analysis.diagnose.relations.pods import (
    link_crash_to_failing_probe,
    link_down_node_to_daemonset_shortfall,
    link_eviction_to_replacement_pod,
    link_failing_probe_to_killed_container,
    link_findings_of_same_pod,
    link_findings_of_same_workload,
    link_logged_error_to_crash,
    link_logged_reason_to_connection_failure,
    link_misconfigured_probe_to_logged_errors,
    link_node_to_unready_pod,
    link_pull_secret_to_denied_pull,
    link_volume_claim_to_pod,
)
from interlock.tools.analysis.diagnose.relations.rollouts import (
    link_rollout_field_to_fault,
    link_rollout_to_failing_requests,
    link_rollout_to_server_errors,
)

Relation = Callable[[DiagnosisContext, Finding, Finding], str]


@dataclass(frozen=True)
class CausalRule:
    """A rule that findings of `causes` cause findings of `effects` whenever `relation` returns a reason."""

    causes: frozenset[str]
    effects: frozenset[str]
    relation: Relation
    is_likely: bool = False
    checks_time_order: bool = False
    """Whether the relation itself establishes which finding came first.

    The log of the cause may not reach as far back as its effect.
    """


_POD_TEMPLATE_CHECKS = frozenset(
    {"address_wrong", "dns_policy", "ephemeral_storage", "probe_port", "scheduler_silent"}
)
_AVAILABILITY_CHECKS = frozenset({"pods_not_ready", "replicas_mismatch", "rollout_stuck"})
_ALL_FAULT_CHECKS = (
    POD_FAULT_CHECKS
    | _AVAILABILITY_CHECKS
    | {"service_without_endpoints", "node_not_ready", "node_pressure", "failed_job", "hpa", "usage_at_limit"}
)
_UNEXPLAINED_ERROR_CHECKS = frozenset({"application_errors", "server_errors", "failing_requests"})
"""Checks that show that a program's work fails, but not why."""
_UPSTREAM_FAULT_CHECKS = (_ALL_FAULT_CHECKS - {"hpa"}) | _UNEXPLAINED_ERROR_CHECKS | {
    "ingress_backend", "network_policy", "service_astray", "service_mixed_pods", "tag_moved",
}  # fmt: skip
"""Checks for problems that prevent a Service from answering."""
_INGRESS_CONTROLLER_CHECKS = frozenset(
    {"application_errors", "connection_failure", "new_warning", "server_errors"}
)
RULES: tuple[CausalRule, ...] = (
    CausalRule(POD_FAULT_CHECKS | _AVAILABILITY_CHECKS | {"near_limit"}, frozenset({"failing_requests"}), link_findings_of_same_workload),
    CausalRule(frozenset({"recent_rollout"}), frozenset({"failing_requests"}), link_rollout_to_failing_requests, is_likely=True),
    CausalRule(frozenset({"near_limit"}), frozenset({"probe_failing", "pods_not_ready"}), link_findings_of_same_workload),
    CausalRule(frozenset({"failing_requests"}), frozenset({"monitors_firing"}), link_findings_of_same_workload),
    *(CausalRule(frozenset({registered_check.id}), registered_check.check.explains, link_findings_of_same_workload) for registered_check in load_all_checks() if registered_check.check.explains),
    CausalRule(frozenset({"recent_rollout"}), POD_FAULT_CHECKS | {"service_without_endpoints"}, link_rollout_field_to_fault),
    CausalRule(frozenset({"oom_killed"}), frozenset({"crash_loop", "failed_job"}), link_findings_of_same_workload),
    CausalRule(frozenset({"probe_failing"}), frozenset({"crash_loop"}), link_failing_probe_to_killed_container),
    CausalRule(LOG_CHECKS | {"missing_reference", "container_cannot_start"}, frozenset({"crash_loop"}), link_logged_error_to_crash),
    CausalRule(LOG_CHECKS | {"crash_loop", "oom_killed", "image_pull", "missing_reference", "container_cannot_start"},
         frozenset({"probe_failing"}), link_crash_to_failing_probe),
    CausalRule(frozenset({"missing_reference"}), frozenset({"image_pull"}), link_pull_secret_to_denied_pull),
    CausalRule(frozenset({"evicted_pods"}), frozenset({"pending_resources", "pending_placement"}), link_eviction_to_replacement_pod),
    CausalRule(frozenset({"preempted_pods"}), frozenset({"pending_resources", "pending_placement"}), link_findings_of_same_workload),
    CausalRule(POD_FAULT_CHECKS, frozenset({"failed_job"}), link_findings_of_same_workload),
    CausalRule(frozenset({"pending_volume"}), frozenset({"pending_volume"}), link_volume_claim_to_pod),
    CausalRule(POD_FAULT_CHECKS, _AVAILABILITY_CHECKS, link_findings_of_same_workload),
    CausalRule(POD_FAULT_CHECKS | _AVAILABILITY_CHECKS, frozenset({"custom_resource"}), link_findings_of_same_workload),
    CausalRule(frozenset({"pods_not_ready"}), frozenset({"replicas_mismatch"}), link_findings_of_same_workload),
    CausalRule(frozenset({"rollout_stuck"}), frozenset({"replicas_mismatch"}), link_findings_of_same_workload),
    CausalRule(POD_FAULT_CHECKS | _AVAILABILITY_CHECKS, frozenset({"service_without_endpoints"}), link_backend_to_service),
    CausalRule(POD_FAULT_CHECKS | _AVAILABILITY_CHECKS | {"service_without_endpoints"}, frozenset({"connection_failure", "certificate_expired"}), link_peer_to_failed_call),
    CausalRule(_UPSTREAM_FAULT_CHECKS, _INGRESS_CONTROLLER_CHECKS, link_upstream_to_ingress_errors),
    CausalRule(frozenset({"upload_limit"}), frozenset({"application_errors", "message_too_large", "new_warning"}), link_upstream_to_ingress_errors, checks_time_order=True),
    CausalRule(POD_FAULT_CHECKS | _AVAILABILITY_CHECKS, frozenset({"dns_failure"}), link_unready_pods_to_dns_failure),
    CausalRule(frozenset({"network_policy"}), frozenset({"connection_failure"}), link_network_policy_to_blocked_call),
    CausalRule(_ALL_FAULT_CHECKS - LOG_CHECKS, frozenset({"connection_failure"}), link_dependency_to_unnamed_connection_failure, is_likely=True),
    CausalRule(LOG_CHECKS, frozenset({"server_errors", "consumer_stalled"}), link_findings_of_same_workload),
    CausalRule(LOG_CHECKS - {"application_errors"}, frozenset({"application_errors"}), link_findings_of_same_workload),
    CausalRule(frozenset({"node_not_ready", "node_pressure"}), POD_FAULT_CHECKS | _AVAILABILITY_CHECKS, link_node_to_unready_pod),
    CausalRule(frozenset({"node_not_ready"}), frozenset({"replicas_mismatch"}), link_down_node_to_daemonset_shortfall),
    CausalRule(frozenset({"node_pressure"}), frozenset({"node_not_ready"}), link_node_to_unready_pod),
    CausalRule(frozenset({"pvc_filling"}), frozenset({"pvc_filling"}), link_full_disk_to_client_error),
    CausalRule(frozenset({"pvc_filling"}), frozenset({"pvc_filling"}), link_earlier_store_failure_to_client, checks_time_order=True),
    CausalRule(frozenset({"recent_rollout"}), frozenset({"server_errors"}), link_rollout_to_server_errors, is_likely=True),
    CausalRule(POD_FAULT_CHECKS - LOG_CHECKS, frozenset({"usage_at_limit", "hpa"}), link_findings_of_same_workload),
    CausalRule(frozenset({"usage_at_limit"}), frozenset({"hpa"}), link_findings_of_same_workload),
    CausalRule(_ALL_FAULT_CHECKS, frozenset({"monitors_firing"}), link_findings_of_same_workload),
    CausalRule(_ALL_FAULT_CHECKS | {"application_errors"}, frozenset({"monitors_firing", "stale_data"}) | _UNEXPLAINED_ERROR_CHECKS, link_dependency_named_in_errors),
    CausalRule(_ALL_FAULT_CHECKS, _UNEXPLAINED_ERROR_CHECKS, link_configured_dependency_to_errors, is_likely=True),
    CausalRule(frozenset({"stale_data"}), frozenset({"monitors_firing"}), link_findings_of_same_workload),
    CausalRule(frozenset({"cpu_default", "cpu_cut"}), _UNEXPLAINED_ERROR_CHECKS | {"new_warning", "connection_failure", "slower_and_slower"}, cpu_default.link_throttling_to_slow_caller),
    CausalRule(frozenset({"service_on_standby"}), frozenset({"database_refuses"}), service_on_standby.explain_writes_through_standby_service),
    CausalRule(frozenset({"certificate_not_renewed"}), frozenset({"certificate_expired", "custom_resource"}), certificate_not_renewed.link_failed_renewal_to_effect, checks_time_order=True),
    CausalRule(frozenset({"address_wrong"}), frozenset({"connection_failure"}), address_wrong.link_wrong_address_to_failure, checks_time_order=True),
    CausalRule(frozenset({"node_link"}), frozenset({"monitors_firing", "connection_failure"}), node_link.explain_link_to_degraded_node, is_likely=True),
    CausalRule(frozenset({"probe_failing"}), frozenset({"application_errors", "connection_failure"}), link_misconfigured_probe_to_logged_errors),
    CausalRule(LOG_CHECKS - UNSPECIFIC_CHECKS - {"connection_failure"}, frozenset({"connection_failure"}), link_logged_reason_to_connection_failure),
    CausalRule(frozenset({"oom_killed"}), frozenset({"container_cannot_start"}), link_findings_of_same_pod),
    CausalRule(frozenset({"recent_rollout"}), _POD_TEMPLATE_CHECKS, link_rollout_field_to_fault),
)  # fmt: skip
