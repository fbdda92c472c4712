"""Opens the audit log for a command without a runtime, because auditing needs no cluster, model or index."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.audit import AuditLog, Record, Verification
from interlock.core.audit.checkpoint import Sealer
from interlock.core.audit.factory import build_checkpoint_stores, get_signing_key_path, open_audit_log
from interlock.core.audit.keys import load_or_create_signing_key
from interlock.core.audit.pseudonyms import replace_pseudonyms_with_names
from interlock.core.audit.reasons import add_reason
from interlock.core.audit.review import verify_audit_log
from interlock.core.audit.settings import AuditSettings
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, InterlockError
from interlock.core.http.outbound import OutboundClient, build_bearer_header
from interlock.core.identity import local_principal
from interlock.core.settings import Settings
from interlock.core.settings.load import resolve_state_dir
from interlock.core.store import Store, open_configured_store
from interlock.core.store.retention import Retention
from interlock.surfaces.cli.options import load_cli_settings
from interlock.surfaces.cli.state_folder import open_state
from interlock.surfaces.demo.folder import DemoFolder

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

    from interlock.core.audit.checkpoint import Checkpoint
    from interlock.core.audit.push import PushResult


class AuditSession:
    """An open audit log, with the operations that commands perform on it."""

    def __init__(self, settings: Settings, store: Store, directory: Path) -> None:
        self._directory = directory
        self.settings = settings
        self._audit_settings = settings.get_section(AuditSettings)
        self.store = store
        self.log: AuditLog = open_audit_log(settings, store, SystemClock(), directory)

    @cached_property
    def retention(self) -> Retention:
        """The retention manager, which controls how long data is stored."""
        return Retention(self.store, SystemClock())

    @cached_property
    def _names_by_pseudonym(self) -> dict[str, str]:
        return self.log.names()

    def resolve_pseudonyms(self, record: Record) -> Record:
        """Return the audit record with its pseudonyms replaced by the names that are still known."""
        return replace(record, body=replace_pseudonyms_with_names(record.body, self._names_by_pseudonym))

    def add_reason(self, record: Record) -> Record:
        """Return a decision's record with its reason, unless the person is forgotten."""
        return add_reason(self.store, record, self._names_by_pseudonym)

    def record_audit_log_read(self, operation: str, body: dict[str, JsonValue]) -> None:
        """Write to the audit log that it was read. Reading is still allowed if the store cannot be written."""
        self.log.note("audit.read", {"principal": local_principal().id, "what": operation, **body})

    def load_signing_key(self) -> Ed25519PrivateKey:
        """Return the private key that signs checkpoints, and create it if it does not exist."""

        return load_or_create_signing_key(get_signing_key_path(self._audit_settings, self._directory))

    def verify_against_checkpoints(self, public_key: Path | None) -> tuple[Verification, list[str]]:
        """Verify the audit log against its checkpoints.

        Return the result and the checkpoint locations that did not respond.
        """
        return verify_audit_log(self.log, self._audit_settings, self._directory, public_key=public_key)

    def write_signed_checkpoint(self) -> Checkpoint:
        """Sign a checkpoint of the current audit log and write it to every configured location.

        Raises InterlockError if the log is empty or a location did not accept the checkpoint.
        """

        latest_records = self.log.tail(1)
        if not latest_records:
            raise InterlockError("there are no records to seal yet")
        sealer = Sealer(
            self.load_signing_key(),
            build_checkpoint_stores(self._audit_settings, self._directory, self.store),
            SystemClock(),
        )
        checkpoint = sealer.create_checkpoint(latest_records[0].seq, latest_records[0].hash)
        if checkpoint is None or sealer.problems:
            raise InterlockError(f"not every place took the checkpoint: {'; '.join(sealer.problems)}")
        return checkpoint

    def push_records_to_siem(self) -> PushResult:
        """Send the audit records that the SIEM does not have yet.

        Raises BadInput if no SIEM is configured.
        """
        from interlock.core.audit.push import AuditPusher

        push_settings = self._audit_settings.push
        if push_settings is None:
            raise BadInput("no SIEM is configured", hint="set audit.push.url in interlock.yaml")
        headers = build_bearer_header(push_settings.token)
        return AuditPusher(
            self.log,
            self.store,
            SystemClock(),
            OutboundClient(headers=headers, route=self._audit_settings),
            push_settings,
        ).send_pending_records()


def load_configured_signing_key(config: Path | None) -> Ed25519PrivateKey:
    """Return the key that signs checkpoints, and create it if it does not exist. This needs no database."""
    audit_settings = load_cli_settings(config).get_section(AuditSettings)
    return load_or_create_signing_key(get_signing_key_path(audit_settings, resolve_state_dir(os.environ)))


@contextmanager
def open_audit_session(
    config: Path | None, *, demo: bool = False, must_exist: bool = False
) -> Iterator[AuditSession]:
    """Open the audit log that the settings specify, or that of the demo, and close its store afterwards."""
    with ExitStack() as stack:
        if demo:
            demo_folder = DemoFolder.from_environment(os.environ)
            stack.enter_context(demo_folder.use())
            settings = Settings({})
            directory = demo_folder.state_dir
        else:
            settings, directory = stack.enter_context(open_state(load_cli_settings(config)))
        store = open_configured_store(settings, directory, must_exist=must_exist)
        stack.callback(store.close)
        yield AuditSession(settings, store, directory)
