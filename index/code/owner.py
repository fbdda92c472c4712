"""Finds and ranks the code that may own a live cluster object, that is, the code that created it.

Code becomes a candidate only if there is evidence for it. The evidence is the object's metadata (labels and
annotations of Helm, Argo CD and Flux, and its owners) and its name in manifests, charts and Terraform. A name
scores higher the more certainly it is this object's name, so a literal outranks a variable's default. Only
the code and the object's metadata are read. Terraform state is never read.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from interlock.core.clusters.gitops import ARGO_TRACKING_KEYS, FLUX_NAME_LABELS
from interlock.index.code import owner_helm, owner_terraform
from interlock.index.code.codebase import Codebase
from interlock.index.code.live_object import LiveObject, OwnerCandidate
from interlock.index.code.model import CodeBlock, ParsedFile
from interlock.index.code.name_matching import find_low_priority_folder

MIN_CANDIDATE_SCORE = 55
MIN_SCORE_LEAD = 4
LOW_PRIORITY_PENALTY = 6
MAX_CANDIDATES = 6
_INSTANCE_LABEL = "app.kubernetes.io/instance"


@dataclass(frozen=True, slots=True)
class OwnerRanking:
    """The code locations that may own a live object, best first.

    `has_clear_winner` is true if the best candidate is the only one, leads the second by at least
    `MIN_SCORE_LEAD`, or is another file in the same folder tree as the second.
    """

    candidates: tuple[OwnerCandidate, ...]
    has_clear_winner: bool


def find_owning_code(
    codebase: Codebase, live_object: LiveObject, owner_chain: Iterable[LiveObject] = ()
) -> OwnerRanking:
    """Return the ranked candidates for the code that owns a live object.

    `owner_chain` holds the objects that own it in the cluster, nearest first.
    """
    candidates = list(_iter_owner_candidates(codebase, live_object))
    for distance, owner in enumerate(owner_chain, start=1):
        reason = f"{live_object.title} is owned by {owner.title}"
        candidates += [
            replace(candidate, score=candidate.score - distance, reasons=(reason, *candidate.reasons))
            for candidate in _iter_owner_candidates(codebase, owner)
        ]
    return rank_owner_candidates(candidates)


def rank_owner_candidates(candidates: Iterable[OwnerCandidate]) -> OwnerRanking:
    """Merge and rank the candidates, and drop the weak ones."""
    adjusted_candidates = [
        _apply_low_priority_penalty(candidate) for candidate in _merge_candidates_by_location(candidates)
    ]
    ranked_candidates = sorted(
        (candidate for candidate in adjusted_candidates if candidate.score >= MIN_CANDIDATE_SCORE),
        key=lambda candidate: (-candidate.score, candidate.location.path, candidate.location.start),
    )
    return OwnerRanking(tuple(ranked_candidates[:MAX_CANDIDATES]), _has_clear_winner(ranked_candidates))


def _iter_owner_candidates(codebase: Codebase, live_object: LiveObject) -> Iterator[OwnerCandidate]:
    name_affixes = tuple(_iter_kustomize_name_affixes(codebase.files.values()))
    for parsed_file in codebase.files.values():
        for block in parsed_file.blocks:
            if block.kind == "object":
                yield from _iter_manifest_owner_candidates(parsed_file, block, live_object, name_affixes)
                yield from _iter_gitops_owner_candidates(parsed_file, block, live_object)
    yield from owner_helm.iter_helm_owner_candidates(codebase, live_object)
    yield from owner_terraform.iter_terraform_owner_candidates(codebase, live_object)


def _iter_manifest_owner_candidates(
    parsed_file: ParsedFile, block: CodeBlock, live_object: LiveObject, affixes: tuple[tuple[str, str], ...]
) -> Iterator[OwnerCandidate]:
    if block.get_attribute_text("kind").lower() != live_object.kind.lower() or not (
        name := block.get_attribute_text("metadata.name")
    ):
        return
    namespace = block.get_attribute_text("metadata.namespace")
    if namespace and live_object.namespace and "{" not in namespace and namespace != live_object.namespace:
        return
    location = parsed_file.locate_block(block)
    namespace_bonus = 8 if namespace and namespace == live_object.namespace else 4
    if name == live_object.name:
        reason = f"metadata.name is {name}" + (
            f" and its namespace {namespace}" if namespace_bonus == 8 and live_object.namespace else ""
        )
        yield OwnerCandidate(location, block.name, 90 + namespace_bonus, (reason,))
    else:
        for prefix, suffix in affixes:
            if f"{prefix}{name}{suffix}" == live_object.name:
                yield OwnerCandidate(
                    location,
                    block.name,
                    72 + namespace_bonus,
                    (f"a kustomization makes {live_object.name} of {name}",),
                )


def _iter_kustomize_name_affixes(files: Iterable[ParsedFile]) -> Iterator[tuple[str, str]]:
    for parsed_file in files:
        for block in parsed_file.blocks:
            if block.kind == "kustomization":
                prefix_and_suffix = (
                    block.get_attribute_text("namePrefix"),
                    block.get_attribute_text("nameSuffix"),
                )
                if any(prefix_and_suffix):
                    yield prefix_and_suffix


def _iter_gitops_owner_candidates(
    parsed_file: ParsedFile, block: CodeBlock, live_object: LiveObject
) -> Iterator[OwnerCandidate]:
    """Yield the block as a candidate if it is the Flux or Argo CD object that applied the live object.

    The live object's labels and annotations decide. One candidate is yielded per matching label or
    annotation.
    """
    name, kind = block.get_attribute_text("metadata.name"), block.get_attribute_text("kind")
    location = parsed_file.locate_block(block)
    for label in FLUX_NAME_LABELS if kind in ("Kustomization", "HelmRelease") else ():
        expected_kind = "HelmRelease" if label.startswith("helm") else "Kustomization"
        if kind == expected_kind and live_object.labels.get(label) == name:
            yield OwnerCandidate(
                location, block.name, 86, (f"label {label} is {name}", *_describe_gitops_sources(block))
            )
    if kind == "Application" and name:
        for key in ARGO_TRACKING_KEYS:
            application_name = _get_annotation_or_label(live_object, key).partition(":")[0].rpartition("_")[2]
            if application_name == name:
                yield OwnerCandidate(
                    location, block.name, 86, (f"{key} names {name}", *_describe_gitops_sources(block))
                )
        if live_object.labels.get(_INSTANCE_LABEL) == name and "Helm" not in live_object.labels.get(
            "app.kubernetes.io/managed-by", ""
        ):
            yield OwnerCandidate(
                location,
                block.name,
                76,
                (f"label {_INSTANCE_LABEL} is {name}", *_describe_gitops_sources(block)),
            )


def _get_annotation_or_label(live_object: LiveObject, key: str) -> str:
    return live_object.annotations.get(key) or live_object.labels.get(key, "")


def _describe_gitops_sources(block: CodeBlock) -> Iterator[str]:
    for key in ("spec.path", "spec.source.path", "spec.chart.spec.chart", "spec.source.chart"):
        if text := block.get_attribute_text(key):
            yield f"it deploys {text}"


def _merge_candidates_by_location(candidates: Iterable[OwnerCandidate]) -> list[OwnerCandidate]:
    """Merge the candidates at each location into one that has the highest score and all the reasons."""
    candidates_by_location: dict[tuple[str, int], OwnerCandidate] = {}
    for candidate in sorted(candidates, key=lambda candidate: -candidate.score):
        key = candidate.location.path, candidate.location.start
        best_candidate = candidates_by_location.get(key)
        reasons = dict.fromkeys(
            [*best_candidate.reasons, *candidate.reasons] if best_candidate else candidate.reasons
        )
        candidates_by_location[key] = replace(best_candidate or candidate, reasons=tuple(reasons))
    return list(candidates_by_location.values())


def _apply_low_priority_penalty(candidate: OwnerCandidate) -> OwnerCandidate:
    folder = find_low_priority_folder(candidate.location.path)
    if not folder:
        return candidate
    return replace(
        candidate,
        score=candidate.score - LOW_PRIORITY_PENALTY,
        reasons=(*candidate.reasons, f"it is under {folder}/"),
    )


def _has_clear_winner(ranked_candidates: list[OwnerCandidate]) -> bool:
    if len(ranked_candidates) < 2:
        return bool(ranked_candidates)
    best, second = ranked_candidates[0], ranked_candidates[1]
    return best.score - second.score >= MIN_SCORE_LEAD or _is_in_same_folder_tree(
        best.location.path, second.location.path
    )


def _is_in_same_folder_tree(path: str, other_path: str) -> bool:
    """Return whether two different files share a folder, or the folder of one contains the other.

    Such files count as one piece of code, like a chart and the module that holds it. Return False if either
    file is in the root folder.
    """
    shorter_folder, longer_folder = sorted((path.rpartition("/")[0], other_path.rpartition("/")[0]), key=len)
    return (
        bool(shorter_folder) and path != other_path and (longer_folder + "/").startswith(shorter_folder + "/")
    )
