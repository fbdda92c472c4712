"""Provides the checks of `interlock doctor` for pull requests on forges (Git hosting services).

The checks write nothing, so a token's write permission is only tested by the first change request.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from typing import TYPE_CHECKING

from interlock.agent.health import Health
from interlock.agent.setup.doctor.exclusions import check_editable_exclusions
from interlock.approvals.settings import ApprovalsSettings, list_forge_secrets
from interlock.core.errors import InterlockError
from interlock.tools.iac.rendering.kubernetes.kustomizations import choose_kustomize_command

if TYPE_CHECKING:
    from interlock.agent.access.source_contract.source import SourceServices

FORGE_CHECK_NAME = "pull requests"
_DRAFTS_CHECK_NAME = "drafts"


def check_forge_health(runtime: SourceServices) -> Iterator[Health]:
    """Yield a finding for each configured repository, and a warning for each missing rendering program.

    Yield nothing if approvals are off or no forge (Git hosting service) is configured. If this process only
    takes requests (`approvals.split`), only warn if it can read a forge's token.
    """
    approvals_settings = runtime.settings.get_section(ApprovalsSettings)
    if not approvals_settings.forges or runtime.approvals is None:
        return
    if approvals_settings.split:
        if list_forge_secrets(approvals_settings, runtime.environment):
            hint = (
                "give it to `interlock approvals` alone; in that service's own pod, this warning is expected"
            )
            yield Health(
                FORGE_CHECK_NAME,
                "warn",
                "this process only takes requests, and can read a forge's token",
                hint,
            )
        yield from _check_editable_paths(approvals_settings)
        return
    for repository in runtime.approvals.repositories:
        try:
            repository.settings.load_write_token(runtime.environment)
            branch = repository.fetch_default_branch()
            repository.list_open_pull_requests()
        except InterlockError as error:
            yield Health(
                FORGE_CHECK_NAME, "fail", runtime.redactor.clean_text(error.message), error.hint or ""
            )
        else:
            yield Health(
                FORGE_CHECK_NAME,
                "ok",
                f"{repository.name} on {repository.forge} is read; its default branch is {branch}",
            )
            yield from check_editable_exclusions(repository, branch)
    yield from _check_editable_paths(approvals_settings)
    renderers = {choose_kustomize_command()[0]: "Kustomize overlays", "helm": "charts in a repository"}
    for program, file_kinds in renderers.items():
        if shutil.which(program) is None:
            yield Health(
                FORGE_CHECK_NAME,
                "warn",
                f"{file_kinds} cannot be edited: {program} is not installed",
                f"put {program} on the PATH",
            )


def _check_editable_paths(settings: ApprovalsSettings) -> Iterator[Health]:
    for name, forge in settings.forges.items():
        setting = f"approvals.forges.{name}.editable"
        if not forge.editable:
            yield Health(
                _DRAFTS_CHECK_NAME,
                "ok",
                f"no draft can become a pull request on {name}",
                f"list paths in {setting}",
            )
        for entry in forge.editable:
            # A process that only takes requests is not given the clusters.
            if settings.clusters and entry.cluster not in settings.clusters:
                hint = f"name one of approvals.clusters: {', '.join(settings.clusters)}"
                yield Health(
                    _DRAFTS_CHECK_NAME, "fail", f"{setting} names the unknown cluster {entry.cluster}", hint
                )
            else:
                text = f"may change {', '.join(entry.paths)} of {entry.repository}, under the rules of {entry.cluster}"
                yield Health(_DRAFTS_CHECK_NAME, "ok", text)
