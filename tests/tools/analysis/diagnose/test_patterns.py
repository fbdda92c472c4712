"""What the patterns of the checks mean, and what only looks like it."""

from __future__ import annotations

from importlib import import_module

import pytest

from interlock.core.text.linear_regex import LinearRegex, LineBlocks
from interlock.tools.analysis.diagnose.checks import (
    admission_denied,
    api_forbidden,
    application_errors,
    broker_blocked,
    cache_full,
    canary_failing,
    certificate_expired,
    certificate_not_renewed,
    channel_closed,
    child_killed,
    clock_skew,
    connection_failure,
    consumer_stalled,
    container_cannot_start,
    cpu_default,
    credential_refused,
    data_errors,
    database_refuses,
    dns_failure,
    ephemeral_storage,
    evicted_pods,
    file_permission,
    header_newline,
    hpa,
    image_pull,
    immutable_field,
    loopback_only,
    missing_reference,
    missing_setting,
    network_policy,
    network_policy_dns,
    new_warning,
    no_result,
    node_link,
    node_network,
    node_not_ready,
    oom_killed,
    pending_placement,
    pending_resources,
    pending_volume,
    pod_addresses,
    pool_exhausted,
    preempted_pods,
    priority_class_missing,
    probe_failing,
    pvc_filling,
    queue_full,
    queue_without_consumer,
    quota_blocks_object,
    quota_exceeded,
    recent_rollout,
    replica_broken,
    rollout_stuck,
    runs_as_root,
    server_errors,
    service_astray,
    service_link,
    service_mixed_pods,
    service_on_standby,
    service_without_endpoints,
    shared_memory,
    stale_data,
    temp_directory,
    upload_limit,
    volume_elsewhere,
    volume_readonly,
    webhook_service,
)
from interlock.tools.analysis.diagnose.checks.registry import load_all_checks
from interlock.tools.analysis.diagnose.findings import refusal_check
from interlock.tools.analysis.diagnose.inputs import log_history

