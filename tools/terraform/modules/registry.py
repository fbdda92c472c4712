"""Client for the module registry protocol.

It finds the newest version that a constraint allows and downloads its files.
"""

from __future__ import annotations

import io
import operator
import re
import tarfile
import zipfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing
from dataclasses import replace
from posixpath import normpath
from urllib.parse import quote, urljoin, urlsplit

from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.archives import BoundedTarInfo, open_zip
from interlock.core.formats.json_view import JsonView
from interlock.core.http.service_reader import Service, ServiceReader
from interlock.tools.terraform.run.inputs import MAX_INPUT_BYTES, MAX_INPUT_FILES

_VERSION_CONDITION_PATTERN = re.compile(r"(=|!=|>=|<=|>|<|~>|) ?v?(\d{1,9}(?:\.\d{1,9}){0,2})(-[\w.-]+)?")
_RELEASE_VERSION_PATTERN = re.compile(r"v?\d{1,9}\.\d{1,9}\.\d{1,9}")
_COMPARISON_OPERATORS = {"": operator.eq, "=": operator.eq, "!=": operator.ne, ">=": operator.ge, "<=": operator.le,
            ">": operator.gt, "<": operator.lt, "~>": operator.ge}  # fmt: skip
_STORAGE_HOSTS = {"app.terraform.io": "archivist.terraform.io"}


def discover_registry_api_path(reader: ServiceReader, protocol: str) -> str:
    """Return the path at which a registry serves a protocol such as `modules.v1`.

    Raises NotFound if the registry does not announce the protocol.
    """
    path = urlsplit(JsonView(reader.get_json("/.well-known/terraform.json")).get_text(protocol)).path
    if not path:
        raise NotFound(f"{reader.name} is no registry that speaks {protocol}")
    return path.rstrip("/")


def resolve_module_download(service: Service, module: str, constraint: str) -> tuple[str, str]:
    """Return the version of a module that Terraform would choose, and the location of its files.

    `module` has the form `NAMESPACE/NAME/SYSTEM`. Raises NotFound if no version meets the constraint.
    """
    with closing(ServiceReader(service)) as reader:
        path = f"{discover_registry_api_path(reader, 'modules.v1')}/{module}"
        modules = JsonView(reader.get_json(f"{path}/versions")).get_children("modules")
        version = select_newest_allowed_version(
            [
                release.get_text("version")
                for module_entry in modules
                for release in module_entry.get_children("versions")
            ],
            constraint,
        )
        if version is None:
            raise NotFound(f"{service.name} has no version {constraint} of {module}")
        path = f"{path}/{quote(version, safe='')}/download"
        response = reader.fetch_response("GET", path)
        location = response.headers.get("x-terraform-get") or JsonView(
            reader.parse_json_object(response.body)
        ).get_text("location")
    return version, urljoin(service.url + path, location) if location.startswith(("/", ".")) else location


def select_newest_allowed_version(versions: Sequence[str], constraint: str) -> str | None:
    """Return the newest version that a constraint such as `>= 1.2, < 2` allows, or None.

    A pre-release is selected only by its exact name. Raises BadInput if the constraint is invalid.
    """
    exact_version = constraint.removeprefix("=").strip()
    if exact_version in versions:
        return exact_version
    conditions = [
        _VERSION_CONDITION_PATTERN.fullmatch(" ".join(part.split()))
        for part in constraint.split(",")
        if part.strip()
    ]
    if not all(conditions):
        raise BadInput(f"{constraint} is no version constraint")
    allowed_versions = [
        version
        for version in versions
        if _RELEASE_VERSION_PATTERN.fullmatch(version)
        and all(
            _satisfies_version_condition(condition, _parse_version_numbers(version))
            for condition in conditions
            if condition
        )
    ]
    return max(allowed_versions, key=_parse_version_numbers, default=None)


def download_module_archive(service: Service, url: str) -> Mapping[str, bytes]:
    """Download a module's archive and return its files by path.

    The token is sent only to the registry's own host.

    Raises BadInput if the URL is not HTTPS or its host does not belong to the registry, or if the download is
    not an archive or is too large. Also raises it for a path that leads out of the archive, and for a link or
    device in a tar file.
    """
    registry_url, target = urlsplit(service.url), urlsplit(url)
    if target.scheme != "https" or target.netloc not in (
        registry_url.netloc,
        _STORAGE_HOSTS.get(registry_url.netloc),
    ):
        raise BadInput(f"{service.name} keeps a module at {target.hostname or 'no host'}, which is not asked")
    if target.netloc != registry_url.netloc:
        service = replace(service, url=f"https://{target.netloc}", headers=dict)
    query = "&".join(part for part in target.query.split("&") if not part.startswith("archive="))
    with closing(ServiceReader(service)) as reader:
        content = reader.download(f"{target.path}?{query}".rstrip("?"))
    try:
        files = {normpath(name): file_content for name, file_content in _iter_archive_files(content)}
    except (tarfile.TarError, zipfile.BadZipFile, EOFError, OSError):
        raise BadInput(f"{service.name} answered with a module that is no archive") from None
    if any(name.startswith(("/", "..")) for name in files):
        raise BadInput(f"a module of {service.name} holds a path that leads out of it")
    return files


def _iter_archive_files(content: bytes) -> Iterator[tuple[str, bytes]]:
    total_bytes = 0
    if content.startswith(b"PK"):
        with open_zip(io.BytesIO(content)) as zipped:
            _enforce_archive_size_limits(
                len(zipped.infolist()), sum(zip_info.file_size for zip_info in zipped.infolist())
            )
            for member in zipped.infolist():
                if not member.is_dir():
                    with zipped.open(member) as stream:
                        yield member.filename, stream.read(member.file_size + 1)
        return
    with tarfile.open(fileobj=io.BytesIO(content), tarinfo=BoundedTarInfo) as archive:
        for count, tar_member in enumerate(archive):
            total_bytes += tar_member.size
            _enforce_archive_size_limits(count, total_bytes)
            if tar_member.isfile() and (file := archive.extractfile(tar_member)):
                yield tar_member.name, file.read()
            elif not tar_member.isdir():
                raise BadInput(f"a module's archive holds {tar_member.name}, which is a link or a device")


def _enforce_archive_size_limits(file_count: int, total_bytes: int) -> None:
    if file_count > MAX_INPUT_FILES or total_bytes > MAX_INPUT_BYTES:
        raise BadInput(f"a module holds more than {MAX_INPUT_FILES:,} files or {MAX_INPUT_BYTES:,} bytes")


def _satisfies_version_condition(condition: re.Match[str], version: tuple[int, ...]) -> bool:
    comparison, bound = condition[1], _parse_version_numbers(condition[2])
    if condition[3] and comparison in ("", "="):
        return False
    pinned_length = max(len(bound) - 1, 1) if comparison == "~>" else 0
    return version[:pinned_length] == bound[:pinned_length] and bool(
        _COMPARISON_OPERATORS[comparison](version, (*bound, 0, 0)[:3])
    )


def _parse_version_numbers(version: str) -> tuple[int, ...]:
    return tuple(map(int, version.removeprefix("v").split(".")))
