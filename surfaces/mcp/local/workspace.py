"""Finds the folders that are open in the coding agent: the client's roots, or else the clone that it works in."""

from __future__ import annotations

import logging
import os
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any
from urllib.parse import unquote, urlsplit

import anyio
from mcp import MCPError
from mcp_types import ListRootsRequest, ListRootsResult
from pydantic import ValidationError

if TYPE_CHECKING:
    from mcp.server.context import CallNext, HandlerResult, ServerRequestContext
    from mcp.server.session import ServerSession

log = logging.getLogger(__name__)
_ROOTS_SECONDS = 10
_READING_METHODS = ("tools/call", "resources/read", "completion/complete")


class Workspace:
    """The open folders of one client."""

    def __init__(self) -> None:
        self.folders = select_workspace_folders(())
        self._needs_roots = True
        self._lock = anyio.Lock()

    async def follow_roots(
        self, context: ServerRequestContext[Any, Any], call_next: CallNext
    ) -> HandlerResult:
        """Ask for the roots before the first read, and again after they change. This is an SDK middleware."""
        if context.method == "notifications/roots/list_changed":
            self._needs_roots = True
        elif context.method in _READING_METHODS:
            async with self._lock:
                if self._needs_roots:
                    self._needs_roots = False
                    self.folders = select_workspace_folders(await _fetch_root_uris(context.session))
        return await call_next(context)


def select_workspace_folders(root_uris: Iterable[str]) -> tuple[Path, ...]:
    """Return the roots that exist on this machine, or else the current clone or folder."""
    urls = [urlsplit(uri) for uri in root_uris]
    paths = [
        Path(unquote(url.path)) for url in urls if url.scheme == "file" and url.netloc in ("", "localhost")
    ]
    # Unlike `Path.is_dir`, this does not raise for a name that is too long or closed.
    folders = [path.resolve() for path in filter(os.path.isdir, paths)] or [_find_current_project()]
    return tuple(filter(_is_project_folder, dict.fromkeys(folders)))


def _find_current_project() -> Path:
    candidates = filter(_is_project_folder, (Path.cwd(), *Path.cwd().parents))
    return next((folder for folder in candidates if (folder / ".git").exists()), Path.cwd())


def _is_project_folder(folder: Path) -> bool:
    # Some clients start their servers in the home folder or in /, which hold private files.
    return not Path.home().resolve().is_relative_to(folder)


async def _fetch_root_uris(session: ServerSession) -> list[str]:
    # Revision 2026-07-28 has no requests to the client, and tells new servers not to adopt roots.
    capabilities = session.client_capabilities
    if capabilities is None or capabilities.roots is None or not session.can_send_request:
        return []
    try:
        with anyio.fail_after(_ROOTS_SECONDS, shield=True):
            result = await session.send_request(ListRootsRequest(), ListRootsResult)
    except MCPError, TimeoutError, ValidationError:
        log.warning("the client did not list its roots, so the current folder is the workspace")
        return []
    return [str(root.uri) for root in result.roots]
