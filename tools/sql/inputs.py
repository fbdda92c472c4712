"""What a query can use of the conversation in which it runs."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from interlock.core.evidence.model import Evidence


@dataclass(frozen=True)
class Attachment:
    """Text that came with a question. It is not redacted yet."""

    name: str
    text: str
    unread_reason: str = ""


@dataclass(frozen=True)
class QueryInputs:
    """A backend. `find_evidence` returns only what the asker may read."""

    attachments: Sequence[Attachment] = ()
    find_evidence: Callable[[str], Evidence | None] = lambda _id: None
    question_text: str = ""
