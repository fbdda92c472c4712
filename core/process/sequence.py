"""Runs several programs in sequence in one sandbox, so that each can read the files that earlier ones wrote
to /tmp.

Steps are argument lists, and every argument is quoted for the shell that starts them.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import dataclass

FIRST_STEP_EXIT_CODE = 100
"""The exit code when the first step fails. The second step gives 101, and so on."""


@dataclass(frozen=True)
class Step:
    """One program in a sequence.

    `quiet` discards its standard output. With `may_fail`, the next step runs even if this one fails.
    """

    argv: tuple[str, ...]
    quiet: bool = False
    may_fail: bool = False


def in_sequence(steps: Sequence[Step]) -> list[str]:
    """Return the argument list that runs the steps, to be passed to `run` with a sandbox."""
    return [
        "/bin/sh",
        "-c",
        "\n".join(_format_step_shell_line(index, step) for index, step in enumerate(steps)),
    ]


def failed_step(code: int, steps: Sequence[Step]) -> int | None:
    """Return the index of the step that failed, or None if the exit code identifies no step."""
    return (
        code - FIRST_STEP_EXIT_CODE
        if FIRST_STEP_EXIT_CODE <= code < FIRST_STEP_EXIT_CODE + len(steps)
        else None
    )


def _format_step_shell_line(index: int, step: Step) -> str:
    redirect = " >/dev/null" if step.quiet else ""
    on_failure = " || true" if step.may_fail else f" || exit {FIRST_STEP_EXIT_CODE + index}"
    return shlex.join(step.argv) + redirect + on_failure
