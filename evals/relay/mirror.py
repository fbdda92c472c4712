"""Serves a folder of upstream packages on loopback, as `upstream.mirror` expects them.

Files lie at HOST/PATH. The public registry's modules lie unpacked at modules/NAMESPACE/NAME/PROVIDER/VERSION.
"""

from __future__ import annotations

from pathlib import Path

from tests.fakes.http_service import Reply, Request, Service
from tests.fakes.package_server import pack_files

_REGISTRY = "registry.terraform.io"


class FolderMirror(Service):  # type: ignore[misc]
    """Answers with the folder's files, and with the module registry's API."""

    keep_alive = False

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def answer_request(self, request: Request) -> Reply:
        names = request.path.strip("/").split("/")
        if ".." in names:
            return Reply(404)
        if names == [_REGISTRY, ".well-known", "terraform.json"]:
            return Reply.of({"modules.v1": "/v1/modules/"})
        if names[:3] == [_REGISTRY, "v1", "modules"]:
            return _answer_registry_request(self._folder.joinpath(*names[2:-1]), names[-1])
        file = self._folder.joinpath(*names)
        return Reply(body=file.read_bytes()) if file.is_file() else Reply(404)


def _answer_registry_request(folder: Path, operation: str) -> Reply:
    if not folder.is_dir():
        return Reply(404)
    if operation == "versions":
        versions = [{"version": path.name} for path in sorted(folder.iterdir())]
        return Reply.of({"modules": [{"versions": versions}]})
    if operation == "download":
        return Reply.of({"location": "./module.tar.gz"})
    files = (path for path in sorted(folder.rglob("*")) if path.is_file())
    return Reply(body=pack_files({path.relative_to(folder).as_posix(): path.read_bytes() for path in files}))
