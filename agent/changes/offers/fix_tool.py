"""The `offer_fix` tool, with which a model turns its fix into one button.

Threat: a button that cannot work, or whose success nothing would show. Mechanism: the steps are tried on the
objects as the asker reads them, and the symptom is measured. Guarantee: nothing is requested until a person presses.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import cache

from pydantic import Field, JsonValue

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.offers import Offer
from interlock.agent.changes.follow_up.measurement import describe_value
from interlock.agent.changes.offers.followed_runbook import resolve_followed_page
from interlock.agent.changes.offers.open_requests import find_equal_request, needs_approval_of
from interlock.agent.changes.offers.owners import GitOwnershipChecker, require_editable_in_git
from interlock.approvals.clusters.access_review import (
    NamespaceAccessReviewer,
    NoOpAccessReviewer,
    build_silence_access,
)
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.errors import ManagedByGitOps
from interlock.approvals.pull_requests.action import PullRequestAction
from interlock.approvals.record.changes import list_shown_namespaces
from interlock.approvals.record.request_phrases import PULL_REQUEST, describe_change_request
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import APPLY_ACTION, MAX_STEPS
from interlock.approvals.sequences.pod_replacement import add_pod_replacements
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.settings import HELM_ROLLBACK, TYPED_VALUE_HINT
from interlock.core.clock import format_time
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest
from interlock.core.strict_model import StrictModel
from interlock.core.text.wording import capitalize_sentence
from interlock.tools.analysis.changes.gitops_sites import build_gitops_site
from interlock.tools.analysis.fleet.survey import Fleet
from interlock.tools.analysis.relations import ClusterRelations
from interlock.tools.iac.edits.fields import EditRefused
from interlock.tools.tool import Args, Context
from interlock.tools.typed_tool import ToolData, TypedResult, TypedTool

FIX_TOOL_NAME = "offer_fix"
IS_FIX_DESCRIPTION = "always say: true if it should end a present fault, false for planned work or an undo"
_DRAFT_HINT = "make the edit with iac_draft, and call offer_fix without steps"
_REVERT_HINT = "with iac_draft, revert the commit or make the edit; then call offer_fix without steps"
_PAUSE_HINT = "for a while only, call offer_fix with gitops-pause as the first step, and `until`"
_NO_FORGE_HINT = "no pull request can be opened here: say what a person has to change in Git"


class FixStep(StrictModel):
    """One action."""

    action: str = Field(min_length=1, max_length=100)
    args: dict[str, JsonValue] = Field(description="its arguments, without the cluster")


class FixArgs(Args):
    """A fix and the symptom that it should end."""

    steps: list[FixStep] = Field(default_factory=list, max_length=MAX_STEPS)
    reason: str = Field(
        min_length=1, max_length=500, description="the cause in one sentence, for the approvers"
    )
    symptom: SymptomProbe | None = Field(
        None,
        description="what users suffer, as a number; leave it out only if pods that do not run are all of it",
    )
    cluster: str = Field("", description="required if there are several")
    runbook: str = Field("", max_length=400, description="the shown path of the page that the fix follows")
    is_fix: bool | None = Field(None, description=IS_FIX_DESCRIPTION)


@cache
def build_fix_args_model(*, allows_steps: bool, has_forge: bool) -> type[FixArgs]:
    """Return the arguments of the tool, with a schema that names only what the settings allow."""
    description = "one action as request_change lists it"
    if allows_steps:
        description = "actions as request_change lists them, in order"
    if has_forge:
        description += (
            "; on what Argo CD or Flux deploys, one becomes a pull request; none if your draft is the fix"
        )
    # The tool refuses another count itself, with a hint for the model.
    bounds: dict[str, JsonValue] = {"maxItems": MAX_STEPS if allows_steps else 1}

    class AllowedFixArgs(FixArgs):
        """A fix and the symptom that it should end."""

        steps: list[FixStep] = Field(
            default_factory=list, max_length=MAX_STEPS, description=description, json_schema_extra=bounds
        )

    return AllowedFixArgs


def build_fix_tool(
    ownership: GitOwnershipChecker, principal: Principal, withdraw_corrected: Withdrawal | None = None
) -> OfferFix:
    """Build the `offer_fix` tool for one question."""
    settings = ownership.runtime.settings.get_section(ApprovalsSettings)

    class OfferAllowedFix(OfferFix):
        """The tool with this installation's arguments."""

        args = build_fix_args_model(allows_steps=settings.steps, has_forge=bool(settings.forges))

    return OfferAllowedFix(ownership, principal, withdraw_corrected)


