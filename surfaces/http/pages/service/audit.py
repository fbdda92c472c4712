"""Renders the audit log for people, newest first. It shows who asked questions, read data and made decisions.

A search covers the whole log, and also finds a change by its target.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from itertools import groupby
from urllib.parse import quote

from pydantic import JsonValue

from interlock.approvals.record.relations import SCHEDULE_SURFACE
from interlock.core.audit import Record, Verification
from interlock.core.audit.search import SearchWord
from interlock.core.clock import parse_time
from interlock.core.identity.display_names import DisplayNames
from interlock.core.text.wording import format_count, shorten_with_ellipsis
from interlock.surfaces.http.pages.filters import ListFilter
from interlock.surfaces.http.pages.html import Html, render_tag
from interlock.surfaces.http.pages.layout import render_error_alert
from interlock.surfaces.http.pages.service.audit_changes import CHANGE_FIELD_WORDING
from interlock.surfaces.http.pages.service.audit_questions import EXPIRED_NOTE, PRIVATE_NOTE
from interlock.surfaces.http.pages.times import format_utc_time, render_time_element
from interlock.tools.registry import load_all_tools

_LABEL_BY_KIND = {
    "alerts.received": "sent alerts",
    "audit.read": "read the audit log",
    "changes.halt": "halted all changes",
    "changes.resume": "resumed changes",
    "change.request": "requested a change",
    "change.propose": "previewed a change",
    "change.refuse": "refused a request",
    "change.vote": "approved a change that needs more approvals",
    "change.approve": "approved a change",
    "change.deny": "denied a change",
    "change.withdraw": "withdrew a request",
    "change.join": "joined a request",
    "change.leave": "left a request",
    "change.cancel": "stopped a running change",
    "change.intend": "was about to write a change",
    "change.end": "recorded news of a change's end",
    "change.settle": "settled a change that did not go back",
    "change.step": "recorded a step of a change",
    "change.revoke": "revoked a change",
    "change.expire": "marked a change as expired",
    "change.overdue": "recorded that a review is overdue",
    "change.stale": "marked a change as out of date",
    "change.claim": "started to execute a change",
    "change.succeed": "recorded that a change succeeded",
    "change.fail": "recorded that a change failed",
    "change.followed": "measured the effect of a change",
    "request.read": "read the target of a declared request",
    "request.refused": "was refused the target of a declared request",
    "change.lose": "recorded that the outcome of a change is unknown",
    "configuration.changed": "the settings are new",
    "output.read": "opened the output of a command",
    "evidence.read": "opened evidence",
    "evidence.refused": "was refused evidence",
    "knowledge.listed": "looked at what is indexed",
    "conversation.read": "opened a shared conversation",
    "file.uploaded": "uploaded a file",
    "conversation.shared": "changed what is shared of a conversation",
    "advice.given": "got a second opinion on a change",
    "alerts.tested": "posted a test alert",
    "logs.word_search": "had a log store search for whole words",
    "model.call": "asked a model",
    "evidence.shared": "got a colleague's evidence",
    "postmortem.read": "downloaded a postmortem",
    "policy.refused": "was refused by the policy",
    "question.answered": "asked",
    "question.stopped": "stopped a question",
    "search": "searched runbooks and code",
    "signin": "signed in",
    "signin.failed": "a sign-in failed",
    "signout": "signed out",
    "upstream.fetched": "asked for an upstream package",
}
_JOINING_LABEL = "asked for the same as an open request"
_SCHEDULED_LABEL = "a change reached its end, and its return started by itself"
_AUTOMATIC_LABEL = "had an automatic question run with their rights"
_ACTOR_FIELDS = ("principal", "by", "approver", "requesters")
_HIDDEN_FIELD_PREFIXES = (
    "conversation",
    "policy",
    "reason_sha256",
    "redactions",
    "evidence",
    "sha256",
    "bytes",
    "tokens",
    "provider",
    "kind",
    "what",
    "alias_known",
    "dropped",  # the hidden hits of a log search would confirm the reader's own guess
)
_TOOL_CALL_KINDS = ("tool.intent", "tool.failed")
_MAX_DETAIL_LENGTH, _MAX_STORED_TEXTS = 320, 20
_HASH_PATTERN = re.compile(r"\b([0-9a-f]{12})[0-9a-f]{20,116}\b")


def list_record_categories(records: Sequence[Record]) -> list[str]:
    """Include the usual categories, which older records may have."""
    kinds = {"tool", *_LABEL_BY_KIND, *(record.kind for record in records)}
    return sorted(set(map(_get_category, kinds)))


def matches_audit_filter(record: Record, list_filter: ListFilter, names: DisplayNames) -> bool:
    """Return whether the record's shown text, or the id of its actor, matches the filter."""
    texts = []
    if list_filter.words:
        texts = [record.kind, *describe_record(record, names)]
        texts += (str(record.body.get(name, "")) for name in ("digest", "change", "target"))
        texts += map(names.format_name_with_id, list_record_actors(record))
    return list_filter.matches(*texts, category=_get_category(record.kind))


