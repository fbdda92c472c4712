"""Symptoms that suggest the wrong cause: the brief names the right one, and its next step."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support.hours_of_logs import build_long_log
from tests.tools.analysis.diagnose.diagnosing import Diagnose
from tests.tools.analysis.diagnose.dump import Dump, Json, ago, waiting
from tests.tools.analysis.diagnose.incident_examples import POD, defaulted, pinned, refused, split
from tests.tools.analysis.diagnose.scenarios import APP, NS, H, two_nodes

pytestmark = pytest.mark.system

Briefs = Callable[..., list[Json]]
NO_ISSUER = 'clusterissuer.cert-manager.io "internal-ca" not found'


@pytest.fixture
def briefs(diagnose: Diagnose, tmp_path: Path) -> Briefs:
    """The briefs of a diagnosis whose statements are all verified."""

    def run(dump: Dump, name: str = APP, namespace: str = NS) -> list[Json]:
        told = diagnose(dump.write(tmp_path / "incident"), namespace=namespace, name=name)
        assert not told.unverified()
        return list(told.verdict["brief_facts"])

    return run


def logging(error: str, **container: object) -> Dump:
    dump = two_nodes().well(APP, NS, H, "aaaaa", spec=container)
    dump.deployment(APP, NS, 1)
    return dump.log(NS, POD, *((at, f"ERROR {error}") for at in (9, 5, 1)))


@pytest.mark.parametrize(
    "line", ["LOG:  connection report: label-service={}", "INFO clients mail={}", "INFO pool idle={}"]
)
def test_a_share_of_connections_that_falls_to_0_is_no_missing_result(briefs: Briefs, line: str) -> None:
    (brief,) = briefs(build_long_log(lambda minutes: line.format(0 if minutes < 200 else 10)))
    assert brief["state"] == "healthy"


@pytest.mark.parametrize(
    ("error", "container", "step"),
    [
        ("unable to write to file </torch_61_1_3>: No space left on device", {}, "emptyDir (medium: Memory) at /dev/shm"),
        ("open /dev/shm/a: No space left on device", {"volumeMounts": [{"name": "shm", "mountPath": "/dev/shm"}]}, "sizeLimit"),
        ('could not resize shared memory segment "/PostgreSQL.1" to 8 bytes: No space left on device', {}, "pods of PostgreSQL"),
    ],
)  # fmt: skip
def test_used_up_shared_memory_is_no_full_disk(
    briefs: Briefs, error: str, container: Json, step: str
) -> None:
    (brief,) = briefs(logging(error, **container))
    assert "shared memory" in brief["what"]
    assert step in brief["next"]


def test_a_read_only_root_is_named_for_a_missing_temporary_directory(briefs: Briefs) -> None:
    error = "FileNotFoundError: [Errno 2] No usable temporary directory found in ['/tmp']"
    (brief,) = briefs(logging(error, securityContext={"readOnlyRootFilesystem": True}))
    assert "readOnlyRootFilesystem" in brief["what"]
    assert brief["next"] == "mount an emptyDir at /tmp"


@pytest.mark.parametrize(
    "error",
    [
        "ValueError: Invalid header value b'Bearer abc\\n'",
        'net/http: invalid header field value for "Authorization"',
        'TypeError [ERR_INVALID_CHAR]: Invalid character in header content ["Authorization"]',
    ],
)
def test_a_credential_with_a_newline_is_no_error_of_the_code(briefs: Briefs, error: str) -> None:
    (brief,) = briefs(logging(error, envFrom=[{"secretRef": {"name": "partner"}}]))
    assert "remove the newline" in brief["next"]


def test_a_default_cpu_limit_explains_the_timeouts_of_a_caller(briefs: Briefs) -> None:
    (brief,) = briefs(defaulted("199m"), "till")
    assert (brief["subject"]["name"], brief["affects"]) == (APP, ["till"])


def test_a_default_cpu_limit_that_nobody_feels_is_no_trouble(briefs: Briefs) -> None:
    (brief,) = briefs(defaulted("199m", "INFO scored"), "till")
    assert brief["state"] == "healthy"


def test_a_failing_canary_is_found_from_the_main_workload(briefs: Briefs) -> None:
    (brief,) = briefs(split(503))
    assert brief["next"].startswith("set canary-weight of Ingress next to 0")


@pytest.mark.parametrize(("status", "weight"), [(200, "20"), (404, "0"), (404, "many")])
def test_a_canary_that_works_or_gets_nothing_is_no_trouble(briefs: Briefs, status: int, weight: str) -> None:
    (brief,) = briefs(split(status, weight=weight))
    assert brief["what"] == "has all its pods Ready"


def test_a_service_on_a_standby_explains_the_refused_writes(briefs: Briefs) -> None:
    (brief,) = briefs(pinned("db-0"))
    assert (brief["subject"]["name"], brief["affects"], brief["since"]) == ("db-rw", [APP], ago(9))


@pytest.mark.parametrize(
    ("message", "words"),
    [
        ('violates PodSecurity "baseline:v1.30": privileged (container "a", "b" must not), hostPort', "level baseline denies them (privileged, hostPort)"),
        ('admission webhook "a.test" denied the request: image is not signed', 'a.test denies them: "image is not signed"'),
    ],
)  # fmt: skip
def test_a_denial_at_admission_says_by_what(briefs: Briefs, message: str, words: str) -> None:
    assert words in briefs(refused(message))[0]["what"]


def test_a_transaction_that_is_rolled_back_is_no_rollback_of_the_workload(briefs: Briefs) -> None:
    dump, image = two_nodes().well(APP, NS, "old", "aaaaa"), f"registry.test/{APP}:2.0"
    dump.deployment(APP, NS, 1, image=image)
    dump.replicaset(APP, NS, "old", 1, 1, 9000, {})
    dump.replicaset(APP, NS, H, 2, 1, 30, {"image": image})
    migrate = {"name": "migrate", "restartCount": 9, "state": waiting("CrashLoopBackOff"),
               "lastState": {"terminated": {"exitCode": 1, "finishedAt": ago(2)}}}  # fmt: skip
    dump.pod(POD, NS, APP, H, age=30, phase="Pending", state=waiting("PodInitializing"), image=image,
             pod_spec={"initContainers": [{"name": "migrate", "image": image}]}, status={"initContainerStatuses": [migrate]})  # fmt: skip
    dump.log(NS, POD, (2, "INFO transaction rolled back"))
    assert briefs(dump)[0]["change"]["revision"] == 2


def expired(certificate: str = "gateway-tls", *, by_condition: bool = False) -> Dump:
    """A client of a gateway whose certificate has expired, and what cert-manager says of a certificate."""
    dump = logging("Get https://gateway:8443/v1: x509: certificate has expired or is not yet valid")
    volumes = {"volumes": [{"name": "tls", "secret": {"secretName": "gateway-tls"}}]}
    dump.well("gateway", NS, "b2", "x", pod_spec=volumes).service("gateway", NS, {"app": "gateway"}, 8443)
    dump.deployment("gateway", NS, 1)
    dump.log(NS, "gateway-b2-x", *((at, "WARN remote error: tls: bad certificate") for at in (9, 5, 1)))
    if by_condition:
        status = {"conditions": [{"type": "Ready", "status": "False", "message": NO_ISSUER}]}
        body = {"apiVersion": "cert-manager.io/v1", "spec": {"secretName": "gateway-tls"}, "status": status}
        dump.add("Certificate", "certificates.cert-manager.io", certificate, NS, body)
        return dump
    notes = {"cert-manager.io/certificate-name": "gateway-tls"}
    dump.add("Secret", "secrets", "gateway-tls", NS, {"type": "kubernetes.io/tls"}, annotations=notes)
    dump.well("cert-manager", "cert-manager", "c3", "x").deployment("cert-manager", "cert-manager", 1)
    lines = ((at, f'ERROR re-queuing key="{NS}/{certificate}": {NO_ISSUER}') for at in range(60, 0, -10))
    return dump.log("cert-manager", "cert-manager-c3-x", *lines)


@pytest.mark.parametrize(
    ("by_condition", "asked"), [(False, (APP, NS)), (False, ("", "")), (True, (APP, NS)), (True, ("", NS))]
)
def test_a_missing_issuer_is_the_one_cause_of_an_expired_certificate(
    briefs: Briefs, *, by_condition: bool, asked: tuple[str, str]
) -> None:
    (brief,) = briefs(expired(by_condition=by_condition), *asked)
    assert "ClusterIssuer internal-ca is not found" in brief["what"]
    assert (brief["subject"]["name"], brief["affects"]) == ("gateway", [APP])


def test_the_missing_issuer_of_another_certificate_is_not_blamed(briefs: Briefs) -> None:
    assert "cert-manager" not in briefs(expired("other-tls"))[0]["what"]
