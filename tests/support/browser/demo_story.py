"""Plays the demo in Chromium, from the question to the measured recovery.

`python -m tests.support.browser.demo_story FOLDER --readme` keeps its pictures, and renews that of the README.
"""

from __future__ import annotations

import base64
import io
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import click
from PIL import Image

from tests.support.browser.chromium import Tab, running
from tests.support.browser.pictures import ROOT, in_few_colours

QUESTION = "why are all payments in wisteria declined?"
HEIGHT_BY_WIDTH = {1366: 768, 390: 844, 700: 760}
README_WIDTH = 700
README_STEPS = ("answer", "approval", "recovery")


@contextmanager
def serve_demo(program: str, environment: Mapping[str, str], *options: str) -> Iterator[str]:
    """Run `serve --demo`, and yield its address."""
    with subprocess.Popen(
        [program, "serve", "--demo", "--port=0", *options],
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as server:
        try:
            ready_line = next(line for line in server.stdout if "listening on" in line)
            yield re.search(r"http://[\d.:]+", ready_line)[0]
        finally:
            server.terminate()
            sys.stderr.write(server.communicate()[0])  # The log explains a failed step.


def focus_control(tab: Tab, label: str, within: str = "body") -> None:
    controls = f"[...document.querySelectorAll('{within} :is(button, a)')]"
    control = f"{controls}.find(control => control.innerText.startsWith({label!r}))"
    tab.until(f"!!{control}")
    tab.script(f"{control}.focus()")


def play_story(tab: Tab, url: str, width: int) -> Iterator[str]:
    """Act as the user, and yield the name of each step while its page is shown."""
    size = {"width": width, "height": HEIGHT_BY_WIDTH[width], "deviceScaleFactor": 1, "mobile": width < 500}
    tab.send("Emulation.setDeviceMetricsOverride", **size)
    tab.send("Emulation.setTimezoneOverride", timezoneId="UTC")
    tab.send("Emulation.setFocusEmulationEnabled", enabled=True)
    tab.open(f"{url}/incidents")
    yield "alert"

    tab.open(url)
    focus_control(tab, QUESTION)
    tab.press("Enter")
    tab.until("!!document.querySelector('#newest .offers') && !document.querySelector('.asking')")
    tab.script("document.querySelector('#newest').scrollIntoView()")
    yield "answer"

    focus_control(tab, "Request: Roll acquirer back")
    tab.press("Enter")
    change_url = tab.until("document.querySelector('#newest .changes a[href*=\"/changes/\"]')?.href")
    tab.open(change_url)
    yield "refusal"

    focus_control(tab, "Continue as demo approver", within="main")
    tab.submit()
    tab.script("document.querySelector('#reason').focus()")
    tab.type("fits the runbook")
    tab.script("scrollTo(0, 0)")
    yield "approval"

    focus_control(tab, "Approve: roll back acquirer", within="main")
    tab.submit()
    yield "outcome"

    focus_control(tab, "Continue as demo requester")
    tab.submit()
    tab.script("document.querySelectorAll('.turn')[1].scrollIntoView()")
    yield "recovery"

    tab.open(f"{url}/audit")
    yield "audit"


def take_picture(tab: Tab) -> bytes:
    return base64.b64decode(tab.send("Page.captureScreenshot", format="png")["data"])


def save_readme_picture(folder: Path) -> None:
    gap = 16
    size = (len(README_STEPS) * (README_WIDTH + gap) + gap, HEIGHT_BY_WIDTH[README_WIDTH] + 2 * gap)
    picture = Image.new("RGB", size, "#c9d0da")
    for index, step in enumerate(README_STEPS):
        panel = Image.open(io.BytesIO((folder / f"{step}-{README_WIDTH}.png").read_bytes()))
        picture.paste(panel, (gap + index * (README_WIDTH + gap), gap))
    in_few_colours(picture, 256).save(ROOT / "docs" / "images" / "fix.png", optimize=True)


@click.command()
@click.argument("folder", type=click.Path(file_okay=False, path_type=Path))
@click.option("--readme", is_flag=True, help="Play it once, and replace docs/images/fix.png.")
def main(folder: Path, readme: bool) -> None:
    """Write a picture of each step to FOLDER, on a desk and on a phone."""
    folder.mkdir(parents=True, exist_ok=True)
    program = str(Path(sys.executable).with_name("interlock"))
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as scratch,
        running(Path(scratch)) as browser,
    ):
        for width in (README_WIDTH,) if readme else (1366, 390):
            environment = {**os.environ, "INTERLOCK_STATE_DIR": f"{scratch}/{width}"}
            with serve_demo(program, environment) as url:
                tab = browser.tab()
                for step in play_story(tab, url, width):
                    (folder / f"{step}-{width}.png").write_bytes(take_picture(tab))
                browser.close_tabs()
    if readme:
        save_readme_picture(folder)


if __name__ == "__main__":
    main()
