"""Finds the cloud resources that a question or an alert is about, and selects their facts for a language model."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.agent.intake.words import COMMON_QUESTION_WORDS, FUNCTION_WORDS
from interlock.agent.investigation.calls import CompletedCall, Fact
from interlock.agent.investigation.reader import Reader
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import format_count
from interlock.tools.analysis.dependencies.tool import DependencyReport
from interlock.tools.sources.cloud.accounts import CloudAccounts
from interlock.tools.sources.cloud.model import ALERT_RESOURCE_LABEL, AccountReport
from interlock.tools.sources.cloud.reader import MAX_NAMES, parse_account_reports

CLOUD_TOOL = CloudAccounts.tool
_MAX_CHARACTERS, _MAX_LINES_OF_A_KIND = 2_500, 5
_GROUP_PHRASE_PATTERN = re.compile(
    r"(?i)(?:(?<![\w.-])(?P<before>[\w.-]{1,90})[\"'`]? )?\bresource[ -]?groups?\b(?:(?: named| called|:)? [\"'`]?(?P<after>[\w.-]{1,90}))?"
)
_GROUP_NAME_PATTERN = re.compile(r"(?i)(?<![\w./-])(?:rg-[\w.-]{1,87}|[\w.-]{1,87}-rg)(?![\w/-])")
_RESOURCE_ID_PATTERN = re.compile(
    r"(?i)/subscriptions/[0-9a-f-]{36}/resourcegroups/([\w().-]{1,90})(/providers/[\w()./-]{1,400})?"
)
_ARN_PATTERN = re.compile(
    r"\barn:aws[a-z-]{0,20}:(?:rds|elasticache|eks|lambda):[a-z0-9-]{1,30}:\d{12}:(?!cluster/)[\w:/-]{1,400}"
)
_NON_NAMES = frozenset({"azure", "today", "yesterday", "recently", "healthy", "changed", "last", "past"})


@dataclass(frozen=True)
class CloudMention:
    """A resource group or a resource id. Both are '' if a text speaks of a resource group without naming it."""

    group: str = ""
    name: str = ""


def find_cloud_mention(text: str, reader: Reader) -> CloudMention | None:
    """Return the resource id or resource group in a text, or None if it has neither."""
    if id_match := _RESOURCE_ID_PATTERN.search(text):
        return (
            CloudMention(name=id_match[0].rstrip("."))
            if id_match[2]
            else CloudMention(id_match[1].rstrip("."))
        )
    if arn_match := _ARN_PATTERN.search(text):
        return CloudMention(name=arn_match[0].rstrip(":"))
    conventional_names = [name.rstrip(".") for name in _GROUP_NAME_PATTERN.findall(text)]
    if phrase_match := _GROUP_PHRASE_PATTERN.search(text):
        neighbours = (word.rstrip(".") for word in (phrase_match["after"], phrase_match["before"]) if word)
        names = [word for word in neighbours if not _is_ordinary_word(word.lower())]
        return CloudMention(next(iter([*conventional_names, *names]), ""))
    if conventional_names and not any(ref.name == conventional_names[0] for ref in reader.names.objects):
        return CloudMention(conventional_names[0])
    return None


def get_alert_resource(alert: Mapping[str, JsonValue] | None) -> str:
    """Return the id of the cloud resource that an alert is about, or ''."""
    return JsonView(dict(alert or {})).get_text("labels", ALERT_RESOURCE_LABEL)


def iter_cloud_facts(
    reader: Reader,
    question: str,
    alert: Mapping[str, JsonValue] | None,
    dependency_maps: Sequence[CompletedCall],
) -> Iterator[Fact]:
    """Yield the reports of the resources that the alert or the question names, and of those in the maps."""
    mention = (None if alert else find_cloud_mention(question, reader)) or CloudMention()
    resources = (
        resource for call in dependency_maps for resource in call.parse_data(DependencyReport).cloud_resources
    )
    names = [get_alert_resource(alert), mention.name, *(resource.id for resource in resources)]
    calls = [reader.calls.call_tool(CLOUD_TOOL, group=mention.group)] if mention.group else []
    if name_list := ",".join(list(dict.fromkeys(filter(None, names)))[:MAX_NAMES]):
        calls.append(reader.calls.call_tool(CLOUD_TOOL, name=name_list))
    for call in calls:
        if call.evidence is None:
            yield Fact(f"not read: {call.refusal or call.error}", ())
            continue
        for report in parse_account_reports(call.evidence.data):
            lines = _select_lines(report)
            omitted_count = len(report.list_lines()) - 1 - len(lines)
            note = (
                f"; {format_count(omitted_count, 'more line')} in {call.display_id}" if omitted_count else ""
            )
            yield Fact(f"{report.heading}{note}:", ())
            yield from map(call.build_fact, lines)


def _is_ordinary_word(word: str) -> bool:
    return word in FUNCTION_WORDS or word in COMMON_QUESTION_WORDS or word in _NON_NAMES


def _select_lines(report: AccountReport) -> list[str]:
    """Return the first few lines of each kind that fit. Changes of tags come last."""
    changes = sorted(report.changes, key=lambda change: change.is_cosmetic)
    candidates = [f"not read: {gap}" for gap in report.not_read[:_MAX_LINES_OF_A_KIND]]
    for records in (changes, report.health, report.alarms, report.resources, report.metrics):
        candidates += [record.line for record in records[:_MAX_LINES_OF_A_KIND]]
    lines, size = [], 0
    for line in candidates:
        if size + len(line) <= _MAX_CHARACTERS:
            lines.append(line)
            size += len(line)
    return lines
