"""Extracts the shell commands from a page's fenced code blocks. No command is ever run.

Threat: A page is untrusted text.

Mechanism: shlex splits the text into words, and the text is never passed to a shell.

Guarantee: Any text can be read. A command that cannot be split is reported by its line number, without
guessing.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Sequence

from interlock.core.text.linear_regex import compile_linear
from interlock.index.splitting.markdown import list_code_fences
from interlock.tools.knowledge.runbook_lint.model import Command

CHECKED_PROGRAMS = frozenset({"kubectl", "terraform", "helm", "git"})
SHELL_FENCE_LANGUAGES = frozenset(
    {"", "sh", "bash", "shell", "zsh", "console", "shell-session", "terminal", "text", "ksh"}
)
_WRAPPER_PROGRAMS = frozenset({"sudo", "time", "nohup", "watch", "exec", "env", "xargs", "timeout", "nice"})
_SHELL_KEYWORDS = frozenset({"do", "then", "else", "if", "elif", "while", "until", "!", "{", "$"})
_SHELL_PROMPT_PATTERN = re.compile(r"^\s*(?:\$|#|%|>)\s+(?=\S)")
_PLACEHOLDER_PATTERN = compile_linear(r"<[A-Za-z][^<>|&;\n]{0,60}>|\{\{.*?\}\}")
_ASSIGNMENT_PATTERN = re.compile(r"[A-Za-z_]\w*=")
_HEREDOC_PATTERN = re.compile(r"<<-?\s*[\"']?(\w+)[\"']?")
PLACEHOLDER = "PLACEHOLDER"
MAX_JOINED_LINES = 60


def extract_shell_commands(
    lines: Sequence[str], code_blocks: Sequence[range] | None = None
) -> tuple[list[Command], list[int]]:
    """Return the page's commands for the programs that can be checked, and the numbers of the lines that
    could not be parsed. Without `code_blocks`, the fenced blocks are read.
    """
    commands: list[Command] = []
    unparsed_line_numbers: list[int] = []
    blocks = _iter_shell_code_blocks(lines)
    if code_blocks is not None:
        blocks = ((numbers.start + 1, list(lines[numbers.start : numbers[-1]])) for numbers in code_blocks)
    for first_line_number, block in blocks:
        for line_number, text in _iter_complete_commands(first_line_number, block):
            argvs = split_shell_commands(text)
            if argvs is None:
                if CHECKED_PROGRAMS & set(re.findall(r"[a-z]+", text)):
                    unparsed_line_numbers.append(line_number)
                continue
            commands += [Command(line_number, argv) for argv in argvs]
    return commands, unparsed_line_numbers


def split_shell_commands(text: str) -> list[tuple[str, ...]] | None:
    """Split one shell line into the argument lists of its commands that run one of `CHECKED_PROGRAMS`.

    Return None if a quote is not closed.
    """
    lexer = shlex.shlex(_PLACEHOLDER_PATTERN.sub(PLACEHOLDER, text), posix=True, punctuation_chars=True)
    lexer.whitespace_split = True
    try:
        words = list(lexer)
    except ValueError:
        return None
    segments: list[list[str]] = [[]]
    for word in words:
        if word and set(word) <= set("();<>|&"):
            segments.append([])
        else:
            segments[-1].append(word)
    return [argv for segment in segments if (argv := _extract_known_program_argv(segment))]


def _extract_known_program_argv(words: list[str]) -> tuple[str, ...]:
    """Return a command's words from the program's name on, or () if it is not in `CHECKED_PROGRAMS`.

    Leading shell keywords, variable assignments and wrappers such as `sudo` are skipped.
    """
    start = 0
    while start < len(words) and (words[start] in _SHELL_KEYWORDS or _ASSIGNMENT_PATTERN.match(words[start])):
        start += 1
    if start < len(words) and words[start] in _WRAPPER_PROGRAMS:
        start = next(
            (index for index in range(start, len(words)) if words[index] in CHECKED_PROGRAMS), len(words)
        )
    return tuple(words[start:]) if start < len(words) and words[start] in CHECKED_PROGRAMS else ()


def _iter_shell_code_blocks(lines: Sequence[str]) -> Iterator[tuple[int, list[str]]]:
    """Yield each fenced shell code block as the number of its first line and its lines."""
    for numbers, fence in list_code_fences(lines):
        if re.split(r"[^\w+-]", fence.info.strip().lower())[0] in SHELL_FENCE_LANGUAGES:
            yield numbers.start + 1, fence.content.removesuffix("\n").split("\n")


def _iter_complete_commands(first_line_number: int, block: Sequence[str]) -> Iterator[tuple[int, str]]:
    """Yield each complete command in a code block with its line number.

    Continued lines and lines with open quotes are joined, and here-documents are skipped. If the block has `$
    ` prompts, they are removed and lines without one are skipped as output.
    """
    has_prompts = any(re.match(r"\s*\$ ", line) for line in block)
    text, start_line, heredoc_delimiter = "", first_line_number, ""
    for line_number, line in enumerate(block, start=first_line_number):
        if heredoc_delimiter:
            heredoc_delimiter = "" if line.strip() == heredoc_delimiter else heredoc_delimiter
            continue
        if not text:
            if has_prompts and not re.match(r"\s*\$ ", line):
                continue
            start_line = line_number
        text += _SHELL_PROMPT_PATTERN.sub("", line) if has_prompts and not text else line
        if line.endswith("\\"):
            text = text[:-1] + " "
            continue
        if (
            split_shell_commands(text) is None
            and line_number - start_line < MAX_JOINED_LINES
            and line_number < first_line_number + len(block) - 1
        ):
            text += "\n"
            continue
        heredoc = _HEREDOC_PATTERN.search(text)
        heredoc_delimiter = heredoc[1] if heredoc else ""
        yield start_line, text
        text = ""
    if text:
        yield start_line, text
