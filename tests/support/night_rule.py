"""Signs a bundle with a night rule, and delivers the alerts that the rule needs."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from interlock.agent.incidents.intake import AlertDelivery, AlertIntake
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.intake.alerts.alert import Alert
from interlock.core.audit.keys import format_public_key_pem, load_or_create_signing_key
from interlock.core.clock import Clock
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.policy.bundle import load_policy_bundle
from interlock.core.policy.signatures import NO_PREVIOUS_DIGEST, save_bundle_signature, sign_policy_bundle
from interlock.core.store import Store
from tests.fakes.changing import bundle

ALERT_NAME = "ShopIsDown"


def sign_bundle(
    folder: Path, replaced_digest: str = NO_PREVIOUS_DIGEST, signers: tuple[str, ...] = ("ana", "ben")
) -> dict[str, str]:
    """Sign the bundle as these people, and return the value for `policy.signers`."""
    digest = load_policy_bundle(folder).digest
    public_keys = {}
    for signer in signers:
        key = load_or_create_signing_key(folder.parent / f"{signer}.key")
        save_bundle_signature(folder, sign_policy_bundle(key, signer, digest, replaced_digest))
        public_keys[signer] = format_public_key_pem(key.public_key())
    return public_keys


def write_night_bundle(folder: Path) -> dict[str, Any]:
    """Write a signed bundle that lets the group ops annotate alone, and return the `policy` settings."""
    bundle(folder, changes="  night_rule: {group: ops, actions: [annotate], max_uses: 10}\n")
    return {"bundle": str(folder), "signers": sign_bundle(folder)}


def build_alert(name: str = ALERT_NAME, *, namespace: str = "shop", cluster: str = "prod") -> Alert:
    labels = {"alertname": name, "namespace": namespace, "cluster": cluster}
    return Alert(name=name, status="firing", labels=labels, fingerprint=f"{name}/{namespace}/{cluster}")


def deliver_alert(store: Store, clock: Clock, alert: Alert, *, is_authenticated: bool = True) -> None:
    intake = AlertIntake(
        IncidentStore(store, clock),
        JobQueue(store, clock, "test"),
        AlertsSettings(),
        resolve_cluster=lambda delivered_alert: delivered_alert.labels["cluster"],
    )
    with store.write() as connection:
        intake.ingest_deliveries(connection, [AlertDelivery([alert], is_authenticated=is_authenticated)])
