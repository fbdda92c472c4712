"""Keeps what was written to the demo's cluster in one file, which all processes of the demo share."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from pydantic import BaseModel, Field

from interlock.replay.files.objects import Json


class WrittenState(BaseModel):
    """The objects that differ from the recording, by resource and `namespace/name`. None marks a deleted one.

    While `is_fixed`, the recording is the recovery. `fix_annotations` name the proposal that made the fix.
    """

    objects: dict[str, dict[str, Json | None]] = Field(default_factory=dict)
    is_fixed: bool = False
    fix_annotations: dict[str, str] = Field(default_factory=dict)


class WrittenStateFile:
    """The file of a `WrittenState`. A reader never sees half of an update."""

    def __init__(self, path: Path) -> None:
        self._path = path

    def read(self) -> WrittenState:
        if not self._path.exists():
            return WrittenState()
        return WrittenState.model_validate_json(self._path.read_bytes())

    @contextmanager
    def update(self) -> Iterator[WrittenState]:
        """Yield the state, and store it afterwards. Other updates wait meanwhile."""
        import fcntl

        with self._path.with_suffix(".lock").open("w") as lock_file:
            fcntl.flock(lock_file, fcntl.LOCK_EX)
            state = self.read()
            yield state
            new_path = self._path.with_suffix(".new")
            new_path.write_text(state.model_dump_json(), encoding="utf-8")
            new_path.replace(self._path)
