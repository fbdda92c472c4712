"""Serves commands on loopback, and writes a script that calls them with curl, because Python starts slowly."""

from __future__ import annotations

import inspect
import secrets
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from evals.relay.seat import DONE
from tests.fakes.http_service import Reply, Request, served

Commands = Mapping[str, Callable[..., str]]
_SCRIPT = r"""#!/bin/bash
# Without arguments, this lists the commands. A last argument "-" stands for the standard input.
if [ "${!#}" = - ]; then set -- "${@:1:$#-1}" "$(cat)"; fi
printf '%s\0' "$@" | curl --silent --show-error --fail-with-body --noproxy '*' --data-binary @- @URL@
"""


@contextmanager
def serve_commands(commands: Commands, script: Path) -> Iterator[None]:
    """Let `script` run the commands for the length of the block. Only the script knows the secret path."""
    secret_path = f"/{secrets.token_hex(16)}"

    def answer_request(request: Request) -> Reply:
        if request.path != secret_path:
            return Reply(404)
        name, *arguments = request.body.decode().removesuffix("\0").split("\0")
        if name not in commands:
            return Reply(400 if name else 200, _describe_commands(commands).encode())
        try:
            output = commands[name](*arguments)
        except Exception as error:  # a failed command must not end the run
            return Reply(400, f"{name} failed: {error}\n".encode())
        return Reply(200, f"{output}\n".encode())

    with served(answer_request, methods=("POST",), keep_alive=False) as url:
        _write_script(script, _SCRIPT.replace("@URL@", url + secret_path))
        try:
            yield
        finally:
            _write_script(script, f"#!/bin/sh\necho '{DONE}'\n")


def _write_script(script: Path, text: str) -> None:
    script.parent.mkdir(parents=True, exist_ok=True)
    script.unlink(missing_ok=True)  # a shell may still read the old file
    script.touch(mode=0o700)
    script.write_text(text, encoding="utf-8")


def _describe_commands(commands: Commands) -> str:
    lines = []
    for name, command in commands.items():
        parameters = " ".join(inspect.signature(command).parameters)
        lines.append(f"{name} {parameters.upper()}\n    {command.__doc__}\n")
    return "".join(lines)
