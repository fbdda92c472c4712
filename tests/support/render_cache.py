"""Lets the tests of one process share what Helm, Kustomize and OpenTofu printed for equal inputs."""

import atexit
import shutil
import tempfile
from functools import cache
from pathlib import Path

from interlock.index.code.cache_file import CacheFolder


@cache
def open_render_cache() -> CacheFolder:
    """Return the shared cache. It fits only a default `Redactor`, and no test of the programs' limits."""
    folder = Path(tempfile.mkdtemp(prefix="interlock-renderings-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    return CacheFolder(folder)
