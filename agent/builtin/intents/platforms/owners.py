"""Answers ownership questions from the Backstage catalog: who owns a model, job or service, what a team owns,
and how to contact the team.
"""

from __future__ import annotations

from collections.abc import Sequence

from interlock.agent.builtin.model import Reply, Statement, build_cannot_tell_reply, drop_none_statements
from interlock.agent.builtin.platform_names import NameFinder
from interlock.agent.context.calls import CompletedCall, Fact, QuestionCalls
from interlock.agent.question.words import FUNCTION_WORDS
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import format_name_list

OWNERSHIP_WORDS = (
    "own owns owner owners owned ownership whose responsible maintains maintainer belong belongs oncall on-call on+call "
    "slack+channel slack+for which+slack which+channel what+channel channel+for pagerduty opsgenie escalate backstage i+page i+ping to+page to+ping we+page i+contact to+contact i+ask i+talk to+talk i+reach "
    "i+tell i+bug gets+paged looks+after in+charge"
)
_ON_CALL_UNKNOWN_STATEMENT = Statement("Who is on call is not recorded here.")


def answer_ownership_from_catalog(
    words: Sequence[str], calls: QuestionCalls, *, is_catalog_question: bool
) -> Reply | None:
    """Answer an ownership question from the Backstage catalog.

    If no entry matches, return None. With `is_catalog_question`, reply "I cannot tell" instead, provided that
    a catalog exists.
    """
    call = calls.call_tool(
        "iac_owner",
        kind="catalog",
        name=" ".join(word for word in words if word not in FUNCTION_WORDS).replace("/", " ") or "*",
    )
    finder = NameFinder(words)
    entries = list(zip(call.data.get_children("entries"), _extract_statement_facts(call), strict=False))
    candidates = [
        ((match.distinctive_count, match.is_literal, match.is_complete, key == "name"), key, entry, fact)
        for entry, fact in entries
        for key in ("name", "owner")
        if not (key == "name" and entry.get_text("kind") == "Group")
        and (match := finder.match_name(entry.get_text(key)))
    ]
    if not candidates:
        reasons = [
            node.get_text("text")
            for node in call.data.get_children("statements")
            if node.get_text("about") == "unreadable"
        ]
        if is_catalog_question and reasons:
            return build_cannot_tell_reply(reasons[0])
        missing_entry_text = f"Backstage's catalog has no entry for {finder.find_name_like_word() or 'that'}, so I do not know its owner"
        return (
            build_cannot_tell_reply(missing_entry_text)
            if is_catalog_question and call.data.get_int("known")
            else None
        )
    top_score = max(score for score, *_ in candidates)
    best_candidates = [
        candidate
        for candidate in candidates
        if candidate[0] == top_score or (candidate[0][1] and candidate[1] == "name")
    ]
    on_call_statement = _ON_CALL_UNKNOWN_STATEMENT if {"oncall", "on-call", "call"} & set(words) else None
    if best_candidates[0][1] == "name":
        return Reply(
            drop_none_statements(
                *(_build_ownership_statement(entry, fact) for _, _, entry, fact in best_candidates[:3]),
                on_call_statement,
            )
        )
    team = best_candidates[0][2].get_text("owner")
    team_entries = [(entry, fact) for entry, fact in entries if entry.get_text("owner") == team]
    names = [entry.get_text("name") for entry, _ in team_entries if entry.get_text("kind") != "Group"]
    contacts = [
        *dict.fromkeys(contact for entry, _ in team_entries for contact in entry.get_string_list("contacts"))
    ]
    text = f"{team} owns {format_name_list(names, 8) or 'no entry of the catalog'}{_format_contacts_suffix(contacts)}."
    return Reply(
        drop_none_statements(Statement(text, tuple(fact for _, fact in team_entries)), on_call_statement)
    )


def describe_catalog_owner(name: str, calls: QuestionCalls) -> Statement:
    """Return a statement that names the owner of the catalog entry with exactly this name.

    If there is no such entry, the statement says so and has no facts.
    """
    call = calls.call_tool("iac_owner", kind="catalog", name=name.replace("/", " "))
    entries = zip(call.data.get_children("entries"), _extract_statement_facts(call), strict=False)
    missing_entry_statement = Statement(f"Backstage's catalog has no entry for {name}.")
    return next(
        (
            _build_ownership_statement(entry, fact)
            for entry, fact in entries
            if entry.get_text("name") == name
        ),
        missing_entry_statement,
    )


def _extract_statement_facts(call: CompletedCall) -> list[Fact]:
    return [call.build_fact(statement.get_text("text")) for statement in call.data.get_children("statements")]


def _format_contacts_suffix(contacts: Sequence[str]) -> str:
    return f": {format_name_list(contacts, 4)}" if contacts else "; the catalog names no contact"


def _build_ownership_statement(entry: JsonView, fact: Fact) -> Statement:
    return Statement(
        f"{entry.get_text('name')} belongs to {entry.get_text('owner')}{_format_contacts_suffix(entry.get_string_list('contacts'))}.",
        (fact,),
    )