_, DENIED, MISSING, _, LIMITED, UNREACHABLE = (
    pattern for _, _, pattern in image_pull._FAILURE_CAUSE_PATTERNS
)
CASES = [
    (child_killed.PATTERN, "child 17 exited on signal 9 (SIGKILL)", "child 17 exited on signal 90"),
    (node_link._PACKET_LOSS_PATTERN, "TCP retransmissions", "packets received"),
    (quota_blocks_object._MISSING_PVC_PATTERN, 'persistentvolumeclaim "data" not found', 'persistentvolumeclaim "data" is bound'),
    (clock_skew._TOKEN_NOT_YET_VALID_PATTERN, "token is not valid yet", "the voucher is not valid yet"),
    (channel_closed.PATTERN, "Channel closed by server: 406", "channel closed by serverless runtime"),
    (replica_broken.PATTERN, "Got fatal error 1236 from source", "Got fatal error 12360 from source"),
    (connection_failure.PATTERN, "error sending request for url (http://a.b/c): operation timed out", "the lock operation timed out"),
    (refusal_check._INCOMING_REQUEST_PATTERN, '"POST /send HTTP/1.1" 402 17', "POST https://api.sms.test/send 402"),
    (admission_denied._DENIAL_PATTERN, "the server denied the request", "the server denied the requester"),
    (api_forbidden.PATTERN, 'User "system:serviceaccount:shop:api" cannot list resource "pods"', 'User "ana" cannot listen to resource "pods"'),
    (consumer_stalled._BACKLOG_PATTERN, "lag=90", "lagoon=90"),
    (credential_refused.PATTERN, "the api key has expired", "the apikeyhole has expired"),
    (file_permission.PATTERN, "open /data: permission denied", "permission denieds=0"),
    (immutable_field.PATTERN, "spec.selector: Invalid value: {}: field is immutable", "spec.replicas: Invalid value: -1"),
    (no_result._IGNORED_COUNTER_PATTERN, "rows_failed", "paid"),
    (new_warning.PATTERN, "level=warn cache cold", "warned=0"),
    (queue_full.PATTERN, "the queue is full", "the queue is fuller"),
    (server_errors.PATTERN, "GET /cart HTTP/1.1 503", "WIDGET /cart HTTP/1.1 503"),
    (service_without_endpoints.LISTENING_PORT_PATTERN, "server listening on 0.0.0.0:3000", "whitelisting on port 3000"),
    (network_policy._IDENTITY_LABEL_PATTERN, "pods with app=recall-api", "pods with access=ledger"),
    (queue_without_consumer.PATTERN, "queue mails: 7 ready, 0 consumers", "queue mails: 7 ready, 10 consumers"),
    (log_history.PERSISTENT_ERROR_PATTERN, "x509: certificate has expired", "certificate expires in 30 days"),
    (loopback_only.PATTERN, "Listening at: http://127.0.0.1:8000 (7)", "connected to 127.0.0.1:5432"),
    (upload_limit.PATTERN, 'client intended to send too large body: 9 bytes, request: "POST /a HTTP/1.1", host: "b.test"', "client sent 9 bytes"),
    (ephemeral_storage._NODE_DISK_FULL_PATTERN, "The node was low on resource: ephemeral-storage. Container web was using 9Ki", "The node was low on resource: memory. Container web was using 9Ki"),
    (queue_without_consumer._HAS_CONSUMERS_PATTERN, "queue mails: 7 ready, 2 consumers", "queue mails: 7 ready, 0 consumers"),
    (admission_denied._EXPIRED_WEBHOOK_PATTERN, 'failed calling webhook "a.b": x509: certificate has expired', 'failed calling webhook "a.b": no endpoints'),
    (connection_failure._EXPIRED_CERTIFICATE_PATTERN, "our client certificate (secret bank) expired on", "the certificate was renewed"),
    (stale_data.STALE_DATA_PATTERN, "the prices are out of date", "the price is updated"),
    (stale_data._NOT_ABOUT_DATA_PATTERN, "watch ended with: too old resource version", "conversions are too old"),
    (service_astray._INTENTIONAL_ROUTING_PATTERN, "web-green", "web-greenery"),
    (service_mixed_pods._INTENTIONAL_SPLIT_PATTERN, "web-canary", "web-trial"),
    (connection_failure.PATTERN, "vault:9000 timeout after 10 s", "timeout afterwards"),
    (connection_failure.PATTERN, "the bank gave no answer in 60 s", "no answer in the file"),
    (application_errors._CRASH_PATTERN, "process died by SIGSEGV", "metric XSIGSEGVX is 0"),
    (application_errors._CRASH_PATTERN, "ValueError: bad rate", "the DefaultErrorHandler is set"),
    (broker_blocked.PATTERN, "disk resource limit alarm set on node rabbit@mq-0", "disk resource limit alarm cleared on node rabbit@mq-0"),
    (cache_full.PATTERN, "OOM command not allowed when used memory > 'maxmemory'", "used memory 40 MB of maxmemory"),
    (certificate_expired.PATTERN, "certificate has expired", "recertificate expired_at=never"),
    (connection_failure.PATTERN, "connect: connection refused", "connection refusedness=0.1"),
    (connection_failure.PATTERN, "HTTP 502 Bad Gateway", "order 1502 Bad Gateway Road"),
    (container_cannot_start._START_ERROR_PATTERN, "exec: /srv: permission denied", "RestartErrors=0"),
    (data_errors.PATTERN, "corrupt row 7", "corrupt database file"),
    (data_errors.PATTERN, "missing field rate", "missing fieldwork"),
    (database_refuses.PATTERN, 'relation "orders" does not exist', 'correlation "orders" does not exist'),
    (dns_failure.PATTERN, "getaddrinfo ENOTFOUND db", "FileNotFoundError: [Errno 2] No such file: '/etc/x.csv'"),
    (dns_failure.PATTERN, "getaddrinfo ENOTFOUND db", "ModuleNotFoundError: No module named 'settings'"),
    (evicted_pods._EVICTED_PATTERN, "Evicted: low on disk", "cache_evicted_total 4"),
    (hpa._ABOVE_TARGET_PATTERN, "cpu resource utilization above target", "gpucpu resource utilization above target"),
    (image_pull._PULL_FAILED_PATTERN, "Failed to pull image x", "ImagePullBackOffs=0"),
    (DENIED, "status 401 from the registry", "sha256:9f401b"),
    (MISSING, "manifest unknown", "manifest unknowns"),
    (LIMITED, "429 from the registry", "layer 94296"),
    (UNREACHABLE, "unexpected EOF", "image geofence-api"),
    (missing_reference.PATTERN, 'secret "db" not found', 'nonsecret "db" not found'),
    (missing_setting.PATTERN, "KeyError: 'DATABASE_URL'", "KeyError: 'customer'"),
    (missing_setting.PATTERN, "DATABASE_URL is not set", "customer_id is missing in row 7"),
    (missing_setting.PATTERN, "unknown flag: --port", "unknown flagship store"),
    (node_not_ready._NOT_READY_PATTERN, "Node status is now: NodeNotReady", "NodeNotReadyCount=0"),
    (oom_killed._KERNEL_OOM_PATTERN, "Out of memory: Killed process 7", "Out of memory: Killarney is full"),
    (pending_placement.PATTERN, "had untolerated taint {x}", "the node is maintained"),
    (pending_resources.PATTERN, "Insufficient cpu", "insufficiently cpu"),
    (pending_volume.PATTERN, "pod has unbound immediate PersistentVolumeClaims", "FailedMounts=0"),
    (pool_exhausted.PATTERN, "connection pool exhausted", "spool exhausted its paper"),
    (pool_exhausted.PATTERN, "EMFILE: too many open files", "XEMFILEX"),
    (preempted_pods.PATTERN, "Preempted by shop/db-0 on node a", "preemption: 0/3 nodes are available"),
    (probe_failing.PATTERN, "Readiness probe failed", "Readiness probes are configured"),
    (pvc_filling.PATTERN, "disk is full", "ramdisk full of ideas"),
    (quota_exceeded.PATTERN, "exceeded quota: compute", "unexceeded quota: compute"),
    (recent_rollout._ROLLBACK_PATTERN, "rolled back to revision 3", "scrollback is 500 lines"),
    (rollout_stuck._DEADLINE_EXCEEDED_PATTERN, "ProgressDeadlineExceeded", "NoProgressDeadlineExceededYet"),
    (canary_failing._STATUS_CODE_PATTERN, "GET /a status=404", "GET /a/404 took 4040 ms"),
    (certificate_not_renewed.PATTERN, 'issuer.cert-manager.io "ca" not found', 'secret "issuer" not found'),
    (cpu_default._DEFAULTED_LIMIT_PATTERN, "cpu, memory limit for container a", "cpu request for container a; memory limit for container a"),
    (header_newline.PATTERN, "net/http: invalid header field value", "net/http: invalid header field name"),
    (service_link.PATTERN, 'strconv.Atoi: parsing "tcp://10.0.0.7:80"', 'strconv.Atoi: parsing "80a"'),
    (service_on_standby._READ_ONLY_PATTERN, "in a read-only transaction", 'relation "readings" does not exist'),
    (shared_memory.PATTERN, "write /dev/shm/a: No space left on device", "write /dev/shmoo: No space left on device"),
    (temp_directory.PATTERN, "No usable temporary directory found", "usable temporary directory found"),
    (volume_readonly.PATTERN, "EROFS: write", "ZEROFSET"),
    (ephemeral_storage._LIMIT_EXCEEDED_PATTERN, 'Usage of EmptyDir volume "tmp" exceeds the limit "1Gi"', "The node was low on resource: memory"),
    (runs_as_root._RUN_AS_NON_ROOT_PATTERN, "container has runAsNonRoot and image will run as root", "container has runAsNonRoot"),
    (priority_class_missing._MISSING_CLASS_PATTERN, "no PriorityClass with name a was found", "PriorityClass a was found"),
    (webhook_service._WEBHOOK_FAILURE_PATTERN, 'failed calling webhook "a.b": Post: service "g" not found', 'failed calling webhook "a.b": EOF'),
    (volume_elsewhere._MULTI_ATTACH_PATTERN, 'Multi-Attach error for volume "v"', "Attach error for volume v"),
    (pod_addresses._ADDRESSES_EXHAUSTED_PATTERN, "no IP addresses available in range set", "no IP addresses were asked for"),
    (node_network._PLUGIN_NOT_READY_PATTERN, "cni plugin not initialized", "cni plugin initialized"),
    (network_policy_dns._DNS_NO_ANSWER_PATTERN, "lookup a.test: i/o timeout", "lookup a.test: no such host"),
]  # fmt: skip


