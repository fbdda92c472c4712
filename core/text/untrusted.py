"""Wraps untrusted text in its own type, so that code that forgets to redact it fails type checking.

Threat: a log line, manifest or error message carries a secret or an instruction into a model, a chat or a
log.

Mechanism: `Untrusted` is not a `str` and cannot be converted to one. Its `repr` shows only its length.

Guarantee: only `interlock.core.redaction.Redactor` reads the private slot, so the text can only be obtained
through it.
"""

from __future__ import annotations

from typing import NewType, NoReturn, final

CleanText = NewType("CleanText", str)
"""Text that has passed through the redactor. Only the redactor creates values of this type."""


@final
class Untrusted:
    """Unredacted text from a backend, a file or a person. Only the redactor can extract it."""

    __slots__ = ("_Untrusted__text",)

    def __init__(self, text: str) -> None:
        self._Untrusted__text = text

    def __len__(self) -> int:
        return len(self._Untrusted__text)

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Untrusted):
            return NotImplemented
        return self._Untrusted__text == other._Untrusted__text

    def __hash__(self) -> int:
        return hash(("Untrusted", self._Untrusted__text))

    def __add__(self, other: Untrusted) -> Untrusted:
        if not isinstance(other, Untrusted):
            return NotImplemented
        return Untrusted(self._Untrusted__text + other._Untrusted__text)

    def __repr__(self) -> str:
        return f"Untrusted({len(self)} characters)"

    def __str__(self) -> NoReturn:
        raise TypeError(_CONVERSION_ERROR_MESSAGE)

    def __format__(self, spec: str) -> NoReturn:
        raise TypeError(_CONVERSION_ERROR_MESSAGE)

    def __reduce__(self) -> NoReturn:
        # Pickle and copyreg would expose the text and bypass every type check.
        raise TypeError(_CONVERSION_ERROR_MESSAGE)

    def __copy__(self) -> Untrusted:
        return self

    def __deepcopy__(self, memo: object) -> Untrusted:
        return self


_CONVERSION_ERROR_MESSAGE = "text from outside has no plain form: pass it through Redactor.clean first"
