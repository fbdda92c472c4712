"""Splits a shell script into the programs that it starts, also in pipes, loops and substitutions."""

from __future__ import annotations

import re
from dataclasses import dataclass, field

_TOKEN_PATTERN = re.compile(
    r"""(?P<skip>[^\S\n]+|\\\n|\#[^\n]*)
    |<<-?[ ]*["']?(?P<heredoc>\w+)["']?
    |(?P<open>[$<]?\()|(?P<close>\))|`(?P<backticks>[^`]*)`
    |(?P<redirect>\d?>&\d|[\d&]?>>?|<<<|<(?![\w:\# -]{0,60}\w>))
    |(?P<separator>\|\||&&|[|;&\n])
    |(?P<word>(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\[^\n]|<[\w:\# -]{0,60}\w>|\$(?!\()|[^\s;&|<>()`'"\\$])+)""",
    re.VERBOSE | re.DOTALL,
)
_QUOTING_PATTERN = re.compile(r"""'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)""", re.DOTALL)
_QUOTED_SUBSTITUTION_PATTERN = re.compile(r"\$\(([^()]*)\)")
_PROMPT_PATTERN = re.compile(r"^[ \t]*\$ ", re.MULTILINE)
SUBSTITUTION = "$(...)"


@dataclass
class Invocation:
    """One start of a program. `has_hidden_input` means that it reads a pipe or a file that we cannot see."""

    words: list[str] = field(default_factory=list)
    input_text: str = ""
    has_hidden_input: bool = False
    overwritten_file: str = ""
    appended_file: str = ""


@dataclass
class Script:
    """The invocations of a script. `is_complete` is false if some of it could not be parsed."""

    invocations: list[Invocation] = field(default_factory=list)
    nested_scripts: list[str] = field(default_factory=list)
    is_complete: bool = True


def parse_script(text: str) -> Script:
    """Parse any text as a shell script."""
    return _ScriptParser(_PROMPT_PATTERN.sub("", text)).parse_tokens()


class _ScriptParser:
    def __init__(self, text: str) -> None:
        self._text = text
        self._position = 0
        self._current = Invocation()
        self._script = Script([self._current])
        self._enclosing: list[Invocation] = []
        self._heredocs: list[tuple[str, Invocation]] = []
        self._redirect = ""

    def parse_tokens(self) -> Script:
        while self._position < len(self._text):
            token = _TOKEN_PATTERN.match(self._text, self._position)
            if token and token.lastgroup:
                self._position = token.end()
                self._add_token(token.lastgroup, token[token.lastgroup])
            else:
                self._script.is_complete = False
                self._position += 1
        return self._script

    def _add_token(self, kind: str, text: str) -> None:
        match kind:
            case "word":
                self._add_word(text)
            case "redirect" if ">&" not in text:
                self._redirect = text.lstrip("0123456789&")
            case "heredoc":
                self._heredocs.append((text, self._current))
            case "backticks":
                self._script.nested_scripts.append(text)
                self._current.words.append(SUBSTITUTION)
            case "open":
                self._open_subshell(text)
            case "close" if self._enclosing:
                self._current = self._enclosing.pop()
            case "separator" | "close":
                self._end_invocation(text)

    def _open_subshell(self, opening: str) -> None:
        words = self._current.words
        if words and words[-1].endswith("="):
            words[-1] += SUBSTITUTION
        elif opening != "(":
            words.append(SUBSTITUTION)
        self._enclosing.append(self._current)
        self._start_invocation()

    def _add_word(self, quoted_word: str) -> None:
        for quoting in _QUOTING_PATTERN.finditer(quoted_word):
            self._script.nested_scripts += _QUOTED_SUBSTITUTION_PATTERN.findall(quoting[2] or "")
        word = _QUOTING_PATTERN.sub(lambda match: "".join(match.groups("")), quoted_word).replace('\\"', '"')
        match self._redirect:
            case "":
                self._current.words.append(word)
            case "<<<":
                self._current.input_text = word
            case "<":
                self._current.has_hidden_input = True
            case ">" if word != "/dev/null":
                self._current.overwritten_file = word
            case ">>":
                self._current.appended_file = word
        self._redirect = ""

    def _end_invocation(self, separator: str) -> None:
        previous = self._current
        if separator == "\n":
            self._read_heredocs()
        if not previous.words and not previous.overwritten_file:
            return
        self._start_invocation()
        if separator != "|":
            return
        if previous.words[:1] in (["echo"], ["printf"]):
            self._current.input_text = " ".join(previous.words[1:])
        elif previous.words == ["cat"] and self._heredocs:
            self._heredocs[-1] = (self._heredocs[-1][0], self._current)
        else:
            self._current.has_hidden_input = True

    def _start_invocation(self) -> None:
        self._current = Invocation()
        self._script.invocations.append(self._current)

    def _read_heredocs(self) -> None:
        for delimiter, invocation in self._heredocs:
            closing = re.compile(rf"^[ \t]*{delimiter}[ \t]*$", re.MULTILINE).search(
                self._text, self._position
            )
            if closing is None:
                self._script.is_complete = False
                break
            invocation.input_text = self._text[self._position : closing.start()]
            self._position = closing.end()
        self._heredocs = []
