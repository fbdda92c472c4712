"""Reads the Backstage catalog from descriptor files in the code, to find each entity's owner and how to
contact that team.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from posixpath import basename

from interlock.index.code.codebase import Codebase
from interlock.index.code.model import CodeBlock, LineRange, ParsedFile

_ANNOTATION_PREFIX = "metadata.annotations."
_DESCRIPTOR_FILE_NAMES = ("catalog-info.yaml", "catalog-info.yml")
_CONTACT_CHANNELS = {
    "slack": "Slack", "pagerduty": "PagerDuty", "opsgenie": "Opsgenie", "teams": "Teams", "oncall": "on call", "on-call": "on call",
    "chat": "chat",
}  # fmt: skip
"""Contact channels by keyword.

Backstage defines no field for them, so they are recognised by a word in an annotation's key or in a link.
"""
_SECRET_KEYWORDS = ("integration-key", "token", "webhook")


@dataclass(frozen=True)
class CatalogEntry:
    """A Backstage component, resource, API, system or team. The `owner` of a team is the team itself."""

    kind: str
    name: str
    owner: str
    contacts: tuple[str, ...]
    kubernetes_id: str
    location: LineRange

    @property
    def description(self) -> str:
        """A sentence that gives the entry's file and lines, its owner (or that it is a team) and its
        contacts.
        """
        subject = f"{self.name} is a team" if self.kind == "Group" else f"{self.name} belongs to {self.owner}"
        return f"{self.location} says that {subject}{'; ' if self.contacts else ''}{', '.join(self.contacts)}"


def list_backstage_entries(codebase: Codebase) -> list[CatalogEntry]:
    """Return the catalog entries that have a name and an owner, neither with a `{{` placeholder.

    An entry without contacts gets the contacts of the team that owns it.
    """
    entries = [entry for file in codebase.files.values() for entry in _iter_file_entries(file)]
    contacts_by_team = {team.name.casefold(): team.contacts for team in entries if team.kind == "Group"}
    return [
        replace(
            catalog_entry,
            contacts=catalog_entry.contacts or contacts_by_team.get(catalog_entry.owner.casefold(), ()),
        )
        for catalog_entry in entries
        if catalog_entry.name and catalog_entry.owner and "{{" not in catalog_entry.name + catalog_entry.owner
    ]


def list_unreadable_descriptors(codebase: Codebase) -> list[str]:
    """Return a message for each Backstage descriptor file that has an unreadable entry.

    The message gives one of two causes: indentation with a tab, or a missing `apiVersion` or `metadata.name`.
    """
    reasons = []
    for path, file in codebase.files.items():
        entries = list(_iter_file_entries(file))
        is_empty = not entries and basename(path) in _DESCRIPTOR_FILE_NAMES
        if not file.is_well_formed and (
            is_empty or any(not (catalog_entry.name and catalog_entry.owner) for catalog_entry in entries)
        ):
            reasons.append(f"{path} is unreadable: it is indented with a tab, and YAML takes only spaces")
        elif is_empty or any(not catalog_entry.name for catalog_entry in entries):
            reasons.append(
                f"{path} is unreadable: an entry needs apiVersion backstage.io/... and metadata.name"
            )
    return reasons


def _iter_file_entries(file: ParsedFile) -> Iterator[CatalogEntry]:
    for block in file.blocks:
        if block.get_attribute_text("apiVersion").startswith("backstage.io/"):
            yield _parse_catalog_entry(file.path, block)


def _parse_catalog_entry(path: str, block: CodeBlock) -> CatalogEntry:
    """Parse a Backstage entity into a catalog entry.

    The owner is written as a reference, `[kind:][namespace/]name`.
    """
    kind, name = block.get_attribute_text("kind"), block.get_attribute_text("metadata.name")
    owner = (
        name
        if kind == "Group"
        else block.get_attribute_text("spec.owner").rpartition(":")[2].rpartition("/")[2]
    )
    kubernetes_ids = (
        attribute.text for attribute in block.attributes if "backstage.io/kubernetes-id" in attribute.path
    )
    contacts = tuple(dict.fromkeys(_iter_entity_contacts(block)))
    return CatalogEntry(
        kind, name, owner, contacts, next(kubernetes_ids, ""), LineRange(path, block.start, block.end)
    )


def _iter_entity_contacts(block: CodeBlock) -> Iterator[str]:
    for attribute in block.attributes:
        if attribute.path.startswith(_ANNOTATION_PREFIX):
            label, contact = attribute.path.removeprefix(_ANNOTATION_PREFIX), attribute.text
        elif attribute.path.startswith("metadata.links[") and attribute.key == "url":
            title = block.get_attribute_text(attribute.path.removesuffix("url") + "title")
            label, contact = f"{title} {attribute.text}", f"{title} {attribute.text}".strip()
        else:
            continue
        channel = next(
            (channel_name for keyword, channel_name in _CONTACT_CHANNELS.items() if keyword in label.lower()),
            "",
        )
        if channel and contact and not any(keyword in label.lower() for keyword in _SECRET_KEYWORDS):
            yield contact if contact.lower().startswith(channel.lower()) else f"{channel} {contact}"
