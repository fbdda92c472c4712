"""Reads `replay.yaml`, which lists the parts of a replay folder and sets the replay's current time.

This module only resolves and checks the paths of the parts; it does not load them. A folder without
`replay.yaml` that looks like the output of `kubectl cluster-info dump` or `oc adm must-gather` is a replay of
only that cluster. Its current time is the newest timestamp in it.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from interlock.core.clock import FixedClock, parse_time
from interlock.core.errors import BadInput, UnknownName
from interlock.core.formats.text_file import decode_text
from interlock.core.formats.text_stream import convert_to_utf8
from interlock.core.own_files.reader import parse_own_yaml
from interlock.replay.files import must_gather, support_bundle
from interlock.replay.files.paths import read_regular_file, reject_symlink, resolve_path_inside

MANIFEST_FILE_NAME = "replay.yaml"
PART_KEYS = (
    "cluster",
    "logs",
    "monitors",
    "metrics",
    "platforms",
    "traces",
    "databases",
    "queues",
    "cloud",
    "alert",
    "iac",
    "history",
)
MANIFEST_KEYS = ("now", "question", *PART_KEYS)
MAX_MANIFEST_BYTES, MAX_QUESTION_LENGTH = 1_000_000, 300
# Timestamps of past events. Timestamps that can be in the future (expiry, deletion) do not show the current
# time.
_PAST_TIMESTAMP_PATTERN = re.compile(
    rb"\b(?:creationTimestamp|firstTimestamp|lastTimestamp|eventTime|lastObservedTime|startedAt|finishedAt|startTime"
    rb"|completionTime|lastTransitionTime|lastProbeTime|lastHeartbeatTime|lastUpdateTime|lastScheduleTime"
    rb"|renewTime)[\"']?\s*:\s*[\"']?(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d))"
)


# The kinds of input that are recognised as a replay.
_SUPPORTED_FORMATS_HINT = (
    "a replay holds replay.yaml, or is what `kubectl cluster-info dump` or `oc adm must-gather` wrote,"
    " a support bundle, an archive of these, or a file of `kubectl get -A -o yaml`"
)
_DUMP_MARKER_FILE_STEMS = frozenset({"nodes", "pods", "events", "services"})


@dataclass(frozen=True)
class Replay:
    """A replay folder, with its current time and the paths of its parts.

    A path is None if the replay has no such part.
    """

    folder: Path
    now: datetime
    cluster: Path | None = None
    logs: Path | None = None
    monitors: Path | None = None
    metrics: Path | None = None
    alert: Path | None = None
    iac: Path | None = None
    platforms: Path | None = None
    history: Path | None = None
    traces: Path | None = None
    databases: Path | None = None
    queues: Path | None = None
    cloud: Path | None = None
    question: str = ""
    """A question about the recorded incident, which the chat suggests."""
    has_stated_time: bool = False
    """Whether the manifest sets `now`. A time that is taken from the objects can lie before the last log line."""

    @property
    def clock(self) -> FixedClock:
        """A clock that is fixed at the replay's current time."""
        return FixedClock(self.now)

    @classmethod
    def load(cls, folder: Path | str) -> Replay:
        """Load a replay from the manifest in its folder.

        A cluster dump without a manifest, or a single file of objects such as `pods.yaml`, is also accepted
        as a recorded cluster.

        Raises BadInput if the folder is missing or is not a replay, if the manifest is invalid, or if a path
        leaves the folder. Raises UnknownName if the manifest has an unknown key.
        """
        root = Path(folder).resolve()
        if root.is_file():
            return cls(root, _find_newest_timestamp(root), cluster=root)
        if not root.is_dir():
            raise BadInput(f"{folder} is not a folder", hint="give the folder that holds replay.yaml")
        manifest = root / MANIFEST_FILE_NAME
        reject_symlink(manifest)
        return (
            _load_replay_from_manifest(root, manifest)
            if manifest.exists()
            else _load_replay_without_manifest(root)
        )


def _load_replay_from_manifest(root: Path, manifest: Path) -> Replay:
    settings = _read_manifest_mapping(manifest)
    for key in settings:
        if key not in MANIFEST_KEYS:
            raise UnknownName(f"key in {manifest}", str(key), MANIFEST_KEYS)
    parts = {
        key: _resolve_part_path(root, key, settings[key])
        for key in PART_KEYS
        if settings.get(key) is not None
    }
    configured_time = settings.get("now")
    replay_time = (
        _parse_manifest_time(manifest, configured_time)
        if configured_time is not None
        else _find_newest_timestamp(parts.get("cluster") or root)
    )
    return Replay(
        root,
        replay_time,
        question=str(settings.get("question") or "")[:MAX_QUESTION_LENGTH],
        has_stated_time=configured_time is not None,
        **parts,
    )


