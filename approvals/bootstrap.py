"""Wires up the approval components.

Every process gets the client that requests changes. A process that takes decisions also gets the workflow and
the executor.

This is the composition root of `interlock approvals`, and the agent's runtime uses it too. It imports neither
the agent nor a language model.
"""

from __future__ import annotations

import hashlib
import logging
import threading
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.client.command_outputs import LogAccessCheck
from interlock.approvals.contract.action import VersionFinder
from interlock.approvals.contract.model import Target
from interlock.approvals.gate.own_writes import StoredOwnWrites
from interlock.approvals.gate.rules.effective_policy import PolicyReloader
from interlock.approvals.gate.rules.source_readers import RuleFinder, SourceFinder, TargetReader
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.record.changes import Change
from interlock.approvals.record.reader import ChangeReader
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.audit import AuditLog
from interlock.core.clock import Clock
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import InterlockError
from interlock.core.identity import Principal
from interlock.core.identity.links import MISSING_ADDRESS_HINT, IdentityLinks
from interlock.core.identity.people import IdentityMap
from interlock.core.identity.settings import IdentitySettings
from interlock.core.policy.access import audit_access_lists
from interlock.core.policy.restricted_text import ReaderCheck, RestrictedText
from interlock.core.policy.settings import PolicySettings
from interlock.core.policy.source_access import SourcesByRepository
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.core.store import Store

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

    from interlock.approvals.gate.connector import ConfiguredConnector, ObjectRelationsFactory
    from interlock.approvals.gate.execution.executor import Executor
    from interlock.approvals.gate.review.workflow import ApprovalWorkflow
    from interlock.approvals.pull_requests.forges.reads import ForgeRepository
    from interlock.approvals.pull_requests.repositories import SourceEditor
    from interlock.approvals.worker import Worker

SIGNING_KEY_FILENAME = "approvals.key"


@dataclass(frozen=True)
class Approvals:
    """The approval components of one process.

    `workflow`, `executor` and `worker` are None if the process may only request changes.
    """

    change_client: ChangeClient
    change_store: ChangeStore
    workflow: ApprovalWorkflow | None = None
    executor: Executor | None = None
    worker: Worker | None = None
    connector: ConfiguredConnector | None = None
    repositories: Sequence[ForgeRepository] = ()

    def execute_approved_change(self, change_id: str) -> Change:
        """Execute an approved change immediately in this process. Use this when no worker is running.

        Raises RetryLater if the approval is valid but the change may not run at this moment. Raises
        TransitionNotAllowed if the change is not approved. Raises InterlockError if this process may only
        request changes.
        """
        if self.executor is None:
            raise InterlockError("this process may not execute", hint="`interlock approvals` does")
        row, _ = self.change_store.follow_join(change_id)
        self.executor.execute_change(row.id)
        return self.change_client.get_redacted_change(change_id)

    def close(self) -> None:
        """Stop the worker and close the connections."""
        if self.worker:
            self.worker.stop()
        if self.connector:
            self.connector.close()
        for repository in self.repositories:
            repository.close()


def resolve_signing_key_path(approvals_settings: ApprovalsSettings, state_dir: Path) -> Path:
    """Return the path of the key that signs decisions."""
    return Path(approvals_settings.key) if approvals_settings.key else state_dir / SIGNING_KEY_FILENAME


def _derive_demo_key(stored_key: Ed25519PrivateKey) -> Ed25519PrivateKey:
    """Derive the key of the demo, in which anybody can play the approver.

    Threat: the demo's database, key file and settings are copied to an installation with a real cluster.
    Guarantee: that installation loads another key from the same file, so it rejects every demo signature.
    """
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

    seed = hashlib.sha256(b"interlock-demo-v1\n" + stored_key.private_bytes_raw()).digest()
    return Ed25519PrivateKey.from_private_bytes(seed)


