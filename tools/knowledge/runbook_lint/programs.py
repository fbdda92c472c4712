"""Checks commands against the help of the installed programs, and reads a file's last commit date with git.

Each help call runs with an empty home folder, no settings, no plugins and a timeout of a few seconds. git
reads an untrusted repository, so it runs in the sandbox. Without a sandbox the date is unknown.
"""

from __future__ import annotations

import os
import re
import shutil
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import date
from itertools import takewhile
from pathlib import Path
from posixpath import join

from interlock.core.errors import InterlockError, find_similar_names
from interlock.core.process import run
from interlock.tools.knowledge.runbook_lint.commands import PLACEHOLDER
from interlock.tools.knowledge.runbook_lint.manuals import (
    CommandHelp,
    Manual,
    load_program_manual,
    save_manual_cache,
)

TIMEOUT_SECONDS = 10.0
ISOLATED_ENVIRONMENT = {
    "GIT_CONFIG_NOSYSTEM": "1",
    "GIT_CONFIG_GLOBAL": os.devnull,
    "HELM_NO_PLUGINS": "1",
    "COLUMNS": "200",
    "LANG": "C",
    "LC_ALL": "C",
}
_SUBCOMMAND_PATTERN = re.compile(r"[a-z][a-z0-9-]*$")


@contextmanager
def open_program_manuals(
    programs: Iterable[str], cache_dir: Path | None
) -> Iterator[dict[str, Manual | None]]:
    """Yield a dict from each program to its manual, or to None if the program is not installed.

    The collected help output is saved to the cache when the block ends without an error.
    """
    with tempfile.TemporaryDirectory() as empty_dir:
        manuals_by_program: dict[str, Manual | None] = {}
        fingerprints: dict[str, str] = {}
        for program in sorted(programs):
            path = shutil.which(program)
            fingerprints[program] = _compute_binary_fingerprint(path) if path else ""
            manuals_by_program[program] = (
                load_program_manual(
                    program, _HelpRunner(path, Path(empty_dir)), fingerprints[program], cache_dir
                )
                if path
                else None
            )
        yield manuals_by_program
        for program, manual in manuals_by_program.items():
            if manual is not None:
                save_manual_cache(manual, fingerprints[program], cache_dir)


def _compute_binary_fingerprint(path: str) -> str:
    file_stat = Path(path).resolve().stat()
    return f"{Path(path).resolve()} {file_stat.st_size} {file_stat.st_mtime_ns}"


class _HelpRunner:
    """Runs one binary with an empty folder as both its working directory and its home."""

    def __init__(self, binary: str, empty_dir: Path) -> None:
        self._binary = binary
        self._empty_dir = empty_dir

    def __call__(self, argv: Sequence[str]) -> str:
        environment = {
            **ISOLATED_ENVIRONMENT,
            "HOME": str(self._empty_dir),
            "HELM_PLUGINS": str(self._empty_dir),
        }
        try:
            process = run(
                [self._binary, *argv[1:]],
                environment=environment,
                cwd=self._empty_dir,
                seconds=TIMEOUT_SECONDS,
            )
        except InterlockError:
            return ""
        return (process.out or process.err).decode("utf-8", "replace")


def read_last_commit_date(file: Path) -> date | None:
    """Return the date of the last commit that changed `file`.

    Return None if the file is outside a repository or was never committed, or if git is missing or cannot
    read the repository.
    """
    from interlock.index.git import repository_of

    try:
        repository = repository_of(file.parent)
        if repository is None or not (repository.root / ".git").exists():
            return None
        path = join(repository.inside(file.parent), file.name)
        output = repository.read("log", "-1", "--format=%cs", repository.commit, "--", path)
        return date.fromisoformat(output.decode("ascii", "replace").strip())
    except InterlockError, ValueError:
        return None


