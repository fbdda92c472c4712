"""Defines what an investigation found. It is stored with its turn, and pages, charts and postmortems display it."""

from __future__ import annotations

import re
from datetime import datetime

from pydantic import Field

from interlock.agent.answers.charts.model import ChartMark
from interlock.core.clusters.objects import ObjectRef
from interlock.core.strict_model import StrictModel

REVISION_PROMPT = """\
If you find that this thread's fault has another cause than an earlier answer gave, or one where it gave none, answer as for an \
incident, cite systems and no chat, and end with the line `Revised: cause` (in English). That corrects the incident's record.
"""
REVISION_LINE_PATTERN = re.compile(r"(?m)^[*`]{0,2}Revised:\*{0,2} cause[*`. ]{0,4}$\n?")


class QuotedLine(StrictModel):
    """A line of a file with its indentation. `evidence` is a display id."""

    path: str
    number: int
    text: str
    evidence: str


class Finding(StrictModel):
    """The symptom, its cause, and the work that outlasts a fix. Code writes all of it from the cited evidence."""

    symptom: str = ""
    onset: datetime | None = None
    causes: tuple[str, ...] = ()
    origin: ObjectRef | None = None
    """The object in which the fault starts."""
    suspect: ChartMark | None = None
    """The change to `origin`, if only its timing points to it."""
    diagnosis_id: str = ""
    """The display id of the diagnosis that the answer reports. Another cited one explains nothing."""
    remaining_work: str = ""
    """What is left to do after `origin` was mended in the cluster only."""
    is_revision: bool = False
    """Whether its answer replaces the earlier findings of the conversation."""
    quoted_lines: dict[str, list[QuotedLine]] = Field(
        default_factory=dict, exclude_if=lambda lines: not lines
    )
    """The lines of code and of the runbook that the answer quotes, by the title of their section."""
