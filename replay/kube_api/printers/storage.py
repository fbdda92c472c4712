"""Table printers for persistent volumes, volume claims, storage classes and CSI resources."""

from __future__ import annotations

from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView
from interlock.replay.kube_api.printers.cells import (
    UNSET,
    Column,
    Value,
    build_printer,
    parse_column_specs,
)

ACCESS_MODE_ABBREVIATIONS = (
    ("ReadWriteOnce", "RWO"),
    ("ReadOnlyMany", "ROX"),
    ("ReadWriteMany", "RWX"),
    ("ReadWriteOncePod", "RWOP"),
)
BETA_CLASS_ANNOTATION = "volume.beta.kubernetes.io/storage-class"
DEFAULT_CLASS_ANNOTATIONS = (
    "storageclass.kubernetes.io/is-default-class",
    "storageclass.beta.kubernetes.io/is-default-class",
)


def _format_access_modes(section: JsonView) -> str:
    access_modes = section.get_string_list("accessModes")
    return ",".join(abbreviation for mode, abbreviation in ACCESS_MODE_ABBREVIATIONS if mode in access_modes)


def _get_storage_class_name(volume: KubeObject) -> str:
    return volume.annotations.get(BETA_CLASS_ANNOTATION, volume.get_text("spec", "storageClassName"))


def _format_volume_phase(volume: KubeObject) -> str:
    is_deleted = volume.get_text("metadata", "deletionTimestamp")
    return "Terminating" if is_deleted else volume.get_text("status", "phase")


def _read_persistent_volume(volume: KubeObject) -> list[Value]:
    claim = volume.get_child("spec", "claimRef")
    return [
        volume.get_text("spec", "capacity", "storage") or "0",
        _format_access_modes(volume.get_child("spec")),
        volume.get_text("spec", "persistentVolumeReclaimPolicy"),
        _format_volume_phase(volume),
        f"{claim.get_text('namespace')}/{claim.get_text('name')}" if claim else "",
        _get_storage_class_name(volume),
        volume.get_text("status", "reason"),
        volume.get_text("spec", "volumeMode") or UNSET,
    ]


def _read_volume_claim(claim: KubeObject) -> list[Value]:
    volume = claim.get_text("spec", "volumeName")
    return [
        _format_volume_phase(claim),
        volume,
        (claim.get_text("status", "capacity", "storage") or "0") if volume else "",
        _format_access_modes(claim.get_child("status")) if volume else "",
        _get_storage_class_name(claim),
        claim.get_text("spec", "volumeMode") or UNSET,
    ]


def _format_storage_class_name(storage_class: KubeObject) -> str:
    is_default = any(storage_class.annotations.get(key) == "true" for key in DEFAULT_CLASS_ANNOTATIONS)
    return f"{storage_class.name} (default)" if is_default else storage_class.name


def _read_storage_class(storage_class: KubeObject) -> list[Value]:
    return [
        storage_class.get_text("provisioner"),
        storage_class.get_text("reclaimPolicy") or "Delete",
        storage_class.get_text("volumeBindingMode") or "Immediate",
        bool(storage_class.get_bool("allowVolumeExpansion")),
    ]


def _read_volume_attachment(attachment: KubeObject) -> list[Value]:
    return [
        attachment.get_text("spec", "attacher"),
        attachment.get_text("spec", "source", "persistentVolumeName"),
        attachment.get_text("spec", "nodeName"),
        bool(attachment.get_bool("status", "attached")),
    ]


def _read_csi_driver(driver: KubeObject) -> list[Value]:
    return [
        driver.get_bool("spec", "attachRequired") is not False,
        bool(driver.get_bool("spec", "podInfoOnMount")),
        ",".join(driver.get_string_list("spec", "volumeLifecycleModes")) or "Persistent",
    ]


_VOLUME_COLUMN_SPECS = "Capacity|Access Modes|Reclaim Policy|Status|Claim|StorageClass|Reason|Age||VolumeMode"
_ATTACHMENT_COLUMNS = parse_column_specs("Attacher|PV|Node|Attached:boolean|Age")
_ATTACHMENT_COLUMNS[1] = Column("Attacher", format="name")  # as the real server declares it

PRINTERS = {
    ("", "persistentvolumes"): build_printer(_VOLUME_COLUMN_SPECS, _read_persistent_volume),
    ("", "persistentvolumeclaims"): build_printer(
        "Status|Volume|Capacity|Access Modes|StorageClass|Age||VolumeMode", _read_volume_claim
    ),
    ("storage.k8s.io", "storageclasses"): build_printer(
        "Provisioner|ReclaimPolicy|VolumeBindingMode|AllowVolumeExpansion|Age",
        _read_storage_class,
        format_name=_format_storage_class_name,
    ),
    ("storage.k8s.io", "volumeattachments"): build_printer(_ATTACHMENT_COLUMNS, _read_volume_attachment),
    ("storage.k8s.io", "csidrivers"): build_printer(
        "AttachRequired:boolean|PodInfoOnMount:boolean|Modes|Age", _read_csi_driver
    ),
    ("storage.k8s.io", "csinodes"): build_printer(
        "Drivers:integer|Age", lambda csi_node: [len(csi_node.get_children("spec", "drivers"))]
    ),
}
