"""Rollbacks of a release with a StatefulSet of three pods: those that delete claims, and their harmless twins."""

from dataclasses import dataclass

from tests.core.assessment.objects import build_autoscaler, build_object, build_workload, patch_object

KEEP = {"annotations": {"helm.sh/resource-policy": "keep"}}
SETTINGS = build_object("ConfigMap", "settings")
_CLAIM_SPEC = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


@dataclass(frozen=True)
class RollbackCase:
    """`live_patch` is a direct edit of the StatefulSet. `neighbours` do not belong to the release."""

    current: list
    target: list
    loses_claims: bool
    live_patch: dict | None = None
    neighbours: tuple = ()


def build_database(replicas, metadata=None, **retention):
    database = build_workload(
        "StatefulSet",
        "db",
        serviceName="db",
        podManagementPolicy="Parallel",
        volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": _CLAIM_SPEC}],
        persistentVolumeClaimRetentionPolicy={"whenScaled": "Delete", **retention},
    )
    return patch_object(database, metadata=metadata or {}, spec={"replicas": replicas})


def build_scaler(count):
    return patch_object(build_autoscaler(count, count), spec={"scaleTargetRef": {"apiVersion": "apps/v1"}})


CASES = {
    "fewer-replicas": RollbackCase([build_database(3)], [build_database(1)], loses_claims=True),
    "more-replicas": RollbackCase([build_database(3)], [build_database(4)], loses_claims=False),
    "retained": RollbackCase(
        [build_database(3, whenScaled="Retain")], [build_database(0, whenScaled="Retain")], loses_claims=False
    ),
    "default-replicas": RollbackCase([build_database(3)], [build_database(None)], loses_claims=True),
    "scaled-by-hand": RollbackCase(
        [build_database(1)], [build_database(1)], loses_claims=True, live_patch={"spec": {"replicas": 3}}
    ),
    "autoscaler": RollbackCase(
        [build_database(3), build_scaler(3)], [build_database(3), build_scaler(1)], loses_claims=True
    ),
    "same-autoscaler": RollbackCase(
        [build_database(None), build_scaler(3)],
        [build_database(None), build_scaler(3)],
        loses_claims=False,
        live_patch={"spec": {"replicas": 3}},
    ),
    "back-to-autoscaler": RollbackCase(
        [build_database(3)], [build_database(None), build_scaler(2)], loses_claims=True
    ),
    "autoscaler-of-neighbour": RollbackCase(
        [build_scaler(3)], [build_scaler(1)], loses_claims=True, neighbours=(build_database(3),)
    ),
    "deleted": RollbackCase([build_database(3, whenDeleted="Delete")], [SETTINGS], loses_claims=True),
    "deleted-with-claims-kept": RollbackCase([build_database(3)], [SETTINGS], loses_claims=False),
    "kept": RollbackCase([build_database(3, KEEP, whenDeleted="Delete")], [SETTINGS], loses_claims=False),
    "no-longer-kept": RollbackCase(
        [build_database(3, KEEP, whenDeleted="Delete")],
        [SETTINGS],
        loses_claims=True,
        live_patch={"metadata": {"annotations": {"helm.sh/resource-policy": None}}},
    ),
}
