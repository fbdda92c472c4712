"""Reads files and splits them into chunks.

Guarantees: text passes through `redact` before any other code sees it. A file is refused if redaction changes
its number of lines, so a citation always points to the line that it quotes. One bad file never stops the
others: a file that is not read, or is read only in part, produces a warning. Text is split but never
interpreted.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.core.redaction.syntax import restore_syntax
from interlock.index import folder as folders
from interlock.index import formats
from interlock.index.chunks import Chunk, ContentKind, FileWarning, Outline, RedactText
from interlock.index.folder import SourceFile
from interlock.index.readers import office
from interlock.index.readers.hidden_columns import HIDDEN_CELL_MARK, blank_hidden_cells
from interlock.index.readers.struck_secrets import redact_around_marks
from interlock.index.source_redactor import SourceRedactor
from interlock.index.splitting import bulk, delimited

_MAX_OFFICE_BATCH_FILES = 20


@dataclass(frozen=True, slots=True)
class RedactedLines:
    """The redacted lines of a file, and the warnings about the file."""

    lines: list[str]
    warnings: tuple[FileWarning, ...] = ()


def exclude_files_with_secret_names(
    files: Sequence[SourceFile], redact: RedactText
) -> tuple[list[SourceFile], list[FileWarning]]:
    """Return the files whose paths need no redaction, and a warning for each excluded file.

    A warning names its file by the redacted path.
    """
    names = [file.path.replace("\n", "\ufffd") for file in files]
    redacted_names = redact("\n".join(names)).split("\n")
    if redacted_names != names:
        # Redacting all names at once is fast, but adjacent names can together look like a secret. Check each
        # name alone.
        redacted_names = [redact(name) for name in names]
    files_with_names = list(zip(files, names, redacted_names, strict=True))
    readable_files = [file for file, name, redacted_name in files_with_names if name == redacted_name]
    warnings = [
        FileWarning(redacted_name, "not read: its name holds what has to be hidden")
        for _, name, redacted_name in files_with_names
        if name != redacted_name
    ]
    return readable_files, warnings


def read_supported_file(root: Path, file: SourceFile) -> bytes | FileWarning:
    """Return the bytes of a file, or a warning that says why it was not read."""
    if refusal_reason := find_file_refusal_reason(file.path):
        return FileWarning(file.path, refusal_reason)
    return folders.read_file_bytes(root, file, formats.select_file_reader(file.path)[1])


def iter_with_office_batches[Key](
    files: Iterable[tuple[Key, str, bytes]],
) -> Iterator[tuple[Key, str, bytes]]:
    """Pass on files, each with a key, its name and its content.

    Office files come later, in batches that were converted together, so reading them starts no process.
    """
    batch: list[tuple[Key, str, bytes]] = []

    def convert_batch() -> Iterator[tuple[Key, str, bytes]]:
        office.convert_office_files([content for _, _, content in batch])
        yield from batch
        batch.clear()

    for key, name, content in files:
        if not name.lower().endswith(formats.OFFICE_SUFFIXES):
            yield key, name, content
            continue
        batch.append((key, name, content))
        batch_bytes = sum(len(content) for _, _, content in batch)
        if len(batch) == _MAX_OFFICE_BATCH_FILES or batch_bytes > office.MAX_BYTES:
            yield from convert_batch()
    if batch:
        yield from convert_batch()


def iter_prepared_files(
    root: Path,
    files: Iterable[SourceFile],
    needs_reading: Callable[[SourceFile, bytes], bool] = lambda *_: True,
) -> Iterator[SourceFile]:
    """Yield every file, and convert in batches the Office files whose content `needs_reading` accepts."""

    def read_office_file(file: SourceFile) -> tuple[SourceFile, str, bytes]:
        if file.path.lower().endswith(formats.OFFICE_SUFFIXES):
            content = read_supported_file(root, file)
            if isinstance(content, bytes) and needs_reading(file, content):
                return file, file.path, content
        return file, "", b""

    return (file for file, _, _ in iter_with_office_batches(map(read_office_file, files)))


def is_page(path: str, lines: Sequence[str], kind: ContentKind | None) -> bool:
    """Return whether a search of the runbooks covers a file. `kind` is the kind of its source, if it has one."""
    if kind:
        return kind == "runbook"
    if formats.select_kind_and_splitter(path)[0] == "runbook":
        return True
    return delimited.is_written_table(path, lines) and not bulk.is_vendored(path)


def extract_redacted_lines(path: str, content: bytes, redact: RedactText) -> RedactedLines | FileWarning:
    """Extract a file's text and return its redacted lines, or a warning that says why there are none."""
    extract_text, _ = formats.select_file_reader(path)
    extracted = extract_text(content)
    if extracted.text is None:
        return FileWarning(path, extracted.note)
    warnings = (FileWarning(path, extracted.note),) if extracted.note else ()
    is_prose = formats.select_kind_and_splitter(path)[0] == "runbook"
    is_office_file = extract_text is office.convert_office_file
    text = extracted.text.replace(HIDDEN_CELL_MARK, "") if is_office_file else extracted.text
    redacted_text = redact_around_marks(text, redact) if is_prose else redact(text)
    redacted_text = restore_syntax(path, text, redacted_text)
    if isinstance(redact, SourceRedactor):
        redacted_text = redact.hide_values(path, redacted_text)
    lines = redacted_text.split("\n")
    if len(lines) != text.count("\n") + 1:
        return FileWarning(path, "not read: redaction did not keep its lines")
    if is_office_file:
        lines = list(map(blank_hidden_cells, extracted.text.split("\n"), lines, strict=False))
    return RedactedLines(lines, warnings)


def redact_and_chunk_file(
    path: str, content: bytes, kind: ContentKind | None, redact: RedactText
) -> tuple[list[Chunk], tuple[FileWarning, ...]]:
    """Redact one file and split it into chunks. Return the chunks and the warnings about the file."""
    redacted = extract_redacted_lines(path, content, redact)
    if isinstance(redacted, FileWarning):
        return [], (redacted,)
    chunks, split_warnings = split_lines_into_chunks(path, redacted.lines, kind)
    return chunks, (*redacted.warnings, *split_warnings)


def split_lines_into_chunks(
    path: str, lines: list[str], kind: ContentKind | None
) -> tuple[list[Chunk], tuple[FileWarning, ...]]:
    """Split the redacted lines of a file into chunks. Return the chunks and the splitter's warnings."""
    kind_from_name, splitter = formats.select_kind_and_splitter(path)
    is_table = kind != "iac" and delimited.is_written_table(path, lines)
    outline = delimited.split_table_rows(lines) if is_table else splitter(lines)
    is_generated = kind_from_name == "iac" and not is_table and bulk.is_machine_written(path, lines)
    if is_generated or (kind != "runbook" and bulk.is_vendored(path)):
        outline = replace(outline, blocks=tuple(replace(block, role="bulk") for block in outline.blocks))
    return _build_chunks_from_outline(path, lines, outline, kind or kind_from_name), tuple(
        FileWarning(path, message) for message in outline.warnings
    )


def _build_chunks_from_outline(
    path: str, lines: list[str], outline: Outline, kind: ContentKind
) -> list[Chunk]:
    page_title = outline.title or Path(path).stem
    return [
        Chunk(
            path,
            block.start,
            block.end,
            block.title or page_title,
            block.heading_path,
            "\n".join(lines[block.start - 1 : block.end]),
            kind,
            block.role,
            outline.meta,
        )
        for block in outline.blocks
    ]
