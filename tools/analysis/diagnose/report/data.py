"""The typed data of the `diagnose` tool."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field, JsonValue

from interlock.tools.analysis.changes.timeline import Focus, Timeline
from interlock.tools.analysis.diagnose.inputs.behaviour_summary import BehaviourCoverage, StoppedWork
from interlock.tools.analysis.diagnose.problem import Noise, Problem, Symptom
from interlock.tools.typed_tool import OMIT_DEFAULTS, OMIT_NONE, ToolData


class ReportClaim(ToolData):
    """A statement of the verdict, with the ids of its evidence."""

    text: str = ""
    evidence: list[str] = Field(default_factory=list)
    role: str = ""


class ReportMoment(ToolData):
    """An entry of the verdict's timeline, with the ids of its evidence."""

    at: str = ""
    text: str = ""
    evidence: list[str] = Field(default_factory=list)


class ReportVerdict(ToolData):
    """The verdict. `brief_facts` repeats the problems in the format that `stored_problems` reads."""

    category: str = ""
    state: str = ""
    summary: str = ""
    cause_chain: list[str] = Field(default_factory=list)
    timeline: list[ReportMoment] = Field(default_factory=list)
    ruled_out: list[str] = Field(default_factory=list)
    confidence: str = ""
    brief_facts: list[JsonValue] = Field(default_factory=list)


class SuggestedQueries(ToolData):
    """What to search for in runbooks and in code."""

    runbook_query: str = ""
    iac_query: str = ""


class DiagnosisReport(ToolData):
    """The data of `diagnose`. The most important problem comes first. `report` holds the lines of the text."""

    verdict: ReportVerdict = Field(default_factory=ReportVerdict)
    problems: list[Problem] = Field(default_factory=list)
    noise: list[Noise] = Field(default_factory=list)
    claims: list[ReportClaim] = Field(default_factory=list)
    findings: list[JsonValue] = Field(default_factory=list)
    also_seen: list[str] = Field(default_factory=list)
    chains: list[list[str]] = Field(default_factory=list)
    limits: list[str] = Field(default_factory=list)
    suggested: SuggestedQueries = Field(default_factory=SuggestedQueries)
    brief: str = ""
    report: list[str] = Field(default_factory=list)
    caveat: Annotated[str | None, OMIT_NONE] = None
    """The missing read or changed behaviour that speaks against an all-clear."""
    doubts_only_neighbours: Annotated[bool | None, OMIT_NONE] = None
    """Whether the subject passed its own checks, and only a dependency or a caller makes the state `unknown`."""
    harm: Annotated[Symptom | None, OMIT_NONE] = None
    """The symptom of the strongest harm that the comparison of behaviour found."""
    stopped_work: Annotated[StoppedWork | None, OMIT_NONE] = None
    coverage: Annotated[BehaviourCoverage | None, OMIT_NONE] = None
    focus: Annotated[Focus | None, OMIT_DEFAULTS, OMIT_NONE] = None
    what_changed: Annotated[Timeline | None, OMIT_DEFAULTS, OMIT_NONE] = None
