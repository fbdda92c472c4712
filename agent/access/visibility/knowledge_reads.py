"""Decides who may see a result that can tell about files which it does not cite.

Counts, listings, histories, rendered values and errors do. Such a result is hidden once its source is removed
or includes less than it did.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from interlock.agent.access.source_contract.fingerprints import hash_setting
from interlock.core.evidence.provenance import CallRecord, Fingerprint
from interlock.tools.knowledge.access import MayRead
from interlock.tools.knowledge.cited_pages import WHOLE_SOURCE
from interlock.tools.knowledge.folders import KnowledgeSource

_LABEL_PREFIX = "files:"
_TOOLS_THAT_CITE_EVERY_FILE = frozenset(
    {"iac_owner", "iac_read", "iac_search", "runbook_read", "runbook_search"}
)


def fingerprint_whole_reads(call: CallRecord, sources: Sequence[KnowledgeSource]) -> dict[str, Fingerprint]:
    """Return the exclusions of each source that the call read as a whole."""
    return {_build_label(source): _hash_exclusions(source) for source in _list_wholly_read(call, sources)}


def can_see_whole_reads(call: CallRecord, sources: Sequence[KnowledgeSource], can_read: MayRead) -> bool:
    """Return whether the sources that the call read as a whole still include all that they did."""
    if call.fingerprints is None:  # the call was made under today's settings
        return True
    recorded = {
        label: digests for label, digests in call.fingerprints.items() if label.startswith(_LABEL_PREFIX)
    }
    if not recorded:
        return all(map(can_read, _list_nested_sources(call, sources)))
    readable_roots = {
        source.locate_root()
        for source in sources
        if not (source.include or source.exclude) and can_read(source)
    }
    source_by_label = {_build_label(source): source for source in sources}
    return all(
        label in source_by_label
        and not _has_new_exclusion(source_by_label[label], exclusions, readable_roots)
        for label, exclusions in recorded.items()
    )


def _has_new_exclusion(
    source: KnowledgeSource, earlier_exclusions: Fingerprint, readable_roots: set[Path]
) -> bool:
    """A folder that became a source of its own is not excluded for the readers of that source."""
    new_patterns = [
        pattern for pattern in source.exclude if hash_setting("exclude", pattern) not in earlier_exclusions
    ]
    excluded_folders = {
        source.locate_root() / pattern.removesuffix("/**").strip("/") for pattern in new_patterns
    }
    return not excluded_folders <= readable_roots


def _list_nested_sources(call: CallRecord, sources: Sequence[KnowledgeSource]) -> list[KnowledgeSource]:
    """List what may have been a part of the call's sources. Earlier releases stored no exclusions."""
    roots = [source.locate_root() for source in _list_wholly_read(call, sources)]
    return [source for source in sources if any(map(source.locate_root().is_relative_to, roots))]


def _list_wholly_read(call: CallRecord, sources: Sequence[KnowledgeSource]) -> list[KnowledgeSource]:
    if call.has_failed:
        return list(sources)
    cites_every_file = call.tool in _TOOLS_THAT_CITE_EVERY_FILE
    roots = {
        locator["root"]
        for locator in call.locators
        if "root" in locator and (not cites_every_file or locator.get("path") == WHOLE_SOURCE)
    }
    return [source for source in sources if any(map(source.was_cited_as, roots))]


def _build_label(source: KnowledgeSource) -> str:
    return _LABEL_PREFIX + hash_setting(str(source.locate_root()), sorted(source.include))


def _hash_exclusions(source: KnowledgeSource) -> Fingerprint:
    return tuple(hash_setting("exclude", pattern) for pattern in source.exclude)
