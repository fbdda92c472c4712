"""The Helm task. It signs in as its pod's ServiceAccount.

Threat: a rollback discards a revision that nobody saw, stops halfway, loses data or prints values. Mechanism: the
newest revision is compared with the request, and every write is first sent as a dry run and assessed. Guarantee: the
output holds only names, numbers, times and statuses. Findings and the messages of Helm and of the API server can quote
values, so their texts are left out.
"""

from __future__ import annotations

import os
from pathlib import Path

import httpx  # noqa: TID251 - this program runs in a Job, outside Interlock's services

from interlock.approvals.tasks.programs import TaskFailed, format_undo_line, get_parameter
from interlock.approvals.tasks.programs.helm_dry_run import list_refused_writes
from interlock.approvals.tasks.programs.helm_revisions import Revision, choose_target_revision, read_revisions
from interlock.core.connections.tls import create_tls_context
from interlock.core.process.run import run

_ACCOUNT_FOLDER = Path("/var/run/secrets/kubernetes.io/serviceaccount")
_HELM_TIMEOUT_SECONDS = 180


def rollback(account_folder: Path = _ACCOUNT_FOLDER) -> str:
    """Roll a release of the pod's namespace back, if it has no revision that is newer than the request."""
    try:
        return _roll_back_release(account_folder)
    except TaskFailed:
        raise
    except Exception as error:  # A parser's message could quote the release.
        raise TaskFailed(
            f"{type(error).__name__}: check that this pod can reach the API server, and see `helm history`"
        ) from None


def _roll_back_release(account_folder: Path) -> str:
    release = get_parameter("release")
    namespace = (account_folder / "namespace").read_text(encoding="utf-8").strip()
    token = (account_folder / "token").read_text(encoding="utf-8").strip()
    ca_file = account_folder / "ca.crt"
    server_url = httpx.URL(
        scheme="https",
        host=os.environ["KUBERNETES_SERVICE_HOST"],
        port=int(os.environ["KUBERNETES_SERVICE_PORT"]),
    )
    helm_environment = {
        "HOME": os.environ["HOME"],
        "HELM_KUBEAPISERVER": str(server_url),
        "HELM_KUBECAFILE": str(ca_file),
        "HELM_KUBETOKEN": token,
        "HELM_NAMESPACE": namespace,
    }
    with httpx.Client(
        base_url=server_url,
        headers={"authorization": f"Bearer {token}"},
        verify=create_tls_context(ca_file),
        timeout=20,
        trust_env=False,
    ) as client:
        revisions = read_revisions(client, namespace, release)
        target = choose_target_revision(
            revisions,
            seen_at=get_parameter("seen_at"),
            from_revision=get_parameter("from_revision"),
            to_revision=get_parameter("to_revision"),
        )
        current = revisions[-1]
        harms = _check_rollback(client, namespace, current, target)
        if read_revisions(client, namespace, release)[-1] != current:
            raise TaskFailed(f"{release} changed during the checks, so nothing was changed")
        command = ["helm", *_build_helm_arguments(release, current, target)]
        helm_result = run(command, environment=helm_environment, seconds=_HELM_TIMEOUT_SECONDS)
        newest = read_revisions(client, namespace, release)[-1]
    if helm_result.code:
        raise TaskFailed(_describe_helm_failure(release, current, newest))
    lines = [
        f"rolled {release} back from revision {current.number} to {target.number}, as the new revision {newest.number}",
        "Helm did not wait for the pods. Correct the chart or its values before the next upgrade.",
        *(f"check this effect: {harm}" for harm in harms),
        "not checked: the effects on objects outside the release",
    ]
    if current.status == "deployed":
        lines.append(format_undo_line(from_revision=str(newest.number), to_revision=str(current.number)))
    return "\n".join(lines)


def _check_rollback(client: httpx.Client, namespace: str, current: Revision, target: Revision) -> list[str]:
    """Raise TaskFailed if the rollback must not start. Return the harms that its high risk already allows for."""
    harms: list[str] = []
    problems = list_refused_writes(
        client,
        namespace,
        current.list_objects(),
        target.list_objects(),
        is_server_side=current.uses_server_side_apply(),
        report_harm=harms.append,
    )
    if target.has_rollback_hooks():
        problems.append("the chart has rollback hooks, which this task does not run")
    if problems:
        raise TaskFailed(
            f"nothing was changed, because {'; '.join(problems)}. "
            f"A person with more rights can run `helm rollback` to revision {target.number}."
        )
    return list(dict.fromkeys(harms))


def _build_helm_arguments(release: str, current: Revision, target: Revision) -> list[str]:
    # Without --history-max, Helm would delete revisions that the team keeps.
    arguments = ["rollback", release, str(target.number), "--no-hooks", "--history-max=0"]
    if current.uses_server_side_apply():
        # A direct edit takes its fields from Helm, which would otherwise stop at that object.
        return [*arguments, "--server-side=true", "--force-conflicts"]
    return [*arguments, "--server-side=false"]


def _describe_helm_failure(release: str, before: Revision, after: Revision) -> str:
    if after.number == before.number:
        return f"Helm stopped before it wrote a revision of {release}, so nothing was changed"
    return (
        f"revision {after.number} of {release} is {after.status}, and some objects may have changed. "
        "Helm's reason can quote values, so it is not shown: see `helm history`"
    )
