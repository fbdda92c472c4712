"""Reads the code blocks of the installation and upgrade pages, so that the proofs run what users are told to run."""

from __future__ import annotations

import re

from evals.lab.scenarios import LabError
from evals.places import ROOT

_PAGES = ("docs/start/install.md", "docs/operate/upgrade.md")


def block(heading: str, language: str = "bash") -> str:
    """Return the first block of that language under a heading.

    Raises:
        LabError: when the page has none.
    """
    match = re.search(rf"^```{language}\n(.*?)^```", _read_section(heading), re.DOTALL | re.MULTILINE)
    if match is None:
        raise LabError(f"the manual has no {language} block under '{heading}'")
    return match[1]


def find_inline_command(heading: str, program: str) -> str:
    """Return the first command in the text under a heading that names the program.

    Raises:
        LabError: when the page has none.
    """
    match = re.search(rf"`([^`\n]*{re.escape(program)}[^`\n]*)`", _read_section(heading))
    if match is None:
        raise LabError(f"the manual does not name {program} under '{heading}'")
    return match[1]


def read_helm_values(path: str, heading: str) -> str:
    """Return the first block of Helm values after a heading of a page below docs/."""
    text = (ROOT / "docs" / path).read_text(encoding="utf-8").partition(f"\n## {heading}\n")[2]
    return text.partition("# values.yaml\n")[2].partition("```")[0]


def commands(heading: str) -> list[str]:
    """Return the commands under a heading, with continued lines joined."""
    return block(heading).replace("\\\n", "").splitlines()


def _read_section(heading: str) -> str:
    manual = "\n".join((ROOT / page).read_text(encoding="utf-8") for page in _PAGES)
    text_below = manual.partition(f"\n## {heading}\n")[2]
    return text_below.partition("\n## ")[0]
