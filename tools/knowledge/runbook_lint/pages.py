"""Reads the pages, alert rules and file names of knowledge folders. Judging the pages is left to the checks.

Guarantees: The pages are those that a search of the runbooks covers, with the same text.
Text passes through the redactor before it is parsed. Nothing outside the folders is read. A file
that cannot be read is reported in a note.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path

from interlock.index import folder as folders
from interlock.index import formats, sources
from interlock.index.chunks import FileWarning
from interlock.index.readers import REFLOW_NOTE
from interlock.index.splitting import delimited
from interlock.index.splitting.markup import parse_page_markup
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.runbook_actions import list_declared_action_names, parse_front_matter
from interlock.tools.knowledge.runbook_lint.model import AlertRule, FolderContents, RunbookPage

_RULE_SUFFIXES = (".yaml", ".yml")
_ALERT_NAME_PATTERN = re.compile(r"^\s*-?\s*[\"']?alert[\"']?\s*:\s*[\"']?([\w.:-]+)[\"']?\s*(?:#.*)?$")
_RUNBOOK_URL_PATTERN = re.compile(r"^\s*[\"']?runbook(?:_url)?[\"']?\s*:\s*[\"']?(\S+?)[\"']?\s*(?:#.*)?$")


def read_runbook_folders(
    roots: Iterable[Path | KnowledgeSource], clean: Callable[[str], str]
) -> FolderContents:
    """Read the pages, alert rules and file names under `roots`.

    For a source, only the files that it is configured to include are read. Raises BadInput if a root is not a
    folder.
    """
    pages: list[RunbookPage] = []
    rules: list[AlertRule] = []
    files: set[str] = set()
    notes: list[FileWarning] = []
    for source in (
        path_or_source if isinstance(path_or_source, KnowledgeSource) else KnowledgeSource(path_or_source)
        for path_or_source in roots
    ):
        root = folders.resolve_knowledge_folder(source.path)
        source_files = list(folders.walk_source_files(root, notes, source.wanted))
        files.update(str(root / file.path) for file in source_files)
        candidate_files = [
            file
            for file in source_files
            if sources.is_page(file.path, (), source.kind)
            or file.path.lower().endswith((*_RULE_SUFFIXES, *delimited.SUFFIXES))
        ]
        for path, lines in _iter_redacted_files(root, candidate_files, source.build_redactor(clean), notes):
            if sources.is_page(path, lines, source.kind):
                pages.append(parse_runbook_page(root, path, lines))
            if path.lower().endswith(_RULE_SUFFIXES):
                rules += parse_alert_rules(path, lines)
    return FolderContents(
        tuple(pages), tuple(rules), frozenset(files), tuple(f"{note.path}: {note.message}" for note in notes)
    )


def parse_runbook_page(folder: Path, path: str, lines: Sequence[str]) -> RunbookPage:
    """Parse a page into its title, headings and front matter fields. Withdrawn text is left out."""
    kind, split_lines = formats.select_kind_and_splitter(path)
    if kind != "runbook":
        return RunbookPage(folder, path, tuple(lines), is_markdown=False, is_prose=False)
    outline = split_lines(lines)
    markup = parse_page_markup(path, lines)
    front_matter = parse_front_matter(lines)
    # Sites qualify the field, as in `owner_slack`.
    has_owner_field = any(value for key, value in front_matter.items() if str(key).startswith("owner"))
    has_fences = not path.lower().endswith((".rst", ".adoc", ".asciidoc"))
    return RunbookPage(
        folder=folder,
        path=path,
        lines=tuple(markup.live_texts.get(number, line) for number, line in enumerate(lines, start=1)),
        title=outline.title,
        headings=tuple(block.heading_path[-1] for block in outline.blocks if block.heading_path),
        alerts=outline.meta.alerts,
        actions=list_declared_action_names(front_matter),
        owner=(outline.meta.owner or "").strip(),
        has_owner=bool(outline.meta.owner) or has_owner_field,
        last_reviewed=(outline.meta.last_reviewed or "").strip(),
        notes=outline.warnings,
        is_markdown=formats.is_markdown_file(path),
        code_blocks=None if has_fences else tuple(markup.code_blocks),
    )


def parse_alert_rules(path: str, lines: Sequence[str]) -> list[AlertRule]:
    """Return the alerts that a rule file declares, or an empty list if the file has no `expr:` line.

    The file is read line by line, so that template syntax around the rules does not break parsing.
    """
    rules: list[AlertRule] = []
    for line_number, line in enumerate(lines, start=1):
        if alert_match := _ALERT_NAME_PATTERN.match(line):
            rules.append(AlertRule(alert_match[1], path, line_number))
        elif rules and not rules[-1].runbook and (runbook_match := _RUNBOOK_URL_PATTERN.match(line)):
            rules[-1] = AlertRule(rules[-1].name, path, rules[-1].line, runbook_match[1])
    return rules if any(re.match(r"\s*-?\s*expr\s*:", line) for line in lines) else []


def _iter_redacted_files(
    root: Path, files: Sequence[folders.SourceFile], clean: Callable[[str], str], notes: list[FileWarning]
) -> Iterator[tuple[str, list[str]]]:
    readable_files, name_warnings = sources.exclude_files_with_secret_names(files, clean)
    notes += name_warnings
    for file in sources.iter_prepared_files(root, readable_files):
        content = sources.read_supported_file(root, file)
        if isinstance(content, FileWarning):
            notes.append(content)
            continue
        redacted = sources.extract_redacted_lines(file.path, content, clean)
        if isinstance(redacted, FileWarning):
            notes.append(redacted)
            continue
        notes += [warning for warning in redacted.warnings if warning.message != REFLOW_NOTE]
        yield file.path, redacted.lines
