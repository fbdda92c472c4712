"""Detects how this copy of Interlock was installed, and formats the command that adds packages to it.

Interlock is in no package index, so a command never names it without its source. A command never contains the
credentials of a URL.
"""

from __future__ import annotations

import json
import shlex
import sys
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from importlib.metadata import Distribution, distributions
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit
from urllib.request import url2pathname

from interlock.core.extensions.tested_versions import CONSTRAINTS_PATH, has_only_tested_versions

PROJECT_NAME = "interlock"


@dataclass(frozen=True)
class Installation:
    """A Python environment, and Interlock's metadata in it. `package` is None if it runs without being installed.

    `constraints` is the file of the tested versions, if this environment has them. Each command then keeps them.
    """

    prefix: Path
    python: str
    package: Distribution | None
    constraints: Path | None = None

    @classmethod
    def from_running_process(cls) -> Installation:
        """Describe the environment of this process."""
        # A checkout on the path has metadata too, but only the installed copy says who installed it.
        packages = sorted(
            distributions(name=PROJECT_NAME), key=lambda package: not package.read_text("INSTALLER")
        )
        constraints = CONSTRAINTS_PATH.resolve() if has_only_tested_versions() else None
        return cls(Path(sys.prefix), sys.executable, next(iter(packages), None), constraints)

    def format_add_extra_command(self, extra: str) -> str:
        """Return the command that adds an extra and keeps everything that is installed."""
        if command := self._format_uv_tool_command(extras=[extra]):
            return command
        checkout = self._find_editable_checkout()
        if checkout and not self._is_pipx():
            return self._format_install_command(["-e", f"{checkout}[{extra}]"])
        # The extra's own packages are published, and installing them does not need Interlock's source.
        return self._format_install_command(self._list_extra_requirements(extra) or ["-e", f".[{extra}]"])

    def format_add_package_command(self, requirement: str) -> str:
        """Return the command that adds a published package."""
        return self._format_uv_tool_command(packages=[requirement]) or self._format_install_command(
            [requirement]
        )

    def _format_install_command(self, arguments: Sequence[str]) -> str:
        if self._is_pipx():
            pip_options = [f"--pip-args={option}" for option in self._list_constraint_options()]
            return shlex.join(["pipx", "inject", self.prefix.name, *arguments, *pip_options])
        arguments = [*arguments, *self._list_constraint_options()]
        if self._read_metadata_file("INSTALLER").strip() == "uv":  # its environments have no pip
            return shlex.join(["uv", "pip", "install", "--python", self.python, *arguments])
        return shlex.join([self.python, "-m", "pip", "install", *arguments])

    def _format_uv_tool_command(self, *, extras: Sequence[str] = (), packages: Sequence[str] = ()) -> str:
        """Return a `uv tool install` command, or '' if this is no uv tool or its source is gone.

        uv removes what the command does not name, so the command repeats the earlier extras and packages.
        """
        requirements = self._read_uv_tool_requirements()
        own_requirement = next((entry for entry in requirements if entry.get("name") == PROJECT_NAME), None)
        if own_requirement is None or not _format_uv_source(own_requirement):
            return ""
        all_extras = list(dict.fromkeys([*own_requirement.get("extras", []), *extras]))
        arguments = ["--editable"] if "editable" in own_requirement else []
        arguments.append(_format_uv_requirement({**own_requirement, "extras": all_extras}))
        earlier_packages = [
            _format_uv_requirement(entry) for entry in requirements if entry is not own_requirement
        ]
        for package in (*earlier_packages, *packages):
            arguments += ["--with", package]
        return shlex.join(["uv", "tool", "install", *arguments, *self._list_constraint_options()])

    def _list_constraint_options(self) -> list[str]:
        """Name the file by its URL, because uv and pipx split a path at its spaces."""
        return [f"--constraint={self.constraints.as_uri()}"] if self.constraints else []

    def _read_uv_tool_requirements(self) -> list[dict[str, Any]]:
        try:
            receipt = tomllib.loads((self.prefix / "uv-receipt.toml").read_text(encoding="utf-8"))
        except OSError, ValueError:
            return []
        return [entry for entry in receipt.get("tool", {}).get("requirements", []) if isinstance(entry, dict)]

    def _is_pipx(self) -> bool:
        return (self.prefix / "pipx_metadata.json").is_file()

    def _find_editable_checkout(self) -> str:
        try:
            origin = json.loads(self._read_metadata_file("direct_url.json"))
        except ValueError:
            return ""
        if not origin.get("dir_info", {}).get("editable"):
            return ""
        return url2pathname(urlsplit(origin["url"]).path)

    def _list_extra_requirements(self, extra: str) -> list[str]:
        declared_requirements = (self.package.requires if self.package else None) or []
        return [
            requirement.partition(";")[0].strip()
            for requirement in declared_requirements
            if f'extra == "{extra}"' in requirement.replace("'", '"')
        ]

    def _read_metadata_file(self, name: str) -> str:
        return (self.package.read_text(name) if self.package else None) or ""


def _format_uv_requirement(requirement: Mapping[str, Any]) -> str:
    name = str(requirement["name"])
    if requirement.get("extras"):
        name += f"[{','.join(requirement['extras'])}]"
    source = _format_uv_source(requirement)
    return f"{name} @ {source}" if source else name + str(requirement.get("specifier", ""))


def _format_uv_source(requirement: Mapping[str, Any]) -> str:
    """Return the URL that uv installed a requirement from, or '' for a package index or a file that is gone."""
    if "git" in requirement:
        query = parse_qs(urlsplit(requirement["git"]).query)
        revision = next((f"@{query[key][0]}" for key in ("rev", "tag", "branch") if key in query), "")
        subdirectory = f"#subdirectory={query['subdirectory'][0]}" if "subdirectory" in query else ""
        return f"git+{_strip_url_credentials(requirement['git'])}{revision}{subdirectory}"
    if "url" in requirement:
        return _strip_url_credentials(requirement["url"])
    path = next(
        (Path(requirement[key]) for key in ("editable", "directory", "path") if key in requirement), None
    )
    return path.absolute().as_uri() if path and path.exists() else ""


def _strip_url_credentials(url: str) -> str:
    """Remove the user, the password and the query, which may hold a signature. SSH keeps its `git` account."""
    parts = urlsplit(url)
    account = "git@" if parts.scheme == "ssh" and parts.username == "git" else ""
    return f"{parts.scheme}://{account}{parts.netloc.rpartition('@')[2]}{parts.path}"
