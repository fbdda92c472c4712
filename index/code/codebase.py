"""Parses the code in knowledge folders and caches the result between runs.

Guarantees: only redacted text is parsed. A file is parsed again when that text may have changed. The cache is
invalid when the parsers or the redaction rules change, and a damaged cache is ignored. Nothing is read until
it is requested.

To add a format, write a function from text to `ParsedFile` and add one line to `_PARSERS_BY_SUFFIX` or
`_PARSERS_BY_FILE_NAME`.
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from posixpath import basename

from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.core.hcl.module_files import CODE_FILE_SUFFIXES, VARIABLE_FILE_SUFFIXES
from interlock.core.text.path_patterns import build_path_filter
from interlock.index import folder as folders
from interlock.index import sources
from interlock.index.chunks import FileWarning, RedactText
from interlock.index.code import documents, kube, pipelines, terraform
from interlock.index.code.cache_file import read_cache_json, write_cache_json
from interlock.index.code.model import CodeAttribute, CodeBlock, ParsedFile, Ref
from interlock.index.folder import SourceFile
from interlock.index.source_redactor import SourceRedactor
from interlock.index.store.redactor_folders import PUBLIC_RULES_ID, locate_redactor_folder
from interlock.index.store.schema import hash_indexing_code

CodeParser = Callable[[str, str], ParsedFile]

_PARSERS_BY_FILE_NAME: dict[str, CodeParser] = {
    "chart.yaml": documents.parse_helm_chart,
    "kustomization.yaml": documents.parse_kustomization,
    "kustomization.yml": documents.parse_kustomization,
    ".gitlab-ci.yml": pipelines.parse_gitlab_ci,
    ".gitlab-ci.yaml": pipelines.parse_gitlab_ci,
    "jenkinsfile": pipelines.parse_jenkinsfile,
}
_PARSERS_BY_SUFFIX: dict[str, CodeParser] = {
    ".tf": terraform.parse_hcl_file,
    ".tofu": terraform.parse_hcl_file,
    ".tfvars": terraform.parse_hcl_file,
    ".hcl": terraform.parse_hcl_file,
    ".yaml": kube.parse_kubernetes_yaml,
    ".yml": kube.parse_kubernetes_yaml,
    ".json": documents.parse_json_code_file,
    ".jsonnet": documents.parse_jsonnet_alerts,
    ".libsonnet": documents.parse_jsonnet_alerts,
    ".md": documents.parse_markdown_page,
}
_YAML_TEMPLATE_NAME_PATTERN = re.compile(r"\.ya?ml\.(?:tpl|tmpl|tftpl|j2|gotmpl)$")
ChangeStamp = tuple[int, int, int]
_CacheRow = tuple[
    tuple[int, int, int, str],
    str,
    bool,
    list[tuple[str, str, int, int, list[tuple[str, str, int]]]],
    list[tuple[str, str, int]],
    str,
]


def select_parser_for_path(path: str) -> CodeParser | None:
    """Return the parser for a file's name, or None if such files hold no infrastructure code."""
    name = basename(path).lower()
    if name in _PARSERS_BY_FILE_NAME:
        return _PARSERS_BY_FILE_NAME[name]
    if name.startswith(("dockerfile", "containerfile")) or name.endswith(".dockerfile"):
        return pipelines.parse_dockerfile
    if "/.github/workflows/" in f"/{path}" and name.endswith((".yml", ".yaml")):
        return pipelines.parse_github_workflow
    if name.startswith("jenkinsfile"):
        return pipelines.parse_jenkinsfile
    if _YAML_TEMPLATE_NAME_PATTERN.search(name):
        return kube.parse_kubernetes_yaml
    return next((parser for suffix, parser in _PARSERS_BY_SUFFIX.items() if name.endswith(suffix)), None)


def parse_code_file(path: str, text: str) -> ParsedFile | None:
    """Parse a file in the format that its name indicates. Return None if the format is not supported."""
    parser = select_parser_for_path(path)
    if parser and path.endswith((*CODE_FILE_SUFFIXES, *VARIABLE_FILE_SUFFIXES, ".hcl")):
        return replace(parser(path, text), text=text)
    return parser(path, text) if parser else None


@dataclass(frozen=True, slots=True)
class CodeFolder:
    """A folder of code, the globs that select its files, and its commit if it is a Git checkout."""

    path: Path | str
    include: tuple[str, ...] = ()
    exclude: tuple[str, ...] = ()
    commit: str = ""
    is_public: bool = False


@dataclass(frozen=True, slots=True)
class Codebase:
    """Parsed files by relative path, and the root folder of each file.

    If two root folders hold a file with the same relative path, the first folder's file is kept.
    """

    files: Mapping[str, ParsedFile]
    roots: Mapping[str, CodeFolder]


@dataclass(frozen=True, slots=True)
class _CachedFile:
    change_stamp: ChangeStamp
    digest: str
    parsed_file: ParsedFile | None


