"""The data source for runbooks and code.

A reader needs access to the folder of each page that a result came from.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from pydantic import JsonValue

from interlock.agent.access.source_contract.interface import HealthCheck, QuestionScope
from interlock.agent.access.source_contract.source import Source
from interlock.agent.access.visibility.knowledge_reads import can_see_whole_reads, fingerprint_whole_reads
from interlock.agent.health import Health
from interlock.agent.setup.doctor.exclusions import check_source_exclusions
from interlock.core.evidence.model import Evidence, FileLocator
from interlock.core.evidence.provenance import CallRecord, Fingerprint
from interlock.core.identity import Principal
from interlock.core.policy.egress import Origins
from interlock.core.settings import Settings
from interlock.core.text.wording import format_count, format_name_list
from interlock.tools.iac.repositories.change_views import ChangeArgs, ChangeFiles, ChangeOpener
from interlock.tools.knowledge.access import build_source_access_predicate
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase, shipped_folder
from interlock.tools.knowledge.settings import KnowledgeSettings, list_source_secret_values
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.upstream.settings import UpstreamSettings, collect_upstream_secrets
from interlock.tools.tool import Context

MAX_NOTES = 20
_UNKNOWN_PAGE = ("", "")
BROKEN_FOLDER_HINT = "fix or remove it under `knowledge` in the settings; the others are searched"
NO_FOLDER_HINT = "name folders of runbooks and code under `knowledge` or with --knowledge"


class KnowledgeBaseSource(Source):
    """The source for the runtime's knowledge base."""

    name = "knowledge"
    systems = frozenset({"knowledge"})
    toolsets = {"knowledge": ("runbook_", "iac_")}  # noqa: RUF012

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return the tokens of wikis, drives, repositories and upstream packages."""
        return [
            *list_source_secret_values(settings.get_section(KnowledgeSettings), environment),
            *collect_upstream_secrets(settings.get_section(UpstreamSettings), environment),
        ]

    def bind_backends_to_question(self, question_scope: QuestionScope) -> Iterable[object]:
        """Return the knowledge base, limited to the sources that the question selects.

        It also gets the origins of the data in the question's text, because that text may be sent to a hosted
        embedding model.
        """
        return [
            self.runtime.knowledge.limited_to(question_scope.knowledge_patterns).asked_with(
                question_scope.get_origins
            ),
            ChangeOpener(_open_change),
        ]

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        """Return the tools that need a folder, if this user has no folder.

        The built-in runbooks can still be searched and read.
        """
        library = tool_runner.get_backend(KnowledgeBase)
        if library and library.folders:
            return ()
        return [name for name in self.list_registry_tools() if name.startswith("iac_")]

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        """Return the health checks for the folders, their search index and what works in each repository."""
        return {
            "knowledge": self._check_folder_health,
            "index": self._check_index_health,
            "repository": self._check_repository_health,
        }

    def list_origins(self) -> Origins:
        """Return the label of each source. A question may still hold one that cannot be opened any more."""
        return Origins(
            sources=frozenset(source.label for source in self.runtime.knowledge.configured_sources)
        )

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return no origins. A folder becomes an origin only when a result contains one of its pages."""
        return Origins()

    def find_evidence_origins(self, evidence: Evidence) -> Origins:
        """Return the folders that the evidence of a knowledge tool names in its locators or text.

        Return all folders if the location of a result is unknown, and none for the evidence of other tools.
        """
        if not self.has_tool(evidence.tool):
            return Origins()
        labels_by_path = {str(folder.path): folder.label for folder in self.runtime.knowledge.folders}
        roots = {locator.root for locator in evidence.locators if isinstance(locator, FileLocator)}
        if not roots or not roots <= {*labels_by_path, str(shipped_folder())}:
            return self.list_origins()
        text = "\n".join((evidence.text, *evidence.limits))
        return Origins(
            sources=frozenset(
                label for path, label in labels_by_path.items() if path in roots or path in text
            )
        )

    def find_error_origins(self) -> Origins:
        """Return all folders, because an error message may name the most similar pages."""
        return self.list_origins()

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        """Return whether the reader may see each page.

        After a failed call, the reader needs every folder, because the error may name the most similar pages.
        """
        own_calls = [call for call in calls if self.has_tool(call.tool)]
        locators = (locator for call in own_calls for locator in call.locators)
        pages = {
            (locator.get("root", ""), locator.get("path", ""))
            for locator in locators
            if locator.get("kind") == "file"
        }
        if any(call.has_failed for call in own_calls):
            pages.add(_UNKNOWN_PAGE)
        if not pages:
            return True
        can_read = build_source_access_predicate(self.runtime.policy, reader)
        if not self.runtime.knowledge.may_see_cited(can_read, pages):
            return False
        sources = self._list_all_sources()
        return all(can_see_whole_reads(call, sources, can_read) for call in own_calls)

    def compute_fingerprints(self, call: CallRecord) -> dict[str, Fingerprint]:
        return fingerprint_whole_reads(call, self._list_all_sources()) if self.has_tool(call.tool) else {}

    def _list_all_sources(self) -> list[KnowledgeSource]:
        """List the sources, also those that cannot be opened now. A wiki counts by its folders."""
        library = self.runtime.knowledge
        page_folders = [folder for folder in library.folders if folder.remote]
        return [*(source for source in library.configured_sources if not source.remote), *page_folders]

    def _check_folder_health(self) -> Iterator[Health]:
        library = self.runtime.knowledge
        folder_paths = ", ".join(str(folder.path) for folder in library.folders)
        notes = library.notes
        yield Health(
            "knowledge", "ok", folder_paths or "no folder of your own", "" if folder_paths else NO_FOLDER_HINT
        )
        for problem in library.unread():
            if problem in library.list_unsearched_sources():
                yield Health("knowledge", "fail", problem, BROKEN_FOLDER_HINT)
            else:
                yield Health("knowledge", "warn", problem)
        yield from check_source_exclusions(library.folders)
        paths_by_message: dict[str, list[str]] = {}
        for note in notes:
            paths_by_message.setdefault(note.message, []).append(note.path)
        for message, paths in list(paths_by_message.items())[:MAX_NOTES]:
            yield Health("knowledge", "warn", f"{format_name_list(paths, 3)}: {message}")

    def _check_repository_health(self) -> Iterator[Health]:
        runtime = self.runtime
        if not runtime.knowledge.folders and not runtime.settings.get_raw_value("terraform", "workspaces"):
            return
        from interlock.agent.access.backends.wiring import open_terraform_workspaces
        from interlock.agent.setup.doctor.plans import PlanProbe
        from interlock.agent.setup.doctor.repositories import check_repositories
        from interlock.core.policy.settings import PolicySettings

        workspaces = None
        if not runtime.replay:
            workspaces = open_terraform_workspaces(runtime.settings, runtime.environment, runtime.store)
        policy = runtime.settings.get_section(PolicySettings)
        may_grant_network = bool(policy.bundle or policy.access.connect)

        def audit_login(name: str) -> None:
            runtime.audit.note(
                "terraform.login_tried", {"principal": runtime.principal.id, "workspace": name}
            )

        yield from check_repositories(
            runtime.knowledge, PlanProbe(workspaces, may_grant_network, audit_login)
        )

    def _check_index_health(self) -> Iterator[Health]:
        from interlock.index.maintenance import read_index_status

        library = self.runtime.knowledge
        options, _ = library.ways()
        for index_state in (read_index_status(source, options) for source in library.sources()):
            file_count = format_count(index_state.files, "file")
            section_count = format_count(index_state.chunks, "section")
            size_summary = f"{index_state.source.path}: {file_count}, {section_count}"
            if index_state.problem:
                hint = (
                    "run `interlock index build`; a service with the local embedding model does this itself"
                )
                yield Health("index", "warn", f"{size_summary}: {index_state.problem}", hint)
            else:
                yield Health(
                    "index",
                    "ok",
                    size_summary + (f", {index_state.vectors} vectors" if index_state.vectors else ""),
                )


def _open_change(args: ChangeArgs, context: Context) -> ChangeFiles:
    from interlock.tools.iac.drafts.views.call import open_change

    return open_change(args, context)


SOURCE = KnowledgeBaseSource
