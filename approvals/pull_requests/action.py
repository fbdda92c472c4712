"""Shared code for actions that open a pull request.

It defines the three steps of a signed plan: create a branch, commit, and open the pull request.

Threat: a pull request is opened that nobody signed, is opened twice, or has other content than the preview.
Mechanism: the repository, base branch, paths, blob hashes, edits, text and a digest of the edit's inputs are the
preconditions. The executor finds the edit again at the newest commit of the base, and creates the branch,
named after the digest, at that commit. Each step reads the forge before it writes, and finds the edit again
if the base has moved. Guarantee: a pull request is opened only from a branch that holds one commit of the
base plus the signed edit, and only while the base still leads to the signed plan.
An execution that is stopped leaves its branch in the repository.
"""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import override

from pydantic import JsonValue

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.errors import NothingToDo, Stale
from interlock.approvals.contract.model import (
    ArgsT,
    EffectStatus,
    Preconditions,
    Preview,
    PreviewSource,
    WriteIntent,
    build_effect_status,
)
from interlock.approvals.contract.steps import ActionStep, RunContext, StepsAction
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.contract.writes import PullRequestWrite
from interlock.approvals.gate.forge_permits import can_commit_file
from interlock.approvals.pull_requests.forge_writes import (
    DEFAULT_BRANCH_PREFIX,
)
from interlock.approvals.pull_requests.plan import (
    PlannedFile,
    PullRequestPlan,
    extract_pull_request_plan,
    parse_plan,
    wrap_plan_as_observed_state,
)
from interlock.approvals.pull_requests.repositories import (
    MAX_RECENT_COMMITS,
    Repository,
    format_proposal_branch_name,
    is_recent_ancestor,
)
from interlock.approvals.pull_requests.text import add_commit_prefix
from interlock.approvals.pull_requests.writes import (
    build_branch_write,
    build_closing_write,
    build_commit_write,
    build_file_write,
    build_opening_write,
    list_planned_writes,
)
from interlock.core.assessment.model import sort_findings
from interlock.core.clusters.object_diff import Diff, FieldChange
from interlock.core.drafts.preview import AddressChange
from interlock.core.errors import BadInput, Forbidden, NotFound, NotServed
from interlock.core.formats.canonical_json import Digest, compute_json_digest
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import compile_user_pattern

_SAMPLE_DIGEST = "0123456789abcdef"
"""Stands in for the digest, which is computed from the plan."""


def require_committable_path(path: str) -> None:
    """Raise BadInput unless an edit of one value, or a page, may be committed at this path."""
    if not can_commit_file(path):
        raise BadInput(
            f"{path} is not a file that a pull request may change",
            hint="names that begin with a dot or azure-pipelines are left alone, as pipelines are there",
        )


def validate_pull_request_plan(plan: PullRequestPlan, repository: Repository) -> PullRequestPlan:
    """Validate a plan and return it with the forge's prefixes. A warning is added if the repository is not private.

    Raises NothingToDo if an earlier proposal's pull request for the same change is still open.
    """
    settings = repository.settings
    plan = replace(
        plan,
        title=add_commit_prefix(plan.title, settings.commit_prefix),
        branch_prefix=settings.branch_prefix,
    )
    for pull_request in repository.list_open_pull_requests():
        if pull_request.branch in plan.replaces:
            continue
        has_same_title = (pull_request.base, pull_request.title) == (plan.base, plan.title)
        if not has_same_title or not pull_request.branch.startswith(plan.branch_prefix):
            continue
        # A model words a draft's title, and its markers have no numbers, so it does not identify the change.
        if plan.preview:
            head = repository.fetch_branch_head(pull_request.branch)
            if not head or not _has_planned_contents(plan, repository, head):
                continue
        raise NothingToDo(
            f"a pull request for this is open already: {pull_request.url}", hint="merge or close it"
        )
    _require_kept_modes(plan, repository)
    if not settings.bypasses_rules:
        _require_met_push_rules(plan, repository)
    if repository.is_private():
        return plan
    return replace(plan, warnings=(*plan.warnings, f"{plan.repository} is not private: neither is this text"))