@pytest.mark.parametrize(("pattern", "means", "looks"), CASES)
def test_a_check_hears_its_own_words_and_not_what_holds_them(
    pattern: LinearRegex, means: str, looks: str
) -> None:
    assert pattern.search(means)
    assert not pattern.search(looks)


def test_every_check_that_reads_words_is_among_the_cases() -> None:
    covered = {pattern for pattern, _, _ in CASES}
    elsewhere = {
        "cronjob_late",
        "usage_at_limit",
        "crash_loop",
    }  # schedules, metric names, reasons of the kubelet
    for check in load_all_checks():
        held = {
            value
            for value in vars(import_module(check.check.find.__module__)).values()
            if isinstance(value, LinearRegex)
        }
        assert not held or held & covered or check.id in elsewhere, check.id


def test_a_search_of_blocks_finds_what_a_search_of_lines_finds() -> None:
    lines = [
        text for _, means, looks in CASES for text in (means, f"2026 INFO {looks}", looks, "", "ünser ^ $")
    ]
    blocks = LineBlocks(lines * 3)
    for pattern in {pattern for pattern, _, _ in CASES}:
        found = [(place, match[0]) for place, match in blocks.iter_matching_lines(pattern)]
        assert found == [(at, m[0]) for at, line in enumerate(lines * 3) if (m := pattern.search(line))]
