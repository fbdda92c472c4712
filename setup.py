"""Stops a build from a checkout whose symbolic links became plain files. Everything else is in pyproject.toml.

The wheel of such a checkout would build without an error and hold almost nothing.
"""

from pathlib import Path

from setuptools import setup

ROOT = Path(__file__).parent
PLAIN_FILES = sorted(
    path.name for path in (ROOT / "src" / "interlock").iterdir() if not path.suffix and not path.is_dir()
)

if PLAIN_FILES:
    raise SystemExit(
        f"Interlock cannot be built: in src/interlock, {', '.join(PLAIN_FILES)} must be symbolic links to folders.\n"
        "Clone again with `git -c core.symlinks=true clone URL` (on Windows inside WSL), or install a wheel."
    )

setup()
