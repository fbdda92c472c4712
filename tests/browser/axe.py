"""What axe-core has against a page, by its locked npm package; the tests that ask are skipped without it."""

from __future__ import annotations

from functools import cache
from pathlib import Path

from browser.chromium import Tab
from lanes import missing

from evals.bench.node import installed
from interlock.core.errors import NotFound

LOCKED = Path(__file__).parent / "npm" / "axe"
RUN = """axe.run(document, {resultTypes: ['violations']}).then(found => found.violations.map(
  each => `${each.id}: ${each.nodes.slice(0, 3).map(node => node.html.slice(0, 160)).join(' | ')}`))"""


@cache
def _source() -> str:
    try:
        return (installed(LOCKED) / "axe-core" / "axe.min.js").read_text(encoding="utf-8")
    except NotFound as absent:
        missing(f"not run: {absent.message}")


def violations(tab: Tab) -> list[str]:
    """Each rule that the page breaks, and where."""
    tab.script(f"{_source()}; 0")
    broken = tab.script(RUN)
    assert isinstance(broken, list)
    return broken