def build_search_word(word: str, name_by_pseudonym: Mapping[str, str]) -> SearchWord:
    """Return what the database must select, so that it misses no record whose shown text has the word.

    Labels, names and our own wording are added only when a record is shown.
    """
    part = max(re.findall("[a-z0-9]+", word.lower()), key=len, default="")
    shown_text_by_stored_text = {
        **_LABEL_BY_KIND,
        **name_by_pseudonym,
        **{name: tool.title for name, tool in load_all_tools().items()},
        '"tool.': "made a read",
        ":true": "yes",
        ":false": "no",
        ":null": "none",
        '"question.answered"': f"{_AUTOMATIC_LABEL} {PRIVATE_NOTE} {EXPIRED_NOTE}",
        '"change":': " ".join(
            [CHANGE_FIELD_WORDING, _JOINING_LABEL, _SCHEDULED_LABEL, *name_by_pseudonym.values()]
        ),
    }
    texts = [text for text, shown_text in shown_text_by_stored_text.items() if part in shown_text.casefold()]
    return SearchWord(part, texts) if len(texts) <= _MAX_STORED_TEXTS else SearchWord("")


def describe_record(record: Record, names: DisplayNames) -> tuple[str, str]:
    """Return what was done, and the details."""
    if record.kind in _TOOL_CALL_KINDS:
        return "made a read", _describe_tool_call(record)
    label = _LABEL_BY_KIND.get(record.kind, record.kind.replace(".", ": "))
    if record.kind == "question.answered" and record.body.get("automatic"):
        label = _AUTOMATIC_LABEL
    if _is_scheduled_request(record):
        label = _SCHEDULED_LABEL
    if record.kind == "change.revoke" and "joined" in record.body:
        return _JOINING_LABEL, _format_record_details({"request": record.body.get("request")})
    return label, names.replace_ids(_format_record_details(record.body))


def _get_category(kind: str) -> str:
    return kind.partition(".")[0].removesuffix("s")


def render_audit_records(records: Sequence[Record], names: DisplayNames, now: datetime, reader: str) -> Html:
    """Render audit records as a list with the newest on top.

    `records` must be newest first. Consecutive tool calls of one user in one conversation form one list item.
    """
    if not records:
        return render_tag("p", "The audit log is empty. Ask something, and it will appear here.")
    groups = groupby(records, key=_get_tool_call_group_key)
    list_items = [
        list_item
        for group_key, group in groups
        for list_item in _render_record_group(
            list(group), names, now, reader, is_tool_group=group_key is not None
        )
    ]
    return render_tag("ol", *list_items, class_="timeline")


def render_verification_result(verification: Verification, problems: Sequence[str]) -> Html:
    """Render whether the audit log is intact, and which parts could not be checked."""
    if not verification.intact:
        return render_error_alert(
            f"The audit log failed verification: {verification.problem}",
            "Save an unchanged copy of the database.",
        )
    seal_status = f"signed up to record {verification.sealed}" if verification.sealed else "not signed yet"
    text = f"The audit log is intact: {format_count(verification.records, 'record')}, {seal_status}, head {verification.head[:16]}."
    problem_notes = (render_tag("p", f"Not looked at: {problem}") for problem in problems)
    return render_tag("div", render_tag("p", text), *problem_notes, class_="note", role="status")


def _get_tool_call_group_key(record: Record) -> tuple[str, str] | None:
    """Return the actor and the conversation of a tool record. Return None for any other record."""
    if not record.kind.startswith("tool."):
        return None
    return " ".join(list_record_actors(record)), str(record.body.get("conversation", ""))


