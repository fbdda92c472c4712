"""Checks the upgraded pods themselves: the doctor, the audit log, the confined processes and the memory."""

from __future__ import annotations

from collections.abc import Iterator

from evals.bench.report import Figure
from evals.install.lab import Lab, at_most, fact, measured
from evals.install.upgrade.installation import (
    APPROVALS_POD,
    CHAT_PODS,
    CLUSTER,
    FORGE_URL,
    MANIFEST_PATH,
    Installation,
)
from evals.lab.cluster import report
from interlock import __version__
from interlock.core.drafts.model import Draft, DraftFile, Hunk
from tests.fakes.forges import REPOSITORY

_PODS = (*CHAT_PODS, APPROVALS_POD)
_OVERSIZED_QUERY = "SELECT length(string_agg(repeat(name, 20000000), '')) FROM pods"


def check_doctor(installation: Installation) -> Iterator[Figure]:
    for pod in (CHAT_PODS[0], APPROVALS_POD):
        output = installation.run_interlock(pod, "doctor")
        report(output)
        yield fact(f"doctor passes in {pod}", output.endswith("exit 0"))


def check_upgrade_notes(installation: Installation) -> Iterator[Figure]:
    output = installation.run_interlock(CHAT_PODS[0], "doctor")
    yield fact("doctor shows this release's security notes", f"{__version__}, security" in output)


def check_audit_log(installation: Installation, moment: str) -> Iterator[Figure]:
    output = installation.run_interlock(CHAT_PODS[0], "audit", "verify")
    yield fact(f"the audit log verifies {moment}", output.endswith("exit 0"), output.splitlines()[0])


def check_sql_memory_limit(installation: Installation) -> Iterator[Figure]:
    output = installation.run_interlock(CHAT_PODS[0], "sql", _OVERSIZED_QUERY)
    yield fact(
        "an oversized query is refused",
        "needs more than" in output and not output.endswith("exit 0"),
        output.splitlines()[0],
    )


def check_draft(installation: Installation) -> Iterator[Figure]:
    """Let the approvals service parse and render a draft, and open its pull request."""
    forge = installation.forge
    manifest = forge.files()[MANIFEST_PATH]
    start = manifest.index(b"192Mi")
    hunk = Hunk(start=start, end=start + len("192Mi"), text="256Mi")
    file = DraftFile.from_hunks(MANIFEST_PATH, manifest, [hunk])
    draft = Draft(repository=f"{FORGE_URL}/{REPOSITORY}", base_commit=forge.branches["main"], files=(file,))
    args = {"cluster": CLUSTER, "title": "Give prices more memory", "draft": draft.model_dump(mode="json")}
    change_id = installation.propose_change("pull-request-draft", args)
    card = str(installation.people.read_change(change_id))
    log = installation.lab.kubectl("logs", APPROVALS_POD)
    yield fact(
        "a draft is rendered in the sandbox", "limits.memory" in card and "without a sandbox" not in log
    )
    installation.execute_change(change_id)
    pushed_manifests = [forge.files(pull.branch)[MANIFEST_PATH] for pull in forge.pulls]
    yield fact("its pull request has the edit", pushed_manifests == [manifest.replace(b"192Mi", b"256Mi")])


def measure_pods(lab: Lab, moment: str) -> Iterator[Figure]:
    for pod in (CHAT_PODS[0], APPROVALS_POD):
        yield measured(f"memory of {pod} {moment}", lab.measure_memory(pod), "MiB")


def check_processes(lab: Lab) -> Iterator[Figure]:
    restart_count = sum(lab.read_container_status(pod).get_int("restartCount") or 0 for pod in _PODS)
    yield at_most("restarts, including the kill", restart_count, 1, "restarts")
    listing = "cat /proc/[0-9]*/status || true"
    zombie_count = sum(lab.kubectl("exec", pod, "--", "sh", "-c", listing).count("(zombie)") for pod in _PODS)
    yield at_most("zombies", zombie_count, 0, "processes")
