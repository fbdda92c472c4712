"""Judges a piece of code, and follows wrappers such as `sudo`, `sh -c` and `kubectl exec` to what they run.

Any unknown program may be a wrapper, so its arguments are searched for known commands and for SQL.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise

from interlock.agent.llm.commands.effects.kubernetes import judge_kubectl
from interlock.agent.llm.commands.effects.model import Effect, Judgement, quote_name
from interlock.agent.llm.commands.effects.programs import has_verb_syntax, judge_program
from interlock.agent.llm.commands.effects.sessions import Session, split_database_sessions
from interlock.agent.llm.commands.effects.shell import Invocation, parse_script
from interlock.agent.llm.commands.effects.statements import (
    judge_mongo,
    judge_redis,
    judge_sql,
    strip_database_prompts,
)
from interlock.agent.llm.commands.effects.suspicion import (
    could_be_command,
    is_destructive_verb,
    judge_by_destructive_verb,
    judge_unknown_code,
    select_plain_verbs,
)
from interlock.agent.llm.commands.kubectl import parse_kubectl_command

MAX_CODE_LENGTH = 8_000
_MAX_DEPTH = 8
_MAX_WRAPPER_ARGUMENTS = 40
_KUBECTL_NAMES = ("kubectl", "oc", "k")
_NOUN_PROGRAMS = ("service", "kind")
_SHELLS = frozenset({"sh", "bash", "zsh", "ash", "dash", "ksh", "fish"})
_SHELL_LANGUAGES = _SHELLS | {"shell", "powershell", "pwsh", "cmd", "azurecli"}
_PROGRAMMING_LANGUAGES = frozenset({"python", "py", "ruby", "perl", "javascript", "js"})
DATA_LANGUAGES = frozenset(
    {"yaml", "yml", "json", "jsonl", "hcl", "tf", "toml", "ini", "xml", "diff", "promql", "log"}
)
_JUDGE_BY_DATABASE: dict[str, Callable[[str], list[Judgement]]] = {
    **dict.fromkeys(("sql", "psql", "pgsql", "postgresql", "mysql", "mariadb", "sqlcmd", "cqlsh", "clickhouse-client"), judge_sql),
    **dict.fromkeys(("redis", "redis-cli", "valkey-cli"), judge_redis),
    **dict.fromkeys(("mongo", "mongosh"), judge_mongo),
}  # fmt: skip
_VALUE_FLAGS_BY_WRAPPER = {
    "sudo": "-u -g", "env": "-u", "time": "", "nohup": "", "exec": "", "command": "", "nice": "-n", "timeout": "-s -k",
    "xargs": "-I -n -P -L -d", "watch": "-n", "eval": "", "ssh": "-i -p -o -l -J", "chroot": "",
}  # fmt: skip
_WRAPPERS_WITH_OPERAND = ("timeout", "ssh", "chroot")
_PREAMBLE_PATTERN = re.compile(r"do|done|then|else|elif|if|fi|while|until|[!{}]|[A-Za-z_]\w*=.*", re.DOTALL)
_STATEMENT_FLAG_PATTERN = re.compile(r"-[A-Za-z]*[ceQ]|--(?:command|execute|eval|query)")
_BARE_SQL_PATTERN = re.compile(
    r"^[ \t]*(?:drop|truncate|delete|update|alter|select|insert(?= overwrite)|vacuum(?= \S+ retain))\s[^;]*",
    re.I | re.M,
)
_BARE_REDIS_PATTERN = re.compile(r"^[ \t]*FLUSH(?:ALL|DB)[ \t]*(?:ASYNC)?$", re.M)
_KEY_PATTERN = re.compile(r"^[\w-]++=")
_MESSAGE_FLAGS = ("-m", "-am", "--message", "--title", "--body", "--description", "--comment", "--reason")
_UNSEEN_CODE = Judgement(
    Effect.DESTROYS,
    "runs code that you have not seen, which can destroy whatever you may change",
    affects_data=False,
)
_DOWNLOAD_PATTERN = re.compile(r"\b(?:curl|wget) |://")
_PLAIN_LINE_PATTERN = re.compile(r"(?!.* -- )[\w .,=-]+")
"""In any other code, a placeholder, a comment or the next line can stand for a command's target."""


