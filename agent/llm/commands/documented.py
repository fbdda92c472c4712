"""Tells the team's own commands from others. An answer fills in names, so only the start of a command counts."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence

from interlock.agent.llm.commands.effects.judge import judge_code
from interlock.agent.llm.commands.effects.model import Judgement
from interlock.agent.llm.commands.effects.shell import parse_script
from interlock.agent.llm.commands.snippets import Snippet

_ASSIGNMENT_PATTERN = re.compile(r"[A-Za-z_]\w*=")
_PLACEHOLDER_PATTERN = re.compile(r"[<${]|^\W?[A-Z_]{2,}\W?$")


def drop_documented_judgements(
    snippet: Snippet, judgements: Sequence[Judgement], documents: str
) -> list[Judgement]:
    """Return the judgements of a snippet, without those of the commands that the documents show."""
    code_lines = [line.strip() for line in snippet.code.split("\n") if line.strip()]
    if not judgements or all(line in documents for line in code_lines):
        return []
    documented: set[Judgement] = set()
    undocumented: set[Judgement] = set()
    for invocation in parse_script(snippet.code).invocations:
        group = documented if _is_documented(invocation.words, documents) else undocumented
        group.update(judge_code(shlex.join(invocation.words), snippet.language))
    return [judgement for judgement in judgements if judgement in undocumented or judgement not in documented]


def _is_documented(words: Sequence[str], documents: str) -> bool:
    """Return whether the documents run the program with the same first argument, or with a placeholder there.

    The same must hold for the command that it runs after `--`.
    """
    command = [word for word in words if not _ASSIGNMENT_PATTERN.match(word)]
    if not command:
        return False
    if "--" in command:
        separator_index = command.index("--")
        inner_command = command[separator_index + 1 :][:2]
        if inner_command and not _is_documented(inner_command, documents):
            return False
    program = re.escape(command[0].removeprefix("./"))
    arguments: list[str] = re.findall(rf"(?<![\w-]){program}(?![\w.-]) *+(?=([^\s`]{{0,200}}))", documents)
    if len(command) == 1 or _PLACEHOLDER_PATTERN.search(command[1]):
        return bool(arguments)
    return any(
        argument.strip("\"'") == command[1] or _PLACEHOLDER_PATTERN.search(argument) for argument in arguments
    )
