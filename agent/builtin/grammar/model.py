"""Data types of the citation check: the cited text, the result, and the tokens, fields, records and clauses
that text is parsed into.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal

from interlock.agent.citations.quantities import Quantity

SourceKind = Literal["object", "log", "event", "table", "document", "report"]


@dataclass(frozen=True)
class CitedText:
    """The redacted text of one tool call result.

    `subject` is the object that the whole text is about, such as `Pod ns/name`.
    """

    id: str
    text: str
    kind: SourceKind
    subject: str | None = None


@dataclass(frozen=True)
class CitationResult:
    """The result of a citation check.

    If the evidence does not support the claim, `reasons` explains why to the reader of the answer.
    """

    verified: bool
    reasons: tuple[str, ...] = ()


TokenKind = Literal["word", "name", "quantity", "break", "arrow"]


@dataclass(frozen=True)
class Token:
    """One word, name, quantity, break or arrow of a text.

    `sign` is -1 if the text negates the token, and 0 if a negation may or may not apply to it.
    """

    kind: TokenKind
    text: str
    key: str
    sign: int = 1
    is_predicate: bool = False
    quantity: Quantity | None = None
    parts: tuple[tuple[str, int], ...] = ()


@dataclass(frozen=True)
class Field:
    """A value with its label, which is a path, a column name or a heading.

    A line of prose has an empty label.
    """

    text: str
    tokens: tuple[Token, ...]
    label: tuple[Token, ...] = ()
    leaf_label: tuple[Token, ...] = ()
    container: str | None = None
    is_modal: bool = False
    is_subject: bool = False


@dataclass(frozen=True)
class EvidenceRecord:
    """One line, row, object or section of evidence. A single record must contain all facts of a clause."""

    source: CitedText
    # Hashing every token would cost more time than the cached index saves.
    fields: tuple[Field, ...] = field(hash=False)
    line: int | None = None


@dataclass(frozen=True)
class Clause:
    """One statement of a claim.

    `inherited_subjects` holds names from earlier clauses that this clause refers to without repeating them.
    """

    text: str
    tokens: tuple[Token, ...]
    quotes: tuple[str, ...] = ()
    inherited_subjects: tuple[Token, ...] = ()
    is_modal: bool = False
    container: str | None = None


@dataclass(frozen=True)
class Problem:
    """A reason why a record does not support a clause.

    A contradiction outweighs the support of any other record.
    """

    kind: Literal["absent", "mismatch", "contradicted"]
    text: str
    weight: float = field(default=1.0, compare=False)