def _render_record_group(
    records: Sequence[Record], names: DisplayNames, now: datetime, reader: str, *, is_tool_group: bool
) -> Iterator[Html]:
    tool_calls = (
        [record for record in reversed(records) if record.kind != "tool.outcome"] if is_tool_group else []
    )
    if len(tool_calls) > 1:
        steps = render_tag("ul", *(render_tag("li", _describe_tool_call(record)) for record in tool_calls))
        summary = render_tag(
            "summary",
            f"{names.format_names(list_record_actors(records[0]))} made {format_count(len(tool_calls), 'read')}: {_summarize_tools(tool_calls)}",
        )
        yield render_tag("li", _render_record_time(records[0], now), render_tag("details", summary, steps))
        return
    for record in tool_calls or ([] if is_tool_group else records):
        label, detail = describe_record(record, names)
        if is_tool_group:
            label, detail = f"made 1 read: {_describe_tool_call(record)}", ""
        actor = names.format_names(list_record_actors(record))
        yield render_tag(
            "li",
            _render_record_time(record, now),
            render_tag(
                "p",
                render_tag("strong", actor, title=" ".join(list_record_actors(record))) if actor else None,
                " " if actor else None,
                label,
            ),
            render_tag("p", shorten_with_ellipsis(detail, _MAX_DETAIL_LENGTH), class_="soft")
            if detail
            else None,
            _render_record_link(record, reader),
        )


def _render_record_link(record: Record, reader: str) -> Html | None:
    """Link changes and the reader's own questions. Another person's conversation opens only if they share it."""
    if record.kind.startswith("change.") and (change_id := record.body.get("change")):
        return render_tag(
            "p", render_tag("a", "Open the change", href=f"/changes/{quote(str(change_id), safe='')}")
        )
    if record.kind != "question.answered" or record.body.get("principal") != reader:
        return None
    path = f"/conversations/{quote(str(record.body.get('conversation')), safe='')}"
    return render_tag("p", render_tag("a", "Open the answer", href=path))


def _summarize_tools(tool_calls: Sequence[Record]) -> str:
    return shorten_with_ellipsis(", ".join(dict.fromkeys(map(_get_tool_title, tool_calls))), 80)


def _get_tool_title(record: Record) -> str:
    tool_name = str(record.body.get("tool", ""))
    tool = load_all_tools().get(tool_name)
    return tool.title if tool else tool_name


def _describe_tool_call(record: Record) -> str:
    args = record.body.get("args")
    failure_suffix = " failed" if record.kind == "tool.failed" else ""
    return f"{_get_tool_title(record)}{failure_suffix}{_format_tool_args(args) if isinstance(args, dict) and args else ''}"


def _format_tool_args(args: dict[str, JsonValue]) -> str:
    return shorten_with_ellipsis(
        f": {' '.join(f'{name}={_format_value(value)}' for name, value in args.items())}", _MAX_DETAIL_LENGTH
    )


def _is_scheduled_request(record: Record) -> bool:
    return record.kind == "change.request" and record.body.get("surface") == SCHEDULE_SURFACE


def list_record_actors(record: Record) -> list[str]:
    if _is_scheduled_request(record):  # It names the requesters of the change that ends.
        return []
    actors = next((record.body[name] for name in _ACTOR_FIELDS if record.body.get(name)), "")
    return [str(actor) for actor in (actors if isinstance(actors, list) else [actors]) if actor]


def _format_record_details(body: dict[str, JsonValue]) -> str:
    field_texts = (
        _format_record_field(name, value)
        for name, value in body.items()
        if value not in (None, "", [], {})
        and value is not False
        and name not in _ACTOR_FIELDS
        and not name.startswith(_HIDDEN_FIELD_PREFIXES)
    )
    return " · ".join(field_texts)


def _format_record_field(name: str, value: JsonValue) -> str:
    label = name.replace("_", " ")
    if value is True:
        return label
    if isinstance(value, dict):
        return f"{label}{_format_tool_args(value)}"
    return f"{label}: {_format_value(value)}"


def _format_value(value: JsonValue) -> str:
    """Format a value without the syntax of a program. Of a hash, show the 12 characters that people compare."""
    if isinstance(value, dict):
        return f"({', '.join(f'{name}: {_format_value(member)}' for name, member in value.items())})"
    if isinstance(value, list):
        return ", ".join(map(_format_value, value))
    if isinstance(value, bool) or value is None:
        return {True: "yes", False: "no", None: "none"}[value]
    return _HASH_PATTERN.sub(r"\1…", str(value))


def _render_record_time(record: Record, now: datetime) -> Html:
    try:
        at = parse_time(record.at)
    except ValueError:  # the record was corrupted or tampered with
        return render_tag("span", record.at)
    return render_time_element(at, format_utc_time(at, now, "%H:%M:%S"))
