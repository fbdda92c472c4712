"""Checks that every eval has its target. It runs alone, because the evals import much that tests do not need."""

from importlib import import_module
from pathlib import Path

from evals.entries import ENTRIES

if __name__ == "__main__":
    for entry in ENTRIES.values():
        paths = [word for word in (entry.target, *entry.arguments) if word.startswith("tests/")]
        assert all(Path(path).exists() for path in paths), entry.name
        assert paths or callable(import_module(entry.target).main), entry.name
