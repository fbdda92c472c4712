"""Gives people the names that their identity provider reports. Decisions and the audit log use only ids.

Threat: many providers let people edit their own name, so somebody may pose as a colleague or as an id.

Mechanism: a name is used only if it has letters of one script and no punctuation of an id, address or markup.
If two people have names that read alike, both get their id appended. An approval's page also shows the id itself.
"""

from __future__ import annotations

import re
import unicodedata
from collections import defaultdict
from collections.abc import Iterable, Mapping

from sqlalchemy import select

from interlock.core.errors import StoreFailed
from interlock.core.identity.people import IdentityMap
from interlock.core.store import Store
from interlock.core.store.tables import signin
from interlock.core.text.invisible_chars import count_invisible_chars

MAX_NAME_LENGTH = 64
_ID_PATTERN = re.compile(r"(?<!\S)\w+:[^\s,;]*[^\s,;.:]")
_ALLOWED_PUNCTUATION = frozenset(" .,'’-")
_LOOK_ALIKE_SCRIPTS = frozenset({"LATIN", "CYRILLIC", "GREEK", "ARMENIAN", "CHEROKEE"})
_LATIN_BY_LOOK_ALIKE = str.maketrans("авекмнорстухіјѕαβεικνορτυχ01i", "abekmhopctyxljsabelknoptyxoll")


def clean_display_name(claim: object) -> str:
    """Return a name claim with normal spacing, or '' if it is not safe to show as a person's name."""
    if not isinstance(claim, str) or len(claim) > 4 * MAX_NAME_LENGTH:
        return ""
    name = " ".join(unicodedata.normalize("NFKC", claim).split())
    letters = [character for character in name if character.isalpha()]
    has_only_name_characters = all(
        character in _ALLOWED_PUNCTUATION or unicodedata.category(character)[0] in "LMN" for character in name
    )
    scripts = {unicodedata.name(letter, "").partition(" ")[0] for letter in letters}
    if not letters or len(name) > MAX_NAME_LENGTH or not has_only_name_characters:
        return ""
    return "" if count_invisible_chars(name) or len(scripts & _LOOK_ALIKE_SCRIPTS) > 1 else name


class DisplayNames:
    """The names of people by id. An id without a name is shown as it is."""

    def __init__(self, name_by_id: Mapping[str, str] | None = None) -> None:
        self._name_by_id = name_by_id or {}

    def format_name(self, principal_id: str) -> str:
        return self._name_by_id.get(principal_id, principal_id)

    def format_name_with_id(self, principal_id: str) -> str:
        """Return `Ana Lopez (oidc:7f3c)`, for places where somebody decides by who it is."""
        name = self.format_name(principal_id)
        return name if name.endswith((principal_id, f"({principal_id})")) else f"{name} ({principal_id})"

    def format_names(self, principal_ids: Iterable[str]) -> str:
        return " and ".join(dict.fromkeys(map(self.format_name, principal_ids)))

    def select_names(self, principal_ids: Iterable[str]) -> dict[str, str]:
        return {person: self._name_by_id[person] for person in principal_ids if person in self._name_by_id}

    def replace_ids(self, text: str) -> str:
        """Name the people in a text of Interlock's own. An id in brackets already follows its name."""
        return _ID_PATTERN.sub(lambda match: self.format_name(match[0]), text)


def load_display_names(
    store: Store, people: IdentityMap | None = None, *, fallback: DisplayNames | None = None
) -> DisplayNames:
    """Read the names of all who have signed in, in one query. If the database is down, `fallback` or ids count."""
    people = people or IdentityMap({})
    query = select(signin.c.principal, signin.c.name).where(signin.c.name != "").order_by(signin.c.at)
    try:
        with store.read() as connection:
            rows = connection.execute(query).all()
    except StoreFailed:
        return fallback or DisplayNames()
    # Names are cleaned again, because the chat side can write any text into these rows.
    name_by_person = {people.get_canonical_id(row.principal): clean_display_name(row.name) for row in rows}
    persons_by_reading: dict[str, list[str]] = defaultdict(list)
    for person, name in name_by_person.items():
        if name:
            persons_by_reading[_reduce_to_reading(name)].append(person)
    name_by_id = {}
    for persons in persons_by_reading.values():
        for person in persons:
            name = name_by_person[person] if len(persons) == 1 else f"{name_by_person[person]} ({person})"
            aliases = people.list_ids_of_person(person) if people.is_known_id(person) else (person,)
            name_by_id.update(dict.fromkeys(aliases, name))
    return DisplayNames(name_by_id)


def _reduce_to_reading(name: str) -> str:
    """Return a key that is equal for names which differ only in case, accents, spacing or look-alike letters."""
    decomposed = unicodedata.normalize("NFKD", name).casefold()
    return "".join(filter(str.isalnum, decomposed)).translate(_LATIN_BY_LOOK_ALIKE)
