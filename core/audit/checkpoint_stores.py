"""Implements the checkpoint stores: an append-only file, an HTTPS endpoint, an S3 bucket, a table and the
service log.

A file on the same machine protects against an attacker who has only the database. A bucket with Object Lock,
or another team's endpoint, also protects against an attacker who controls the machine.
"""

from __future__ import annotations

import logging
import os
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import IO, TYPE_CHECKING, Protocol

from sqlalchemy import insert, select

from interlock.core.audit.checkpoint import Checkpoint, CheckpointStore, parse_checkpoint
from interlock.core.errors import BadInput, InterlockError, NotServed, Unreachable
from interlock.core.extensions.extras import format_install_command
from interlock.core.store import Store
from interlock.core.store.tables import checkpoint as table

if TYPE_CHECKING:
    from interlock.core.http.outbound import OutboundClient

DATABASE_STORE_NAME, LOG_STORE_NAME = "database", "log"


class FileCheckpointStore:
    """Stores checkpoints in a file, one JSON line each."""

    def __init__(self, path: Path) -> None:
        self.name = str(path)
        self._path = path

    def save_checkpoint(self, checkpoint: Checkpoint) -> None:
        """Append the checkpoint to the file and flush it to disk."""
        try:
            self._path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
            descriptor = os.open(self._path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
            try:
                # Write the line in a single call, so that the lines of two processes never mix.
                os.write(descriptor, checkpoint.to_json_line().encode() + b"\n")
                os.fsync(descriptor)
            finally:
                os.close(descriptor)
        except OSError as error:
            raise InterlockError(f"cannot write {self._path}: {error.strerror}") from error

    def list_checkpoints(self) -> list[Checkpoint]:
        """Return all checkpoints in the file, or an empty list if the file does not exist."""
        try:
            lines = self._path.read_text(encoding="utf-8").splitlines()
        except FileNotFoundError:
            return []
        except (OSError, UnicodeDecodeError) as error:
            raise InterlockError(f"cannot read {self._path}: {error}") from error
        return [
            parse_checkpoint(line, f"{self._path}:{line_number}")
            for line_number, line in enumerate(lines, start=1)
            if line
        ]


class HttpCheckpointStore:
    """Sends each checkpoint to a URL with POST.

    A GET of the same URL returns JSON lines, if the endpoint supports that.
    """

    def __init__(self, url: str, http_client: OutboundClient) -> None:
        self.name = url
        self._url = url
        self._http_client = http_client

    def save_checkpoint(self, checkpoint: Checkpoint) -> None:
        """Send the checkpoint to the endpoint. Any status other than 2xx is a failure."""
        self._http_client.post(self._url, checkpoint.to_json_line().encode(), content_type="application/json")

    def list_checkpoints(self) -> list[Checkpoint]:
        """Return all checkpoints that the endpoint provides."""
        body = self._http_client.get(self._url)
        lines = body.decode("utf-8", "replace").splitlines()
        return [
            parse_checkpoint(line, f"{self._url}:{line_number}")
            for line_number, line in enumerate(lines, start=1)
            if line.strip()
        ]


class S3CheckpointStore:
    """Stores each checkpoint as one object under `s3://bucket/prefix/`.

    This needs the `aws` extra. Object Lock must be configured on the bucket.
    """

    def __init__(self, url: str) -> None:
        self.name = url
        bucket, _, prefix = url.removeprefix("s3://").partition("/")
        if not bucket:
            raise BadInput(f"{url} names no bucket", hint="s3://BUCKET/PREFIX")
        self._bucket, self._prefix = bucket, prefix.strip("/")

    def save_checkpoint(self, checkpoint: Checkpoint) -> None:
        """Write the checkpoint as an object whose name sorts by the size of the chain."""
        key = "/".join(filter(None, (self._prefix, f"{checkpoint.size:012d}-{checkpoint.head[:16]}.json")))
        try:
            _create_s3_client().put_object(
                Bucket=self._bucket, Key=key, Body=checkpoint.to_json_line().encode()
            )
        except InterlockError:
            raise
        except (
            Exception
        ) as error:  # the SDK's error classes cannot be named, because it is not always installed
            raise Unreachable(f"the bucket answered: {type(error).__name__}") from error

    def list_checkpoints(self) -> list[Checkpoint]:
        """Return all checkpoints under the prefix, sorted by object name."""
        try:
            client = _create_s3_client()
            keys = sorted(_list_s3_object_keys(client, self._bucket, self._prefix))
            bodies = [client.get_object(Bucket=self._bucket, Key=key)["Body"].read().decode() for key in keys]
        except InterlockError:
            raise
        except Exception as error:
            raise Unreachable(f"the bucket answered: {type(error).__name__}") from error
        return [parse_checkpoint(body, f"{self.name}:{key}") for key, body in zip(keys, bodies, strict=True)]


class DatabaseCheckpointStore:
    """Stores checkpoints in a table that all replicas share.

    Interlock's two database roles can add rows to the table but cannot change or delete them. The table
    reveals a rewritten or truncated audit chain. The database owner can delete these rows too;
    `LogCheckpointStore` protects against that.
    """

    name = DATABASE_STORE_NAME

    def __init__(self, store: Store) -> None:
        self._store = store

    def save_checkpoint(self, checkpoint: Checkpoint) -> None:
        """Insert the checkpoint as a new row."""
        with self._store.write() as connection:
            connection.execute(insert(table).values(line=checkpoint.to_json_line()))

    def list_checkpoints(self) -> list[Checkpoint]:
        """Return all checkpoints in the table, oldest first."""
        with self._store.read() as connection:
            rows = connection.execute(select(table).order_by(table.c.id)).all()
        return [parse_checkpoint(row.line, f"row {row.id} of the table checkpoint") for row in rows]


class LogCheckpointStore:
    """Writes checkpoints to the service log.

    A log collector then moves them out of the database owner's reach.
    """

    name = LOG_STORE_NAME

    def save_checkpoint(self, checkpoint: Checkpoint) -> None:
        """Log the checkpoint, regardless of the configured log level."""
        logger = logging.getLogger("interlock.checkpoint")
        logger.setLevel(logging.INFO)
        logger.info("the record was sealed", extra={"checkpoint": asdict(checkpoint)})

    def list_checkpoints(self) -> list[Checkpoint]:
        """Return an empty list.

        These checkpoints are in the log store and must be exported to a file to be verified.
        """
        return []


def build_checkpoint_store(url: str, http_client: OutboundClient) -> CheckpointStore:
    """Build the checkpoint store for `https://...`, `s3://bucket/prefix` or a file path.

    Raises BadInput if an S3 URL names no bucket. Plain HTTP to another machine raises BadInput when the store
    is used.
    """
    if url.startswith("s3://"):
        return S3CheckpointStore(url)
    if url.startswith(("https://", "http://")):
        return HttpCheckpointStore(url, http_client)
    return FileCheckpointStore(Path(url.removeprefix("file://")))


class _S3Client(Protocol):
    """The part of boto3's S3 client that this module uses."""

    def put_object(self, *, Bucket: str, Key: str, Body: bytes) -> object: ...

    def get_object(self, *, Bucket: str, Key: str) -> Mapping[str, IO[bytes]]: ...

    def list_objects_v2(
        self, *, Bucket: str, Prefix: str, StartAfter: str
    ) -> Mapping[str, Sequence[Mapping[str, str]]]: ...


def _create_s3_client() -> _S3Client:
    try:
        import boto3
    except ImportError:
        raise NotServed("S3 needs the aws extra", hint=format_install_command("boto3")) from None
    client: _S3Client = boto3.Session().client("s3")  # threads cannot share the default session
    return client


def _list_s3_object_keys(client: _S3Client, bucket: str, prefix: str) -> list[str]:
    keys: list[str] = []
    while page := client.list_objects_v2(
        Bucket=bucket, Prefix=prefix, StartAfter=keys[-1] if keys else ""
    ).get("Contents"):
        keys += [s3_object["Key"] for s3_object in page]
    return keys
