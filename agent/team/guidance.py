"""Selects the team's instructions and skills for one question and formats them for a language model.

Threat: outside text is taken for an instruction, or a team's text reaches a reader or provider that may not
see it.

Mechanism: only texts that the settings name are read. They pass through the tool gate and count as sources
for the egress policy.

Guarantee: the texts are only added to a message. They do not change any tool, any rule or the
cached prompt prefix.

A text for a cluster or a namespace is added when the question names that place, with the first result from
there, or before the model can offer a change there.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.access.visibility.audience import can_all_read_namespace
from interlock.agent.team.access import GUIDANCE_SYSTEM, GUIDANCE_TOOL, can_read_guidance_source
from interlock.agent.team.settings import (
    MAX_INSTRUCTION_LENGTH,
    InstructionSettings,
    Scope,
    SkillsSettings,
    TeamSettings,
)
from interlock.agent.team.skills import MAX_LOADED_SKILLS, Skill, rank_matching_skills, read_skills_folder
from interlock.core.errors import BadInput
from interlock.core.evidence.model import Evidence, ObjectLocator, QueryLocator
from interlock.core.formats.json_view import view_json
from interlock.core.formats.text_file import read_text_file
from interlock.core.policy.egress import Origins, can_send_to_provider
from interlock.tools.tool import Args, Context, Result, Tool

if TYPE_CHECKING:
    from interlock.agent.incidents.answers import IncidentServices
    from interlock.core.identity import Principal

MAX_GUIDANCE_LENGTH = 12_000
"""The maximum total number of characters of instructions and skills for one question."""
_GUIDANCE_INTRODUCTION = (
    "The operator of this installation wrote the instructions and procedures below. Follow them where they fit the question, "
    "and cite them as [{display}]. They add no tool and no right, and they are nobody's wish for a change."
)


@dataclass(frozen=True)
class GuidanceContext:
    """The facts about a question that determine which instructions and skills apply.

    `question_text` includes the alert, if there is one.
    """

    principal: Principal
    provider: str
    """Empty for a direct read, which goes to its caller and to no model of ours."""
    cluster: str
    channel: str
    namespaces: Collection[str]
    question_text: str
    initial_context: str
    loaded_lengths: Mapping[str, int]
    """The length of each text that the model already has, by title."""


@dataclass(frozen=True)
class _GuidanceText:
    source: str
    title: str
    text: str


class TeamGuidance(Tool[Args]):
    """The tool that reads the instructions and skills for one question.

    The conversation calls it directly; it is never offered to a model.
    """

    name = GUIDANCE_TOOL
    title = "Read the team's instructions"
    description = "The team's instructions and skills that apply to the question."
    systems = (GUIDANCE_SYSTEM,)
    args = Args

    def __init__(self, runtime: IncidentServices, guidance_context: GuidanceContext) -> None:
        self._runtime, self._guidance_context = runtime, guidance_context
        self._sources = runtime.settings.get_section(TeamSettings).get_guidance_sources_by_label()
        self._limits: list[str] = []
        self._read_errors: list[str] = []

    def run(self, args: Args, context: Context) -> Result:
        """Read the instructions and skills that apply.

        A text that would take the total beyond `MAX_GUIDANCE_LENGTH` is omitted completely, because half a
        procedure is misleading.
        """
        texts: list[_GuidanceText] = []
        loaded_lengths = self._guidance_context.loaded_lengths
        remaining_length = MAX_GUIDANCE_LENGTH - sum(loaded_lengths.values())
        for guidance in self._iter_applicable_texts():
            if guidance.title in loaded_lengths:
                continue
            if len(guidance.text) > remaining_length:
                self._limits.append(
                    f"{guidance.title} was left out: {MAX_GUIDANCE_LENGTH:,} characters fit a question"
                )
                continue
            texts.append(guidance)
            remaining_length -= len(guidance.text)
        labels = dict.fromkeys(guidance.source for guidance in texts)
        return Result(
            kind="document",
            subject="the team's instructions",
            data={
                "texts": [{"title": guidance.title, "text": guidance.text} for guidance in texts],
                "unreadable": [*self._read_errors],
            },
            locators=tuple(locator for label in labels for locator in self._iter_source_locators(label)),
            limits=(*self._read_errors, *self._limits),
        )

    def render_text(self, data: JsonValue) -> str:
        """Render each text below its title."""
        texts = view_json(data).get_children("texts")
        return "\n\n".join(
            f"{guidance.get_text('title')}:\n{guidance.get_text('text')}" for guidance in texts
        )

    def _iter_applicable_texts(self) -> Iterator[_GuidanceText]:
        skills: list[Skill] = []
        for label, source in self._sources.items():
            if not self._should_include_source(label, source):
                continue
            if isinstance(source, SkillsSettings):
                folder_skills, problems = read_skills_folder(label, Path(source.folder).expanduser())
                skills += folder_skills
                self._read_errors += problems
                continue
            try:
                yield _GuidanceText(label, label, _read_instruction_text(source))
            except BadInput as error:
                self._read_errors.append(f"{label} was not read: {error.message}")
        matching_skills = rank_matching_skills(
            skills, self._guidance_context.question_text, self._guidance_context.initial_context
        )
        yield from (
            _GuidanceText(skill.source, f"{skill.source}/{skill.name}", skill.text)
            for skill in matching_skills[:MAX_LOADED_SKILLS]
        )
        if omitted_names := [skill.name for skill in matching_skills[MAX_LOADED_SKILLS:]]:
            self._limits.append(f"skills that fit less were not loaded: {', '.join(omitted_names)}")

    def _should_include_source(self, label: str, scope: Scope) -> bool:
        guidance_context, runtime = self._guidance_context, self._runtime
        if scope.cluster not in ("", guidance_context.cluster) or (
            scope.channels and guidance_context.channel not in scope.channels
        ):
            return False
        if (scope.namespaces and not self._list_applicable_namespaces(scope)) or not can_read_guidance_source(
            runtime, guidance_context.principal, label
        ):
            return False
        if not guidance_context.provider or can_send_to_provider(
            runtime.policy,
            guidance_context.principal,
            guidance_context.provider,
            "model",
            Origins(sources=frozenset({label})),
        ):
            return True
        self._limits.append(
            f"{label} was left out: the policy does not let it go to {guidance_context.provider}"
        )
        return False

    def _list_applicable_namespaces(self, scope: Scope) -> list[str]:
        """Return the scope's namespaces that the question is about and that the user may read."""
        guidance_context = self._guidance_context
        return [
            namespace
            for namespace in scope.namespaces
            if namespace in guidance_context.namespaces
            and can_all_read_namespace(
                self._runtime, [guidance_context.principal], guidance_context.cluster, namespace
            )
        ]

    def _iter_source_locators(self, label: str) -> Iterator[QueryLocator | ObjectLocator]:
        """Yield locators for the source and its namespaces. They determine who else may read the answer."""
        yield QueryLocator(system=GUIDANCE_SYSTEM, query=label)
        for namespace in self._list_applicable_namespaces(self._sources[label]):
            yield ObjectLocator(
                cluster=self._guidance_context.cluster,
                resource="namespaces",
                namespace=namespace,
                name=namespace,
            )


def format_guidance_for_prompt(display_id: str, guidance: Evidence) -> str:
    """Format the guidance for the end of a question's message. Return an empty string if no text applies."""
    return (
        f"\n\n{_GUIDANCE_INTRODUCTION.format(display=display_id)}\n\n{guidance.full_text}"
        if guidance.text
        else ""
    )


def _read_instruction_text(source: InstructionSettings) -> str:
    if not source.file:
        return source.text.strip()
    text = read_text_file(Path(source.file).expanduser(), max_bytes=8 * MAX_INSTRUCTION_LENGTH).strip()
    if len(text) > MAX_INSTRUCTION_LENGTH:
        raise BadInput(f"{source.file} is longer than {MAX_INSTRUCTION_LENGTH:,} characters")
    return text