def judge_code(code: str, language: str = "") -> list[Judgement]:
    """Return the distinct effects of the code, the most alarming first.

    Code without a language may be a log or a name. Only what looks like a command is judged in it.
    """
    language = language.lower()
    if language in DATA_LANGUAGES:
        return []
    if len(code) > MAX_CODE_LENGTH:
        return [judge_unknown_code(code, "code of this length")]
    if language in _JUDGE_BY_DATABASE:
        judgements = _JUDGE_BY_DATABASE[language](strip_database_prompts(code))
    elif code.startswith("db.") and "(" in code:
        judgements = judge_mongo(code)
    elif language in _PROGRAMMING_LANGUAGES:
        judgements = [judge_unknown_code(code, "this program")]
    else:
        script, sessions = split_database_sessions(code, _find_interactive_client)
        is_plain_line = bool(_PLAIN_LINE_PATTERN.fullmatch(code.strip()))
        judgements = _ScriptJudge(language in _SHELL_LANGUAGES, is_plain_line).judge_script(script)
        judgements += (judgement for session in sessions for judgement in _judge_session(session))
        judgements += _judge_bare_statements(code)
        if _UNSEEN_CODE in judgements and _DOWNLOAD_PATTERN.search(code):
            judgements = [judgement for judgement in judgements if judgement != _UNSEEN_CODE]
            judgements.append(replace(_UNSEEN_CODE, runs_download=True))
    return sorted(dict.fromkeys(judgements), key=lambda judgement: -judgement.effect)


def _find_interactive_client(line: str) -> str:
    """Return the database client that a line starts without giving it a statement, or ''."""
    script = parse_script(line)
    invocation = script.invocations[-1]
    if not script.is_complete or invocation.input_text or invocation.has_hidden_input:
        return ""
    for index, word in enumerate(invocation.words):
        program = word.rpartition("/")[2]
        arguments = invocation.words[index + 1 :]
        # An earlier word may be the name of a pod or a container.
        is_last_client = program in _JUDGE_BY_DATABASE and _JUDGE_BY_DATABASE.keys().isdisjoint(arguments)
        if is_last_client:
            return "" if _extract_statements(program, arguments) else program
    return ""


def _judge_session(session: Session) -> list[Judgement]:
    judge_statements = _JUDGE_BY_DATABASE[session.client]
    judgements = [judgement for statement in session.statements for judgement in judge_statements(statement)]
    other_judgements = judge_statements("\n".join(session.other_lines))
    return judgements + _select_warnings(_select_known_effects(other_judgements))


def _select_warnings(judgements: Sequence[Judgement]) -> list[Judgement]:
    return [judgement for judgement in judgements if judgement.needs_warning]


def _select_known_effects(judgements: Sequence[Judgement]) -> list[Judgement]:
    return [
        judgement for judgement in judgements if judgement.effect not in (Effect.UNKNOWN, Effect.MAY_DESTROY)
    ]


def _judge_bare_statements(code: str) -> list[Judgement]:
    statements = strip_database_prompts(code)
    judgements = judge_sql(";".join(_BARE_SQL_PATTERN.findall(statements)))
    judgements += judge_redis("\n".join(_BARE_REDIS_PATTERN.findall(statements)))
    return _select_known_effects(judgements)


