"""Warns of the commands that a report quotes. No model judges them, so a verb is reason enough."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from interlock.agent.answers.answer import CAUTION_PREFIX, DANGER_PREFIX
from interlock.agent.answers.parts import Part
from interlock.agent.llm.commands.cautions import (
    add_warnings_to_parts,
    judge_snippet,
    put_warning_above_block,
)
from interlock.agent.llm.commands.contexts import ClusterContexts
from interlock.agent.llm.commands.effects.judge import DATA_LANGUAGES
from interlock.agent.llm.commands.effects.model import Effect, Judgement
from interlock.agent.llm.commands.snippets import Snippet, find_snippets


def annotate_markdown(markdown: str, contexts: ClusterContexts) -> str:
    """Put a warning above each block that needs one. Code within a sentence gets it in brackets."""
    pieces = []
    position = 0
    for snippet in find_snippets(markdown):
        source = markdown[snippet.start : snippet.end]
        pieces += [markdown[position : snippet.start], _annotate_snippet(source, snippet, contexts)]
        position = snippet.end
    return "".join([*pieces, markdown[position:]])


def annotate_parts(parts: Sequence[Part], contexts: ClusterContexts) -> Iterator[Part]:
    """Yield the parts with their warnings and contexts."""
    return add_warnings_to_parts(parts, contexts, annotate_markdown, format_warning)


def describe_quoted_commands(markdown: str, contexts: ClusterContexts) -> str:
    """Return one warning for a quotation that must stay as it was written, or '' if it needs none."""
    snippets = find_snippets(markdown)
    judgements = [judgement for snippet in snippets for judgement in judge_snippet(snippet)]
    notes = []
    if any(contexts.add_context_flags(snippet.code)[0] != snippet.code for snippet in snippets):
        cluster = contexts.cluster or "that you mean"
        notes.append(f"These commands name no cluster: add the context of the cluster {cluster}.")
    return format_warning(list(dict.fromkeys(judgements)), notes)


def format_warning(judgements: Sequence[Judgement], notes: Sequence[str] = ()) -> str:
    """Say what is lost or interrupted. Return '' for reads, ordinary changes and unknown commands."""
    sentences = [judgement.describe_effect() for judgement in judgements if judgement.needs_warning]
    if sentences:
        sentences.append("Pasting it skips approval.")
    text = " ".join([*sentences, *notes])
    if any(judgement.effect is Effect.DESTROYS for judgement in judgements):
        return DANGER_PREFIX + text
    return CAUTION_PREFIX + text if text else ""


def _annotate_snippet(source: str, snippet: Snippet, contexts: ClusterContexts) -> str:
    judgements = judge_snippet(snippet)
    if not judgements and "kubectl" not in snippet.code:
        return source
    notes: list[str] = []
    if snippet.language.lower() not in DATA_LANGUAGES:
        source, notes = contexts.add_context_flags(source)
    warning = format_warning(judgements, notes)
    if not warning:
        return source
    if snippet.form in ("span", "line"):
        return f"{source} ({warning})"
    return put_warning_above_block(warning, source, snippet)
