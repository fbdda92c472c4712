"""Shows a status line on a terminal before the code of the live status is loaded."""

from __future__ import annotations

import os
import sys
from importlib import import_module

import click


def can_show_live_status() -> bool:
    """Return whether standard error is a terminal that can erase lines."""
    return sys.stderr.isatty() and os.environ.get("TERM") != "dumb"


def load_code_with_status(*module_names: str) -> None:
    """On a terminal, import the modules under a status line, and erase it. Elsewhere, do nothing."""
    if not can_show_live_status():
        return
    click.echo("- Starting", err=True, nl=False)
    try:
        for module_name in module_names:
            import_module(module_name)
    finally:
        click.echo("\r\x1b[J", err=True, nl=False)