@dataclass(frozen=True)
class _ScriptJudge:
    is_shell: bool
    is_plain_line: bool
    depth: int = 0
    searches_arguments: bool = True

    @property
    def _inner(self) -> _ScriptJudge:
        return replace(self, depth=self.depth + 1)

    def judge_script(self, code: str) -> list[Judgement]:
        script = parse_script(code)
        judgements = []
        for invocation in script.invocations:
            program_judgements = self._judge_words(invocation.words, invocation)
            judgements += program_judgements
            if program_judgements or self.is_shell:
                judgements += _judge_redirection(invocation)
        for nested_script in script.nested_scripts:
            judgements += self._inner.judge_script(nested_script)
        if self.is_shell and not script.is_complete:
            judgements.append(Judgement(Effect.UNKNOWN, "this incomplete command"))
        return judgements

    def _judge_words(self, words: Sequence[str], invocation: Invocation) -> list[Judgement]:
        while words and _PREAMBLE_PATTERN.fullmatch(words[0]):
            words = words[1:]
        if not words or words[0] == "for":
            return []
        if self.depth > _MAX_DEPTH:
            return [judge_unknown_code(" ".join(words), "this deeply nested command")]
        judgements = self._judge_command(words, invocation)
        if judgements == [Judgement(Effect.CHANGES)] and words[0] not in _JUDGE_BY_DATABASE:
            return self._search_change_arguments(words) or judgements
        is_known = any(judgement.effect is not Effect.UNKNOWN for judgement in judgements)
        if is_known or not self.searches_arguments or words[0] in _VALUE_FLAGS_BY_WRAPPER:
            return judgements
        is_command = self.is_shell or bool(judgements)
        if not is_command and not could_be_command(words):
            return []
        inner_warnings, own_words = self._search_arguments(words, invocation)
        input_warnings = _select_warnings(_judge_bare_statements(invocation.input_text))
        verb_warnings = judge_by_destructive_verb(own_words if is_command else select_plain_verbs(own_words))
        return inner_warnings or input_warnings or verb_warnings or judgements

    def _search_change_arguments(self, words: Sequence[str]) -> list[Judgement]:
        """Return the warnings of the code that an ordinary change is given to run."""
        warnings = []
        for previous_word, word in pairwise(words):
            is_message = previous_word in _MESSAGE_FLAGS or word.partition("=")[0] in _MESSAGE_FLAGS
            if " " not in word.strip() or is_message:
                continue
            judgements = self._judge_quoted_code(word)
            if not could_be_command(_KEY_PATTERN.sub("", word).split() or [word]):
                judgements = _select_known_effects(judgements)
            warnings += _select_warnings(judgements)
        return warnings

    def _search_arguments(
        self, words: Sequence[str], invocation: Invocation
    ) -> tuple[list[Judgement], Sequence[str]]:
        """Return the warnings of the code inside an unknown command, and the words before any known command."""
        suffix_judge = replace(self._inner, is_shell=True, searches_arguments=False)
        piped_operands = ["<input>"] if invocation.has_hidden_input else []
        for index in range(1, min(len(words), _MAX_WRAPPER_ARGUMENTS)):
            word = words[index]
            follows_separator = words[index - 1] == "--"
            if " " in word:
                if warnings := _select_warnings(self._judge_quoted_code(word)):
                    return warnings, words
            elif follows_separator or not (is_destructive_verb(word) or word in _NOUN_PROGRAMS):
                judgements = suffix_judge._judge_words([*words[index:], *piped_operands], invocation)
                effects = {judgement.effect for judgement in judgements} - {Effect.UNKNOWN}
                # `test` and `shutdown` are programs too, but here they are more often names.
                is_program = follows_separator or has_verb_syntax(word) or word == "kubectl"
                if Effect.DESTROYS in effects or (is_program and effects):
                    return _select_warnings(judgements), words[:index]
        return [], words

    def _judge_quoted_code(self, argument: str) -> list[Judgement]:
        code = _KEY_PATTERN.sub("", argument)
        if code.startswith("[") and code.endswith("]"):
            code = code.strip("[]\"'")
        statements = _select_known_effects(judge_sql(code))
        if code.lower().startswith("select ") or any(judgement.needs_warning for judgement in statements):
            return statements
        script_judge = replace(self._inner, is_shell=True)
        if re.match(r"[A-Z_]++=", argument):  # it may set a variable for the command that follows
            warnings = _select_warnings(script_judge.judge_script(argument))
            return warnings or script_judge.judge_script(code)
        return script_judge.judge_script(code)

    def _judge_command(self, words: Sequence[str], invocation: Invocation) -> list[Judgement]:
        program = words[0].rpartition("/")[2].removesuffix(".exe")
        if program.startswith("kafka-"):
            program = program.removesuffix(".sh")
        arguments = words[1:]
        if program in _VALUE_FLAGS_BY_WRAPPER:
            return self._judge_wrapper(program, arguments, invocation)
        if program in _SHELLS or program == "su":
            return self._judge_shell(arguments, invocation)
        if inner_words := _find_inner_command(program, arguments):
            return replace(self._inner, is_shell=True)._judge_words(inner_words, invocation)
        if (
            not self.is_shell
            and not arguments
            and not invocation.input_text
            and not words[0].startswith("./")
        ):
            return []
        judgements = _judge_plain_command(program, arguments, invocation)
        is_whole_command = self.is_plain_line and self.depth == 0  # a wrapper can add the target
        if is_whole_command and any(judgement.lacks_target for judgement in judgements):
            return [Judgement(Effect.CHANGES)]
        if judgements or not (self.is_shell or _looks_like_command(words)):
            return judgements
        return [Judgement(Effect.UNKNOWN, quote_name(words[0]))]

    def _judge_wrapper(
        self, program: str, arguments: Sequence[str], invocation: Invocation
    ) -> list[Judgement]:
        words = _skip_flags(arguments, _VALUE_FLAGS_BY_WRAPPER[program])
        if program in _WRAPPERS_WITH_OPERAND:
            words = _skip_flags(words[1:], "")
        if program == "ssh" and not words:
            return self._judge_shell((), invocation)
        if program in ("ssh", "watch", "eval") and len(words) == 1:
            return self._inner.judge_script(words[0])
        if program == "xargs" and words:
            return self._inner._judge_words([*words, "<input>"], Invocation())
        return self._inner._judge_words(words, invocation)

    def _judge_shell(self, arguments: Sequence[str], invocation: Invocation) -> list[Judgement]:
        scripts = [value for flag, value in pairwise(arguments) if re.fullmatch(r"-[a-z]*c", flag)]
        if any(argument.startswith("$(") for argument in arguments):
            return [_UNSEEN_CODE]
        if script := "\n".join(scripts) or invocation.input_text:
            return replace(self._inner, is_shell=True).judge_script(script)
        if invocation.has_hidden_input:
            return [_UNSEEN_CODE]
        return [Judgement(Effect.UNKNOWN, quote_name(path)) for path in _skip_flags(arguments, "")[:1]]


