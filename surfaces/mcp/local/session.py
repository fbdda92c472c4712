"""Assembles the MCP server of the local user. The runtime opens at the first call."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.agent.settings import AgentSettings
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.errors import BadInput
from interlock.core.identity import local_principal
from interlock.core.settings_files import SETTINGS_FILE_NAMES
from interlock.surfaces.mcp.caller import McpCaller
from interlock.surfaces.mcp.local.workspace import Workspace
from interlock.surfaces.mcp.plans import PlanReview
from interlock.surfaces.mcp.server import Server, build_server, list_configured_default_tools
from interlock.surfaces.mcp.settings import McpSettings
from interlock.surfaces.mcp.tool import Args
from interlock.surfaces.mcp.toolsets import CODE_TOOL_NAMES, has_named_store
from interlock.tools.registry import find_tool, validate_tool_arguments

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.core.settings import Settings

RuntimeOpener = Callable[["Settings", tuple[Path, ...]], AbstractContextManager["Runtime"]]
"""A function that opens a runtime which also searches the given folders."""


class LocalSession:
    """The workspace and the runtime of one client. Without `open_runtime`, its server can only list."""

    def __init__(
        self,
        settings: Settings,
        open_runtime: RuntimeOpener | None = None,
        *,
        toolsets: Sequence[str] = (),
        is_replay: bool = False,
        is_demo: bool = False,
        config: Path | None = None,
        notice: str = "",
    ) -> None:
        self._notice = notice
        self._settings = settings
        self._mcp_settings = settings.get_section(McpSettings)
        if toolsets:
            self._mcp_settings = self._mcp_settings.model_copy(update={"toolsets": tuple(toolsets)})
        self._open_runtime = open_runtime
        self._config = config
        self._is_replay = is_replay
        self._is_demo = is_demo
        self._workspace = Workspace()
        self._lock = threading.Lock()
        self._exit_stack = ExitStack()
        self._runtimes: dict[tuple[Path, ...], Runtime] = {}

    def build_server(self) -> Server:
        principal = replace(local_principal(), surface="mcp")
        question_seconds = self._settings.get_section(AgentSettings).read_seconds
        has_changes = self._settings.get_section(ApprovalsSettings).enabled
        tools = []
        if not self._is_replay:
            tools = [
                *list_configured_default_tools(self._settings),
                *map(find_tool, CODE_TOOL_NAMES),
                PlanReview(),
            ]
        return build_server(
            self._get_runtime,
            self._mcp_settings,
            identify=lambda _: McpCaller(
                principal, folders=self._workspace.folders, notes=self._settings.notes
            ),
            read_seconds=self._mcp_settings.resolve_read_timeout(question_seconds),
            change_client=self._get_change_client if has_changes else None,
            extra_default_tools=tools,
            middleware=[self._workspace.follow_roots],
            open_call=self._open_call,
            notice=self._notice,
            has_store=has_named_store(self._settings),
        )

    def close(self) -> None:
        with self._lock:
            self._exit_stack.close()

    def _get_runtime(self) -> Runtime:
        """Return the runtime of the open folders. Earlier ones stay open, because calls may still use them."""
        from interlock.tools.knowledge.source_refresh import keep_sources_current

        assert self._open_runtime
        self._settings.withheld.require_paths_inside()
        folders = self._list_searched_folders(self._settings)
        with self._lock:
            if folders not in self._runtimes:
                self._runtimes[folders] = self._exit_stack.enter_context(
                    self._open_runtime(self._settings, folders)
                )
                self._exit_stack.enter_context(keep_sources_current(self._runtimes[folders].knowledge))
            return self._runtimes[folders]

    def _list_searched_folders(self, settings: Settings) -> tuple[Path, ...]:
        searches_workspace = settings.get_section(McpSettings).workspace
        if searches_workspace is None:
            has_project_knowledge = settings.withheld.file and (
                settings.get_raw_value("knowledge") or settings.withheld.list_keys("knowledge")
            )
            searches_workspace = not (settings.sources or has_project_knowledge or self._is_replay)
        return self._workspace.folders if searches_workspace and not self._is_demo else ()

    @contextmanager
    def _open_call(self, tool_name: str, args: Args) -> Iterator[tuple[Runtime, tuple[object, ...]]]:
        """Open the runtime of a call. The open folders hold the agent's change, so a review needs their base."""
        from interlock.index.git.base_files import ReviewBase

        reads_change = tool_name in ("iac_read", "iac_grep") and args.get("change")
        if not (tool_name == "iac_review" or reads_change) or self._is_demo:
            yield self._get_runtime(), (ReviewBase.from_target_branch(os.environ),)
            return
        from interlock.tools.iac.drafts.review.base_settings import LocalChange, open_base_settings
        from interlock.tools.iac.drafts.review.change_names import ChangeName
        from interlock.tools.iac.drafts.review.report import IacReviewArgs

        assert self._open_runtime
        if reads_change:
            args = {"change": args["change"], "repository": args.get("repository", "")}
        review_args = validate_tool_arguments(tool_name, IacReviewArgs, args)
        name = ChangeName.from_arguments(review_args)
        range_args = {"pull_request": name.pull_request, "revisions": name.revisions}
        change = LocalChange.from_arguments(review_args.model_copy(update=range_args), Path.cwd())
        with open_base_settings(change, self._config, trusts_current_folder=False) as (settings, base):
            if not base.edited_paths:
                yield self._get_runtime(), (base,)
                return
            self._refuse_edits_of_user_files(base.edited_paths)
            with self._open_runtime(settings, self._list_searched_folders(settings)) as runtime:
                yield runtime, (base,)

    def _refuse_edits_of_user_files(self, edited_paths: Sequence[str]) -> None:
        """Keep the files that the user chose. The agent picks the base, where they may have allowed more."""
        from interlock.index.git.base_files import find_clone_root

        root = find_clone_root(Path.cwd()) or Path.cwd()
        user_files = {Path(source).resolve() for source in self._settings.sources}
        for path in edited_paths:
            if Path(path).name not in SETTINGS_FILE_NAMES or (root / path).resolve() in user_files:
                raise BadInput(
                    f"the change edits {path}, which configures this server",
                    hint="run `interlock review`, which takes that file from the base commit",
                )

    def _get_change_client(self) -> ChangeClient | None:
        approvals = self._get_runtime().approvals
        return approvals.change_client if approvals else None
