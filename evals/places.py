"""Where the evals keep their files."""

from __future__ import annotations

import os
from pathlib import Path

from interlock.core.settings.load import resolve_cache_dir

ROOT = Path(__file__).resolve().parents[1]
RESULTS = ROOT / "evals" / "results"
SHIPPED_RECORDINGS = ROOT / "replay" / "incidents"


def cache() -> Path:
    """The folder outside the project for downloads, converted recordings and rows that are not committed."""
    return resolve_cache_dir(os.environ) / "evals"
