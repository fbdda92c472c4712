"""Loads the demo's two recordings. They come from one run of a real cluster, before and after a rollback."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from interlock.core.strict_model import StrictModel
from interlock.replay.manifest import Replay

_RECORDING_DIR = Path(__file__).parent / "recording"


class RecordedFix(StrictModel):
    """The Deployment that was rolled back between the recordings, and when that took place."""

    namespace: str
    deployment: str
    fixed_at: datetime
    alert_resolved_at: datetime


@dataclass(frozen=True)
class DemoRecording:
    """The incident, its fix, and the cluster some minutes after that fix."""

    incident: Replay
    fix: RecordedFix
    recovery: Replay

    @classmethod
    def load(cls) -> DemoRecording:
        return cls(
            incident=Replay.load(_RECORDING_DIR / "incident"),
            fix=RecordedFix.model_validate_json((_RECORDING_DIR / "fix.json").read_bytes()),
            recovery=Replay.load(_RECORDING_DIR / "recovery"),
        )