def open_approval_services(
    settings: Settings,
    *,
    store: Store,
    audit: AuditLog,
    clock: Clock,
    redactor: Redactor,
    relations_factory: ObjectRelationsFactory,
    environment: Mapping[str, str],
    state_dir: Path,
    recordings: Mapping[str, Callable[[], ClusterReads]] | None = None,
    can_decide: bool,
    is_demo: bool = False,
    searches_code: bool = True,
    editor: SourceEditor | None = None,
    open_history: Callable[[Principal], VersionFinder] | None = None,
    find_sources: SourceFinder = lambda _: (),
    map_restricted_repositories: Callable[[], SourcesByRepository] = dict,
    read_target: TargetReader = lambda *_: None,
    find_current_rule: RuleFinder = lambda rule: rule,
    can_all_read: ReaderCheck | None = None,
    can_read_logs: LogAccessCheck = lambda *_: False,
) -> Approvals:
    """Create the approval components for this process.

    If `can_decide` is true, the process previews, decides and executes changes. Otherwise it may only request
    them.

    `store` holds the changes, and `audit` is the audit log. `clock` must be the machine's clock, even during
    a replay. `redactor` cleans the text that people see. `environment` supplies credentials. `state_dir`
    holds the signing key if the settings name none. `recordings` maps cluster names to replays. With `is_demo`,
    decisions are signed with a key that only the demo accepts.

    `relations_factory` tells actions which objects depend on each other. `searches_code` says whether it also
    looks in the configured code; if not, the card (the summary that approvers review) says so.
    `editor` finds the file edit for a pull request.
    `open_history` gives the recorded versions that a principal may read.
    `find_sources` gives the sources that guard a draft's repository.
    `map_restricted_repositories` gives those that guard the lines on the card of another pull request.
    `read_target` reads the target of a declared request, and `find_current_rule` gives its source's rule.
    `can_all_read` decides who sees a reason that comes from a turn. It needs the sources.
    `can_read_logs` asks a cluster that impersonates its readers whether one may read a pod's logs.

    Raises BadInput if a key or a setting cannot be used.
    """
    approvals_settings = settings.get_section(ApprovalsSettings)
    identity_map = IdentityMap(settings.get_section(IdentitySettings).people)
    policy_reloader = PolicyReloader(
        settings,
        store,
        audit,
        clock,
        identity_map,
        solo=approvals_settings.solo,
        find_current_rule=find_current_rule,
    )
    change_store = ChangeStore(store, audit, clock, has_outdated_settings=settings.has_edited_source)

    def is_for_all_readers(_readers: Sequence[Principal], text: RestrictedText) -> bool:
        return text.is_for_all_askers and not settings.get_section(PolicySettings).can_distinguish_readers

    def has_log_access(reader: Principal, pod: Target, container: str) -> bool:
        cluster_settings = settings.get_section(ClustersSettings).named.get(pod.cluster)
        return not (cluster_settings and cluster_settings.impersonate) or can_read_logs(
            reader, pod, container
        )

    can_all_read = can_all_read or is_for_all_readers
    if not can_decide:
        return Approvals(
            ChangeClient(
                change_store,
                policy_reloader,
                redactor,
                url=approvals_settings.url,
                open_history=open_history,
                find_sources=find_sources,
                map_restricted_repositories=map_restricted_repositories,
                read_target=read_target,
                can_all_read=can_all_read,
                has_log_access=has_log_access,
            ),
            change_store,
        )
    # Import only here, so that a process that may only request changes never loads the code that decides and
    # writes.
    from interlock.approvals.gate.connector import ConfiguredConnector
    from interlock.approvals.gate.decisions import Signer
    from interlock.approvals.gate.execution.executor import Credentials, Executor
    from interlock.approvals.gate.review.workflow import ApprovalWorkflow
    from interlock.approvals.pull_requests.forges.endpoints import build_forge_write_endpoint
    from interlock.approvals.pull_requests.forges.reads import create_repository_readers
    from interlock.approvals.pull_requests.forges.write_endpoint import ForgeEndpoint
    from interlock.approvals.pull_requests.repositories import Forges
    from interlock.approvals.worker import Worker
    from interlock.core.audit.keys import load_or_create_signing_key
    from interlock.core.process.confined_python import is_visible_in_sandbox

    policy_settings = settings.get_section(PolicySettings)
    audit_access_lists(policy_settings.access, audit, "approvals", policy_settings.changes)
    if policy_settings.access.approve and not approvals_settings.solo:
        for problem in IdentityLinks(store, clock, identity_map).describe_missing_addresses():
            logging.getLogger(__name__).warning("%s: %s", problem, MISSING_ADDRESS_HINT)
    key_path = resolve_signing_key_path(approvals_settings, state_dir)
    for path in (key_path, state_dir):
        if is_visible_in_sandbox(path):
            logging.getLogger(__name__).warning(
                "sandboxes show the folder of %s: move it away from programs", path
            )
    signing_key = load_or_create_signing_key(key_path)
    signer = Signer(_derive_demo_key(signing_key) if is_demo else signing_key)
    repositories = create_repository_readers(approvals_settings.forges, environment)

    def resolve_forge_write_endpoint(forge_name: str) -> ForgeEndpoint:
        return build_forge_write_endpoint(approvals_settings.forges[forge_name], environment)

    connector = ConfiguredConnector(
        approvals_settings,
        settings.get_section(ClustersSettings),
        environment,
        clock,
        relations_factory,
        dict(recordings or {}),
        searches_code,
        Forges(repositories, redactor.clean_text, editor),
        StoredOwnWrites(change_store),
    )
    stop_event, wake_event = threading.Event(), threading.Event()
    workflow = ApprovalWorkflow(
        change_store,
        ChangeReader(change_store, redactor, can_all_read),
        policy_reloader,
        connector,
        signer,
        redactor,
        on_approved=wake_event.set,
    )
    change_client = ChangeClient(
        change_store,
        policy_reloader,
        redactor,
        url=approvals_settings.url,
        preview=workflow.create_proposal,
        open_history=open_history,
        find_sources=find_sources,
        map_restricted_repositories=map_restricted_repositories,
        read_target=read_target,
        can_all_read=can_all_read,
        has_log_access=has_log_access,
    )
    executor = Executor(
        change_store,
        policy_reloader,
        connector,
        signer,
        lambda cluster: Credentials(
            connector.build_write_endpoint(cluster),
            connector.build_alertmanager_endpoint(),
            edits=approvals_settings.edits.select_cluster(cluster),
        ),
        redactor,
        verify_within=timedelta(seconds=approvals_settings.verify_seconds),
        stable_for=timedelta(seconds=approvals_settings.stable_seconds),
        stop=stop_event,
        forge_credentials=lambda cluster: Credentials(
            connector.build_read_endpoint(cluster), forges=resolve_forge_write_endpoint
        ),
    )
    worker = Worker(
        change_store,
        workflow,
        executor,
        poll_seconds=approvals_settings.poll_seconds,
        stop_event=stop_event,
        wake_event=wake_event,
    )
    return Approvals(change_client, change_store, workflow, executor, worker, connector, repositories)
