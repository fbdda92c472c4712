"""What programs and their libraries write when something fails, each message by itself, and what busy programs write."""

from __future__ import annotations

import pytest

from tests.support.log_examples import WORK, find_log_findings

SAID = (
    ("connection_failure", "redis:6379", "Error: Redis connection to redis:6379 failed - connect ECONNREFUSED 10.96.3.4:6379"),
    ("connection_failure", "kafka-0.kafka", "[Producer clientId=p] Connection to node -1 (kafka-0.kafka/10.1.2.3:9092) could not be established. Broker may not be available."),
    ("connection_failure", "elasticsearch:9200", "java.net.ConnectException: Connection refused: elasticsearch/10.0.3.2:9200"),
    ("connection_failure", "db:3306", "OperationalError: (2003, \"Can't connect to MySQL server on 'db:3306' (111)\")"),
    ("connection_failure", "postgres:5432", 'connection to server at "postgres" (10.0.0.12), port 5432 failed: Connection refused'),
    ("connection_failure", "payments:8080", "curl: (7) Failed to connect to payments port 8080 after 2 ms: Connection refused"),
    ("connection_failure", "vault:8200", "Failed to open TCP connection to vault:8200 (Connection refused - connect(2))"),
    ("connection_failure", "search:9200", "HTTPConnectionPool(host='search', port=9200): Read timed out. (read timeout=10)"),
    ("connection_failure", "billing:8080", 'Get "http://billing:8080/v1": context deadline exceeded'),
    ("connection_failure", "catalog:8080", "Request failed with status code 503 for http://catalog:8080/items"),
    ("connection_failure", "rate limited", "ThrottlingException: Rate exceeded"),
    ("dns_failure", "postgre.shop", "socket.gaierror: [Errno -2] Name or service not known: postgre.shop"),
    ("file_permission", "/var/lib/app", "PermissionError: [Errno 13] Permission denied: '/var/lib/app/cache.db'"),
    ("file_permission", "/uploads", "Error: EACCES: permission denied, mkdir '/uploads/2026'"),
    ("file_permission", "/data/index", "java.nio.file.AccessDeniedException: /data/index/write.lock"),
    ("file_permission", "/app/log", "Errno::EACCES (Permission denied @ rb_sysopen - /app/log/production.log)"),
    ("file_permission", "/keys", "Access to the path '/keys/key.xml' is denied."),
    ("api_forbidden", "cannot get resource leases", 'leases "x" is forbidden: User "system:serviceaccount:store:cart" cannot get resource "leases" in API group "coordination.k8s.io" in the namespace "store"'),
    ("credential_refused", "ExpiredToken", "ClientError: An error occurred (ExpiredToken) when calling the GetObject operation: The provided token has expired."),
    ("credential_refused", "PutObject", "ClientError: An error occurred (AccessDenied) when calling the PutObject operation: Access Denied"),
    ("credential_refused", "WRONGPASS", "AuthenticationError: WRONGPASS invalid username-password pair or user is disabled."),
    ("credential_refused", "api.crm.test", "Request failed with status code 401 from https://api.crm.test/contacts"),
    ("certificate_expired", "with new.corp.test", "tls: failed to verify certificate: x509: certificate is valid for old.corp.test, not new.corp.test"),
    ("certificate_expired", "Hostname mismatch", "certificate verify failed: Hostname mismatch, certificate is not valid for 'db.corp.test'."),
    ("certificate_expired", "has a certificate that push.crm.test refuses", 'Post "https://push.crm.test/3/send": remote error: tls: expired certificate'),
    ("context_length", "8192", "BadRequestError: This model's maximum context length is 8192 tokens. However, you requested 9001 tokens"),
    ("context_length", "200000", "invalid_request_error: prompt is too long: 210000 tokens > 200000 maximum"),
    ("context_length", "65536", "request (69716 tokens) exceeds the available context size (65536 tokens), try increasing it"),
    ("queue_full", "1000 of 1000", "WARN work queue is full (1000 of 1000), dropping event"),
    ("database_refuses", "orders", 'relation "orders" does not exist'),
    ("database_refuses", "read only replica", "READONLY You can't write against a read only replica."),
    ("cache_full", "Redis", "seat hold failed: OOM command not allowed when used memory > 'maxmemory'."),
    ("application_errors", "Option::unwrap", "thread 'main' panicked at 'called `Option::unwrap()` on a `None` value', src/main.rs:4:5"),
)  # fmt: skip
BUSY = (
    ("WARN connection reset by peer while reading from 10.0.0.9:41234", 40),
    ("ERROR call to http://pricing:8080 failed: connection refused, retry 1 of 3", 40),
    ("java.lang.NullPointerException: null", 40),
    ("WARN request refused: jwt expired", 5),
    ("WARN rate limit exceeded for client 10.0.0.7", 5),
    ("INFO user 17 has no right to /admin/users: permission denied", 5),
    ("INFO metrics export is disabled (METRICS=false), skipping", 5),
    ("INFO settings timeout=30s on_error=retry connection_refused_retries=5", 5),
    ('10.0.0.1 - - "GET /api HTTP/1.1" 401 12', 3),
    ('10.0.0.1 - - "GET /items HTTP/1.1" 502 12', 9),
    ('UTC [77] ERROR:  relation "x" does not exist at character 15', 5),
)


@pytest.mark.parametrize(("check", "words", "text"), SAID, ids=[text[:50] for _, _, text in SAID])
def test_a_message_is_understood_and_its_target_is_named(check: str, words: str, text: str) -> None:
    found = find_log_findings(text, text, text)
    assert [finding.check for finding in found] == [check]
    assert words in found[0].headline.text


@pytest.mark.parametrize(("text", "every"), BUSY, ids=[text[:50] for text, _ in BUSY])
def test_a_busy_program_that_does_its_work_is_not_broken(text: str, every: int) -> None:
    texts = [text if place % every == 0 else WORK for place in range(200)]
    assert find_log_findings(*texts) == []


def test_probes_are_no_work() -> None:
    refused = "ERROR call to http://pricing:8080 failed: connection refused"
    texts = ['"GET /healthz HTTP/1.1" 200 2 "-" "kube-probe/1.20"'] * 200 + [refused] * 3
    assert [finding.check for finding in find_log_findings(*texts)] == ["connection_failure"]
