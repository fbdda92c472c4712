"""Builds the objects and events of a case. A kind that the case does not list stays unrecorded, never empty."""

from __future__ import annotations

import re
from collections.abc import Callable
from datetime import datetime

from evals.cloudopsbench import resources, workloads
from evals.cloudopsbench.describe import Block, Object, TableRow, age, iso, when
from evals.cloudopsbench.events import Events
from evals.cloudopsbench.pods import pod
from evals.cloudopsbench.snapshot import CLUSTER_WIDE, KINDS, Printed, Snapshot

READERS: dict[str, Callable[[Printed], Object]] = {
    "pods": pod,
    "deployments": workloads.deployment,
    "replicasets": workloads.replica_set,
    "daemonsets": workloads.daemon_set,
    "services": resources.service,
    "endpoints": resources.endpoints,
    "configmaps": resources.config_map,
    "secrets": resources.secret,
    "serviceaccounts": resources.service_account,
    "resourcequota": resources.resource_quota,
    "persistentvolumeclaims": resources.claim,
    "persistentvolumes": resources.volume,
    "storageclasses": resources.storage_class,
    "nodes": resources.node,
}


def objects_and_events(snapshot: Snapshot) -> tuple[dict[str, list[Object]], list[Object]]:
    """The objects by kind, and all events. An object's own YAML wins over its description."""
    objects: dict[str, list[Object]] = {}
    events = Events()
    for kind in (kind for kind in KINDS if kind in snapshot.rows):
        names = [name for name in snapshot.rows[kind] if (kind, name) in snapshot.described]
        items = [item for name in names if (item := _object(snapshot, kind, name, objects, events))]
        if items or not snapshot.rows[kind]:
            objects[kind] = items
    events.add_listed(snapshot, objects)
    return objects, events.items


def _object(
    snapshot: Snapshot, kind: str, name: str, objects: dict[str, list[Object]], events: Events
) -> Object | None:
    text, row = snapshot.described[kind, name], snapshot.rows[kind][name]
    block = Block("", text.splitlines())
    printed_at = snapshot.pods_read if kind == "pods" else snapshot.rest_read
    metadata = _metadata(snapshot, kind, block, row, printed_at)
    head = {"apiVersion": KINDS[kind][0], "kind": KINDS[kind][1]}
    about = {**head, **{key: metadata[key] for key in ("name", "namespace", "uid")}}
    own_events = events.add_described(text, about, printed_at)
    if (kind, name) in snapshot.live and kind != "secrets":
        return snapshot.live[kind, name]
    if kind not in READERS:
        return None
    body = READERS[kind](Printed(text, block, row, metadata, own_events, snapshot, objects))
    return {**head, "metadata": metadata, **body}


def _metadata(snapshot: Snapshot, kind: str, block: Block, row: TableRow, printed_at: datetime) -> Object:
    name = block["Name"].text
    created = when(block["CreationTimestamp"].text) or iso(printed_at - age(row.get("AGE", "")))
    if started := when(block["Start Time"].text):
        created = min(created, started) if row.get("AGE", "").endswith("s") else started
    annotations = block["Annotations"].pairs(": ")
    metadata: Object = {
        "name": name,
        "namespace": None if kind in CLUSTER_WIDE else snapshot.namespace,
        "uid": snapshot.uid(KINDS[kind][1], name),
        "labels": block["Labels"].pairs() or None,
        "annotations": {key: text for key, text in annotations.items() if re.fullmatch(r"[\w./-]+", key)}
        or None,
        "creationTimestamp": created,
    }
    if "/" in block["Controlled By"].text:
        owner_kind, owner = block["Controlled By"].text.split("/")
        uid = snapshot.uid(owner_kind, owner)
        metadata["ownerReferences"] = [
            {"apiVersion": "apps/v1", "kind": owner_kind, "name": owner, "uid": uid, "controller": True}
        ]
    if block["Status"].text.startswith("Terminating"):
        metadata["deletionTimestamp"] = iso(printed_at - age(block["Status"].text.partition("lasts")[2]))
    return metadata
