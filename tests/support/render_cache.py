"""Lets the tests of one process share what Helm, Kustomize and OpenTofu printed for equal inputs."""

import atexit
import shutil
import tempfile
from functools import cache
from pathlib import Path

from interlock.core.redaction import Redactor
from interlock.index.code.cache_file import CacheFolder
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase


@cache
def open_render_cache() -> CacheFolder:
    """Return the shared cache. It fits only a default `Redactor`, and no test of the programs' limits."""
    return CacheFolder(_create_cache_folder() / "renderings")


def open_caching_library(*sources: KnowledgeSource) -> KnowledgeBase:
    """Return a library without the shipped runbooks, whose renderings are shared in the same way."""
    return KnowledgeBase(
        sources,
        clean=Redactor().clean_text,
        rules="test",
        use_shipped_runbooks=False,
        cache_dir=_create_cache_folder(),
    )


@cache
def _create_cache_folder() -> Path:
    folder = Path(tempfile.mkdtemp(prefix="interlock-renderings-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    return folder
