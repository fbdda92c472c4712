"""Lets the database do a list's search."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from sqlalchemy import ColumnElement, and_, or_, true


def match_all_words(words: Iterable[str], *columns: ColumnElement[Any]) -> ColumnElement[bool]:
    """Return the condition that each word is in one of the text columns. SQLite ignores case only in ASCII."""
    return and_(
        true(), *(or_(*(column.icontains(word, autoescape=True) for column in columns)) for word in words)
    )
