"""Keeps the redacted text of every file of a source, for exact search and for evaluation.

Threat: a search confirms a guessed part of a secret, by a hit, a count or its duration.
Mechanism: whole files are redacted before any pattern is known, and only that text is kept.
"""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from interlock.index import sources
from interlock.index.chunks import FileWarning, RedactText
from interlock.index.code.cache_file import read_cache_json, write_cache_json
from interlock.index.folder import SourceFile, walk_source_files
from interlock.index.source_redactor import SourceRedactor
from interlock.index.store.schema import hash_indexing_code


@dataclass(frozen=True, eq=False)
class RedactedFiles:
    """The UTF-8 text of each file by path, and the reason for each file that was not read."""

    texts: Mapping[str, bytes]
    unread: Mapping[str, str]


class _CachedText(NamedTuple):
    digest: str
    text: bytes


class RedactedFileCache:
    """Follows one source, and redacts a file again only if its content changed."""

    def __init__(self, redact: RedactText, rules_id: str, cache_file: Path | None) -> None:
        self._redact = redact
        self._rules_id = rules_id
        self._cache_file = cache_file
        self._lock = threading.Lock()
        self._scan: tuple[list[SourceFile], list[FileWarning]] = ([], [])
        self._scanned_root: Path | None = None
        self._cached_texts: dict[str, _CachedText] = {}
        self._snapshot = RedactedFiles({}, {})

    def read_files(
        self, root: Path, is_included: Callable[[str], bool], *, can_change: bool
    ) -> RedactedFiles:
        """Return the current files. The same object is returned while nothing changes."""
        with self._lock:
            if root == self._scanned_root and not can_change:
                return self._snapshot
            warnings: list[FileWarning] = []
            files = list(walk_source_files(root, warnings, is_included))
            if (files, warnings) != self._scan:
                redactor = SourceRedactor(self._redact, root, files)
                self._snapshot = self._build_snapshot(root, files, warnings, redactor)
                self._scan = (files, warnings)
            self._scanned_root = root
            return self._snapshot

    def _build_snapshot(
        self, root: Path, files: list[SourceFile], warnings: list[FileWarning], redactor: SourceRedactor
    ) -> RedactedFiles:
        previous_texts = self._cached_texts or self._load_texts()
        readable_files, name_warnings = sources.exclude_files_with_secret_names(files, self._redact)
        unread = {self._redact(warning.path): warning.message for warning in (*warnings, *name_warnings)}
        texts_by_digest = {cached.digest: cached for cached in previous_texts.values()}
        current_texts: dict[str, _CachedText] = {}
        for file in sources.iter_prepared_files(
            root, readable_files, lambda file, _: file.path not in previous_texts
        ):
            outcome = self._redact_file(root, file, texts_by_digest, redactor)
            if isinstance(outcome, FileWarning):
                unread[file.path] = outcome.message
            else:
                current_texts[file.path] = outcome
                texts_by_digest[outcome.digest] = outcome
        if self._cache_file and current_texts != previous_texts:
            rows = {path: (cached.digest, cached.text.decode()) for path, cached in current_texts.items()}
            write_cache_json(self._cache_file, rows)
        self._cached_texts = current_texts
        return RedactedFiles({path: current_texts[path].text for path in sorted(current_texts)}, unread)

    def _redact_file(
        self,
        root: Path,
        file: SourceFile,
        texts_by_digest: Mapping[str, _CachedText],
        redactor: SourceRedactor,
    ) -> _CachedText | FileWarning:
        content = sources.read_supported_file(root, file)
        if isinstance(content, FileWarning):
            return content
        # The suffixes select the reader, and tell Terraform's JSON from other JSON.
        suffixes = Path(file.path).suffixes[-2:]
        settings = f"{hash_indexing_code()}\n{self._rules_id}\n{suffixes}\n"
        digest = redactor.hash_file(file.path, settings.encode() + content)
        if digest in texts_by_digest:
            return texts_by_digest[digest]
        redacted = sources.extract_redacted_lines(file.path, content, redactor)
        if isinstance(redacted, FileWarning):
            return redacted
        return _CachedText(digest, "\n".join(redacted.lines).encode())

    def _load_texts(self) -> dict[str, _CachedText]:
        if self._cache_file is None:
            return {}
        rows = json.loads(read_cache_json(self._cache_file))
        return {path: _CachedText(digest, text.encode()) for path, (digest, text) in rows.items()}