def _judge_plain_command(program: str, arguments: Sequence[str], invocation: Invocation) -> list[Judgement]:
    if program in _KUBECTL_NAMES:
        return [judge_kubectl(parse_kubectl_command([program, *arguments]))]
    if judge_statements := _JUDGE_BY_DATABASE.get(program):
        if invocation.has_hidden_input or "-f" in arguments:
            return [Judgement(Effect.UNKNOWN, f"the input of {program}")]
        return judge_statements(invocation.input_text or _extract_statements(program, arguments))
    judgement = judge_program(program, arguments)
    return [judgement] if judgement else []


def _extract_statements(program: str, arguments: Sequence[str]) -> str:
    if _JUDGE_BY_DATABASE[program] is judge_redis:
        words = _skip_flags(arguments, "-h -p -a -n -u -i --user --pass --cacert --cert --key --pattern")
        return " ".join(words or [argument for argument in arguments if argument.startswith("--")][:1])
    words = []
    for argument in arguments:
        words += argument.split("=", 1) if argument.startswith("--") else [argument]
    return ";".join(value for flag, value in pairwise(words) if _STATEMENT_FLAG_PATTERN.fullmatch(flag))


def _find_inner_command(program: str, arguments: Sequence[str]) -> Sequence[str]:
    """Return the command that is run in a container or for each file, if there is one."""
    if program in _KUBECTL_NAMES and "--" in arguments and "delete" not in arguments[: arguments.index("--")]:
        return arguments[arguments.index("--") + 1 :]
    if program in ("docker", "podman", "crictl") and "exec" in arguments[:2]:
        return _skip_flags(arguments[arguments.index("exec") + 1 :], "-u -e -w --user")[1:]
    if program == "find" and "-exec" in arguments and "-delete" not in arguments:
        return arguments[arguments.index("-exec") + 1 :]
    return ()


def _judge_redirection(invocation: Invocation) -> list[Judgement]:
    path = invocation.overwritten_file
    is_emptied = invocation.words in ([], [":"], ["true"], ["echo"], ["echo", ""], ["cat", "/dev/null"])
    if path and (is_emptied or path.startswith(("/etc/", "/var/l", "/dev/sd", "/dev/nvme", "~/."))):
        return [Judgement(Effect.DESTROYS, f"overwrites the content of {quote_name(path)}")]
    if invocation.appended_file or path.startswith(("/proc/", "/sys/")):
        return [Judgement(Effect.CHANGES)]
    return []


def _looks_like_command(words: Sequence[str]) -> bool:
    if words[0].startswith("./") or words[0].endswith(".sh"):
        return True
    has_flag = any(re.match(r"--?[a-z]", word) for word in words[1:5])
    is_known_program = has_verb_syntax(words[0]) and words[0] not in _NOUN_PROGRAMS
    return bool(re.fullmatch(r"[a-z][\w-]*", words[0])) and (has_flag or is_known_program)


def _skip_flags(words: Sequence[str], value_flags: str) -> Sequence[str]:
    position = 0
    while position < len(words) and words[position].startswith("-"):
        position += 2 if words[position] in value_flags.split() else 1
    return words[position:]