@dataclass(frozen=True)
class CommandCheck:
    """The result of checking one command.

    `problem` is '' if nothing is wrong. `unchecked_reason` says why the command could not be fully checked.
    """

    problem: str = ""
    hint: str = ""
    unchecked_reason: str = ""
    unknown_command: str = ""


def check_command_against_help(argv: tuple[str, ...], manual: Manual) -> CommandCheck:
    """Check the subcommands and flags of one command against its program's help."""
    subcommand_path: list[str] = []
    remaining_words = list(argv[1:])
    flags: list[str] = []
    command_help = manual.get_command_help()
    while remaining_words and remaining_words[0] != "--":
        word = remaining_words.pop(0)
        if word.startswith("-") and word != "-":
            flags.append(word)
            if _is_flag_followed_by_value(word, command_help) and remaining_words:
                remaining_words.pop(0)
        elif command_help.subcommands:
            subcommand = _resolve_subcommand_name(word, subcommand_path, manual, command_help)
            if subcommand is None:
                return _report_unknown_subcommand(word, subcommand_path, manual, command_help)
            subcommand_path.append(subcommand)
            command_help = manual.get_command_help(subcommand_path)
    unknown_flags = [flag for flag in flags if not _is_accepted_flag(flag, command_help, manual.program)]
    if not unknown_flags:
        return CommandCheck()
    if command_help.open_ended:
        return CommandCheck(
            unchecked_reason=f"flags of {' '.join((manual.program, *subcommand_path))} are not all in its help"
        )
    name = unknown_flags[0].partition("=")[0]
    similar_flags = find_similar_names(name, command_help.flags)
    return CommandCheck(
        f"{' '.join((manual.program, *subcommand_path))} has no flag {name}",
        f"did you mean {similar_flags[0]}?"
        if similar_flags
        else f"see {' '.join((manual.program, *subcommand_path))} --help",
    )


def _resolve_subcommand_name(
    word: str, subcommand_path: list[str], manual: Manual, command_help: CommandHelp
) -> str | None:
    """Return the name under which the help lists a subcommand, given that name or an alias.

    Aliases are recognized only below the top level. Return None if the subcommand is unknown.
    """
    if word in command_help.subcommands:
        return word
    if not _SUBCOMMAND_PATTERN.match(word) or not subcommand_path:
        return None
    siblings = sorted(command_help.subcommands)
    return next(
        (name for name in siblings if word in manual.get_command_help([*subcommand_path, name]).aliases), None
    )


def _report_unknown_subcommand(
    word: str, subcommand_path: list[str], manual: Manual, command_help: CommandHelp
) -> CommandCheck:
    command = " ".join((manual.program, *subcommand_path))
    if not _SUBCOMMAND_PATTERN.match(word) or PLACEHOLDER in word:
        return CommandCheck(unchecked_reason=f"{command} {word}: a placeholder stands for the subcommand")
    similar_names = find_similar_names(word, command_help.subcommands)
    hint = f"did you mean {similar_names[0]}?" if similar_names else ""
    return CommandCheck(f"{command} has no command {word}", hint, unknown_command=f"{command} {word}")


def _is_flag_followed_by_value(word: str, command_help: CommandHelp) -> bool:
    return "=" not in word and command_help.flags.get(word, False)


def _is_accepted_flag(flag: str, command_help: CommandHelp, program: str) -> bool:
    """Return whether the help lists a flag, or the flag cannot be checked. Git's help omits short flags."""
    name = flag.partition("=")[0]
    if "$" in name or PLACEHOLDER in name or name in command_help.flags:
        return True
    if program == "terraform":
        return name.removeprefix("-") in command_help.flags
    if name.startswith("--") or program == "git":
        return not name.startswith("--")
    # Short flags can be combined, and the last can be joined to its value.
    letters = takewhile(lambda letter: not command_help.flags.get(f"-{letter}"), name[1:])
    return all(f"-{letter}" in command_help.flags or letter in "h0123456789" for letter in letters)