class FixReport(ToolData):
    """A checked fix. `action` is '' if the fix is the answer's draft."""

    action: str = ""
    args: dict[str, JsonValue] = Field(default_factory=dict)
    reason: str = ""
    risk: str = ""
    approvals: str = ""
    differences: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()
    measured: MeasuredSymptom | None = None
    runbook: str = ""
    is_fix: bool | None = None

    def describe_symptom(self) -> str:
        if self.measured is None:
            return ""
        return f"{capitalize_sentence(describe_value(self.measured.probe, self.measured.baseline.value))}."


Withdrawal = Callable[[FixReport, str], list[str]]
"""Withdraws the requests that a fix in a cluster corrects, and returns a notice for each."""


class OfferFix(TypedTool[FixArgs, FixReport]):
    """The tool that checks a fix for one question."""

    name = FIX_TOOL_NAME
    title = "Check a fix"
    description = (
        "Checks and previews a fix, and measures the symptom. The last one that passes becomes a button "
        "below your answer. After approval, Interlock measures again and reports how the symptom stands."
    )
    systems = ("changes",)
    cost = "moderate"
    args = FixArgs
    data = FixReport

    def __init__(
        self, ownership: GitOwnershipChecker, principal: Principal, withdraw: Withdrawal | None
    ) -> None:
        self._withdraw = withdraw
        self._ownership = ownership
        self._principal = principal
        self._settings = ownership.runtime.settings.get_section(ApprovalsSettings)

    def read_data(self, args: FixArgs, context: Context) -> TypedResult[FixReport]:
        from interlock.agent.changes.offers.symptoms import measure_chosen_symptom

        cluster = context.resolve_cluster_name(args.cluster)
        self._require_allowed_step_count(len(args.steps))
        report = self.check_steps(args.steps, cluster, context) if args.steps else FixReport()
        measured = None
        if args.symptom:
            names = {
                str(name)
                for step in args.steps
                for key in ("namespace", "name")
                if (name := step.args.get(key))
            }
            measured = measure_chosen_symptom(args.symptom, cluster, names, context.call_tool)
        runbook = resolve_followed_page(args.runbook, context) if args.runbook else ""
        purpose = {"reason": args.reason, "measured": measured, "runbook": runbook, "is_fix": args.is_fix}
        report = report.model_copy(update=purpose)
        for repeated_part in (report.args, args.symptom.model_dump(mode="json") if args.symptom else None):
            if context.redact_value(repeated_part) != repeated_part:
                is_in_task = report.action == "run-task" and repeated_part is report.args
                hint = TYPED_VALUE_HINT if is_in_task else "a person has to set such a value"
                raise BadInput("the fix holds a secret or personal data", hint=hint)
        return TypedResult(kind="report", subject="", data=report, summary="a fix to offer")

    def render_data(self, report: FixReport) -> str:
        """Render what code found. The model's reason is left out, because it is no evidence."""
        label = (
            describe_change_request(report.action, report.args)
            or "your draft, if it can become a pull request"
        )
        lines = [
            f"The fix passed. The button will request: {label}",
            report.approvals,
            *report.differences,
            *(f"warning: {warning}" for warning in report.warnings),
            report.describe_symptom(),
        ]
        return "\n".join(filter(None, lines))

    def _require_allowed_step_count(self, count: int) -> None:
        if not count and not self._settings.forges:
            raise BadInput("a fix without steps gets no button", hint=_NO_FORGE_HINT)
        if count > 1 and not self._settings.steps:
            raise BadInput(
                "a button makes only one change, because approvals.steps is off",
                hint="offer the first step, and say which must be asked for next",
            )

    def check_steps(self, steps: list[FixStep], cluster: str, context: Context) -> FixReport:
        """Try the steps on their targets as they are now, however long the question has run."""
        if fleet := context.get_backend(Fleet):
            fleet.release_snapshot(cluster)
        steps = [
            self._complete_step(self._bind_helm_rollback(step, context), cluster, context) for step in steps
        ]
        action, args = self._build_request(steps, cluster, context)
        relations = ClusterRelations(context.get_cluster_reader)
        reads = ActionContext(context.clock, relations, context.get_cluster_reader(cluster), code=False)
        site = build_gitops_site(reads.cluster, context, "kubernetes_get")
        reads = replace(reads, gitops_site=site).with_grants(self._settings)
        action, args = add_pod_replacements(action, args, reads)
        notices = self._withdraw(FixReport(action=action, args=args), cluster) if self._withdraw else []
        try:
            if action == PULL_REQUEST:
                require_editable_in_git(args, reads)
            prediction = self._ownership.predict_change(self._principal, action, args, reads)
        except ManagedByGitOps as error:
            error.hint = _DRAFT_HINT if self._settings.forges else _NO_FORGE_HINT
            if self._settings.edits.gitops_pause and self._settings.steps:
                error.hint += f"; {_PAUSE_HINT}"
            raise
        except EditRefused as error:
            if self._settings.forges:
                error.hint = _REVERT_HINT
            raise
        return FixReport(
            action=action,
            args=args,
            risk=prediction.risk,
            approvals=self._describe_equal_request(action, args) or prediction.approvals,
            differences=prediction.diff,
            warnings=(*prediction.warnings, *notices),
        )

    def _describe_equal_request(self, action: str, args: dict[str, JsonValue]) -> str:
        client = self._ownership.client
        change = find_equal_request(client, self._principal, action, args)
        if change is None:
            return ""
        if needs_approval_of(client, self._principal, change):
            return "but an equal request is open and needs the asker's approval, so a link to it replaces the button"
        return "an equal request is open, and a link to it follows your answer; a press joins it"

    def _check_silence(self, step: FixStep, cluster: str, context: Context) -> None:
        """Keep the offer from those who may not read its alerts, and offer none that the request would refuse."""
        for namespace in list_shown_namespaces(step.action, "", step.args):
            context.require_permission(AuthzRequest("kubernetes_get", cluster, namespace=namespace))
        cluster_settings = self._settings.clusters.get(cluster)
        if cluster_settings and cluster_settings.namespaces:
            reviewer = NamespaceAccessReviewer(cluster_settings.namespaces, NoOpAccessReviewer())
            reviewer.require_access(
                self._principal.id, (), [build_silence_access("create", JsonView(step.args))]
            )

    def _build_apply_args(self, step: FixStep, cluster: str, context: Context) -> dict[str, JsonValue]:
        """Return the objects as a request stores them, so that an offer finds its change."""
        typed_args = find_action(APPLY_ACTION).parse_args({**step.args, "cluster": cluster})
        args: dict[str, JsonValue] = typed_args.model_dump(mode="json", exclude_unset=True)
        for namespace in list_shown_namespaces(APPLY_ACTION, "", args)[1:]:
            context.require_permission(AuthzRequest("kubernetes_get", cluster, namespace=namespace))
        return args

    def _bind_helm_rollback(self, step: FixStep, context: Context) -> FixStep:
        """Bind a rollback to now, because someone may repair the release before the button is pressed."""
        task = self._settings.tasks.get(str(step.args.get("task")))
        if step.action != "run-task" or task is None or task.uses != HELM_ROLLBACK:
            return step
        return FixStep(action=step.action, args={**step.args, "seen_at": format_time(context.clock.now())})

    def _complete_step(self, step: FixStep, cluster: str, context: Context) -> FixStep:
        """A step that ends or keeps a change has that change's place and readers."""
        args = self._ownership.client.complete_end_args(self._principal, step.action, step.args)
        for namespace in JsonView(args).get_string_list("namespaces"):
            context.require_permission(AuthzRequest("kubernetes_get", cluster, namespace=namespace))
        return FixStep(action=step.action, args=args)

    def _build_request(
        self, steps: list[FixStep], cluster: str, context: Context
    ) -> tuple[str, dict[str, JsonValue]]:
        targets = []
        for step in steps:
            action = find_action(step.action)
            if isinstance(action, PullRequestAction) or step.action == "steps":
                alternative = f", or {_DRAFT_HINT}" if self._settings.forges else ""
                raise BadInput(f"{step.action} is no step", hint=f"name the actions themselves{alternative}")
            if step.action == APPLY_ACTION and len(steps) > 1:
                raise BadInput(
                    "apply stands alone", hint="put every object into its manifest, and offer nothing else"
                )
            if step.args.get("cluster", cluster) != cluster:
                raise BadInput("a step names another cluster", hint="name the cluster once, beside steps")
            target = action.resolve_target(action.parse_args({**step.args, "cluster": cluster}))
            context.require_permission(AuthzRequest("kubernetes_get", cluster, namespace=target.namespace))
            if step.action == APPLY_ACTION:
                return APPLY_ACTION, self._build_apply_args(step, cluster, context)
            if step.action == "silence":
                self._check_silence(step, cluster, context)
            targets.append(target)
        if len(steps) > 1:
            return "steps", _build_sequence_args(steps, cluster)
        from interlock.approvals.pull_requests.actions.pull_request import (
            GIT_CAPABLE_ACTIONS,
            build_pull_request_args,
        )

        action_name = steps[0].action
        args: dict[str, JsonValue] = {"cluster": cluster, **steps[0].args}
        if action_name in GIT_CAPABLE_ACTIONS and not args.get("until"):
            target = targets[0]
            subject: KubeObject = context.get_cluster_reader(cluster).get(
                target.kind, target.name, target.namespace
            )
            if self._ownership.should_use_pull_request(action_name, args, subject):
                return PULL_REQUEST, build_pull_request_args(action_name, args)
        return action_name, args