def _require_met_push_rules(plan: PullRequestPlan, repository: Repository) -> None:
    branch = plan.format_branch_name(_SAMPLE_DIGEST)
    for rule in repository.fetch_push_rules(branch):
        text = branch if rule.subject == "branch" else plan.title
        try:
            is_matched = bool(compile_user_pattern(rule.pattern).search(text))
        except BadInput:  # the forge judges what RE2 cannot read
            continue
        if is_matched == rule.is_forbidden:
            verb = "forbids" if rule.is_forbidden else "requires"
            raise BadInput(
                f"{plan.repository} would refuse the {rule.subject} {text!r}: its rule {rule.name} {verb} {rule.pattern[:200]}",
                hint=f"set approvals.forges.{plan.forge}.{rule.subject}_prefix, or bypasses_rules if the token is exempt",
            )


def _require_kept_modes(plan: PullRequestPlan, repository: Repository) -> None:
    """Refuse to edit an executable file on GitHub, whose signed commits write every file as 100644."""
    edited_paths = {file.path for file in plan.files if file.blob and not file.is_deleted}
    if repository.settings.kind != "github" or not edited_paths:
        return
    if executable_paths := edited_paths & repository.fetch_executable_paths(plan.commit):
        raise BadInput(
            f"{min(executable_paths)} is executable, and a commit through GitHub's API cannot keep that mode",
            hint="commit it by hand, or remove the mode with `git update-index --chmod=-x`",
        )


