"""Writes warnings above the commands of an answer, whichever model or runbook they come from.

Threat: a reader pastes a command that destroys something, or that reaches the wrong cluster. Mechanism: the
warning becomes part of the answer's text and typed parts, so no surface can show the command without it.
Guarantee: code is edited only to name its cluster. Commands without a known harm get at most one line.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from interlock.agent.answers.answer import CAUTION_PREFIX, DANGER_PREFIX, CheckedReply
from interlock.agent.answers.parts import Code, Part, Sentences, Steps, Table
from interlock.agent.commands.contexts import ClusterContexts
from interlock.agent.commands.documented import drop_documented_judgements
from interlock.agent.commands.effects.judge import DATA_LANGUAGES, judge_code
from interlock.agent.commands.effects.model import Effect, Judgement
from interlock.agent.commands.snippets import Snippet, close_open_fences, find_snippets

_FENCE_PATTERN = re.compile(r"```|~~~")


def add_command_cautions(reply: CheckedReply, contexts: ClusterContexts) -> CheckedReply:
    """Return a language model's reply with warnings and contexts in its text, its brief and its parts."""
    brief = reply.brief
    inline_code = {snippet.code for snippet in find_snippets(reply.text) if snippet.form == "span"}
    for code in sorted(inline_code, key=len, reverse=True):
        annotated_code = annotate_markdown(f"`{code}`", contexts)
        if annotated_code != f"`{code}`" and f"`{code}" not in brief:
            brief = brief.replace(code, annotated_code)
    claims = [
        claim.model_copy(update={"text": contexts.add_context_flags(claim.text)[0]})
        if claim.kind == "code" and not claim.verified
        else claim
        for claim in reply.claims
    ]
    return replace(
        reply,
        claims=claims,
        text=annotate_markdown(reply.text, contexts),
        brief=brief,
        parts=tuple(annotate_parts(reply.parts, contexts)),
    )


def add_command_footnote(reply: CheckedReply, documents: str) -> CheckedReply:
    """End a reply with one line if a block of its code may change something that could be requested instead.

    Commands that `documents` show get no line, and neither does a command that a sentence only mentions.
    """
    blocks = [snippet for snippet in find_snippets(reply.text) if snippet.form in ("fence", "indented")]
    if not any(
        drop_documented_judgements(block, _list_quiet_judgements(block), documents) for block in blocks
    ):
        return reply
    footnote = "*Pasting a command skips approval and the audit log.*"
    text = f"{close_open_fences(reply.text)}\n\n{footnote}"
    parts = (*reply.parts, Sentences(sentences=(footnote,))) if reply.parts else ()
    return replace(reply, text=text, parts=parts)


def _list_quiet_judgements(snippet: Snippet) -> list[Judgement]:
    return [
        judgement
        for judgement in _judge_snippet(snippet)
        if judgement.effect is Effect.UNKNOWN
        or (judgement.effect is Effect.CHANGES and not judgement.consequence)
    ]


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
    """Yield the parts with their warnings. The warning for a `Code` part is the part before it."""

    def annotate_texts(texts: Sequence[str]) -> tuple[str, ...]:
        return tuple(annotate_markdown(text, contexts) for text in texts)

    for part in parts:
        match part:
            case Sentences():
                yield part.model_copy(update={"sentences": annotate_texts(part.sentences)})
            case Steps():
                yield part.model_copy(update={"steps": annotate_texts(part.steps)})
            case Table():
                yield part.model_copy(update={"rows": tuple(map(annotate_texts, part.rows))})
            case Code() if part.language.lower() not in DATA_LANGUAGES:
                code, notes = contexts.add_context_flags(part.text)
                if warning := format_warning(judge_code(part.text, part.language), notes):
                    yield Sentences(sentences=(warning,))
                yield part.model_copy(update={"text": code})
            case _:
                yield part


def describe_quoted_commands(markdown: str, contexts: ClusterContexts) -> str:
    """Return one warning for a quotation that must stay as it was written, or '' if it needs none."""
    snippets = find_snippets(markdown)
    judgements = [judgement for snippet in snippets for judgement in _judge_snippet(snippet)]
    notes = []
    if any(contexts.add_context_flags(snippet.code)[0] != snippet.code for snippet in snippets):
        cluster = contexts.cluster or "that you mean"
        notes.append(f"These commands name no cluster: add the context of the cluster {cluster}.")
    return format_warning(list(dict.fromkeys(judgements)), notes)


def format_warning(judgements: Sequence[Judgement], notes: Sequence[str] = ()) -> str:
    """Say what is lost or interrupted. Return '' for reads, ordinary changes and unknown commands."""
    sentences = [f"This {judgement.consequence}." for judgement in judgements if judgement.needs_warning]
    if sentences:
        sentences.append("Pasting it skips approval.")
    text = " ".join([*sentences, *notes])
    if any(judgement.effect is Effect.DESTROYS for judgement in judgements):
        return DANGER_PREFIX + text
    return CAUTION_PREFIX + text if text else ""


def _judge_snippet(snippet: Snippet) -> list[Judgement]:
    judgements = judge_code(snippet.code, snippet.language)
    if snippet.form == "line":
        # The line may be prose, so only known commands count.
        uncertain_effects = (Effect.UNKNOWN, Effect.MAY_DESTROY)
        return [judgement for judgement in judgements if judgement.effect not in uncertain_effects]
    return judgements


def _annotate_snippet(source: str, snippet: Snippet, contexts: ClusterContexts) -> str:
    judgements = _judge_snippet(snippet)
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
    if snippet.form == "indented":
        margin = source[: len(source) - len(source.lstrip())].expandtabs(4)[:-4]
        return f"{margin}> {warning}\n\n{source}"
    opening = _FENCE_PATTERN.split(source, maxsplit=1)[0]
    margin = re.sub(r"[^>\s]", " ", opening)
    return f"{opening}> {warning}\n{margin.rstrip()}\n{margin}{source.removeprefix(opening)}"
