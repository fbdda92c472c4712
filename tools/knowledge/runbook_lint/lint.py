"""The `lint` check, which finds problems in the runbook pages themselves.

Its only outside source is the help of the programs that the pages use. A page covers an alert if the alert
matches the page's file name, title, headings or `alerts:` field, or if the rule's runbook_url points to the
page.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from datetime import date
from pathlib import PurePosixPath
from urllib.parse import unquote, urlsplit

from interlock.core.errors import find_similar_names
from interlock.core.text.wording import format_count
from interlock.tools.knowledge.runbook_lint.commands import extract_shell_commands
from interlock.tools.knowledge.runbook_lint.links import (
    count_uncheckable_links,
    find_dead_links,
    map_pages_by_address,
)
from interlock.tools.knowledge.runbook_lint.manuals import Manual
from interlock.tools.knowledge.runbook_lint.model import (
    AlertRule,
    FolderContents,
    LintFinding,
    LintReport,
    RunbookPage,
)
from interlock.tools.knowledge.runbook_lint.programs import check_command_against_help

MAX_UNCHECKED_NOTES = 5


def lint_runbooks(
    contents: FolderContents,
    manuals: Mapping[str, Manual | None],
    *,
    actions: Collection[str] | None = None,
    monitors: Sequence[AlertRule] = (),
) -> LintReport:
    """Run all lint checks on the pages in `contents` and return the report.

    `manuals` holds the help of each program that pages may use, or None for a program that is not installed.
    `actions` holds the names of the actions that can be proposed; if it is None, actions are not checked.
    `monitors` are alerts that come from outside the rule files in the folders.
    """
    pages_by_path = map_pages_by_address(contents.pages)
    field_findings, field_notes = _find_missing_fields(contents.pages)
    findings = [*check_pages_were_read(contents), *field_findings]
    unchecked_notes: list[str] = []
    command_count = 0
    for page in contents.pages:
        findings += [
            *_check_front_matter(page),
            *_find_unknown_actions(page, actions),
            *find_dead_links(page, pages_by_path, contents.files),
        ]
        command_findings, page_notes, page_command_count = _check_page_commands(page, manuals)
        findings += command_findings
        unchecked_notes += page_notes
        command_count += page_command_count
    rules = [*contents.rules, *monitors]
    findings += find_alerts_without_runbook(rules, contents.pages)
    return LintReport(
        tuple(sorted(findings)),
        (*_describe_skipped_checks(contents, unchecked_notes, actions), *field_notes),
        {
            "pages": len(contents.pages),
            "alerts": len({rule.name for rule in rules}),
            "commands": command_count,
        },
    )


def check_pages_were_read(contents: FolderContents) -> Iterator[LintFinding]:
    """Yield a finding if there is no page, so that a wrong folder does not pass."""
    if not contents.pages:
        hint = "check the folder, and the source's `kind`, `include` and `exclude`"
        yield LintFinding(".", 0, "pages", "no page was read", hint)


def _find_missing_fields(pages: Sequence[RunbookPage]) -> tuple[list[LintFinding], list[str]]:
    """Demand an owner and a review only in a folder in which some page has one. Count the other pages."""
    runbooks = [page for page in pages if page.is_runbook and page.is_markdown]
    folders_with_owners = {page.folder for page in runbooks if page.has_owner}
    folders_with_reviews = {page.folder for page in runbooks if page.last_reviewed}
    findings = []
    skipped_counts: Counter[str] = Counter()
    for page in runbooks:
        if page.folder not in folders_with_owners:
            skipped_counts["owner"] += 1
        elif not page.has_owner:
            findings.append(
                LintFinding(page.path, 1, "owner", "no owner", "add `owner:` to the front matter")
            )
        if page.folder not in folders_with_reviews:
            skipped_counts["last_reviewed"] += 1
        elif not page.last_reviewed:
            hint = "add `last_reviewed: YYYY-MM-DD` to the front matter"
            findings.append(LintFinding(page.path, 1, "review", "not known to have been reviewed", hint))
    notes = [
        f"`{field}:` in {format_count(count, 'page')}, because no page of that source has it"
        for field, count in skipped_counts.items()
    ]
    return findings, notes


def _check_front_matter(page: RunbookPage) -> Iterator[LintFinding]:
    for note in page.notes:
        yield LintFinding(page.path, 1, "front-matter", note)
    if page.is_runbook and page.is_markdown and page.last_reviewed and parse_last_review_date(page) is None:
        yield LintFinding(
            page.path, 1, "review", f"last_reviewed {page.last_reviewed} is no date", "YYYY-MM-DD"
        )


def parse_last_review_date(page: RunbookPage) -> date | None:
    """Return the date of the page's last review, or None if it is missing or invalid."""
    try:
        return date.fromisoformat(page.last_reviewed[:10])
    except ValueError:
        return None


