"""Says in a few words where a piece of evidence comes from, in the same way on every surface."""

from __future__ import annotations

from posixpath import join

from interlock.agent.answers.answer import Shown
from interlock.core.evidence.model import FileLocator, Locator, ObjectLocator


def describe_evidence_source(evidence: Shown) -> str:
    """Describe the source of the evidence, such as a pod log, a file or a Kubernetes object."""
    if pod := evidence.args.get("pod"):
        return f"log of {pod}"
    if not evidence.locators:
        return "dry run of the fix" if evidence.tool == "offer_fix" else evidence.tool.replace("_", " ")
    first_locator, *other_locators = evidence.locators
    return _describe_locator(first_locator) + (f" and {len(other_locators)} more" if other_locators else "")


def _describe_locator(locator: Locator) -> str:
    if isinstance(locator, FileLocator):
        if locator.path == ".":  # a search that covered this source
            return locator.repository
        return f"{join(locator.repository, locator.path)}:{locator.start_line}"
    if isinstance(locator, ObjectLocator):
        namespace_suffix = f" in {locator.namespace}" if locator.namespace else ""
        return f"{_singularize_resource_name(locator.resource.partition('.')[0])} {locator.name}{namespace_suffix}"
    return str(locator)


def _singularize_resource_name(resource: str) -> str:
    """Return the singular of a resource name, such as `deployment` for `deployments`.

    `endpoints` stays unchanged because it names one object.
    """
    for plural_ending, singular_ending in (
        ("endpoints", "endpoints"),
        ("ies", "y"),
        ("sses", "ss"),
        ("s", ""),
    ):
        if resource.endswith(plural_ending):
            return resource.removesuffix(plural_ending) + singular_ending
    return resource
