"""Defines text that carries its readers.

Threat: a model repeats what it read in a text that outlives its answer, and reaches other people.
Mechanism: the text is stored with the calls of its turn, and is no `str`.
Guarantee: `reveal` returns it only if every reader passes the check. Printing it shows nothing of it.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace

from pydantic import JsonValue

from interlock.core.identity import Principal


@dataclass(frozen=True)
class RestrictedText:
    """A text for its asker, and for those who may see the results of `call_records`."""

    _text: str = field(repr=False)
    asker_id: str
    call_records: tuple[JsonValue, ...] = field(repr=False)
    is_for_all_askers: bool = False
    """Whether it rests only on sources that everybody in `policy.access` could read when it was written."""

    def reveal(self, readers: Sequence[Principal], can_all_read: ReaderCheck) -> str | None:
        """Return the text, or None if a reader may not see it or the readers are unknown."""
        other_readers = [reader for reader in readers if reader.id != self.asker_id]
        if not readers or (other_readers and not can_all_read(other_readers, self)):
            return None
        return self._text

    def transform(self, convert: Callable[[str], str]) -> RestrictedText:
        """Return the converted text, for the same readers."""
        return replace(self, _text=convert(self._text))


ReaderCheck = Callable[[Sequence[Principal], RestrictedText], bool]