def _find_unknown_actions(page: RunbookPage, known_actions: Collection[str] | None) -> Iterator[LintFinding]:
    for name in page.actions if known_actions is not None else ():
        if known_actions is not None and name not in known_actions:
            similar_names = find_similar_names(name, known_actions)
            yield LintFinding(
                page.path,
                1,
                "action",
                f"no action is called {name}",
                f"did you mean {similar_names[0]}?" if similar_names else "",
            )


def _check_page_commands(
    page: RunbookPage, manuals: Mapping[str, Manual | None]
) -> tuple[list[LintFinding], list[str], int]:
    page_commands, unparsed_line_numbers = extract_shell_commands(page.lines, page.code_blocks)
    findings: list[LintFinding] = []
    unchecked_notes = [
        f"{page.path}:{line}: a command whose quotes do not close" for line in unparsed_line_numbers
    ]
    for command in page_commands:
        manual = manuals.get(command.argv[0])
        if manual is None:
            unchecked_notes.append(f"{command.argv[0]}: not installed")
            continue
        verdict = check_command_against_help(command.argv, manual)
        if verdict.problem:
            findings.append(LintFinding(page.path, command.line, "command", verdict.problem, verdict.hint))
        elif verdict.unchecked_reason:
            unchecked_notes.append(verdict.unchecked_reason)
    return findings, unchecked_notes, len(page_commands)


def _describe_skipped_checks(
    contents: FolderContents, unchecked_notes: list[str], actions: Collection[str] | None
) -> Iterator[str]:
    yield from contents.notes
    if external_link_count := count_uncheckable_links(contents.pages):
        yield f"{external_link_count} links to the network or to a site's own root were not followed"
    if other_count := sum(not page.is_markdown for page in contents.pages):
        yield f"links, owner and review of {format_count(other_count, 'page')} in other formats than Markdown"
    if actions is None and any(page.actions for page in contents.pages):
        yield "the actions that pages name"
    note_counts = Counter(unchecked_notes)
    for text, count in note_counts.most_common(MAX_UNCHECKED_NOTES):
        yield f"{text} ({count} commands)" if count > 1 else text
    if len(note_counts) > MAX_UNCHECKED_NOTES:
        yield f"{sum(note_counts.values()) - sum(listed_count for _, listed_count in note_counts.most_common(MAX_UNCHECKED_NOTES))} more commands"


def find_alerts_without_runbook(
    rules: Iterable[AlertRule], pages: Iterable[RunbookPage]
) -> Iterator[LintFinding]:
    """Yield one finding for each alert that no page covers, located at the alert's first declaration."""
    pages_by_name = {
        normalized_name: page
        for page in pages
        if page.is_prose
        for normalized_name in map(normalize_alert_name, list_page_lookup_names(page))
    }
    reported_alerts: set[str] = set()
    for rule in rules:
        if rule.name in reported_alerts or pages_by_name.keys() & {
            normalize_alert_name(rule.name),
            *map(normalize_alert_name, _extract_page_names_from_url(rule.runbook)),
        }:
            continue
        reported_alerts.add(rule.name)
        similar_names = find_similar_names(normalize_alert_name(rule.name), pages_by_name)
        hint = (
            f"{pages_by_name[similar_names[0]].path} is near; name the alert there under `alerts:`"
            if similar_names
            else ""
        )
        url_note = f"; its runbook_url names {rule.runbook}, which is no page here" if rule.runbook else ""
        yield LintFinding(
            rule.location, rule.line, "alert", f"no page is about the alert {rule.name}{url_note}", hint
        )


def list_page_lookup_names(page: RunbookPage) -> list[str]:
    """Return all names by which an alert can match a page: its file name, title, declared alerts and
    headings.
    """
    return [page.stem, page.title, *page.alerts, *page.headings]


def normalize_alert_name(name: str) -> str:
    """Normalize a name so that `KubePodCrashLooping`, `kube-pod-crash-looping` and `Kube pod crash looping`
    are equal.
    """
    return re.sub(r"[^a-z0-9]", "", name.casefold())


def _extract_page_names_from_url(url: str) -> list[str]:
    """Return the page names that a runbook_url may point to: its fragment and the last part of its path."""
    if not url or "{{" in url.rpartition("/")[2]:
        return []
    parts = urlsplit(url)
    url_path = PurePosixPath(unquote(parts.path).rstrip("/"))
    return [name for name in (unquote(parts.fragment), url_path.stem) if name]
