"""The folder that holds all state of the demo: its database, keys, cluster writes and Git repository."""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from interlock.core.errors import BadInput, StoreFailed
from interlock.core.settings.load import resolve_state_dir

_FOLDER_NAME = "interlock-demo"


@dataclass(frozen=True)
class DemoFolder:
    """The demo's folder. Lock files lie in `root`, and all that a reset deletes in `state_dir`."""

    root: Path

    @classmethod
    def from_environment(cls, environment: Mapping[str, str]) -> DemoFolder:
        return cls(resolve_state_dir(environment).absolute() / _FOLDER_NAME)

    @property
    def state_dir(self) -> Path:
        return self.root / "state"

    @property
    def repository(self) -> Path:
        return self.state_dir / "company"

    @property
    def saved_plan(self) -> Path:
        return self.repository / "terraform" / "plan.json"

    @contextmanager
    def use(self) -> Iterator[None]:
        """Create the demo if it is new, and keep it from being reset during the block."""
        with self.lock("use", is_shared=True):
            with self.lock("setup"):
                if not self.repository.exists():
                    self._create_repository()
            yield

    def reset(self) -> None:
        """Delete the demo's state. Raises BadInput if another process uses it."""
        try:
            with self.lock("use", waits=False):
                shutil.rmtree(self.state_dir, ignore_errors=True)
        except BlockingIOError:
            raise BadInput(
                "the demo cannot start anew while another command uses it",
                hint="end `interlock serve --demo`, `chat --demo` and `mcp --demo` first",
            ) from None

    @contextmanager
    def lock(self, name: str, *, is_shared: bool = False, waits: bool = True) -> Iterator[None]:
        """Hold a lock among all processes of the demo. Without `waits`, a held lock raises BlockingIOError."""
        import fcntl

        try:
            self.root.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            self.root.mkdir(mode=0o700, exist_ok=True)
            lock_file = (self.root / f"{name}.lock").open("w")
        except OSError as error:
            raise StoreFailed(
                f"the demo cannot write to {self.root}: {error.strerror}",
                hint="set INTERLOCK_STATE_DIR to a folder that you can write to",
            ) from None
        with lock_file:
            fcntl.flock(
                lock_file, (fcntl.LOCK_SH if is_shared else fcntl.LOCK_EX) | (0 if waits else fcntl.LOCK_NB)
            )
            yield

    def _create_repository(self) -> None:
        from interlock.replay.demo.recording import DemoRecording
        from interlock.replay.demo.repository import create_demo_repository

        unfinished_repository = self.repository.with_suffix(".partial")
        shutil.rmtree(unfinished_repository, ignore_errors=True)
        self.state_dir.mkdir(mode=0o700, exist_ok=True)
        create_demo_repository(unfinished_repository, DemoRecording.load().incident.now)
        unfinished_repository.rename(self.repository)
