"""Builds offers (change requests that one button press submits) from the fixes in an answer.

A fix is either a remedy from a diagnosis, or a model's command on an object that was read.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.offers import Command, Offer
from interlock.agent.changes.offers.owners import GitOwnershipChecker
from interlock.agent.changes.offers.reasons import (
    find_cited_difference,
    format_diagnosis_reason,
    format_suggestion_reason,
)
from interlock.approvals.record.request_phrases import PULL_REQUEST, describe_change_request
from interlock.approvals.registry import find_action
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, InterlockError
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.whole_values import contains_whole_value
from interlock.core.text.wording import capitalize_sentence
from interlock.tools.analysis.changes.model import Change
from interlock.tools.analysis.diagnose.problem import Problem, RemedyKind, parse_problems
from interlock.tools.registry import ToolRunner

MAX_OFFERS, MAX_SUBJECTS = 3, 3
_OBJECT_READING_TOOLS = ("kubernetes_get", "kubernetes_events", "rollout_history")
_REVERTING_REMEDY_KINDS = frozenset({RemedyKind.ROLLBACK, RemedyKind.SET_RESOURCES, RemedyKind.FIX_IMAGE})
_RESOURCE_PATH_PATTERN = compile_linear(
    r"^spec\.containers\[([^\]]+)\]\.resources\.(limits|requests)\.(cpu|memory)$"
)
_IMAGE_PATH_PATTERN = compile_linear(r"^spec\.containers\[([^\]]+)\]\.image$")


@dataclass(frozen=True)
class _Candidate:
    command: Command
    cluster: str
    reason: str
    problem: Problem | None = None
    diagnosis_id: str = ""
    has_smaller_alternative: bool = False
    """Whether this is a rollback and another step restores only the faulty value.

    In Git, only the smaller edit is offered.
    """


def build_offers_for_reply(
    reply: CheckedReply,
    evidence: EvidenceList,
    tool_runner: ToolRunner,
    cluster: str,
    question: str,
    git_ownership: GitOwnershipChecker,
) -> tuple[list[Offer], list[str]]:
    """Return up to `MAX_OFFERS` offers for an answer, and why a requested or suggested change is not offered.

    An offer is a change request that one button press submits. The offers are the changes that the question
    requested. If it requested none, they are the fixes that a language model wrote as commands, or else the
    remedies for the ongoing problems that the brief (the answer's short summary) names.

    `reply` is the checked report or answer of a language model, and `evidence` is the data that
    was read for it. `cluster` is the cluster of the question. `question` is the user's text, which becomes
    the reason of a requested change. `tool_runner` reads each target object, which shows whether GitOps
    manages it. `git_ownership` decides which changes go through Git.
    """
    fix_candidates = _select_fix_candidates(reply, evidence, cluster)
    requested_candidates = [
        _Candidate(command, cluster, _format_request_reason(question, command, fix_candidates))
        for command in reply.commands
    ]
    offers: dict[str, Offer] = {}
    refusals: list[str] = []
    for candidate in requested_candidates or fix_candidates:
        if len(offers) == MAX_OFFERS:
            break
        try:
            offer = _build_offer(candidate, evidence, tool_runner, git_ownership)
        except InterlockError as error:
            if requested_candidates or candidate.command in reply.suggested_actions:
                lead = "not offered" if requested_candidates else "This command has no button"
                refusals.append("; ".join(filter(None, (f"{lead}: {error.message}", error.hint))))
        else:
            if not offer.subjects:
                offer = _add_measured_symptom(offer, candidate, reply, evidence, tool_runner)
            offers.setdefault(f"{offer.label} {candidate.command.target}", offer)
    return list(offers.values()), refusals


def _add_measured_symptom(
    offer: Offer, candidate: _Candidate, reply: CheckedReply, evidence: EvidenceList, tool_runner: ToolRunner
) -> Offer:
    """Let the follow-up judge the offer by the harm that a comparison found in the target's namespace."""
    target = candidate.command.target
    difference = find_cited_difference(reply, evidence, target, candidate.cluster)
    if difference is None or difference.workload.namespace != target.namespace:
        return offer
    from interlock.agent.changes.offers.symptoms import measure_difference

    return offer.model_copy(
        update={"measured": measure_difference(difference, candidate.cluster, tool_runner)}
    )


def build_field_revert_command(change: Change) -> Command | None:
    """Return the command that reverts the first thing a rollout changed: a container's resources or image.

    Return None for any other change, or if the earlier value is not known.
    """
    if change.kind != "rollout" or not change.fields or not change.fields[0].known:
        return None
    first_field, target = change.fields[0], change.subject
    target_args: dict[str, JsonValue] = {
        "kind": target.kind,
        "namespace": target.namespace,
        "name": target.name,
    }
    if (image_match := _IMAGE_PATH_PATTERN.search(first_field.path)) and first_field.old and first_field.new:
        return Command(
            "set-image", target, {**target_args, "container": image_match[1], "image": first_field.old}
        )
    if not (resource_match := _RESOURCE_PATH_PATTERN.search(first_field.path)):
        return None
    previous_resources: dict[str, dict[str, JsonValue]] = {}
    for field in change.fields:
        if (field_match := _RESOURCE_PATH_PATTERN.search(field.path)) and field_match[1] == resource_match[1]:
            previous_resources.setdefault(field_match[2], {})[field_match[3]] = field.old
    return Command(
        "set-resources", target, {**target_args, "container": resource_match[1], **previous_resources}
    )


def _format_request_reason(question: str, command: Command, fix_candidates: list[_Candidate]) -> str:
    """Return the user's words, followed by the symptom if the answer would offer the same change as a fix."""
    for candidate in fix_candidates:
        fix = candidate.command
        if fix.action == command.action and command.arguments.items() <= fix.arguments.items():
            return f"{question.rstrip('. ')}. {candidate.reason}"
    return question


def _select_fix_candidates(reply: CheckedReply, evidence: EvidenceList, cluster: str) -> list[_Candidate]:
    """Return the fixes that a language model wrote as commands.

    If it gave no fix, return the remedies of an accepted diagnosis.
    """
    diagnosis_candidates = (
        [] if reply.rejects_diagnosis else list(_iter_diagnosis_fix_candidates(reply, evidence, cluster))
    )
    if not reply.has_fix_command and not reply.suggested_actions:
        return diagnosis_candidates
    # Prefer the matching candidate from the diagnosis, because it also names the symptom that the change
    # should end.
    return [
        next(
            (candidate for candidate in diagnosis_candidates if candidate.command == command),
            _Candidate(command, cluster, format_suggestion_reason(reply, evidence, command.target, cluster)),
        )
        for command in reply.suggested_actions
    ]


def _iter_diagnosis_fix_candidates(
    reply: CheckedReply, evidence: EvidenceList, cluster: str
) -> Iterator[_Candidate]:
    cited_ids = {evidence_id for claim in reply.claims for evidence_id in claim.evidence}
    for display_id, evidence_item in reversed(evidence.list_with_display_ids()):
        for problem in parse_problems(evidence_item.data) if evidence_item.tool == "diagnose" else ():
            if problem.is_ongoing and contains_whole_value(reply.brief, problem.subject.name):
                target_cluster, diagnosis_id = (
                    str(evidence_item.args.get("cluster") or cluster),
                    display_id if display_id in cited_ids else "",
                )
                revert_command = _build_revert_command_if_advised(problem)
                for command in (
                    *(
                        Command(remedy.action, remedy.target, remedy.arguments)
                        for remedy in problem.remedies
                        if remedy.action
                    ),
                    revert_command,
                ):
                    if command:
                        has_smaller_alternative = (
                            revert_command is not None and command.action == "rollout-undo"
                        )
                        yield _Candidate(
                            command,
                            target_cluster,
                            format_diagnosis_reason(problem, command.target),
                            problem,
                            diagnosis_id,
                            has_smaller_alternative,
                        )


def _build_revert_command_if_advised(problem: Problem) -> Command | None:
    change = problem.cause.change if problem.cause and problem.is_caused_by("rollout") else None
    is_advised = change and any(
        remedy.kind in _REVERTING_REMEDY_KINDS and remedy.target == change.subject
        for remedy in problem.remedies
    )
    return build_field_revert_command(change) if change and is_advised else None


def _select_evidence_quotes(candidate: _Candidate, evidence: EvidenceList) -> list[tuple[str, str]]:
    """Return the origin and text of up to four statements of the diagnosis.

    A statement qualifies only if all its evidence is about objects in the target's namespace.
    """
    namespace = candidate.command.target.namespace
    namespace_evidence_ids = {
        evidence_item.id
        for _, evidence_item in evidence.list_with_display_ids()
        if evidence_item.tool in _OBJECT_READING_TOOLS and evidence_item.args.get("namespace") == namespace
    }
    statements = candidate.problem.support if candidate.problem else ()
    origin = f"cluster:{candidate.cluster}/{namespace}"
    return [
        (origin, statement.text)
        for statement in statements
        if statement.evidence and namespace_evidence_ids.issuperset(statement.evidence)
    ][:4]


def _build_offer(
    candidate: _Candidate, evidence: EvidenceList, tool_runner: ToolRunner, git_ownership: GitOwnershipChecker
) -> Offer:
    """Build the offer for a candidate. The offer is a pull request if Git manages the object.

    Raises InterlockError if the object cannot be read, if the request would be refused, or if a smaller edit in Git does the same.
    """
    action_name, target, problem = candidate.command.action, candidate.command.target, candidate.problem
    args: dict[str, JsonValue] = {"cluster": candidate.cluster, **candidate.command.arguments}
    target_args = {"kind": target.kind.lower(), "namespace": target.namespace, "name": target.name}
    find_action(action_name).parse_args(args)
    object_evidence = tool_runner.call_tool("kubernetes_get", {**target_args, "cluster": candidate.cluster})
    live_object = KubeObject(object_evidence.data if isinstance(object_evidence.data, dict) else {})
    if git_ownership.should_use_pull_request(action_name, args, live_object):
        from interlock.approvals.pull_requests.actions.pull_request import build_pull_request_args

        if candidate.has_smaller_alternative:
            raise BadInput("a smaller edit does the same")
        cause, quotes = candidate.reason if problem else "", _select_evidence_quotes(candidate, evidence)
        action_name, args = (
            PULL_REQUEST,
            build_pull_request_args(action_name, args, cause=cause, evidence=quotes),
        )
        git_ownership.check_pull_request(args, tool_runner)
    else:
        action_name, args = git_ownership.prepare_direct_change(action_name, args, live_object, tool_runner)
    subjects = (problem.subject, *problem.affects)[:MAX_SUBJECTS] if problem else ()
    return Offer(
        label=capitalize_sentence(describe_change_request(action_name, args)),
        action=action_name,
        args=args,
        reason=candidate.reason[:800],
        evidence=tuple(filter(None, [candidate.diagnosis_id, evidence.get_display_id(object_evidence.id)])),
        symptom=problem.symptom.value if problem else "",
        subjects=tuple(map(str, subjects)),
    )
