"""Builds the audit log from the settings, with its signing key, checkpoint stores and spool."""

from __future__ import annotations

from pathlib import Path

from interlock.core.audit.checkpoint import Checkpoint, CheckpointStore, Sealer, verify_checkpoint_signatures
from interlock.core.audit.checkpoint_stores import (
    DATABASE_STORE_NAME,
    LOG_STORE_NAME,
    DatabaseCheckpointStore,
    LogCheckpointStore,
    build_checkpoint_store,
)
from interlock.core.audit.former_log import drop_former_log_checkpoints
from interlock.core.audit.keys import load_or_create_signing_key, parse_public_key_pem
from interlock.core.audit.log import AuditLog
from interlock.core.audit.settings import AuditSettings
from interlock.core.audit.spool import Spool
from interlock.core.clock import Clock
from interlock.core.errors import InterlockError
from interlock.core.formats.text_file import read_text_file
from interlock.core.http.outbound import OutboundClient, build_bearer_header
from interlock.core.settings import Settings
from interlock.core.store import Store

KEY_FILE_NAME, CHECKPOINTS_FILE_NAME, SPOOL_FILE_NAME = "audit.key", "audit-checkpoints.jsonl", "audit.spool"


def open_audit_log(settings: Settings, store: Store, clock: Clock, state_dir: Path) -> AuditLog:
    """Open the audit log, which creates signed checkpoints as it grows.

    An unusable key or checkpoint store must not block reads. The log then continues without checkpoints, and
    `verify` and `doctor` report this. If the spool file, which buffers records while the store fails, cannot
    be allocated, the log has neither a spool nor checkpoints.
    """
    audit_settings = settings.get_section(AuditSettings)
    spool = Spool(_get_spool_path(audit_settings, state_dir))
    try:
        spool.preallocate_file()
    except OSError:
        return AuditLog(store, clock)
    return AuditLog(store, clock, sealer=LazySealer(audit_settings, clock, state_dir, store), spool=spool)


class LazySealer(Sealer):
    """A checkpoint signer that does not load its key until the first checkpoint is due.

    Most processes write too few records to reach a checkpoint.
    """

    def __init__(self, audit_settings: AuditSettings, clock: Clock, state_dir: Path, store: Store) -> None:
        super().__init__(
            None,
            build_checkpoint_stores(audit_settings, state_dir, store),
            clock,
            records_per_checkpoint=audit_settings.checkpoint_every,
        )
        self._key_path = get_signing_key_path(audit_settings, state_dir)

    def create_checkpoint(self, size: int, head_hash: str) -> Checkpoint | None:
        """Load the key if necessary and create a checkpoint.

        If the key is unusable, add the error to `problems` and return None.
        """
        try:
            self._key = self._key or load_or_create_signing_key(self._key_path)
        except (InterlockError, OSError) as error:
            self.problems.append(str(error))
            return None
        return super().create_checkpoint(size, head_hash)


def get_signing_key_path(audit_settings: AuditSettings, state_dir: Path) -> Path:
    """Return the path of the key that signs checkpoints."""
    return Path(audit_settings.signing_key) if audit_settings.signing_key else state_dir / KEY_FILE_NAME


def build_checkpoint_stores(
    audit_settings: AuditSettings, state_dir: Path, store: Store | None = None
) -> list[CheckpointStore]:
    """Build the configured checkpoint stores.

    The default is a file next to the database. It protects only against an attacker who has nothing but the
    database.
    """
    headers = build_bearer_header(audit_settings.checkpoint_token)
    http_client = OutboundClient(headers=headers, route=audit_settings)
    built_in_stores: dict[str, CheckpointStore] = {LOG_STORE_NAME: LogCheckpointStore()}
    if DATABASE_STORE_NAME in audit_settings.checkpoints:
        if store is None:
            raise InterlockError("checkpoints in the database cannot be read without it")
        built_in_stores[DATABASE_STORE_NAME] = DatabaseCheckpointStore(store)
    return [
        built_in_stores.get(url) or build_checkpoint_store(url, http_client)
        for url in audit_settings.checkpoints or (str(state_dir / CHECKPOINTS_FILE_NAME),)
    ]


def read_verified_checkpoints(
    audit_settings: AuditSettings,
    state_dir: Path,
    *,
    public_key: Path | None = None,
    store: Store | None = None,
) -> tuple[list[Checkpoint], list[str]]:
    """Read this log's checkpoints from all checkpoint stores and verify their signatures.

    The signatures are verified with the PEM file `public_key`, or else with the signing key. Return the
    checkpoints and a message for each store that could not be read.

    Raises InterlockError if a signature is invalid, or if there are checkpoints but no key to verify them
    with.
    """
    checkpoints: list[Checkpoint] = []
    problems: list[str] = []
    for checkpoint_store in build_checkpoint_stores(audit_settings, state_dir, store):
        try:
            stored_checkpoints = checkpoint_store.list_checkpoints()
        except InterlockError as error:
            problems.append(f"{checkpoint_store.name}: {error.message}")
            continue
        checkpoints += (
            drop_former_log_checkpoints(stored_checkpoints, checkpoint_store, state_dir, store)
            if store
            else stored_checkpoints
        )
    if not checkpoints:
        return [], problems
    if public_key is not None:
        return verify_checkpoint_signatures(
            checkpoints, parse_public_key_pem(read_text_file(public_key, "the public key").encode())
        ), problems
    signing_key_path = get_signing_key_path(audit_settings, state_dir)
    if not signing_key_path.exists():
        raise InterlockError(
            f"there are checkpoints, but the key {signing_key_path} is gone",
            hint="name the public key: --public-key FILE",
        )
    return verify_checkpoint_signatures(
        checkpoints, load_or_create_signing_key(signing_key_path).public_key()
    ), problems


def _get_spool_path(audit_settings: AuditSettings, state_dir: Path) -> Path:
    return Path(audit_settings.spool) if audit_settings.spool else state_dir / SPOOL_FILE_NAME
