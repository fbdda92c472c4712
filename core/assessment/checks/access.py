"""Finds the rights that objects gain, and code that comes from a new place."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.assessment.cluster import ClusterChange, Harm, name_object
from interlock.core.assessment.documents import get_image, list_all_containers
from interlock.core.assessment.model import FindingLevel
from interlock.core.assessment.rights import Right, list_gained_rights
from interlock.core.clusters.objects import KubeObject

_HARMLESS_RIGHTS = ("the capability NET_BIND_SERVICE",)


def check_rights(change: ClusterChange) -> Iterator[Harm]:
    for ref, before, after in change.iter_versions():
        rights_by_text = {right.text: right for right in list_gained_rights(before, after)}
        for text, right in sorted(rights_by_text.items(), key=lambda entry: _rank_right(entry[1])):
            if any(other_text.endswith(f" access to {text}") for other_text in rights_by_text):
                continue  # The mount says more than its volume.
            level: FindingLevel = "note" if text in _HARMLESS_RIGHTS else "review"
            sentence = f"Gives {name_object(ref)} {text}."
            yield Harm(
                "new-access" if right.kind in ("account", "secret") else "privileged",
                ref,
                sentence,
                text,
                level,
            )


def check_images(change: ClusterChange) -> Iterator[Harm]:
    """Find images from another repository. Another tag is an ordinary release."""
    for ref, before, after in change.iter_versions():
        old_containers = list_all_containers(before)
        old_repositories = _collect_repositories(before)
        for place, container in sorted(list_all_containers(after).items()):
            image = get_image(container.spec)
            repository = _get_repository(image)
            old_image = get_image(old_containers[place].spec) if place in old_containers else ""
            if not image or repository == _get_repository(old_image):
                continue
            if old_image:
                sentence = f"Replaces the image {old_image} of {name_object(ref)} with another one, {image}."
                yield Harm("new-image", ref, sentence, repository, "review")
            elif repository not in old_repositories:
                level: FindingLevel = "note"
                if not _has_known_publisher(change, ref.namespace, repository, old_repositories):
                    level = "review"
                yield Harm(
                    "new-image", ref, f"Runs the new image {image} in {name_object(ref)}.", repository, level
                )


def _rank_right(right: Right) -> tuple[int, bool]:
    return ("host", "account", "secret", "other").index(right.kind), "privileged container" not in right.text


def _collect_repositories(declaration: KubeObject) -> set[str]:
    containers = list_all_containers(declaration).values()
    return {_get_repository(get_image(container.spec)) for container in containers} - {""}


def _get_repository(image: str) -> str:
    """Return an image's name without its tag, its digest and the default registry."""
    folder, slash, name = image.partition("@")[0].rpartition("/")
    repository = f"{folder}{slash}{name.partition(':')[0]}"
    return repository.removeprefix("index.").removeprefix("docker.io/").removeprefix("library/")


def _has_known_publisher(
    change: ClusterChange, namespace: str, repository: str, own_repositories: set[str]
) -> bool:
    """Return whether the object, or a workload of its namespace, has an image from the same folder of a registry."""
    workloads = change.before.list_workloads(namespace).values()
    known_repositories = own_repositories.union(*map(_collect_repositories, workloads))
    publishers = {known_repository.rpartition("/")[0] for known_repository in known_repositories}
    return repository.rpartition("/")[0] in publishers
