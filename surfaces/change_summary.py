"""Words a change for the people who decide: what it does, who asks for it, and why.

The findings and the differences come from the sealed card. Names, notes and the reason are users' text, which a
surface must escape.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import count, groupby
from typing import TYPE_CHECKING

from interlock.approvals.clusters.actions.end_change import END_ACTION, KEEP_ACTION
from interlock.approvals.clusters.edits.arguments import get_kind_name
from interlock.approvals.contract.command_writes import EXEC_ACTION
from interlock.approvals.record.card import Card
from interlock.approvals.record.card_findings import format_finding, merge_equal_findings
from interlock.approvals.record.changes import HIDDEN_REASON_NOTICE, Change
from interlock.approvals.record.request_phrases import describe_applied_objects
from interlock.approvals.record.titles import describe_place, format_title, quote_earlier_request
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.approvals.tasks.rollback_phrase import describe_release_rollback
from interlock.core.assessment.model import ChangeFinding
from interlock.core.formats.json_view import JsonView
from interlock.core.identity.display_names import DisplayNames
from interlock.core.text.excerpts import shorten_middle
from interlock.core.text.wording import (
    format_count,
    format_name_list,
    join_first_names,
    shorten_with_ellipsis,
)
from interlock.surfaces.change_differences import Difference, drop_repeated_names, word_card_differences
from interlock.surfaces.change_listing import (
    format_rendered_difference,
    is_routine_key,
    list_effect_differences,
)

if TYPE_CHECKING:
    from interlock.agent.team.notes.model import Note

_MAX_QUOTED_VALUES = 2
_MAX_NOTES = 3
_MAX_LEAD_LENGTH = 1_000
_MAX_SENTENCE_LENGTH = 2_500
_MAX_STEP_VALUES_LENGTH = 220
_MAX_LINE_LENGTH = 300
_MAX_FINDINGS = 6
_MAX_WARNINGS = 8
_ACTIONS_THAT_SET_VALUES = frozenset(
    (
        *("annotate", "label", "hpa-limits", "patch-object", "pull-request", "pull-request-undo"),
        *("restore-version", "rollout-undo", "scale", "set-image", "set-resources"),
    )
)
"""A headline quotes the first differences of these. The phrase of any other action says more than its diff."""
_PHRASE_BY_ACTION: Mapping[str, str] = {
    "argocd-sync": "sync {}",
    "cordon": "cordon {}",
    "uncordon": "uncordon {}",
    "drain": "drain {}",
    "create-object": "create {kind} {}",
    "delete-object": "delete {kind} {}",
    "patch-object": "edit {kind} {}",
    "cronjob-run": "run the CronJob {} now",
    "rerun-job": "run the Job {} again",
    "cronjob-suspend": "suspend {}",
    "cronjob-resume": "resume {}",
    "delete-job": "delete the Job{s} {}",
    "delete-pod": "delete the pod{s} {}",
    "evict-pod": "evict the pod{s} {}",
    "gitops-pause": "pause the sync of {}",
    "gitops-resume": "resume the sync of {}",
    "flux-reconcile": "reconcile {}",
    "hpa-limits": "set the replica limits of {}",
    "label": "label {}",
    "annotate": "annotate {}",
    "pull-request": "open a pull request for {}",
    "pull-request-draft": "open a pull request in {}",
    "pull-request-undo": "undo a pull request for {}",
    "restart-statefulset-pod": "restart one pod of {}",
    "restore-version": "restore an earlier version of {}",
    "rollout-pause": "pause the rollout of {}",
    "rollout-resume": "resume the rollout of {}",
    "rollout-restart": "restart {}",
    "rollout-undo": "roll back {}",
    "run-task": "run the task {}",
    "scale": "scale {}",
    "set-image": "set the image of {}",
    "set-resources": "set the resources of {}",
    "silence": "silence alerts",
    "silence-expire": "end a silence",
}
"""Other actions are worded by the title on their card."""


@dataclass(frozen=True)
class RequestSummary:
    """The parts of a request that an approver reads first. `differences` is empty until there is a preview."""

    requester: str
    action: str
    """A verb phrase, such as `roll back feature-store`."""
    target: str
    reason: str
    differences: tuple[Difference, ...]
    detail: str = ""
    """The values that complete the action, such as `replicas 3 → 1`."""
    findings: tuple[ChangeFinding, ...] = ()
    prefix: str = ""
    """What comes before the sentence of an undo."""

    @property
    def sentence(self) -> str:
        return f"{self.prefix}{self.requester} asks to {self.action}"

    @property
    def request_line(self) -> str:
        return f"{self.sentence}: {self.detail}" if self.detail else self.sentence

    @property
    def lead(self) -> str:
        """The worst finding, or '' if there is none."""
        return format_finding(self.findings[0]) if self.findings else ""

    @property
    def headline(self) -> str:
        """The change in one line. It starts with the worst finding, and counts the other harms."""
        if not self.findings:
            return self.request_line
        harm_count = sum(finding.is_harm for finding in self.findings[1:])
        other_harms = f" {format_count(harm_count, 'more warning')}." if harm_count else ""
        return f"{self.lead}{other_harms} {self.sentence}"


def summarize_request(change: Change, names: DisplayNames) -> RequestSummary:
    """Summarize a change. The first requester is the one who asked; the others contributed to the conversation."""
    requesters = change.card.requesters if change.card else change.requesters
    requester_id = change.requesters[0] if change.requesters else ""
    if requester_id not in requesters:
        requester_id = next(iter(requesters), "Somebody")
    differences = _list_differences(change.card) if change.card else ()
    return RequestSummary(
        requester=names.format_name(requester_id),
        action=describe_requested_action(change),
        target=change.card.target if change.card else change.target,
        reason=change.reason,
        differences=differences,
        detail=_describe_details(change),
        findings=merge_equal_findings(change.card.findings) if change.card else (),
        prefix=f"Undo of {change.undoes}: " if change.undoes else "",
    )


def _list_differences(card: Card) -> tuple[Difference, ...]:
    if card.preview is None:
        return tuple(drop_repeated_names(word_card_differences(card)))
    files = (Difference.from_text(f"{file.operation} {file.path}") for file in card.preview.files)
    return (*list_effect_differences(card.preview), *files)


def _describe_details(change: Change) -> str:
    card = change.card
    if card is None:
        return ""
    if change.action in ("silence", "silence-expire"):
        return _describe_silence(card, is_ending=change.action == "silence-expire")
    return _describe_effects(card) or _describe_values(
        change.action, JsonView(change.args), _list_differences(card)
    )


def _describe_effects(card: Card) -> str:
    effects = card.preview.effects if card.preview else ()
    differences = [difference for effect in effects for difference in effect.differences]
    differences.sort(key=lambda difference: is_routine_key(difference.key))
    return _quote_first_values(list(dict.fromkeys(map(format_rendered_difference, differences))))


def _describe_values(action: str, args: JsonView, differences: Sequence[Difference]) -> str:
    if action == "run-task" and not describe_release_rollback(args):
        parameters = [
            f"{field.name} {field.brief_values[1]}" if field.path else field.line
            for field in differences
            if field.exact.kind != "task"
        ]
        return format_name_list(parameters)
    if action == "pull-request":  # The edited lines of its files repeat the fields.
        differences = [difference for difference in differences if not difference.path.startswith("[")]
    if action not in _ACTIONS_THAT_SET_VALUES or not any(difference.path for difference in differences):
        return ""
    ordered_differences = sorted(differences, key=lambda entry: not entry.path or is_routine_key(entry.path))
    return _quote_first_values(list(map(str, ordered_differences)))


def _quote_first_values(texts: Sequence[str]) -> str:
    quoted_texts = [_fit_line(text) for text in texts[:_MAX_QUOTED_VALUES]]
    if omitted_count := len(texts[_MAX_QUOTED_VALUES:]):
        quoted_texts.append(f"{omitted_count} more")
    return format_name_list(quoted_texts)


def _describe_silence(card: Card, *, is_ending: bool) -> str:
    differences = word_card_differences(card)
    value_by_path = {
        difference.path: difference.brief_values[0 if is_ending else 1] for difference in differences
    }
    matchers = []
    for entry in (path.removesuffix(".value") for path in value_by_path if path.endswith("].value")):
        verb = "matches" if value_by_path.get(f"{entry}.isRegex") == "true" else "is"
        if value_by_path.get(f"{entry}.isEqual") == "false":
            verb = f"never {verb}"
        matchers.append(f"{value_by_path.get(f'{entry}.name')} {verb} {value_by_path[f'{entry}.value']}")
    return f"{format_name_list(matchers)}, {'which was to last ' if is_ending else ''}until {value_by_path.get('endsAt')}"


def describe_change(change: Change) -> str:
    """Say what changes and where: `scale web in namespace shop on prod: replicas 3 → 1`."""
    if change.action == "steps":
        return _fit_line(_describe_steps_with_values(change), _MAX_SENTENCE_LENGTH)
    phrase = describe_requested_action(change).removesuffix(f" in {change.cluster}")
    if "draft" not in change.args:  # Its phrase names the environments.
        phrase += f" {describe_place(change.cluster, change.namespace)}"
    details = _describe_details(change)
    return _fit_line(f"{phrase}: {details}" if details else phrase, _MAX_SENTENCE_LENGTH)


def _describe_steps_with_values(change: Change) -> str:
    """Name every step. Neighbours that differ only in their object share a verb, and neighbours share a place."""
    differences_by_step: dict[int, list[Difference]] = {}
    for difference in word_card_differences(change.card) if change.card else ():
        if difference.exact.kind != "heading":
            differences_by_step.setdefault(difference.exact.step, []).append(difference)
    step_differences = (differences_by_step.get(number, []) for number in count(1))
    steps = [(action, JsonView(args)) for action, args in list_request_steps(change.action, change.args)]
    clauses = []
    for namespace, local_steps in groupby(steps, lambda step: step[1].get_text("namespace")):
        phrases = []
        for (action, _, _), equal_steps in groupby(
            local_steps, lambda step: (step[0], step[1].get_text("kind"), step[1].get_text("task"))
        ):
            step_args = [args for _, args in equal_steps]
            names = []
            for args in step_args:
                name = args.get_text("name") or args.get_text("task")
                values = _describe_values(action, args, drop_repeated_names(next(step_differences)))
                names.append(f"{name} ({_fit_line(values, _MAX_STEP_VALUES_LENGTH)})" if values else name)
            if action == "run-task":  # A task's phrase may depend on its parameters.
                phrases += [
                    _format_phrase(action, args, name) for args, name in zip(step_args, names, strict=True)
                ]
            else:
                phrases.append(_format_phrase(action, step_args[0], *names))
        clauses.append(f"{', then '.join(phrases)} {describe_place(change.cluster, namespace)}")
    return ", then ".join(clauses) or "run several steps"


def format_request_lines(change: Change, names: DisplayNames, notes: Sequence[Note] = ()) -> list[str]:
    """Word a request for a chat message: its harms, one sentence, and only then what people say.

    Each text becomes one line, so that a reason cannot pass for a fact. The page has the diff and the other findings.
    """
    summary = summarize_request(change, names)
    card = change.card
    harms = [format_finding(finding) for finding in summary.findings if finding.is_harm or finding.is_final]
    opening_lines = [_fit_line(harm, _MAX_LEAD_LENGTH) for harm in harms[:1]]
    other_harms = [f"Warning: {harm}" for harm in harms[1:]]
    opening_lines += _list_first_lines(other_harms, limit=_MAX_FINDINGS, noun="finding")
    opening_lines.append(f"{summary.prefix}{summary.requester} asks to {describe_change(change)}")
    closing_lines = _list_first_lines(
        [format_team_note(note, names) for note in notes], limit=_MAX_NOTES, noun="team note"
    )
    if change.is_reason_hidden:
        closing_lines.append(HIDDEN_REASON_NOTICE)
    elif summary.reason:
        reason = shorten_with_ellipsis(" ".join(summary.reason.split()), _MAX_LINE_LENGTH)
        closing_lines.append(f"Unchecked reason: “{reason}”")
    if card is None:
        return [*opening_lines, *closing_lines]
    if card.end_sentence:
        opening_lines.append(card.end_sentence)
    if card.break_glass:
        opening_lines.append("BREAK GLASS")
    if card.solo:
        opening_lines.append("ONE PERSON ALONE MAY DECIDE (approvals.solo)")
    if change.approvers and change.approvers.shortage:
        opening_lines.append(_fit_line(change.approvers.shortage))
    if change.owner_notice:
        opening_lines.append(change.owner_notice)
    warnings = [f"Warning: {warning}" for warning in card.other_warnings]
    opening_lines += _list_first_lines(warnings, limit=_MAX_WARNINGS, noun="warning")
    return [*opening_lines, *closing_lines]


def format_team_note(note: Note, names: DisplayNames) -> str:
    return f"{names.format_name(note.principal)} noted on {note.at[:10]} about {note.subject}: “{note.text}”"


def format_request_conditions(change: Change, names: DisplayNames) -> list[str]:
    """Return the small print of a request: its risk, and who approves. The page has the whole rule."""
    if not (card := change.card):
        return []
    requester_id = "".join(change.requesters[:1])
    lines = [
        f"Risk {card.risk}",
        *([card.target] if "draft" in change.args else []),  # Every other sentence has the place.
        f"From {names.format_name(requester_id)}{' (automation)' if card.automated else ''}",
    ]
    need = JsonView(card.need)
    lines += [f"Needs one of {group}" for group in need.get_string_list("groups")]
    can_requester_sign = change.approvers is not None and change.approvers.can_requester_sign
    if alone_groups := need.get_string_list("alone_groups"):
        requester_note = ", also the requester" if can_requester_sign else ""
        lines.append(f"Not production: one of {' or '.join(alone_groups)} signs alone{requester_note}")
    elif can_requester_sign and (others := need.get_int("others")):
        lines.append(f"The requester can sign too, beside {format_count(others, 'other approver')}")
    channels = need.get_string_list("channels")
    if channels and "web" not in channels:
        lines.append(f"Decide over {' or '.join(channels)}")
    if card.owner_groups:
        lines.append(f"Owners: {card.owner_names}")
    if change.approvers and change.approvers.known_ids:
        lines.append(f"Can still approve: {change.approvers.format_names(names)}")
    return lines


def summarize_impact(radius: Sequence[str], *, max_count: int = 3, max_length: int = 60) -> str:
    """Shorten what a change touches to one line, and count what is left out."""
    summary = "; ".join(shorten_with_ellipsis(line, max_length) for line in radius[:max_count])
    return f"{summary}; and {len(radius) - max_count} more" if radius[max_count:] else summary


def _list_first_lines(texts: Sequence[str], *, limit: int, noun: str) -> list[str]:
    lines = [_fit_line(text) for text in texts[:limit]]
    if omitted_texts := texts[limit:]:
        lines.append(f"And {format_count(len(omitted_texts), f'more {noun}')}, which the page shows.")
    return lines


def _fit_line(text: str, max_length: int = _MAX_LINE_LENGTH) -> str:
    return shorten_middle(" ".join(text.split()), max_length)


def describe_requested_action(change: Change) -> str:
    """Return a verb phrase, such as `roll back feature-store`."""
    if change.action == KEEP_ACTION:
        return format_title(change)
    if change.action == END_ACTION:
        return f"end {quote_earlier_request(change.earlier_request)}"
    if change.card and (preview := change.card.preview):
        draft_phrase = f"open a pull request that edits {format_count(len(preview.files), 'file')}"
        return (
            f"{draft_phrase} for {format_name_list(preview.environments, 5)}"
            if preview.environments
            else draft_phrase
        )
    if change.action == "steps":
        return _describe_steps(change) or "run several steps"
    if change.action == EXEC_ACTION:
        return format_title(change)
    if change.action == "apply":
        return _describe_apply(change)
    name = _name_target(change)
    if change.action in _PHRASE_BY_ACTION:
        return _format_phrase(change.action, JsonView(change.args), name)
    title = change.card.title if change.card else change.action
    return f"{title[:1].lower()}{title[1:]}: {name}"


def _describe_apply(change: Change) -> str:
    """The card is sealed, and knows what becomes of each object."""
    if change.card is None or not change.card.objects:
        return describe_applied_objects(change.args)
    subjects_by_operation: dict[str, list[str]] = {}
    for object_diff in change.card.objects:
        subject = object_diff.subject.replace(f" {change.namespace}/", " ")
        subjects_by_operation.setdefault(object_diff.operation, []).append(subject)
    return "; ".join(
        f"{operation} {join_first_names(subjects)}" for operation, subjects in subjects_by_operation.items()
    )


def _name_target(change: Change) -> str:
    """Return the name in the request, or else the whole target. The card's is sealed, and prevails if the two differ."""
    if change.card and change.card.target != change.target:
        return change.card.target
    args = JsonView(change.args)
    if change.action == "run-task" and args.get_text("task"):
        return f"{change.namespace}/{args.get_text('task')} in {change.cluster}"
    if (
        change.action == "restart-statefulset-pod"
    ):  # Its request names the StatefulSet, and its target the pod.
        return change.target
    return args.get_text("name") or change.target


def _describe_steps(change: Change) -> str:
    phrases = []
    for action, raw_args in list_request_steps(change.action, change.args):
        args = JsonView(raw_args)
        phrase = _format_phrase(action, args, args.get_text("name") or args.get_text("task"))
        if action == "scale" and args.get_text("replicas"):
            phrase += f" to {args.get_text('replicas')}"
        phrases.append(f"{phrase} again" if phrase in phrases else phrase)
    if len(phrases) > 3:
        phrases[2:] = [f"run {len(phrases) - 2} more steps"]
    return ", then ".join(phrases)


def _format_phrase(action: str, args: JsonView, *names: str) -> str:
    name = format_name_list(names, len(names))
    if action not in _PHRASE_BY_ACTION:
        return f"{action} {name}"
    if action == "run-task" and (rollback_phrase := describe_release_rollback(args)):
        return rollback_phrase
    kind = get_kind_name(args.get_text("kind"))
    return _PHRASE_BY_ACTION[action].format(name, kind=kind, s="s" if names[1:] else "")