def _read_manifest_mapping(manifest: Path) -> dict[object, object]:
    try:
        content = read_regular_file(manifest)
    except OSError as error:
        raise BadInput(f"cannot read {manifest}: {error.strerror}") from error
    if len(content) > MAX_MANIFEST_BYTES:
        raise BadInput(f"{manifest} is larger than {MAX_MANIFEST_BYTES} bytes")
    settings = parse_own_yaml(decode_text(content, str(manifest)), str(manifest)).value
    if not isinstance(settings, dict):
        raise BadInput(f"{manifest} is not a mapping", hint="its keys are " + ", ".join(MANIFEST_KEYS))
    return settings


def _resolve_part_path(root: Path, key: str, relative_path: object) -> Path:
    if not isinstance(relative_path, str):
        raise BadInput(
            f"{root / MANIFEST_FILE_NAME}: {key} must be a path, not {type(relative_path).__name__}"
        )
    path = resolve_path_inside(root, relative_path)
    if not path.exists():
        raise BadInput(f"{root / MANIFEST_FILE_NAME}: {key} names {relative_path!r}, which does not exist")
    return path


def _parse_manifest_time(manifest: Path, configured_time: object) -> datetime:
    if isinstance(configured_time, datetime):
        return (
            configured_time.astimezone(UTC) if configured_time.tzinfo else configured_time.replace(tzinfo=UTC)
        )
    try:
        return parse_time(str(configured_time))
    except ValueError as error:
        message = f"{manifest}: now is {str(configured_time)!r}, which is not a timestamp"
        raise BadInput(message, hint="write it like 2026-01-31T10:00:00Z") from error


def _load_replay_without_manifest(root: Path) -> Replay:
    if not is_cluster_dump_folder(root):
        raise BadInput(f"{root} is not a replay", hint=_SUPPORTED_FORMATS_HINT)
    return Replay(root, _find_newest_timestamp(root), cluster=root)


def is_cluster_dump_folder(root: Path) -> bool:
    """Return whether a folder has the files that `kubectl cluster-info dump`, must-gather, Troubleshoot or
    our recorder writes.
    """
    if (
        (root / "recorded.json").exists()
        or support_bundle.find_support_bundle_root(root)
        or must_gather.find_must_gather_root(root)
    ):
        return True
    return any(path.stem in _DUMP_MARKER_FILE_STEMS for path in _iter_object_files(root))


def _find_newest_timestamp(root: Path) -> datetime:
    newest = max(_iter_newest_timestamp_candidates(_list_files_to_scan_for_timestamps(root)), default=None)
    if newest is None and root.is_file():
        raise BadInput(
            f"{root} is not a replay: it holds no Kubernetes object with a time", hint=_SUPPORTED_FORMATS_HINT
        )
    if newest is None:
        raise BadInput(f"{root} holds no time to take `now` from", hint=f"set now in {MANIFEST_FILE_NAME}")
    return newest


def _list_files_to_scan_for_timestamps(root: Path) -> Iterable[Path]:
    if bundle := support_bundle.find_support_bundle_root(root):
        return (path for _, _, path in support_bundle.iter_resource_files(bundle))
    if tree := must_gather.find_must_gather_root(root):
        # Secrets and ConfigMaps make up most of a tree, and have no timestamp that an event or a pod does not
        # also give.
        return (
            path
            for (_, plural), _, path in must_gather.iter_resource_files(tree)
            if plural not in ("secrets", "configmaps")
        )
    return [root] if root.is_file() else _iter_object_files(root)


def _iter_object_files(root: Path) -> Iterator[Path]:
    for suffix in must_gather.OBJECT_FILE_SUFFIXES:
        yield from root.glob(f"*{suffix}")
        yield from root.glob(f"*/*{suffix}")


def _iter_newest_timestamp_candidates(files: Iterable[Path]) -> Iterator[datetime]:
    """Yield the timestamps that may be the newest in each file.

    Kubernetes writes timestamps with `Z`, which sort correctly as text, so only the last of those is parsed.
    A converter may write an offset such as `+00:00`, and all of those are parsed.
    """
    for file in files:
        try:
            timestamps = set(_PAST_TIMESTAMP_PATTERN.findall(convert_to_utf8(read_regular_file(file))))
        except OSError:  # a link or an unreadable file; the dump reader reports it
            continue
        newest_utc = max((timestamp for timestamp in timestamps if timestamp.endswith(b"Z")), default=b"")
        for candidate in {
            newest_utc,
            *(timestamp for timestamp in timestamps if not timestamp.endswith(b"Z")),
        } - {b""}:
            with suppress(ValueError):  # a damaged file may have a date such as 30 February
                yield parse_time(str(candidate, "ascii"))
