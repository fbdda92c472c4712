"""Defines the team note that an answer proposes, and the words with which every surface shows it."""

from __future__ import annotations

from hashlib import sha256
from typing import Literal

from pydantic import Field

from interlock.core.strict_model import StrictModel

SEARCH_TOOL = "team_notes"
PAST_INCIDENTS_TOOL = "past_incidents"


class NoteProposal(StrictModel):
    """A change of the notes that waits for a person. `text` is redacted, and is saved exactly as it is."""

    action: Literal["save", "replace", "delete"]
    id: str
    subject: str
    text: str
    days: int
    is_fix: bool = Field(default=False, exclude_if=lambda is_fix: not is_fix)

    @property
    def digest(self) -> str:
        """The value that binds a confirmation to what the person saw."""
        return sha256(self.model_dump_json().encode()).hexdigest()[:32]

    @property
    def heading(self) -> str:
        if self.action == "delete":
            return f"Delete {self.id} about {self.subject}?"
        lead = "Proposed note" if self.action == "save" else f"New text of {self.id}"
        return f"{lead} about {self.subject}, to keep for {self.days} days:"

    @property
    def consequence(self) -> str:
        if self.action == "delete":
            return "Later answers will not use it."
        if self.is_fix:
            return "It is meant as this fault's fix. Once saved, readers of its sources or incident may see it, also outside this conversation."
        return "Once saved, everyone who may read its sources sees it, also outside this conversation."

    @property
    def button_label(self) -> str:
        return "Delete note" if self.action == "delete" else "Save note"

    @property
    def receipt(self) -> str:
        return f"Deleted {self.id}." if self.action == "delete" else f"Saved as {self.id}."

    def list_lines(self) -> list[str]:
        return [self.heading, f"  {self.text}", self.consequence]
