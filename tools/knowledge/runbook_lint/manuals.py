"""Reads the subcommands and flags of programs from the `--help` output of the installed binaries.

Threat: Words from a page could reach a program's command line. For example, `kubectl x --help` would run a
plugin named x.

Mechanism: Only words that the program's own help has listed are passed on, followed by its help flag. Plugins
and aliases are not listed, and no user settings are read.

Guarantee: No command from a page is ever run.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path

from interlock.index.code.cache_file import read_cache_json, write_cache_json

ProgramRunner = Callable[[Sequence[str]], str]
"""A function that runs a program with the given arguments and returns its output, or '' if it failed."""


@dataclass(frozen=True)
class CommandHelp:
    """The parsed help of one command.

    `flags` maps each flag to whether it takes a value. `open_ended` is true if the command may accept more
    flags than its help lists.
    """

    subcommands: frozenset[str] = frozenset()
    flags: Mapping[str, bool] = field(default_factory=dict)
    aliases: frozenset[str] = frozenset()
    open_ended: bool = False


@dataclass(frozen=True)
class Dialect:
    """The arguments that print a program's version and help, and the patterns that parse the help."""

    version: tuple[str, ...]
    help_args: tuple[str, ...]
    subcommand_list_pattern: re.Pattern[str]
    flag_pattern: re.Pattern[str]
    global_flags_args: tuple[str, ...] = ()
    list_builtins_args: tuple[str, ...] = ()
    open_ended_commands: frozenset[str] = frozenset()
    implicit_flags: tuple[str, ...] = ("--help",)


_COBRA_FLAG_PATTERN = re.compile(
    r"^ +(?:(-\w), )?(--[A-Za-z0-9][\w-]*)(?:=([^:\n]*):|( [a-z][\w]*)?)", re.MULTILINE
)
_TERRAFORM_FLAG_PATTERN = re.compile(r"^ {2,4}()(-[a-z][\w-]*)(?:(=)| ('))?", re.MULTILINE)
_GIT_FLAG_PATTERN = re.compile(
    r"(?:^ {4}|\[)(?:(-\w), )?(--(?:\[no-\])?[a-z][\w-]*)(?:\[?=?()([<(]))?", re.MULTILINE
)
_GIT_REVISION_COMMANDS = (
    "log show diff rev-list shortlog whatchanged format-patch blame range-diff diff-tree reflog stash"
)
DIALECTS: Mapping[str, Dialect] = {
    "kubectl": Dialect(
        ("version", "--client"),
        ("--help",),
        re.compile(r"^[\w ()-]*Commands(?: \([\w ]+\))?:\n((?:  +[a-z][\w-]+ +\S.*\n)+)", re.MULTILINE),
        _COBRA_FLAG_PATTERN,
        global_flags_args=("options",),
    ),
    "helm": Dialect(
        ("version", "--short"),
        ("--help",),
        re.compile(r"^Available Commands:\n((?:  +[a-z][\w-]+ +\S.*\n)+)", re.MULTILINE),
        _COBRA_FLAG_PATTERN,
    ),
    "terraform": Dialect(
        ("version",),
        ("-help",),
        re.compile(r"^[\w ]*(?:[Ss]ubcommands|commands):\n((?:(?: {2,}[a-z][\w-]+ .*| {10,}.*)\n)+)", re.MULTILINE),
        _TERRAFORM_FLAG_PATTERN,
        implicit_flags=("-help", "--help", "-version", "-chdir", "-var", "-json"),
    ),
    "git": Dialect(
        ("--version",),
        ("-h",),
        re.compile(r"^(?!)"),
        _GIT_FLAG_PATTERN,
        list_builtins_args=("--list-cmds=builtins,main",),
        open_ended_commands=frozenset(_GIT_REVISION_COMMANDS.split()),
    ),
}  # fmt: skip
GIT_GLOBAL_FLAGS = {
    "-C": True,
    "-c": True,
    "--git-dir": True,
    "--work-tree": True,
    "--no-pager": False,
    "--bare": False,
}
_ALIASES_PATTERN = re.compile(r"^Aliases:\n +?([\w, -]+)|^Aliases:\n([\w, -]+)", re.MULTILINE)
_INHERITED_FLAGS_PATTERN = re.compile(
    r"accepted by\s+the (?:terraform )?(\w+)\s+command|created by a previous call to \"terraform (plan)\""
)
_ALIAS_COMMAND_PATTERN = re.compile(r"\balias (?:for|of)\b")
"""The help of an alias omits flags of the command that it stands for."""


