"""Builds the approval card that an approver reads.

Code builds the card from the proposal, the action's arguments and the preview, and redacts it. It does not
contain the reason that the model or the requester gave for the request.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass
from functools import cache

from pydantic import JsonValue, TypeAdapter

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.model import ArgsT, Preview
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.record.card_findings import (
    format_finding,
    list_warning_sentences,
    merge_equal_findings,
    redact_findings,
)
from interlock.approvals.record.differences import CardDifference, ObjectDiff, format_difference_lines
from interlock.approvals.record.earlier_rows import add_typed_card_fields
from interlock.approvals.record.masked_diff import list_card_differences
from interlock.approvals.record.object_diffs import build_object_diffs
from interlock.approvals.sequences.arguments import ApplyArgs, SequenceArgs, parse_steps
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clock import format_stored_time, parse_time
from interlock.core.clusters.object_diff import escape_invisible_chars
from interlock.core.clusters.relations import UNREAD_RELATION, Dependant
from interlock.core.drafts.preview import ChangePreview
from interlock.core.policy.changes import ApprovalRequirements
from interlock.core.redaction import Redactor
from interlock.core.text.invisible_chars import count_invisible_chars
from interlock.core.text.wording import format_count, join_first_names, shorten_with_ellipsis

DIGEST_DISPLAY_LENGTH = 12
"""Number of digest characters that every surface shows, so that people can compare two digests by eye."""
_STORED_ONLY_KEYS = (
    "differences",
    "return_differences",
    "unread_radius_indexes",
    "is_manager_unchecked",
    "quorum_without_night",
)


@dataclass(frozen=True)
class Card:
    """The content of an approval card. `digest` is the full digest; people see only its first characters."""

    title: str
    target: str
    risk: str
    args: tuple[str, ...]
    differences: tuple[CardDifference, ...]
    radius: tuple[str, ...]
    owner: str
    warnings: tuple[str, ...]
    source: str
    requesters: tuple[str, ...]
    automated: bool
    break_glass: bool
    solo: bool
    quorum: str
    undone_by: str
    expires_at: str
    digest: str
    need: Mapping[str, JsonValue]
    preview: ChangePreview | None = None
    """The file diffs of a draft and their effects. `differences` then has the digests of the files."""
    findings: tuple[ChangeFinding, ...] = ()
    """What the change does, worst first. `warnings` repeats the harms and the final effects."""
    related: tuple[str, ...] = ()
    """Unchanged fields that use what changes, or that configure a resized workload."""
    owner_groups: tuple[str, ...] = ()
    """The groups that own the target, and are asked first. `owner` is the tool that manages it."""
    ended_namespaces: tuple[str, ...] = ()
    """The namespaces of the silences that the change ends. Their readers may read the change."""
    ends_at: str = ""
    """When the change goes back by itself, if its end is a time."""
    ends_after: str = ""
    """How long the change lasts, in words, if its end is a duration."""
    return_differences: tuple[CardDifference, ...] = ()
    """What is written at the end."""
    unread_radius_indexes: tuple[int, ...] = ()
    """The lines of `radius` that only say that a kind of object was not read."""
    is_manager_unchecked: bool = False
    """Whether `owner` only says that the cluster names no tool, and that no code was searched."""
    quorum_without_night: str = ""
    """If `quorum` offers the night rule, the rule that is left once a second requester joins."""
    objects: tuple[ObjectDiff, ...] = ()
    """What people read of an `apply`, in place of `differences`."""
    unchanged_objects: tuple[str, ...] = ()
    """The objects of an `apply` that are already as asked, and are not written."""

    @property
    def diff(self) -> tuple[str, ...]:
        return format_difference_lines(self.differences)

    @property
    def return_diff(self) -> tuple[str, ...]:
        return format_difference_lines(self.return_differences)

    @property
    def steps(self) -> tuple[str, ...]:
        """The lines of `diff` that start a step."""
        return tuple(difference.text for difference in self.differences if difference.kind == "heading")

    @property
    def unchanged_sentence(self) -> str:
        if not self.unchanged_objects:
            return ""
        count = format_count(len(self.unchanged_objects), "object")
        return f"{count} already as asked, and not written: {join_first_names(self.unchanged_objects, 5)}"

    def format_change_lines(self) -> tuple[str, ...]:
        """Return what changes, as people read it."""
        if not self.objects:
            return self.diff
        lines = (line for object_diff in self.objects for line in object_diff.format_lines())
        return (*lines, *filter(None, [self.unchanged_sentence]))

    @property
    def end_sentence(self) -> str:
        if self.ends_after:
            return f"Goes back by itself {self.ends_after} after it is made."
        if not self.ends_at:
            return ""
        return f"Goes back by itself at {parse_time(self.ends_at):%Y-%m-%d %H:%M} UTC."

    @property
    def owner_names(self) -> str:
        """The owners as one phrase, or ''."""
        return shorten_with_ellipsis(join_first_names(self.owner_groups, 5), 300)

    @property
    def other_warnings(self) -> tuple[str, ...]:
        """The warnings that repeat no finding."""
        sentences = set(list_warning_sentences(self.findings))
        return tuple(warning for warning in self.warnings if warning not in sentences)

    @property
    def short_digest(self) -> str:
        """The first characters of the digest, which people compare by eye."""
        return self.digest[:DIGEST_DISPLAY_LENGTH]

    def to_json(self) -> dict[str, JsonValue]:
        """Return the card in its documented form, which has lines in place of the differences."""
        document = self._dump_shared_fields()
        document["diff"] = list(self.diff)
        if self.steps:
            document["steps"] = list(self.steps)
        if self.return_differences:
            document["return_diff"] = list(self.return_diff)
        return document

    def to_stored_json(self) -> dict[str, JsonValue]:
        """Return the card in the form in which it is sealed and stored."""
        document = self._dump_shared_fields()
        document["differences"] = _dump_differences(self.differences)
        document["return_differences"] = _dump_differences(self.return_differences)
        document["unread_radius_indexes"] = list(self.unread_radius_indexes)
        document["is_manager_unchecked"] = self.is_manager_unchecked
        document["quorum_without_night"] = self.quorum_without_night
        return document

    def _dump_shared_fields(self) -> dict[str, JsonValue]:
        document: dict[str, JsonValue] = {
            key: list(field_value) if isinstance(field_value, tuple) else field_value
            for key, field_value in vars(self).items()
            if key not in ("preview", "findings", "objects", *_STORED_ONLY_KEYS)
        }
        document["need"] = deepcopy(dict(self.need))
        for key in (
            "related",
            "owner_groups",
            "ended_namespaces",
            "ends_at",
            "ends_after",
            "unchanged_objects",
        ):
            if not document[key]:
                del document[key]
        if self.findings:
            document["findings"] = [finding.model_dump(mode="json") for finding in self.findings]
        if self.objects:
            document["objects"] = [object_diff.model_dump(mode="json") for object_diff in self.objects]
        if self.preview:
            document["preview"] = self.preview.model_dump(mode="json")
        return document

    def render_text(self) -> str:
        """Render the card as plain text that starts with its findings."""
        flags = [
            label
            for label, applies in (
                ("BREAK GLASS", self.break_glass),
                ("ONE PERSON ALONE MAY DECIDE (approvals.solo)", self.solo),
                ("requested by automation", self.automated),
            )
            if applies
        ]
        header_lines = [f"{self.title}: {self.target}", *(f"  {flag}" for flag in flags)]
        sections = {
            "arguments": self.args,
            **_build_preview_sections(self.preview or ChangePreview()),
            "changes": self.format_change_lines(),
            "ends": (self.end_sentence, *self.return_diff) if self.end_sentence else (),
            "unchanged, but related": self.related,
            "touches": self.radius,
            # Programs read this text from `show --json`, so the released label stays.
            "kept by": (self.owner,) if self.owner else (),
            "warnings": self.other_warnings,
            "undone by": (self.undone_by,) if self.undone_by else (),
            "asked by": self.requesters,
            "owners": (self.owner_names,) if self.owner_groups else (),
            "needs": (self.quorum,),
        }
        section_lines = [
            line
            for heading, lines in sections.items()
            if lines
            for line in (f"{heading}:", *_indent_lines(lines))
        ]
        expiry_line = f"expires {parse_time(self.expires_at):%Y-%m-%d %H:%M} UTC"
        return "\n".join(
            [
                *map(format_finding, merge_equal_findings(self.findings)),
                *header_lines,
                f"risk {self.risk}, preview: {self.source}, proposal {self.short_digest}",
                *section_lines,
                expiry_line,
            ]
        )


def _dump_differences(differences: Sequence[CardDifference]) -> list[JsonValue]:
    return [difference.model_dump(mode="json", exclude_defaults=True) for difference in differences]


def build_approval_card(
    action: Action[ArgsT],
    args: ArgsT,
    preview: Preview,
    proposal: Proposal,
    requirements: ApprovalRequirements,
    redactor: Redactor,
) -> Card:
    """Build the redacted approval card for a proposal."""

    def redact_text(text: str) -> str:
        return redactor.clean_text(escape_invisible_chars(text))

    findings = redact_findings(preview.assessment.findings, redactor)
    warnings = (*list_warning_sentences(findings), *map(redact_text, preview.warnings))
    radius_lines = _describe_blast_radius(preview.radius)
    dependants = preview.radius.dependants
    unread_lines = {_describe_dependant(entry) for entry in dependants if entry.relation == UNREAD_RELATION}
    objects: tuple[ObjectDiff, ...] = ()
    unchanged_objects: tuple[str, ...] = ()
    if isinstance(args, ApplyArgs):
        objects = build_object_diffs(parse_steps(args), preview.step_previews, redactor)
        unchanged_objects = tuple(redact_text(str(name)) for name in args.unchanged)
    return Card(
        objects=objects,
        unchanged_objects=unchanged_objects,
        title=action.title,
        target=redact_text(str(preview.target)),
        risk=proposal.risk,
        args=tuple(map(redact_text, _list_argument_lines(action, args))),
        differences=list_card_differences(preview.diff, redactor, is_complete=bool(objects)),
        radius=tuple(map(redact_text, radius_lines)),
        unread_radius_indexes=tuple(index for index, line in enumerate(radius_lines) if line in unread_lines),
        is_manager_unchecked=preview.owner is None and bool(preview.ownership_caveat),
        owner=redact_text(_describe_target_manager(preview)),
        warnings=tuple(dict.fromkeys(warnings)),
        findings=findings,
        related=tuple(
            map(redact_text, preview.repository_change.related if preview.repository_change else ())
        ),
        source=preview.source,
        requesters=proposal.requesters,
        automated=proposal.automated,
        break_glass=proposal.break_glass,
        solo=proposal.solo,
        quorum=format_quorum_rule(requirements, solo=proposal.solo),
        undone_by=_describe_undo(action, args, preview),
        expires_at=format_stored_time(proposal.expires_at),
        digest=proposal.digest,
        preview=preview.repository_change,
        need={
            "quorum": requirements.quorum,
            **({"others": requirements.others} if requirements.requester_seats else {}),
            **({"alone_groups": [*requirements.alone_groups]} if requirements.alone_groups else {}),
            "groups": list(requirements.groups),
            "channels": [*sorted(requirements.channels)],
        },
    )


def _describe_undo(action: Action[ArgsT], args: ArgsT, preview: Preview) -> str:
    if not any(finding.is_final for finding in preview.assessment.findings):
        return action.describe_undo(args)
    if preview.repository_change:
        return "closing the pull request; once it is merged and applied, this cannot be undone"
    return "nothing: this cannot be undone, or only in part"


def _list_argument_lines(action: Action[ArgsT], args: ArgsT) -> list[str]:
    lines = _format_arguments(args.model_dump(mode="json", exclude=set(action.previewed_args)))
    if isinstance(args, ApplyArgs):
        return lines  # Its diffs show every field.
    for step in parse_steps(args) if isinstance(args, SequenceArgs) else ():
        step_arguments = step.args.model_dump(mode="json", exclude={"cluster", "namespace", "name"})
        lines += [f"step {step.number}, {line}" for line in _format_arguments(step_arguments)]
    return lines


def _format_arguments(arguments: Mapping[str, JsonValue]) -> list[str]:
    return [
        f"{name}: {_format_argument_value(value)}"
        for name, value in arguments.items()
        if value not in (None, "", [])
    ]


def parse_stored_card(document: Mapping[str, JsonValue]) -> Card:
    """Parse a card from its stored or its documented JSON form.

    Raises ValueError if the document is not a valid card. Anyone who can insert rows can store any content.
    """
    card = _get_card_type_adapter().validate_python(add_typed_card_fields(document))
    parse_time(card.expires_at)
    return card


@cache
def _get_card_type_adapter() -> TypeAdapter[Card]:
    # Cached because building the adapter costs ten times as much as parsing a card.
    return TypeAdapter(Card)


def format_quorum_rule(requirements: ApprovalRequirements, *, solo: bool = False) -> str:
    """Describe who must approve a change, over which channels, and how recent their login must be."""
    people = "one person" if requirements.quorum == 1 else f"{requirements.quorum} people"
    group_rule = f", with one of {' and one of '.join(requirements.groups)}" if requirements.groups else ""
    login_minutes = int(requirements.login_within.total_seconds() // 60)
    exclusion = "not one who asked for it" if requirements.quorum == 1 else "none of whom asked for it"
    if requirements.requester_seats:
        exclusion = f"of whom {requirements.requester_seats} may have asked for it"
    if requirements.alone_groups:
        exclusion += (
            f", or one of {' or '.join(requirements.alone_groups)} alone, since this is not production"
        )
    requester_rule = "the requester too" if solo else exclusion
    return (
        f"{people}{group_rule}, {requester_rule}, over {' or '.join(sorted(requirements.channels))},"
        f" signed in within {login_minutes} minutes (rule {requirements.rule})"
    )


def _format_argument_value(value: JsonValue) -> str:
    is_plain_text = isinstance(value, str) and not count_invisible_chars(value) and "\\" not in value
    return str(value) if is_plain_text else json.dumps(value, ensure_ascii=False)


def _build_preview_sections(preview: ChangePreview) -> dict[str, tuple[str, ...]]:
    effect_lines = [
        line for heading, lines in preview.group_effects() for line in (heading, *_indent_lines(lines))
    ]
    effect_lines += (f"rendered with {package.format_line()}" for package in preview.packages)
    file_lines = [
        line
        for file in preview.files
        for line in (f"{file.operation} {file.path}", *_indent_lines(tuple(file.diff.splitlines())))
    ]
    # A rendered value may have line breaks, and must not pass for another line of the card.
    return {
        "effects": tuple(" ".join(line.splitlines()) for line in effect_lines),
        "files": tuple(file_lines),
    }


def _indent_lines(lines: tuple[str, ...]) -> list[str]:
    return [f"  {line}" for line in lines]


def _describe_target_manager(preview: Preview) -> str:
    owner = preview.owner
    if owner is None:
        return preview.ownership_caveat
    revert_warning = ", which would undo a change by hand" if owner.reverts else ""
    return f"{owner.system} {owner.name}{revert_warning}: {owner.evidence}"


def _describe_blast_radius(radius: BlastRadius) -> list[str]:
    pod_names = join_first_names(radius.pods, 20)
    lines = [f"{format_count(len(radius.pods), 'pod')}: {pod_names}"] if radius.pods else []
    if radius.replicas_left is not None:
        lines.append(f"{radius.replicas_left} ready replicas left meanwhile, at worst")
    lines += [f"disruption budget {budget.name} allows {budget.allowed} now" for budget in radius.budgets]
    return [*lines, *map(_describe_dependant, radius.dependants), *radius.notes]


def _describe_dependant(dependant: Dependant) -> str:
    return f"{dependant.subject}: {dependant.relation}"
