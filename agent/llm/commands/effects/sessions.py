"""Separates what is typed into a database client from the shell script that starts the client."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass, field

from interlock.agent.llm.commands.effects.statements import strip_database_prompts

_LINE_END_PATTERN = re.compile(r"(?<!\\)\n")
_EXIT_COMMANDS = ("exit", "quit", "\\q")
_PATH_PREFIXES = ("/", "~", "./", "../")


@dataclass
class Session:
    """The lines after the start of a client. `other_lines` have no prompt, so they may be output or shell."""

    client: str
    statements: list[str] = field(default_factory=list)
    other_lines: list[str] = field(default_factory=list)


def split_database_sessions(code: str, find_client: Callable[[str], str]) -> tuple[str, list[Session]]:
    """Return the code without the lines behind a client's prompt, and the session of each client."""
    shell_lines = []
    sessions: list[Session] = []
    session = None
    for line in _LINE_END_PATTERN.split(code):
        statement = strip_database_prompts(line).strip()
        # `> /var/log/app.log` empties a file.
        has_prompt = statement != line.strip() and not statement.startswith(_PATH_PREFIXES)
        if session and statement.removesuffix(";") in _EXIT_COMMANDS:
            session = None
        elif session and has_prompt:
            _add_statement(session, line, statement)
        else:
            shell_lines.append(line)
            if client := find_client(line):
                session = Session(client)
                sessions.append(session)
            elif line.lstrip().startswith("$ "):
                session = None
            elif session:
                session.other_lines.append(line)
    return "\n".join(shell_lines), sessions


def _add_statement(session: Session, line: str, statement: str) -> None:
    is_continuation = line.split(maxsplit=1)[0].endswith(("->", "-#"))
    if is_continuation and session.statements:
        session.statements[-1] += f" {statement}"
    else:
        session.statements.append(statement)
