"""Adds contexts and warnings to the commands of an answer.

Threat: a reader pastes a command that destroys stored data, runs a download or reaches the wrong cluster.
Mechanism: the warning becomes part of the answer's text and typed parts, so every surface shows it.
Guarantee: in a language model's answer, a warning is a line of its own, and code is edited only to name its cluster.

An answer about several clusters gets a placeholder as the context. A command that the model's output limit cut is left out.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from interlock.agent.answers.answer import CAUTION_PREFIX, DANGER_PREFIX, CheckedReply
from interlock.agent.answers.parts import Code, Part, Sentences, Steps, Table
from interlock.agent.llm.commands.contexts import ClusterContexts
from interlock.agent.llm.commands.effects.judge import DATA_LANGUAGES, judge_code
from interlock.agent.llm.commands.effects.model import Effect, Judgement
from interlock.agent.llm.commands.kubectl import parse_kubectl_command
from interlock.agent.llm.commands.snippets import Snippet, close_open_fences, find_snippets

_MAX_NAMED_LOSSES = 3
_FENCE_PATTERN = re.compile(r"```|~~~")


def add_command_cautions(reply: CheckedReply, contexts: ClusterContexts) -> CheckedReply:
    """Return a language model's reply with warnings and contexts in its text, its brief and its parts."""
    snippets = find_snippets(reply.text)
    claims = [
        claim.model_copy(update={"text": contexts.add_context_flags(claim.text)[0]})
        if claim.kind == "code" and not claim.verified
        else claim
        for claim in reply.claims
    ]
    reply = replace(
        reply,
        claims=claims,
        text=_annotate_markdown(reply.text, contexts),
        brief=_annotate_brief(reply.brief, snippets, contexts),
        parts=tuple(add_warnings_to_parts(reply.parts, contexts, _annotate_markdown, _format_warning)),
    )
    for warning in _list_closing_warnings(snippets, contexts):
        reply = _append_line(reply, f"> {warning}")
    return reply


def _append_line(reply: CheckedReply, line: str) -> CheckedReply:
    text = f"{close_open_fences(reply.text)}\n\n{line}"
    parts = (*reply.parts, Sentences(sentences=(line,))) if reply.parts else ()
    return replace(reply, text=text, parts=parts)


def _annotate_markdown(markdown: str, contexts: ClusterContexts) -> str:
    pieces = []
    position = 0
    for snippet in find_snippets(markdown):
        source, notes = _add_context(markdown[snippet.start : snippet.end], snippet, contexts)
        if snippet.is_block and (warning := _format_warning(judge_snippet(snippet), notes)):
            source = put_warning_above_block(warning, source, snippet)
        pieces += [markdown[position : snippet.start], source]
        position = snippet.end
    return "".join([*pieces, markdown[position:]])


def _annotate_brief(brief: str, snippets: Sequence[Snippet], contexts: ClusterContexts) -> str:
    """A brief is also shown alone, so it ends with the warnings of its own commands."""
    own_snippets = [snippet for snippet in snippets if not snippet.is_block and snippet.code in brief]
    commands = {snippet.code: _add_context(snippet.code, snippet, contexts)[0] for snippet in own_snippets}
    if commands:
        pattern = "|".join(map(re.escape, sorted(commands, key=len, reverse=True)))
        brief = re.sub(pattern, lambda match: commands[match[0]], brief)
    return " ".join([brief, *_list_closing_warnings(own_snippets, contexts)])


def _list_closing_warnings(snippets: Sequence[Snippet], contexts: ClusterContexts) -> list[str]:
    """Return a line for each distinct command within a sentence that needs a warning."""
    warnings = []
    for snippet in snippets:
        if snippet.is_block:
            continue
        command, notes = _add_context(snippet.code, snippet, contexts)
        if dangers := _select_dangers(judge_snippet(snippet)):
            loss = ", and ".join(danger.consequence for danger in dangers)
            warnings.append(" ".join([f"{_choose_prefix(dangers)}`{command}` {loss}.", *notes]))
        elif notes:
            warnings.append(" ".join([f"{CAUTION_PREFIX}`{command}`:", *notes]))
    return list(dict.fromkeys(warnings))


def _add_context(source: str, snippet: Snippet, contexts: ClusterContexts) -> tuple[str, list[str]]:
    if contexts.context_by_cluster and _is_command_to_run(snippet):
        return contexts.add_context_flags(source)
    return source, []


def _is_command_to_run(snippet: Snippet) -> bool:
    """Tell a command from data, from prose that begins with a program, and from a name such as `kubectl apply`."""
    if snippet.language.lower() in DATA_LANGUAGES:
        return False
    if snippet.form == "span" and snippet.code.startswith("kubectl "):
        command = parse_kubectl_command(snippet.code.split())
        return bool(command.operands or command.flags)
    may_be_prose = snippet.form == "line" and " -" not in snippet.code
    return bool(judge_snippet(snippet)) or ("kubectl" in snippet.code and not may_be_prose)


def add_warnings_to_parts(
    parts: Sequence[Part],
    contexts: ClusterContexts,
    annotate_markdown: Callable[[str, ClusterContexts], str],
    format_warning: Callable[[Sequence[Judgement], Sequence[str]], str],
) -> Iterator[Part]:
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


def _format_warning(judgements: Sequence[Judgement], notes: Sequence[str]) -> str:
    dangers = _select_dangers(judgements)
    sentences = [danger.describe_effect() for danger in dangers[:_MAX_NAMED_LOSSES]]
    if dangers[_MAX_NAMED_LOSSES:]:
        sentences.append("Further commands below may destroy data too.")
    text = " ".join([*sentences, *notes])
    return _choose_prefix(dangers) + text if text else ""


def _select_dangers(judgements: Sequence[Judgement]) -> list[Judgement]:
    return [judgement for judgement in judgements if judgement.destroys_data or judgement.runs_download]


def _choose_prefix(dangers: Sequence[Judgement]) -> str:
    return DANGER_PREFIX if any(danger.is_loss_likely for danger in dangers) else CAUTION_PREFIX


def judge_snippet(snippet: Snippet) -> list[Judgement]:
    judgements = judge_code(snippet.code, snippet.language)
    if snippet.form == "line":
        # The line may be prose, so only known commands count.
        uncertain_effects = (Effect.UNKNOWN, Effect.MAY_DESTROY)
        return [judgement for judgement in judgements if judgement.effect not in uncertain_effects]
    return judgements


def put_warning_above_block(warning: str, source: str, snippet: Snippet) -> str:
    """Return the source of a block below a quotation with the warning, at the same depth of a list."""
    if snippet.form == "indented":
        margin = source[: len(source) - len(source.lstrip())].expandtabs(4)[:-4]
        return f"{margin}> {warning}\n\n{source}"
    opening = _FENCE_PATTERN.split(source, maxsplit=1)[0]
    margin = re.sub(r"[^>\s]", " ", opening)
    return f"{opening}> {warning}\n{margin.rstrip()}\n{margin}{source.removeprefix(opening)}"
