"""Fetches the modules that a configuration calls, and rewrites the calls in the copied files to use them.

Threat: a provider or hook reads the credential for private modules, or code sends it elsewhere. Mechanism:
Interlock's own process fetches the modules, and only from `terraform.module_sources`, or from GitHub or its
own storage host if a listed registry points there. The sandbox receives only the files. Guarantee: the
sandbox never receives the credential.

A module's source may use locals, and a local one also variables, but no functions or conditions. Only a plan
without a network reuses `.terraform/modules`. `upstream.offline`, `mirror` and `proxy` apply.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from posixpath import dirname, relpath

from interlock.core.errors import BadInput, InterlockError
from interlock.core.hcl.blocks import apply_hcl_edits, parse_hcl_file
from interlock.core.hcl.module_files import CODE_FILE_SUFFIXES, list_module_code_files
from interlock.core.settings.load import resolve_cache_dir
from interlock.core.text.wording import format_name_list
from interlock.tools.iac.terraform.code.tree import (
    FETCHED_FOLDER,
    FETCHED_SANDBOX_PATH,
    MODULE_MANIFEST_PATH,
    AbsentModule,
    build_module_tree,
)
from interlock.tools.iac.terraform.modules.sources import is_module_listed, list_module_prefixes
from interlock.tools.iac.terraform.run.inputs import MAX_INPUT_BYTES, is_plan_input_file
from interlock.tools.iac.terraform.settings import ModuleSource
from interlock.tools.iac.terraform.terragrunt.needs import find_unit_source_folder
from interlock.tools.iac.terraform.terragrunt.units import read_terragrunt_unit
from interlock.tools.sources.upstream.fetcher import PackageFetcher
from interlock.tools.sources.upstream.module_addresses import ModuleAddress, parse_module_address
from interlock.tools.sources.upstream.packages import ModuleRequest
from interlock.tools.sources.upstream.settings import UpstreamSettings

_MAX_PACKAGES, _MAX_MODULE_DEPTH = 200, 20
_MAX_FETCH_SECONDS = 600
_SOURCES_HINT = "see its entry and secret under terraform.module_sources"


@dataclass
class ModuleFetcher:
    """Fetches modules and adds them to `files`.

    `fetched` lists each module with its commit or version. `gaps` explains why a module may differ from the
    one that Terraform would get.
    """

    files: dict[str, bytes]
    links: Mapping[str, str]
    sources: Sequence[ModuleSource]
    environment: Mapping[str, str]
    upstream: UpstreamSettings | None = None
    allowed_addresses: frozenset[str] | None = None
    fetched: list[str] = field(default_factory=list)
    gaps: list[str] = field(default_factory=list)
    _packages: dict[tuple[str, str, str], tuple[str, str]] = field(default_factory=dict)

    def fetch_all_modules(self, folder: str) -> None:
        """Fetch all modules that the root module or unit in `folder` calls, recursively.

        Calls to unlisted sources are left unchanged.
        """
        code_folder = self._fetch_terragrunt_unit_source(folder)
        for _ in range(_MAX_MODULE_DEPTH if code_folder is not None else 0):
            # Modules that an earlier `terraform init` downloaded may be out of date.
            files = {
                name: content
                for name, content in self.files.items()
                if not name.endswith(MODULE_MANIFEST_PATH)
            }
            calls = dict.fromkeys(build_module_tree(files, code_folder or "", self.links).missing_modules)
            if not sum(self._fetch_and_rewrite_module_call(call) for call in calls):
                return

    def _fetch_terragrunt_unit_source(self, folder: str) -> str | None:
        """Fetch the source of the Terragrunt unit in `folder`, and point the unit at the fetched copy.

        Return the folder of the code, or None if the code is not available. If `folder` holds no unit, return
        `folder`.
        """
        unit = read_terragrunt_unit(self.files, folder)
        if unit is None:
            return folder
        if unit.source and (
            fetched_path := self._fetch_module_path(str(unit.source.value), "", unit.source.location)
        ):
            layer, attribute = next(
                (layer, block.attributes["source"])
                for layer in unit.layers
                for block in layer.config.find_nested_blocks("terraform")
                if "source" in block.attributes
            )
            source = json.dumps(f"./{relpath(f'/{FETCHED_FOLDER}', f'/{folder}')}/{fetched_path}")
            self.files[layer.file] = apply_hcl_edits(
                self.files[layer.file], layer.file, [(attribute.expression, source)]
            )
        return find_unit_source_folder(self.files, folder)

    def _fetch_and_rewrite_module_call(self, call: AbsentModule) -> bool:
        fetched_path = self._fetch_module_path(call.source, call.version, call.place)
        if not fetched_path:
            return False
        for name in list_module_code_files(self.files, dirname(call.place)):
            rewrite_source = (
                _rewrite_json_module_source if name.endswith(".json") else _rewrite_hcl_module_source
            )
            self.files[name] = rewrite_source(
                self.files[name], name, call.name, f"{FETCHED_SANDBOX_PATH}/{fetched_path}"
            )
        return True

    def _fetch_module_path(self, source: str, version: str, call_location: str) -> str:
        """Fetch a module, unless it is cached, and return its path among the fetched modules.

        The path is `PACKAGE//FOLDER`, or `PACKAGE` for a module at the root of its package. Return '' if the
        source is local, of an unsupported type, or not listed in the settings.
        """
        address = parse_module_address(source)
        if address is None or not is_module_listed(address, self.sources):
            return ""
        key = (address.host, address.path, address.ref or version)
        if key not in self._packages:
            try:
                self._packages[key] = self._add_package(address, ModuleRequest(source, version))
            except InterlockError as error:
                error.message = f"{call_location}: {error.message}"
                error.args = (error.message,)
                error.hint = "; ".join(filter(None, (_SOURCES_HINT, error.hint)))
                raise
        package, package_folder = self._packages[key]
        folder = "/".join(filter(None, (package_folder, address.folder)))
        return f"{package}//{folder}" if folder else package

    def _add_package(self, address: ModuleAddress, request: ModuleRequest) -> tuple[str, str]:
        """Fetch a package and add its files. Return the package's name and the folder of its root module."""
        if len(self._packages) >= _MAX_PACKAGES or sum(map(len, self.files.values())) > MAX_INPUT_BYTES:
            raise BadInput(f"the modules are more than {_MAX_PACKAGES} packages or {MAX_INPUT_BYTES:,} bytes")
        allowed_addresses = self.allowed_addresses
        if (
            allowed_addresses is not None
            and self._fetcher.locate_package(request)[0] not in allowed_addresses
        ):
            raise BadInput("changed code gets only the modules that its preview has read")
        package_name = f"{len(self.fetched)}-{address.path.rpartition('/')[2].removesuffix('.git')}"
        # A plan shows what Terraform would get now, even from a tag that has moved.
        fetched = self._fetcher.fetch_package(request, fresh_since=time.time(), follows_moves=True)
        package = fetched.package
        if address.is_registry:
            self.fetched.append(f"{package.address} {package.version}")
        else:
            self.fetched.append(f"{package.address} at {package.digest[:12]}")
        if fetched.failure:
            short_digest = package.digest.removeprefix("sha256:")[:12]
            self.gaps.append(
                f"{package.address} could not be fetched, so its module is that of {short_digest}"
            )
        if omitted_code_files := [
            name
            for name in package.omitted_paths
            if name.endswith(CODE_FILE_SUFFIXES) and _is_file_used_in_plan(name, package.folder)
        ]:
            self.gaps.append(
                f"{format_name_list(omitted_code_files)} of {package.address} was not fetched: links and large files are left out"
            )
        self.files |= {
            f"{FETCHED_FOLDER}/{package_name}/{name}": content
            for name, content in package.files.items()
            if is_plan_input_file(name)
        }
        return package_name, package.folder.removesuffix(address.folder).rstrip("/")

    @cached_property
    def _fetcher(self) -> PackageFetcher:
        prefixes = list_module_prefixes(self.sources)
        settings = self.upstream or UpstreamSettings.model_validate({})
        settings = settings.model_copy(update={"seconds": _MAX_FETCH_SECONDS})
        return PackageFetcher(
            settings, self.environment, resolve_cache_dir(self.environment), module_prefixes=prefixes
        )


