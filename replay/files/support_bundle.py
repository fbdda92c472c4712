"""A support bundle of Replicated's Troubleshoot, found and mapped onto the same index as a dump.

Objects: `cluster-resources/RESOURCE.json`, `cluster-resources/RESOURCE/NS.json` and
`cluster-resources/custom-resources/RESOURCE.GROUP[/NS].json|yaml`; each file a list, or a bare array of objects.
Logs: `cluster-resources/pods/logs/NS/POD/CONTAINER.log` and `CONTAINER-previous.log`. What other collectors wrote is not
read; their links into `cluster-resources` are never followed.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from interlock.replay.files.must_gather import SUFFIXES, Found, entries_of
from interlock.replay.files.paths import inside
from interlock.replay.kube_api.kinds import BUILT_IN

RESOURCES = "cluster-resources"
_CUSTOM = "custom-resources"
_PLURALS = {
    "pvs": "persistentvolumes",
    "pvcs": "persistentvolumeclaims",
    "ingress": "ingresses",
    "network-policy": "networkpolicies",
    "resource-quota": "resourcequotas",
}


def tree_in(folder: Path) -> Path | None:
    """The bundle: `folder` itself, or the only bundle in it, as unpacking leaves it."""
    if not folder.is_dir():
        return None
    if _is_bundle(folder):
        return folder
    bundles = [child.parent for child in folder.glob(f"*/{RESOURCES}") if _is_bundle(child.parent)]
    return inside(folder, bundles[0].name) if len(bundles) == 1 else None


def _is_bundle(folder: Path) -> bool:
    resources = folder / RESOURCES
    return (resources / "pods").is_dir() or (resources / "namespaces.json").is_file()


def is_part(path: Path) -> bool:
    """Whether a file of objects lies in a bundle."""
    return RESOURCES in path.parts[-4:-1]


def scan(tree: Path) -> Iterator[Found]:
    """Every file of objects."""
    resources = inside(tree, RESOURCES)
    for entry in entries_of(resources):
        name = entry.name if entry.is_dir() else Path(entry.name).stem
        plural = _PLURALS.get(name, name.replace("-", ""))
        if key := min((key for key in BUILT_IN if key[1] == plural), default=None):
            yield from _files(key, Path(entry.path))
    for entry in entries_of(resources / _CUSTOM):
        plural, _, group = (entry.name if entry.is_dir() else Path(entry.name).stem).partition(".")
        if group:
            yield from _files((group, plural), Path(entry.path))


def _files(key: tuple[str, str], path: Path) -> Iterator[Found]:
    """The file of a cluster-scoped resource, or one file a namespace. Newer bundles hold JSON and YAML of the same."""
    paths = [Path(entry.path) for entry in entries_of(path) if entry.is_file()] if path.is_dir() else [path]
    for file in paths:
        copy = file.suffix != ".json" and file.with_suffix(".json").exists()
        if file.suffix in SUFFIXES and not copy:
            yield key, file.stem if path.is_dir() else "", file


def find_log(tree: Path, namespace: str, pod: str, container: str, *, previous: bool) -> Path | None:
    """The file of a container's log; names are plain ones."""
    name = f"{container}-previous.log" if previous else f"{container}.log"
    file = inside(tree, f"{RESOURCES}/pods/logs/{namespace}/{pod}/{name}")
    return file if file.is_file() else None
