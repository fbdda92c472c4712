"""`interlock serve --open`: a window where there is one, never a program in the terminal, else the address."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.preloaded.program import find_preloaded_program

SERVE = ("serve", "--replay", "demo", "--port", "0", "--open")


def said_by(tmp_path: Path, *launcher: str, **environment: str) -> str:
    """What the service says until a browser has the address, or nobody; interrupted at once, it ends."""
    plain = {k: v for k, v in os.environ.items() if k not in ("DISPLAY", "WAYLAND_DISPLAY", "BROWSER")}
    own = {
        "INTERLOCK_STATE_DIR": str(tmp_path),
        "INTERLOCK_CACHE_DIR": str(tmp_path / "cache"),
        **environment,
    }
    words = (*launcher, *SERVE)
    with subprocess.Popen(words, stderr=subprocess.PIPE, text=True, env={**plain, **own}) as serving:
        assert serving.stderr is not None
        lines = []
        for line in serving.stderr:
            lines.append(line)
            if line.startswith(("opened ", "no browser window")):
                break
        serving.send_signal(signal.SIGINT)
        serving.stderr.read()
    return "".join(lines)


@pytest.mark.system
def test_a_service_in_the_background_of_a_script_prints_its_address_and_can_be_interrupted(
    tmp_path: Path,
) -> None:
    # The preloaded program does not inherit the ignored signal.
    installed_program = str(Path(sys.executable).with_name("interlock"))
    assert "the chat is at http://localhost:" in said_by(
        tmp_path, "sh", "-c", 'trap "" INT; exec "$@"', "sh", installed_program
    )


@pytest.mark.system
@pytest.mark.skipif(not sys.platform.startswith("linux"), reason="other systems open their own browser")
def test_a_browser_gets_the_address_and_one_for_terminals_does_not(tmp_path: Path) -> None:
    program = tmp_path / "browser"
    program.write_text('#!/bin/sh\necho "opened $1" >&2\n')
    program.chmod(0o755)
    opened = said_by(tmp_path, find_preloaded_program(), DISPLAY=":99", BROWSER=f"{program} %s &")
    assert "opened http://localhost:" in opened
    refused = said_by(tmp_path, find_preloaded_program(), DISPLAY=":99", BROWSER=f"{program} %s")
    assert "no browser window can be opened here" in refused