class CodeReader:
    """Reads the code in folders repeatedly, and parses a file again only if it changed."""

    def __init__(
        self,
        code_folders: Iterable[CodeFolder],
        *,
        redact: RedactText,
        rules_id: str,
        cache_dir: Path | None = None,
    ) -> None:
        """Set up the reader without reading any file.

        `code_folders` is in order of precedence. `redact` must preserve the number of lines. `rules_id`
        identifies the redactor and its rules. Parsed files are cached in `cache_dir`; without it nothing is
        stored on disk.
        """
        self._folders = tuple(code_folders)
        self._redact = redact
        self._rules_id = rules_id
        self._cache_dir = cache_dir
        self._cached_files: dict[CodeFolder, dict[str, _CachedFile]] = {}
        self._last_codebase: Codebase | None = None

    def read_current_codebase(self) -> Codebase:
        """Return the current code. If nothing changed, return the same object as before."""
        change_flags = [self._rescan_folder(folder) for folder in self._folders]
        if self._last_codebase is None or any(change_flags):
            self._last_codebase = self._merge_folders_into_codebase()
        return self._last_codebase

    def _rescan_folder(self, folder: CodeFolder) -> bool:
        """Parse the changed files of one folder. Return True if anything changed or this is its first scan."""
        root = folders.resolve_knowledge_folder(folder.path)
        cache_file = (
            _build_cache_file_path(self._cache_dir, root, folder, self._rules_id) if self._cache_dir else None
        )
        previous_files = self._cached_files.get(folder)
        if previous_files is None:
            previous_files = _load_parse_cache(cache_file) if cache_file else {}
        redact = str if folder.is_public else self._redact
        is_included = build_path_filter(folder.include, folder.exclude)
        redactor = SourceRedactor(redact, root, folders.walk_source_files(root, [], is_included))
        cached_files = {
            code_file.path: self._parse_file_if_changed(root, code_file, previous_files, redactor)
            for code_file in _iter_code_files(redactor.iter_stamped_files())
        }
        has_changed = cached_files != previous_files
        if cache_file and has_changed:
            _save_parse_cache(cache_file, cached_files)
        is_first_scan = folder not in self._cached_files
        self._cached_files[folder] = cached_files
        return has_changed or is_first_scan

    def _parse_file_if_changed(
        self,
        root: Path,
        file: SourceFile,
        previous_files: Mapping[str, _CachedFile],
        redactor: SourceRedactor,
    ) -> _CachedFile:
        cached_file = previous_files.get(file.path)
        if cached_file is not None and cached_file.change_stamp == tuple(file.change_stamp):
            return cached_file
        content = sources.read_supported_file(root, file)
        if isinstance(content, FileWarning):
            return _CachedFile(file.change_stamp, "", None)
        digest = redactor.hash_file(file.path, content)
        if cached_file is not None and cached_file.digest == digest:
            return replace(cached_file, change_stamp=file.change_stamp)
        return _CachedFile(file.change_stamp, digest, _parse_redacted_file(file.path, content, redactor))

    def _merge_folders_into_codebase(self) -> Codebase:
        files: dict[str, ParsedFile] = {}
        roots: dict[str, CodeFolder] = {}
        for folder in self._folders:
            for path, cached_file in self._cached_files[folder].items():
                if cached_file.parsed_file is not None and path not in files:
                    files[path], roots[path] = cached_file.parsed_file, folder
        return Codebase(files, roots)


def _iter_code_files(files: Iterable[SourceFile]) -> Iterator[SourceFile]:
    for file in files:
        if select_parser_for_path(file.path) and not find_file_refusal_reason(file.path):
            yield file


def _parse_redacted_file(path: str, content: bytes, redact: RedactText) -> ParsedFile | None:
    redacted = sources.extract_redacted_lines(path, content, redact)
    return None if isinstance(redacted, FileWarning) else parse_code_file(path, "\n".join(redacted.lines))


def _build_cache_file_path(directory: Path, root: Path, folder: CodeFolder, rules_id: str) -> Path:
    # All checkouts of a Git source use one file. Otherwise each commit would leave one behind.
    location = str(root).replace(folder.commit, "")
    key = json.dumps([hash_indexing_code(), location, folder.include, folder.exclude])
    redactor_folder = locate_redactor_folder(directory, PUBLIC_RULES_ID if folder.is_public else rules_id)
    return redactor_folder / f"code-{hashlib.sha256(key.encode()).hexdigest()[:32]}.json"


def _load_parse_cache(cache_file: Path) -> dict[str, _CachedFile]:
    try:
        body = read_cache_json(cache_file)
        return {path: _deserialize_cached_file(path, row) for path, row in json.loads(body).items()}
    except OSError, ValueError, TypeError, KeyError, AttributeError:
        return {}


def _save_parse_cache(cache_file: Path, cached_files: Mapping[str, _CachedFile]) -> None:
    """Replace the cache file. If its directory cannot be written, the next run parses the files again."""
    write_cache_json(cache_file, {path: _serialize_cached_file(file) for path, file in cached_files.items()})


def _serialize_cached_file(cached_file: _CachedFile) -> object:
    parsed_file = cached_file.parsed_file
    if parsed_file is None:
        return [[*cached_file.change_stamp, cached_file.digest]]
    block_rows = [
        (
            block.kind,
            block.name,
            block.start,
            block.end,
            [(attribute.path, attribute.text, attribute.line) for attribute in block.attributes],
        )
        for block in parsed_file.blocks
    ]
    ref_rows = [(ref.kind, ref.name, ref.line) for ref in parsed_file.refs]
    return [
        [*cached_file.change_stamp, cached_file.digest],
        parsed_file.language,
        parsed_file.is_well_formed,
        block_rows,
        ref_rows,
        parsed_file.text,
    ]


def _deserialize_cached_file(path: str, row: _CacheRow) -> _CachedFile:
    mtime_ns, ctime_ns, size, digest = row[0]
    stamp = (int(mtime_ns), int(ctime_ns), int(size))
    if len(row) < 2:
        return _CachedFile(stamp, digest, None)
    _, language, is_well_formed, block_rows, ref_rows, text = row
    blocks = tuple(
        CodeBlock(
            kind, name, start, end, tuple(CodeAttribute(*attribute_row) for attribute_row in attribute_rows)
        )
        for kind, name, start, end, attribute_rows in block_rows
    )
    refs = tuple(Ref(*ref) for ref in ref_rows)
    return _CachedFile(stamp, digest, ParsedFile(path, language, blocks, refs, is_well_formed, text))
