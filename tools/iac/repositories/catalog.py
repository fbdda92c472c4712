"""Finds the Backstage catalog entries that `iac_owner` reports, either for a live object or for search words."""

from __future__ import annotations

from typing import TYPE_CHECKING

from interlock.tools.knowledge.code import CodeStatement, build_code_statements_result
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.sources.kubernetes.relevance import extract_word_stems
from interlock.tools.tool import Result

if TYPE_CHECKING:
    from interlock.index.code.live_object import LiveObject
    from interlock.index.code.snapshots import CodeSnapshot

CATALOG_KIND = "catalog"
"""The `kind` that queries only the catalog."""


def find_owning_teams(code: CodeSnapshot, objects: tuple[LiveObject, ...]) -> list[CodeStatement]:
    """Return a statement for each catalog entry that the objects name in their Backstage label.

    If there are none, use the entries with the same name as an object. Entries of kind Group are ignored.
    """
    from interlock.index.code.backstage import list_backstage_entries

    entries = [
        catalog_entry
        for catalog_entry in list_backstage_entries(code.codebase)
        if catalog_entry.kind != "Group"
    ]
    ids = {live_object.labels.get("backstage.io/kubernetes-id") for live_object in objects} - {None, ""}
    names = {live_object.name for live_object in objects}
    labelled_entries = [
        catalog_entry
        for catalog_entry in entries
        if (catalog_entry.kubernetes_id or catalog_entry.name) in ids
    ]
    matching_entries = labelled_entries or [
        catalog_entry for catalog_entry in entries if catalog_entry.name in names
    ]
    return [
        CodeStatement(catalog_entry.description, "team", catalog_entry.location)
        for catalog_entry in matching_entries
    ]


def search_backstage_catalog(
    library: KnowledgeBase, code: CodeSnapshot, query: str, limits: tuple[str, ...]
) -> Result:
    """Return the entries whose name or team contains a word of `query`, best match first."""
    from interlock.index.code.backstage import list_backstage_entries, list_unreadable_descriptors

    unreadable = list_unreadable_descriptors(code.codebase)
    all_entries, query_stems = list_backstage_entries(code.codebase), _split_name_into_stems(query)
    entries = sorted(
        (
            catalog_entry
            for catalog_entry in all_entries
            if query_stems & _split_name_into_stems(f"{catalog_entry.name} {catalog_entry.owner}")
        ),
        key=lambda catalog_entry: (
            catalog_entry.name != query,
            -len(query_stems & _split_name_into_stems(catalog_entry.name)),
        ),
    )
    no_match_text = f"none of the {len(all_entries)} entries of Backstage's catalog has such a name"
    statements = [
        CodeStatement(catalog_entry.description, "team", catalog_entry.location) for catalog_entry in entries
    ]
    no_match_statement = CodeStatement(
        no_match_text if all_entries else "the code holds no catalog-info.yaml of Backstage", "none"
    )
    if not statements:
        statements = [CodeStatement(reason, "unreadable") for reason in unreadable] or [no_match_statement]
    return build_code_statements_result(
        library, code, f"who owns {query}", statements, (*limits, *unreadable)
    )


def _split_name_into_stems(name: str) -> frozenset[str]:
    return frozenset(extract_word_stems(name.replace("_", " ").replace("-", " ").replace(".", " ")))
