"""Prevents two builds that would succeed with the wrong files. Everything else is in pyproject.toml.

A checkout whose symbolic links became plain files would give an almost empty wheel. A folder `build` from an earlier
installation would add that version's deleted modules, which the registries of checks and tools then load.
"""

from pathlib import Path
from tempfile import TemporaryDirectory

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

with TemporaryDirectory() as build_folder:
    setup(options={"build": {"build_base": build_folder}})