def _is_file_used_in_plan(name: str, folder: str) -> bool:
    """Return whether a module's file takes part in the plan.

    Examples and tests do not, unless the call points to their folder.
    """
    top_folder = name.partition("/")[0]
    return top_folder not in ("examples", "test", "tests") or folder.partition("/")[0] == top_folder


def _rewrite_hcl_module_source(raw: bytes, name: str, call: str, source: str) -> bytes:
    """Return the HCL file with the source of a module call replaced.

    `version` is removed, because it is valid only for registries.
    """
    file = parse_hcl_file(raw, name)
    blocks = [block for block in file.find_nested_blocks("module") if block.name == call] if file else []
    edits = [
        (node, text)
        for block in blocks
        for key, text in (("source", f"source = {json.dumps(source)}"), ("version", ""))
        if key in block.attributes and (node := block.attributes[key].expression.parent)
    ]
    return apply_hcl_edits(raw, name, edits) if edits else raw


def _rewrite_json_module_source(raw: bytes, name: str, call: str, source: str) -> bytes:
    try:
        root = json.loads(raw)
    except ValueError, RecursionError:
        raise BadInput(f"{name} is not JSON") from None
    blocks = [
        block
        for modules in _iter_json_objects_at_key(root, "module")
        for block in _iter_json_objects_at_key(modules, call)
    ]
    for block in blocks:
        block.pop("version", None)
        block.update({"source": source} if "source" in block else {})
    return json.dumps(root).encode() if blocks else raw


def _iter_json_objects_at_key(parent: object, key: str) -> Iterator[dict[str, object]]:
    value = parent.get(key) if isinstance(parent, dict) else None
    return (child for child in (value if isinstance(value, list) else [value]) if isinstance(child, dict))
