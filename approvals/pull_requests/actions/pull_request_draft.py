"""Opens a pull request for a draft: edits to several files, usually written by a model.

Threat: a draft runs code in CI, or does something else than the approver saw. Mechanism: the request holds only
the edits. This side reads the repository itself, checks paths and content, and computes the preview. Guarantee:
the signature covers the exact bytes and that preview, and nothing is pushed before it.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Annotated, override

from pydantic import Field, JsonValue, StringConstraints

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.contract.context import EMPTY_OBJECT, ActionContext, ObservedState
from interlock.approvals.contract.model import ActionArgs, Assessment, Namespace, Risk, Target, UndoRequest
from interlock.approvals.contract.writes import PullRequestWrite
from interlock.approvals.pull_requests.action import PullRequestAction, validate_pull_request_plan
from interlock.approvals.pull_requests.plan import (
    PlannedFile,
    PullRequestPlan,
    extract_pull_request_plan,
    wrap_plan_as_observed_state,
)
from interlock.approvals.pull_requests.repositories import (
    Repository,
    Splice,
    compute_git_blob_hash,
    format_proposal_branch_name,
    matches_repository_name,
)
from interlock.approvals.pull_requests.reverts import verify_claimed_revert
from interlock.approvals.pull_requests.text import (
    build_draft_description,
    build_draft_title,
    can_publish_origin,
)
from interlock.approvals.settings import EditablePaths, ForgeSettings
from interlock.core.assessment.model import ChangeAssessment, ChangeFinding
from interlock.core.clusters.object_diff import Diff, FieldChange
from interlock.core.drafts.model import Draft, DraftFile, apply_hunks, compute_file_digest
from interlock.core.drafts.preview import AddressChange, ChangePreview
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.canonical_json import Digest, compute_json_digest
from interlock.core.formats.git_address import GitAddress
from interlock.core.policy.change_rules import TWO_PERSON_QUORUM, ImpliedAction
from interlock.core.policy.refused_paths import find_path_refusal
from interlock.core.policy.source_access import SourceAccess, SourceFiles
from interlock.core.redaction.marker_numbers import remove_marker_numbers
from interlock.core.text.wording import format_name_list

MAX_REPLACED_PROPOSALS = 10
_MAX_TITLE_LENGTH = 200
_INCOMPLETE_REASON = "the risk is high, because a part of the effect could not be previewed"
_ShortText = Annotated[str, StringConstraints(max_length=300)]


class DraftArgs(ActionArgs):
    """A draft, and the entry of `editable` under which it is requested."""

    namespace: Namespace | None = Field(default=None, description="that of the entry in `editable`")
    title: str = Field(
        min_length=1, max_length=_MAX_TITLE_LENGTH, description="of the pull request and its commit"
    )
    draft: Draft = Field(
        description="the repository and the edits, with digests of each file before and after"
    )
    environments: list[_ShortText] | None = Field(
        default=None, max_length=200, description="those that the user named; any other gets a warning"
    )
    origins: list[_ShortText] = Field(
        default_factory=list,
        max_length=200,
        description="other sources of the text; `readers_may_see` must list them",
    )
    replaces: list[Annotated[str, StringConstraints(pattern=r"^[0-9a-f]{64}$")]] = Field(
        default_factory=list,
        max_length=MAX_REPLACED_PROPOSALS,
        description="digests of the proposals that it corrects",
    )
    source_files: list[SourceFiles] = Field(default_factory=list, description="set by Interlock")


class OpenDraftPullRequest(PullRequestAction[DraftArgs]):
    """Change, add or delete files of one repository in one commit, as a pull request.

    Only the paths in `approvals.forges.NAME.editable` can be edited. The risk is high if the draft does harm,
    or a part of the effect could not be previewed ([pull requests](../guides/pull-requests.md)).
    """

    name = "pull-request-draft"
    title = "Open a drafted pull request"
    undo_description = "closing the pull request on its page, or a draft that reverts it"
    risks = ("medium", "high")
    previewed_args = ("draft", "source_files")
    args = DraftArgs

    @override
    def resolve_target(self, args: DraftArgs) -> Target:
        address = GitAddress.from_text(args.draft.repository)
        return Target(args.cluster, "repository", args.namespace or "", address.repository)

    @override
    def write(self, args: DraftArgs, observed: ObservedState) -> PullRequestWrite:
        return PullRequestWrite("", "", self.resolve_target(args).name)

    @override
    def can_wait_for_days(self, args: DraftArgs) -> bool:
        return True

    @override
    def list_owner_groups(self, args: DraftArgs, context: ActionContext) -> Sequence[str]:
        forges = context.forges
        repository = forges.get_repository_by_clone_url(args.draft.repository)
        # The base branch decides, so that a draft cannot name its own owners.
        base = _select_requested_entry(args, repository).branch or repository.fetch_default_branch()
        commit = repository.fetch_branch_head(base)
        if forges.editor is None or commit is None:
            return ()
        return forges.editor.list_file_owners(repository, commit, [file.path for file in args.draft.files])

    @override
    def get_shown_repository(self, args: DraftArgs) -> str:
        return args.draft.repository

    @override
    def resolve_source_args(self, args: DraftArgs, sources: Sequence[SourceAccess]) -> DraftArgs:
        # They are signed with the arguments, because the executor must compute the same preview.
        source_files = [files for source in sources for files in source.files]
        if args.source_files or any(files.exclude for files in source_files):
            return args.model_copy(update={"source_files": source_files})
        return args

    @override
    def list_replaced_proposals(self, args: DraftArgs) -> Sequence[str]:
        return args.replaces

    @override
    def read_current_state(self, args: DraftArgs, context: ActionContext) -> ObservedState:
        forges = context.forges
        if forges.editor is None:
            raise BadInput("this process cannot edit repositories")
        repository = forges.get_repository_by_clone_url(args.draft.repository)
        editable_paths = _select_requested_entry(args, repository)
        _require_publishable_origins(args.origins, repository.name, repository.settings)
        base = editable_paths.branch or repository.fetch_default_branch()
        commit = repository.fetch_branch_head(base)
        if commit is None:
            raise NotFound(f"{repository.name} has no branch {base}")
        verify_claimed_revert(args.draft, repository, commit)
        preview = forges.editor.preview_draft(
            repository,
            commit,
            args.draft,
            environments=args.environments,
            forges=forges,
            source_files=args.source_files,
            namespace=editable_paths.namespace,
        )
        preview = _add_protected_namespace_harms(preview, context.edits.protected_namespaces)
        replaced_branches = [
            format_proposal_branch_name(digest, repository.settings.branch_prefix) for digest in args.replaces
        ]
        plan = PullRequestPlan(
            forge=repository.forge,
            repository=repository.name,
            base=base,
            title=build_draft_title(forges.redact_for_publishing(args.title)),
            commit=commit,
            files=tuple(_plan_file(file, repository, commit) for file in args.draft.files),
            text=build_draft_description(preview, forges.redact_for_publishing),
            warnings=(
                *preview.warning_texts,
                *(f"not previewed: {gap}" for gap in preview.gaps),
            ),
            inputs=compute_json_digest(preview.model_dump(mode="json")),
            replaces=tuple(
                branch
                for branch in replaced_branches
                if _can_replace_branch(repository, branch, editable_paths)
            ),
            preview=preview,
        )
        return wrap_plan_as_observed_state(validate_pull_request_plan(plan, repository), EMPTY_OBJECT)

    @override
    def list_address_changes(
        self, args: DraftArgs, commit: str, context: ActionContext
    ) -> tuple[AddressChange, ...]:
        forges = context.forges
        repository = forges.get_repository_by_clone_url(args.draft.repository)
        files = []
        for file in args.draft.files:
            before = repository.fetch_file(commit, file.path)
            after = None if file.operation == "delete" else apply_hunks(before or b"", file.hunks)
            files.append((file.path, before, after))
        return tuple(forges.editor.list_address_changes(files, forges)) if forges.editor else ()

    @override
    def build_display_diff(self, args: DraftArgs, observed: ObservedState) -> Diff:
        changes = (
            FieldChange(
                (f"[{file.path}]", "sha256"), file.before_sha256[:12] or None, file.after_sha256[:12] or None
            )
            for file in args.draft.files
        )
        return Diff(tuple(changes))

    @override
    def compute_blast_radius(
        self, args: DraftArgs, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        plan = extract_pull_request_plan(observed)
        notes = (
            f"pushes a branch to {plan.repository} on {plan.forge}, which starts its pipelines",
            f"a person merges it into {plan.base}",
            *(f"closes the pull request from {branch}, which it corrects" for branch in plan.replaces),
        )
        return BlastRadius(notes=notes)

    @override
    def assess_preview(
        self, args: DraftArgs, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        preview = extract_pull_request_plan(observed).preview
        assessment = preview.complete_assessment() if preview else ChangeAssessment()
        is_complete = preview is not None and preview.is_complete
        is_high_risk = assessment.is_harmful or not is_complete
        risks: tuple[Risk, ...] = ("medium", "high") if is_high_risk else ("medium",)
        # A draft can do all that `pull-request` can, so the rules for that action apply too.
        implied_actions = {
            ImpliedAction(action, risk, namespace)
            for action in ("pull-request", self.name)
            for risk in risks
            for namespace in (args.namespace or "", *assessment.namespaces)
        }
        return Assessment(
            risk=risks[-1],
            implied_actions=tuple(sorted(implied_actions)),
            reasons=() if is_complete else (_INCOMPLETE_REASON,),
            min_quorum=TWO_PERSON_QUORUM if is_high_risk else 1,
            findings=assessment.findings,
        )

    @override
    def build_undo_request(self, args: DraftArgs, before: ObservedState, digest: Digest) -> UndoRequest:
        return UndoRequest(None, reason="close the pull request on its page; after a merge, ask to revert it")


def build_draft_request_args(
    forges: Mapping[str, ForgeSettings],
    draft: Draft,
    *,
    title: str,
    environments: Sequence[str] | None = None,
    origins: Collection[str] = (),
) -> dict[str, JsonValue]:
    """Build the arguments that request a draft under the first entry of `editable` that covers its files.

    Raises BadInput if there is none, a path is refused, or the repository's readers may not see an origin.
    """
    entries = [
        entry
        for forge in forges.values()
        for entry in forge.editable
        if matches_repository_name(draft.repository, entry.repository)
    ]
    editable_paths = _select_governing_entry(entries, draft)
    forge_settings = next(forge for forge in forges.values() if editable_paths in forge.editable)
    _require_publishable_origins(origins, editable_paths.repository, forge_settings)
    args = DraftArgs(
        cluster=editable_paths.cluster,
        namespace=editable_paths.namespace or None,
        title=build_draft_title(remove_marker_numbers(title)[:_MAX_TITLE_LENGTH]),
        draft=draft,
        environments=None if environments is None else list(environments),
        origins=sorted(origins),
    )
    return args.model_dump(mode="json", exclude_defaults=True)


def _select_governing_entry(entries: Sequence[EditablePaths], draft: Draft) -> EditablePaths:
    paths = [file.path for file in draft.files]
    for path in paths:
        if reason := find_path_refusal(path):
            raise BadInput(f"no pull request may change {path}: {reason}", hint="commit it by hand")
    governing_entry = next((entry for entry in entries if all(map(entry.governs_path, paths))), None)
    if governing_entry is None:
        unlisted_paths = [path for path in paths if not any(entry.covers_path(path) for entry in entries)]
        raise BadInput(
            f"pull requests may not change {format_name_list(unlisted_paths or paths, 5)}",
            hint="list all files of the draft in one entry of approvals.forges.NAME.editable",
        )
    if excluded_paths := [path for path in paths if not governing_entry.covers_path(path)]:
        raise BadInput(
            f"pull requests may not change {format_name_list(excluded_paths, 5)}",
            hint="an `exclude` in approvals.forges.NAME.editable matches; narrow it, or commit the change by hand",
        )
    return governing_entry


def _select_requested_entry(args: DraftArgs, repository: Repository) -> EditablePaths:
    """Return the first covering entry. The request must name it, so that no requester chooses laxer rules."""
    entries = [entry for entry in repository.settings.editable if entry.repository == repository.name]
    entry = _select_governing_entry(entries, args.draft)
    if (entry.cluster, entry.namespace) == (args.cluster, args.namespace or ""):
        return entry
    scope = f"{entry.cluster}/{entry.namespace}".rstrip("/")
    raise BadInput(f"these files are edited under the rules of {scope}", hint="request the draft there")


def _require_publishable_origins(origins: Collection[str], repository: str, settings: ForgeSettings) -> None:
    private_origins = sorted(
        origin for origin in origins if not can_publish_origin(origin, repository, settings)
    )
    if private_origins:
        raise BadInput(
            f"the draft may hold text from {format_name_list(private_origins, 5)}, which not every reader of {repository} may see",
            hint="if they all may, list it in approvals.forges.NAME.readers_may_see",
        )


def _add_protected_namespace_harms(
    preview: ChangePreview, protected_namespaces: Collection[str]
) -> ChangePreview:
    assessment = preview.complete_assessment()
    harms = (
        ChangeFinding(
            rule="protected",
            level="review",
            subject=f"Namespace {namespace}",
            text=f"Changes objects in the protected namespace {namespace}.",
        )
        for namespace in assessment.namespaces
        if namespace in protected_namespaces
    )
    return preview.model_copy(update={"assessment": assessment + ChangeAssessment.from_findings(harms)})


def _plan_file(file: DraftFile, repository: Repository, commit: str) -> PlannedFile:
    content = repository.fetch_file(commit, file.path)
    if compute_file_digest(content) != file.before_sha256:
        raise BadInput(f"{file.path} differs between Git and its archive", hint="see .gitattributes")
    return PlannedFile(
        file.path,
        blob="" if content is None else compute_git_blob_hash(content),
        splices=tuple(Splice(hunk.start, hunk.end, hunk.text.encode().hex()) for hunk in file.hunks),
        is_deleted=file.operation == "delete",
    )


def _can_replace_branch(repository: Repository, branch: str, editable_paths: EditablePaths) -> bool:
    """Return whether a branch exists, and its last commit changes only files that this request could change."""
    head = repository.fetch_branch_head(branch)
    if head is None:
        return False
    _, paths = repository.fetch_commit_parents_and_paths(head)
    return all(map(editable_paths.covers_path, paths))


ACTIONS = (OpenDraftPullRequest(),)
