"""The signed content of a pull request, and the form in which it is stored."""

from __future__ import annotations

from dataclasses import dataclass, replace

from pydantic import JsonValue, TypeAdapter

from interlock.approvals.contract.context import ObservedState
from interlock.approvals.pull_requests.forge_writes import DEFAULT_BRANCH_PREFIX
from interlock.approvals.pull_requests.repositories import Splice, format_proposal_branch_name
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.objects import KubeObject
from interlock.core.drafts.preview import ChangePreview
from interlock.core.strict_model import defer_type_adapter


@dataclass(frozen=True)
class PlannedFile:
    """The edit of one file. `blob` is the hash of the file before it, or '' for a new file."""

    path: str
    blob: str = ""
    splices: tuple[Splice, ...] = ()
    is_deleted: bool = False


@dataclass(frozen=True)
class PullRequestPlan:
    """The signed content of a pull request.

    If `closes` names a branch, the plan only closes that branch's pull request. The pull requests of the
    branches in `replaces` are closed after the new one is open.

    With `inputs`, the digest of everything that the edit depends on, the signature does not cover `commit`.
    Without it, any commit on the base makes the plan stale.
    """

    forge: str
    repository: str
    base: str
    title: str
    commit: str = ""
    files: tuple[PlannedFile, ...] = ()
    text: str = ""
    warnings: tuple[str, ...] = ()
    closes: str = ""
    inputs: str = ""
    replaces: tuple[str, ...] = ()
    preview: ChangePreview | None = None
    findings: tuple[ChangeFinding, ...] = ()
    """The harms of the Terraform plan of one edited value."""
    branch_prefix: str = DEFAULT_BRANCH_PREFIX

    def format_branch_name(self, digest: str) -> str:
        return format_proposal_branch_name(digest, self.branch_prefix)

    def omit_unsigned_commit(self) -> PullRequestPlan:
        return replace(self, commit="") if self.inputs else self


_PLAN_ADAPTER: TypeAdapter[PullRequestPlan] = defer_type_adapter(PullRequestPlan)


def dump_plan(plan: PullRequestPlan) -> JsonValue:
    """Return a plan as JSON.

    A plan that earlier versions could express keeps their form, with the fields of its only file at the top.
    Their signatures and journals therefore stay valid.
    """
    unset_names = {name for name in ("inputs", "replaces", "preview", "findings") if not getattr(plan, name)}
    if plan.branch_prefix == DEFAULT_BRANCH_PREFIX:
        unset_names.add("branch_prefix")
    fields = _PLAN_ADAPTER.dump_python(plan, mode="json", exclude=unset_names)
    if len(plan.files) <= 1 and not any(file.is_deleted for file in plan.files):
        (file_fields,) = fields.pop("files") or [{"path": "", "blob": "", "splices": []}]
        fields |= {name: file_fields[name] for name in ("path", "blob", "splices")}
    return dict(fields)


def parse_plan(fields: JsonValue) -> PullRequestPlan:
    """Parse either form that `dump_plan` returns."""
    if isinstance(fields, dict) and fields.get("path"):
        fields = {**fields, "files": [fields]}
    return _PLAN_ADAPTER.validate_python(fields)


def wrap_plan_as_observed_state(
    plan: PullRequestPlan, subject: KubeObject, related_objects: tuple[KubeObject, ...] = ()
) -> ObservedState:
    """Return an `ObservedState` that contains the plan as its fields."""
    return ObservedState(subject, dump_plan(plan), related_objects)


def extract_pull_request_plan(observed: ObservedState) -> PullRequestPlan:
    """Return the plan that `wrap_plan_as_observed_state` put into an observed state."""
    return parse_plan(observed.fields)