class PullRequestAction(StepsAction[ArgsT]):
    """Base class for actions whose `read_current_state` builds a `PullRequestPlan`.

    They change nothing in a cluster.
    """

    effect_description = "the pull request exists; a person merges it"
    undo_description = "pull-request-undo: it closes the request, or opens the reverse one after a merge"
    can_be_gitops_managed = False

    @abstractmethod
    def build_display_diff(self, args: ArgsT, observed: ObservedState) -> Diff:
        """Return the diff that the preview shows in addition to the edited lines of the file."""

    @override
    def write(self, args: ArgsT, observed: ObservedState) -> PullRequestWrite:
        target = self.resolve_target(args)  # a page has no namespace and refers to no cluster object
        return PullRequestWrite(target.kind if target.namespace else "", target.namespace, target.name)

    @override
    def build_preconditions(self, observed: ObservedState) -> Preconditions:
        signed_plan = extract_pull_request_plan(observed).omit_unsigned_commit()
        signed_fields = wrap_plan_as_observed_state(signed_plan, observed.object).fields
        return Preconditions(observed.object.uid, None, compute_json_digest(signed_fields))

    @override
    def preview_with_dry_run(
        self, args: ArgsT, context: ActionContext, previewer: Previewer, *, allow_owned: bool = False
    ) -> Preview:
        return self._build_pull_request_preview(args, context, "reckoned")

    @override
    def preview_offline(self, args: ArgsT, context: ActionContext, *, allow_owned: bool = False) -> Preview:
        return self._build_pull_request_preview(args, context, "replay")

    def _build_pull_request_preview(
        self, args: ArgsT, context: ActionContext, source: PreviewSource
    ) -> Preview:
        observed = self.read_current_state(args, context)
        plan = extract_pull_request_plan(observed)
        line_changes = tuple(
            FieldChange((f"[{file.path}:{splice.line}]",), splice.old, splice.new)
            for file in plan.files
            for splice in file.splices
            if file.blob and splice.line
        )
        closing_diff = Diff((FieldChange((f"[{plan.closes}]",), "open", "closed"),))
        diff = closing_diff if plan.closes else self.build_display_diff(args, observed) + Diff(line_changes)
        repository = context.forges.get_repository_by_name(plan.repository, plan.forge)
        writes = list_planned_writes(plan, repository)
        preview = self._build_preview(args, context, observed, None, diff, source=source, writes=writes)
        findings = sort_findings((*plan.findings, *preview.assessment.findings))
        return replace(
            preview,
            assessment=replace(preview.assessment, findings=findings),
            repository_change=plan.preview,
            quoted_repository=plan.repository,
            quoted_lines=line_changes,
            address_changes=tuple(
                change
                for change in self.list_address_changes(args, plan.commit, context)
                # Its diff would show the values of a Secret.
                if not (plan.preview and plan.preview.is_secret_file(change.file.path))
            ),
        )

    def list_address_changes(
        self, args: ArgsT, commit: str, context: ActionContext
    ) -> tuple[AddressChange, ...]:
        """List the files in which the pull request adds or removes e-mail addresses."""
        return ()

    @override
    def warnings(self, args: ArgsT, observed: ObservedState) -> tuple[str, ...]:
        return extract_pull_request_plan(observed).warnings

    @override
    def compute_blast_radius(
        self, args: ArgsT, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        plan = extract_pull_request_plan(observed)
        if plan.closes:
            return BlastRadius(notes=(f"closes the pull request in {plan.repository}: {plan.title}",))
        file_notes = ", ".join(map(_describe_planned_file, plan.files))
        validity_note = (
            f"it starts from the newest commit of {plan.base}, unless a commit changes the files that it depends on"
            if plan.inputs
            else f"any commit on {plan.base} makes it stale"
        )
        return BlastRadius(
            notes=(
                f"opens a pull request in {plan.repository} on {plan.forge} against {plan.base} at {plan.commit[:10]}: {file_notes}",
                validity_note,
                "its pipelines start; nothing else changes until a person merges it",
                f"title: {plan.title}",
                *(f"text: {line}" for line in plan.text.splitlines() if line.strip("`")),
            )
        )

    @override
    def build_verification_marks(self, args: ArgsT, observed: ObservedState) -> dict[str, JsonValue]:
        plan = extract_pull_request_plan(observed)
        marks: dict[str, JsonValue] = {
            "forge": plan.forge,
            "repository": plan.repository,
            "base": plan.base,
            "closes": plan.closes,
        }
        if plan.branch_prefix != DEFAULT_BRANCH_PREFIX:
            marks["branch_prefix"] = plan.branch_prefix
        return marks

    @override
    def check_effect(self, args: ArgsT, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        marks = JsonView(intent.marks)
        repository = context.forges.get_repository_by_name(
            marks.get_text("repository"), marks.get_text("forge")
        )
        branch = marks.get_text("closes") or _format_marked_branch(intent.digest, marks)
        pull_request = repository.find_pull_request(branch, marks.get_text("base"))
        if pull_request is None:
            return build_effect_status("not yet", f"{repository.name} shows no pull request from {branch}")
        succeeded = pull_request.state == "closed" or not marks.get_text("closes")
        message = f"pull request {pull_request.number} of {repository.name} is {pull_request.state}: {pull_request.url}"
        return replace(
            build_effect_status("verified" if succeeded else "failed", message), pull_request=pull_request
        )

    @override
    def plan_steps(self, args: ArgsT, observed: ObservedState) -> tuple[ActionStep, ...]:
        plan = extract_pull_request_plan(observed)
        keys = ["close"] if plan.closes else ["branch", "commit", "open", *plan.replaces]
        return tuple(ActionStep(key, "", plan.repository, plan.commit, observed.fields) for key in keys)

    @override
    def can_resume_run(self, args: ArgsT, context: ActionContext, preconditions: Preconditions) -> bool:
        return True  # each step compares the forge with the signed plan

    @override
    def has_taken_first_step(
        self, args: ArgsT, context: ActionContext, digest: Digest, marks: JsonView
    ) -> bool:
        repository = context.forges.get_repository_by_name(
            marks.get_text("repository"), marks.get_text("forge")
        )
        if not marks.get_text("closes"):
            return repository.fetch_branch_head(_format_marked_branch(digest, marks)) is not None
        pull_request = repository.find_pull_request(marks.get_text("closes"), marks.get_text("base"))
        return pull_request is not None and pull_request.state == "closed"

    @override
    def execute_step(self, args: ArgsT, step: ActionStep, run: RunContext) -> str:
        plan = parse_plan(step.detail)
        repository = run.context.forges.get_repository_by_name(plan.repository, plan.forge)
        require_valid_base = partial(self._require_base_leads_to_plan, args, plan, repository, run.context)
        if step.key == "branch":
            return _ensure_proposal_branch(plan, repository, run, require_valid_base)
        if step.key == "open":
            return _open_pull_request(plan, repository, run, require_valid_base)
        if step.key in plan.replaces:
            return _close_replaced_pull_request(step.key, plan, repository, run)
        return {"commit": _commit_planned_files, "close": _close_pull_request}[step.key](
            plan, repository, run
        )

    def _require_base_leads_to_plan(
        self, args: ArgsT, plan: PullRequestPlan, repository: Repository, context: ActionContext
    ) -> None:
        """Raise Stale unless the base is at the plan's commit, or has only gained commits that leave the plan as it is."""
        if repository.fetch_branch_head(plan.base) == plan.commit:
            return
        moved = f"{plan.base} of {plan.repository} has moved from {plan.commit[:10]}"
        if not plan.inputs:
            raise _build_stale_error(moved)
        try:
            current_plan = extract_pull_request_plan(self.read_current_state(args, context))
        except (BadInput, Forbidden, NotFound, NotServed) as error:
            raise _build_stale_error(f"{moved}, and {error.message}") from None
        if current_plan.omit_unsigned_commit() != plan.omit_unsigned_commit():
            raise _build_stale_error(f"{moved}, and the files that the edit depends on have changed")
        # After a force push, the pull request would bring back the commits that were removed.
        if not is_recent_ancestor(repository, plan.commit, current_plan.commit):
            raise _build_stale_error(f"{moved}, which is not among its last {MAX_RECENT_COMMITS} commits")


def _format_marked_branch(digest: str, marks: JsonView) -> str:
    return format_proposal_branch_name(digest, marks.get_text("branch_prefix") or DEFAULT_BRANCH_PREFIX)


def _describe_planned_file(file: PlannedFile) -> str:
    return f"{file.path} (blob {file.blob[:10]})" if file.blob else f"{file.path} (new)"


def _build_stale_error(reason: str) -> Stale:
    return Stale(f"{reason}: no pull request was opened", changed_fields=("fields",))


def _ensure_proposal_branch(
    plan: PullRequestPlan, repository: Repository, run: RunContext, require_valid_base: Callable[[], None]
) -> str:
    branch = plan.format_branch_name(run.digest)
    if repository.fetch_branch_head(branch):
        return f"{branch} exists in {plan.repository} on {plan.forge}"
    require_valid_base()
    run.sender.send(build_branch_write(plan))
    return f"made {branch} in {plan.repository} on {plan.forge} at {plan.commit}"


def _commit_planned_files(plan: PullRequestPlan, repository: Repository, run: RunContext) -> str:
    branch = plan.format_branch_name(run.digest)
    paths = ", ".join(file.path for file in plan.files)
    if repository.fetch_branch_head(branch) != plan.commit:
        _require_branch_matches_plan(plan, repository, branch)
        return f"{paths} is committed"
    run.sender.send(build_commit_write(plan, repository))
    return f"committed {paths}"


def _open_pull_request(
    plan: PullRequestPlan, repository: Repository, run: RunContext, require_valid_base: Callable[[], None]
) -> str:
    branch = plan.format_branch_name(run.digest)
    if pull_request := repository.find_pull_request(branch, plan.base):
        return f"pull request {pull_request.number} exists"
    require_valid_base()
    # The branch is read last, because checking the base may render a chart, which takes seconds.
    _require_branch_matches_plan(plan, repository, branch)
    run.sender.send(build_opening_write(plan))
    return f"opened against {plan.base}"


def _close_pull_request(plan: PullRequestPlan, repository: Repository, run: RunContext) -> str:
    pull_request = repository.find_pull_request(plan.closes, plan.base)
    if pull_request is None or pull_request.state == "merged":
        raise Stale(
            f"the pull request from {plan.closes} was merged or removed meanwhile", changed_fields=("fields",)
        )
    if pull_request.state == "open":
        run.sender.send(build_closing_write(plan, pull_request.number))
    return f"closed pull request {pull_request.number} of {plan.repository} on {plan.forge}"


def _close_replaced_pull_request(
    branch: str, plan: PullRequestPlan, repository: Repository, run: RunContext
) -> str:
    pull_request = repository.find_pull_request(branch, plan.base)
    if pull_request is None or pull_request.state != "open":
        return f"{branch} has no open pull request"
    run.sender.send(build_closing_write(plan, pull_request.number))
    return f"closed pull request {pull_request.number}, which this one corrects"


def _has_planned_contents(plan: PullRequestPlan, repository: Repository, commit: str) -> bool:
    """Return whether the plan's files are, at a commit, as the plan would leave them."""
    writes = (build_file_write(file, repository, plan.commit) for file in plan.files)
    return all(repository.fetch_file(commit, write.path) == write.content for write in writes)


def _require_branch_matches_plan(plan: PullRequestPlan, repository: Repository, branch: str) -> None:
    """Raise Stale unless the branch contains exactly the signed edit on top of the plan's commit.

    Anyone with push access can guess the name of the branch from the digest that approvers are shown.
    """
    head = repository.fetch_branch_head(branch)
    if head:
        parents, paths = repository.fetch_commit_parents_and_paths(head)
        has_planned_paths = list(parents) == [plan.commit] and set(paths) == {
            file.path for file in plan.files
        }
        if has_planned_paths and _has_planned_contents(plan, repository, head):
            return
    raise _build_stale_error(f"{branch} does not hold what was signed")