def _build_sequence_args(steps: list[FixStep], cluster: str) -> dict[str, JsonValue]:
    """All steps have one end, whichever of them names it."""
    ends = {str(step.args["until"]) for step in steps if step.args.get("until")}
    if len(ends) > 1:
        raise BadInput("all steps have one end", hint="give `until` once")
    requests: list[JsonValue] = [
        {"action": step.action, "args": {name: value for name, value in step.args.items() if name != "until"}}
        for step in steps
    ]
    args: dict[str, JsonValue] = {"cluster": cluster, "steps": requests}
    return {**args, "until": ends.pop()} if ends else args


def build_checked_offers(evidence_list: EvidenceList, draft_offers: list[Offer]) -> list[Offer]:
    """Return the offer of the last checked fix, and then the draft's. A fix without steps describes the draft."""
    fixes = [entry for entry in evidence_list.list_with_display_ids() if entry[1].tool == FIX_TOOL_NAME]
    if not fixes:
        return draft_offers
    display_id, evidence = fixes[-1]
    report = evidence.parse_data(FixReport)
    offers = list(draft_offers)
    if report.action:
        label = capitalize_sentence(describe_change_request(report.action, report.args))
        offers.insert(0, Offer(label=label, action=report.action, args=report.args, reason=""))
    if offers:
        reason = f"{report.describe_symptom()} {report.reason} [written by a language model]".lstrip()
        if report.runbook:
            reason = f"Runbook {report.runbook}. {reason}"
        purpose = {
            "reason": reason,
            "measured": report.measured,
            "is_fix": report.is_fix,
            "evidence": (*offers[0].evidence, display_id),
        }
        offers[0] = offers[0].model_copy(update=purpose)
    return offers
