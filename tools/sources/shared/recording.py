"""Records the snapshots of databases and brokers, and serves them in a replay."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from pathlib import Path

from pydantic import JsonValue, ValidationError

from interlock.core.errors import BadInput, NotServed
from interlock.core.formats.text_file import read_text_file
from interlock.core.strict_model import LazyModel
from interlock.tools.sources.shared.servers import Server, ServerSet, Snapshot, read_snapshots


class _RecordedServer(LazyModel):
    name: str
    kind: str
    services: tuple[str, ...] = ()
    upstream: str = ""
    snapshot: dict[str, JsonValue] | None = None
    error: str = ""


class _RecordingFile(LazyModel):
    servers: list[_RecordedServer]


def record_servers(servers: Sequence[Server]) -> dict[str, JsonValue]:
    """Return the snapshots of the servers as JSON. A server that fails is recorded with its error."""
    snapshots = read_snapshots(servers)
    recorded_servers = []
    for server in servers:
        recorded = _RecordedServer(
            name=server.name, kind=server.kind, services=server.services, upstream=server.upstream
        )
        if isinstance(snapshot := snapshots[server.name], Snapshot):
            recorded.snapshot = snapshot.model_dump(mode="json")
        else:
            recorded.error = snapshot
        recorded_servers.append(recorded)
    return _RecordingFile(servers=recorded_servers).model_dump(mode="json")


def load_recorded_servers(path: Path, set_type: type[ServerSet]) -> list[Server]:
    """Return the servers of a recording. Raises BadInput if the file holds something else."""
    try:
        recording = _RecordingFile.model_validate_json(
            read_text_file(path, f"the recorded {set_type.section}")
        )
    except ValidationError:
        raise _build_invalid_recording_error(path, set_type) from None
    return [
        Server(
            name=recorded.name,
            kind=recorded.kind,
            services=recorded.services,
            upstream=recorded.upstream,
            read_snapshot=partial(_parse_snapshot, recorded, path, set_type),
        )
        for recorded in recording.servers
    ]


def _parse_snapshot(recorded: _RecordedServer, path: Path, set_type: type[ServerSet]) -> Snapshot:
    if recorded.snapshot is None:
        raise NotServed(f"not recorded: {recorded.error}")
    try:
        return set_type.load_kind(recorded.kind).snapshot_type.model_validate(recorded.snapshot)
    except BadInput, ValidationError:
        raise _build_invalid_recording_error(path, set_type) from None


def _build_invalid_recording_error(path: Path, set_type: type[ServerSet]) -> BadInput:
    hint = f"record again with interlock replay record, or take `{set_type.section}` out of replay.yaml"
    return BadInput(f"{path.name} holds no recorded {set_type.section}", hint=hint)
