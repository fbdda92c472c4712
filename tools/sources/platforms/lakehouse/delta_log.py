"""Reads the newest versions of a Delta table from the JSON files of its log.

Versions are numbered without gaps, so no folder is listed and every object store works alike. The `deltalake`
library is not used: it has its own HTTP client, and loads the statistics of every data file without a limit.

The schema of older versions needs Spark's `.crc` files.
"""

from __future__ import annotations

from collections.abc import Callable

from interlock.core.cancellation import map_in_threads, raise_if_stopped
from interlock.core.clock import format_time
from interlock.core.errors import BadInput, NotFound, NotServed
from interlock.core.formats.json_view import JsonView
from interlock.tools.sources.platforms.lakehouse.commits import (
    MAX_VERSIONS,
    DeltaCommit,
    Schema,
    describe_schema_changes,
    is_managed_by_catalog,
    parse_commit_file,
    parse_log_object,
    parse_schema,
)
from interlock.tools.sources.platforms.lakehouse.live_files import LiveFiles
from interlock.tools.sources.platforms.shapes import Found
from interlock.tools.sources.platforms.table_shapes import Table, TableVersion
from interlock.tools.sources.platforms.unread_notes import UnreadNote

_PARALLEL_READS = 4
_MAX_LOG_BYTES = 64_000_000
_MAX_SEARCH_STEP = 2**24
_START_OFFSETS: tuple[int, ...] = (*range(11), 20, 30, 50, 100, 200, 500, 1_000)
"""Where to look for a commit if a cleanup has removed the one that `_last_checkpoint` names."""


class DeltaLog:
    """One read of one table. `read_file` returns a file of `_delta_log`, or None if it does not exist."""

    def __init__(self, name: str, read_file: Callable[[str], bytes | None]) -> None:
        self._name = name
        self._read_file = read_file
        self._commits: dict[int, DeltaCommit | None] = {}
        self._limits: list[str] = []
        self._file_counts: dict[int, int | None] = {-1: 0}
        """The number of the table's files after a version."""

    def read_table(self) -> Found[Table]:
        """Return the table with its newest versions. Raises NotFound if it has no log."""
        commits = self._read_newest_commits()
        oldest_version = commits[-1].version
        schema = None
        protocol = None
        if oldest_version.number:
            self._limits.append(describe_unread_versions(self._name, oldest_version))
            schema, protocol = self._read_checksum(oldest_version.number - 1)
        versions = []
        live_files = LiveFiles()
        for commit in reversed(commits):
            live_files.set_file_count(self._file_counts.get(commit.version.number - 1))
            changes: tuple[str, ...] = ()
            if commit.schema is not None:
                if commit.version.number:
                    changes = self._compare_schemas(schema, commit.schema)
                schema = commit.schema
            protocol = commit.protocol or protocol
            fields = {"schema_changes": changes, "empties_table": live_files.apply_commit(commit)}
            versions.append(commit.version.model_copy(update=fields))
        if schema is None:
            self._limits.append(f"the columns of {self._name} were not read: an older version set them")
        columns = tuple(f"{name} {column_type}" for name, column_type in (schema or {}).items())
        is_managed = protocol is not None and is_managed_by_catalog(protocol)
        # Every table that a catalog manages has timestamps in its commits.
        if is_managed or (not protocol and commits[0].has_commit_timestamp):
            text = f"newer versions of {self._name} that a catalog may hold: connect it with the kind `databricks`"
            self._limits.append(UnreadNote.from_text(text))
        table = Table(
            name=self._name,
            columns=columns,
            versions=tuple(reversed(versions)),
            may_have_newer_versions=is_managed,
        )
        return Found((table,), tuple(self._limits))

    def _compare_schemas(self, old_schema: Schema | None, new_schema: Schema) -> tuple[str, ...]:
        if old_schema is not None:
            return describe_schema_changes(old_schema, new_schema)
        changes = ["possibly changed (the schema just before was not read)"]
        first_commit = self._read_older_commit(0)
        if first_commit and first_commit.schema:
            differences = describe_schema_changes(first_commit.schema, new_schema)
            changes += [f"{difference} since version 0" for difference in differences]
        return tuple(changes)

    def _read_checksum(self, number: int) -> tuple[Schema | None, JsonView | None]:
        """Return the schema and the protocol from the checksum file that Spark writes beside a commit.

        Its number of files is remembered.
        """
        try:
            checksum = parse_log_object(self._read_file(f"{number:020}.crc") or "{}")
            schema = parse_schema(checksum.get_child("metadata"))
        except BadInput, NotServed:
            return None, None
        if self._file_counts.get(number) is None:
            self._file_counts[number] = checksum.get_int("numFiles")
        return schema or None, checksum.get_child("protocol")

    def _read_newest_commits(self) -> list[DeltaCommit]:
        numbers = range(self._find_newest_number(), -1, -1)[:MAX_VERSIONS]
        commits: list[DeltaCommit] = []
        for start in range(0, len(numbers), _PARALLEL_READS):
            batch = numbers[start : start + _PARALLEL_READS]
            for commit in map_in_threads(self._read_older_commit, batch, _PARALLEL_READS):
                if commit is None:
                    return commits
                commits.append(commit)
            if sum(commit.byte_count for commit in commits) > _MAX_LOG_BYTES:
                break
        return commits

    def _find_existing_number(self) -> int:
        checkpoint = parse_log_object(self._read_file("_last_checkpoint") or "{}")
        number = max(checkpoint.get_int("version") or 0, 0)
        self._file_counts[number] = checkpoint.get_int("numOfAddFiles")
        for offset in _START_OFFSETS:
            if self._read_commit(number + offset):
                return number + offset
        if checkpoint:
            raise NotFound(
                f"its _last_checkpoint names version {number}, which is gone: write a new checkpoint"
            )
        raise NotFound(
            "its _delta_log has no version 0 and no _last_checkpoint: check its path under `tables`, "
            "or write a checkpoint"
        )

    def _find_newest_number(self) -> int:
        """Search from the last checkpoint with steps that double, and then halve."""
        number = self._find_existing_number()
        step = 1
        while self._read_commit(number + step):
            number += step
            step *= 2
            if step > _MAX_SEARCH_STEP:
                raise NotServed("the server has a file for every version: check its url")
        while step := step // 2:
            if self._read_commit(number + step):
                number += step
        return number

    def _read_older_commit(self, number: int) -> DeltaCommit | None:
        """Return None for a damaged or oversized commit, so that the newer commits are still shown."""
        try:
            return self._read_commit(number)
        except (BadInput, NotServed) as error:
            self._limits.append(f"version {number} of {self._name} was not read: {error.message}")
            return None

    def _read_commit(self, number: int) -> DeltaCommit | None:
        raise_if_stopped()
        if number not in self._commits:
            content = self._read_file(f"{number:020}.json")
            self._commits[number] = None if content is None else parse_commit_file(number, content)
        return self._commits[number]


def describe_unread_versions(table_name: str, oldest_version: TableVersion) -> str:
    """Say where the history that was read ends."""
    time_note = f" ({format_time(oldest_version.at)})" if oldest_version.at else ""
    return f"versions of {table_name} before {oldest_version.number}{time_note} were not read"