class Manual:
    """The help of one program. It is read once for each command and cached by the version of the binary.

    `version` is the version text that the program prints. `saved_outputs` holds the help output from earlier
    runs. `cached_outputs` holds the output that can be passed to a later run.
    """

    def __init__(
        self,
        program: str,
        run_program: ProgramRunner,
        version: str,
        saved_outputs: Mapping[str, str] | None = None,
    ) -> None:
        self.program = program
        self.version = version
        self._dialect = DIALECTS[program]
        self._run_program = run_program
        self.cached_outputs: dict[str, str] = dict(saved_outputs or {})
        self._parsed_help: dict[tuple[str, ...], CommandHelp] = {}

    def get_command_help(self, subcommand_path: Sequence[str] = ()) -> CommandHelp:
        """Return the parsed help of a subcommand.

        Every word in `subcommand_path` must be listed in the help of its parent command. Otherwise the result
        is empty.
        """
        key = tuple(subcommand_path)
        if key not in self._parsed_help:
            for depth, word in enumerate(key):
                if word not in self.get_command_help(key[:depth]).subcommands:
                    return CommandHelp()
            self._parsed_help[key] = self._parse_command_help(key)
        return self._parsed_help[key]

    def _parse_command_help(self, subcommand_path: tuple[str, ...]) -> CommandHelp:
        dialect = self._dialect
        help_text = self._run_program_cached((*subcommand_path, *dialect.help_args))
        subcommand_section = "".join(dialect.subcommand_list_pattern.findall(help_text))
        subcommands = set(re.findall(r"^ +([a-z][\w-]+)", subcommand_section, re.MULTILINE))
        if dialect.list_builtins_args and not subcommand_path:
            subcommands = set(self._run_program_cached(dialect.list_builtins_args).split())
        flags = dict(_parse_help_flags(dialect, help_text))
        if dialect.global_flags_args:
            flags = {
                **dict(_parse_help_flags(dialect, self._run_program_cached(dialect.global_flags_args))),
                **flags,
            }
        if (
            dialect.flag_pattern is _TERRAFORM_FLAG_PATTERN
            and subcommand_path
            and (inherited_match := _INHERITED_FLAGS_PATTERN.search(help_text))
        ):
            other_command = inherited_match[1] or inherited_match[2]
            flags = (
                {**self.get_command_help((other_command,)).flags, **flags}
                if other_command != subcommand_path[-1]
                else flags
            )
        if dialect.flag_pattern is _GIT_FLAG_PATTERN:
            flags = {**GIT_GLOBAL_FLAGS, **flags}
        flags = {**{name: name in ("-chdir", "-var") for name in dialect.implicit_flags}, **flags}
        aliases = {
            part.strip()
            for alias_match in _ALIASES_PATTERN.findall(help_text)
            for part in (alias_match[0] or alias_match[1]).split(",")
        }
        open_ended = not help_text or bool(
            subcommand_path and subcommand_path[0] in dialect.open_ended_commands
        )
        if not subcommands and _ALIAS_COMMAND_PATTERN.search(help_text):
            open_ended = True
        return CommandHelp(frozenset(subcommands), flags, frozenset(aliases - {""}), open_ended)

    def _run_program_cached(self, arguments: Sequence[str]) -> str:
        key = " ".join(arguments)
        if key not in self.cached_outputs:
            self.cached_outputs[key] = self._run_program([self.program, *arguments])
        return self.cached_outputs[key]


def _parse_help_flags(dialect: Dialect, help_text: str) -> list[tuple[str, bool]]:
    flags: list[tuple[str, bool]] = []
    for short_flag, long_flag, default, value_type in dialect.flag_pattern.findall(help_text):
        takes_value = bool(value_type.strip()) if not default else default.strip() not in ("true", "false")
        for name in _expand_negatable_flag(long_flag):
            flags.append((name, takes_value))
        if short_flag:
            flags.append((short_flag, takes_value))
    return flags


def _expand_negatable_flag(flag: str) -> list[str]:
    """Expand `--[no-]x` to `--x` and `--no-x`. Any other flag is returned as the only element."""
    return [flag.replace("[no-]", ""), flag.replace("[no-]", "no-")] if "[no-]" in flag else [flag]


def load_program_manual(
    program: str, run_program: ProgramRunner, binary_fingerprint: str, cache_dir: Path | None
) -> Manual | None:
    """Return the manual of a program, with the help output that was cached for this exact binary.

    Return None if the program is not installed.
    """
    version = next(iter(run_program([program, *DIALECTS[program].version]).strip().splitlines()), "")
    if not version:
        return None
    file = _build_manual_cache_path(program, binary_fingerprint, version, cache_dir)
    return Manual(program, run_program, version, json.loads(read_cache_json(file)) if file else None)


def save_manual_cache(manual: Manual, binary_fingerprint: str, cache_dir: Path | None) -> None:
    """Write the collected help output to the cache for the next run with the same binary.

    Do nothing if `cache_dir` is None.
    """
    if file := _build_manual_cache_path(manual.program, binary_fingerprint, manual.version, cache_dir):
        write_cache_json(file, manual.cached_outputs)


def _build_manual_cache_path(
    program: str, binary_fingerprint: str, version: str, cache_dir: Path | None
) -> Path | None:
    if cache_dir is None:
        return None
    return (
        cache_dir
        / "care"
        / f"{program}-{sha256(f'{binary_fingerprint} {version}'.encode()).hexdigest()[:16]}.json"
    )
