"""Answers one call of `iac_draft`: builds the draft, its preview and its patch."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from posixpath import join

from pydantic import ValidationError

from interlock.core.drafts.model import Draft, apply_draft
from interlock.core.drafts.preview import ChangePreview
from interlock.core.errors import BadInput
from interlock.core.text.wording import format_count
from interlock.tools.iac.drafts.arguments import IacDraftArgs
from interlock.tools.iac.drafts.changed_code import ChangedCode, ChangedCodeLog
from interlock.tools.iac.drafts.editing.builder import DraftBuilder
from interlock.tools.iac.drafts.editing.files import ChangedFile
from interlock.tools.iac.drafts.editing.patch import format_file_patch
from interlock.tools.iac.drafts.editing.replacements import build_edit_hunks
from interlock.tools.iac.drafts.editing.repository import DraftRepository, open_draft_repository
from interlock.tools.iac.drafts.editing.revert import add_revert, read_reverted_message
from interlock.tools.iac.drafts.editing.typed_addresses import TypedAddresses
from interlock.tools.iac.drafts.findings import ChangeChecks
from interlock.tools.iac.drafts.preview import TreeComparison
from interlock.tools.iac.drafts.report import DraftConversation, DraftReport
from interlock.tools.iac.drafts.review.call import check_placed_units, check_units
from interlock.tools.iac.drafts.review.placement import place_units
from interlock.tools.iac.drafts.review.queries import add_query_checks
from interlock.tools.iac.drafts.review.terraform import mask_further_findings
from interlock.tools.iac.edits.draft_rules import list_draft_refusals
from interlock.tools.iac.terraform.terraform_plan import TerraformPlan, build_workspace_permission_check
from interlock.tools.iac.terraform.workspaces import Workspaces
from interlock.tools.knowledge.pages import require_knowledge_base
from interlock.tools.knowledge.repositories import add_source_locators
from interlock.tools.tool import Context
from interlock.tools.typed_tool import TypedResult

_MAX_REPEATED_BYTES = 6_000
"""With more, a patch would outgrow a Slack message and one MCP result."""


def draft_change(args: IacDraftArgs, context: Context) -> TypedResult[DraftReport]:
    library = require_knowledge_base(context)
    repository = open_draft_repository(library, args.paths, args.repository)
    conversation = context.get_backend(DraftConversation)  # type: ignore[type-abstract]
    environments = args.environments
    origins: set[str] = set()
    if conversation:
        origins = conversation.check_new_text(
            args.new_text,
            repository.name,
            repository.named.source,
            repository.texts,
            commit_message=read_reverted_message(repository, args.revert),
        )
        environments = conversation.select_named_environments(environments)
    addresses = TypedAddresses(context.redaction.hidden_values, "" if conversation else args.new_text)
    try:
        draft, changes = _build_draft(args, repository, addresses)
    except ValidationError as error:
        raise BadInput(error.errors()[0]["msg"].removeprefix("Value error, ")) from None
    patch, limits = _format_patch(draft, changes, repository)
    tree_changes = _list_tree_changes(repository, changes)
    evaluator = repository.tree.evaluator
    if args.revert:
        evaluator = evaluator.apply_changes(repository.hide_past_values())
    comparison = TreeComparison(evaluator, tree_changes, repository.redact_source)
    placement = place_units(comparison.units, context, "")
    checks = check_placed_units(comparison.units, placement, context)
    checks = _add_sensitive_findings(checks, repository, tree_changes, context)
    redact_typed_text = context.redaction.hidden_values.redactor.clean_text
    report = DraftReport(
        title=" ".join(redact_typed_text(args.title).split()),
        repository=repository.name,
        environments=tuple(map(redact_typed_text, environments)),
        preview=_preview_changes(repository, comparison, changes, environments, context),
        checks=add_query_checks(checks, changes, comparison.units, context),
        patch=patch,
        notes=_list_pull_request_refusals(repository, draft, changes, comparison),
    )
    if log := context.get_backend(ChangedCodeLog):
        objects = tuple(placement.iter_certain_objects(context, ""))
        log.draft = ChangedCode(objects)
    if conversation:
        conversation.keep_draft(draft, report, origins)
    elif context.redact_value(report.patch) != report.patch:
        limits = ("there is no patch, because redaction would damage it",)
    if conversation or limits:
        report = report.model_copy(update={"patch": ""})
    return TypedResult(
        kind="report",
        subject="",
        data=report,
        locators=add_source_locators((), [repository.named]),
        limits=(*limits, *library.describe_old_copies([repository.named.source])),
        summary=format_count(len(changes), "file"),
    )


def _format_patch(
    draft: Draft, changes: Sequence[ChangedFile], repository: DraftRepository
) -> tuple[str, tuple[str, ...]]:
    """Return the whole patch, or a comment and a limit that say why there is none."""
    is_long = sum(len(change.before or b"") for change in changes) > _MAX_REPEATED_BYTES
    patches = []
    for file, change in zip(draft.files, changes, strict=True):
        patch = format_file_patch(file, change, repository.redact, draft.base_commit, is_long=is_long)
        if patch is None:
            limit = (
                f"there is no patch, because {file.path} holds a secret; "
                "request a pull request, or make the edits by hand"
            )
            return f"# {limit}\n", (limit,)
        patches.append(patch)
    return "".join(patches), ()


def _build_draft(
    args: IacDraftArgs, repository: DraftRepository, addresses: TypedAddresses
) -> tuple[Draft, list[ChangedFile]]:
    builder = DraftBuilder(repository, addresses)
    reverts = add_revert(builder, args.revert) if args.revert else None
    for number, edit in enumerate(args.edits, 1):
        view = builder.open_file(repository.resolve_path(edit.path))
        try:
            builder.change_file(view.path, build_edit_hunks(view, edit, addresses))
        except BadInput as error:
            raise BadInput(f"edit {number}: {error.message}", hint=error.hint) from None
    for path in args.delete:
        builder.delete_file(repository.resolve_path(path))
    for file in args.add:
        new_path = repository.resolve_path(file.path)
        builder.add_file(new_path, addresses.insert_addresses(file.text))
        builder.keep_mode_of_moved_file(new_path, file.text)
    return builder.build_draft(None if args.paths else reverts)


def _list_pull_request_refusals(
    repository: DraftRepository, draft: Draft, changes: Sequence[ChangedFile], comparison: TreeComparison
) -> tuple[str, ...]:
    """Say early what the approvals side would refuse. A person can still apply the patch."""
    inside = join(repository.named.source.inside, "")
    prefix = join(repository.prefix, "")
    real_paths = repository.tree.source_paths
    files = {prefix + path.removeprefix(inside): repository.texts[real_paths[path]] for path in real_paths}
    files |= {prefix + change.path: change.before for change in changes if change.before is not None}
    has_terragrunt_unit = any(unit.pair.target.deployer == "terragrunt" for unit in comparison.units)
    refusals = list_draft_refusals(files, apply_draft(draft, files), skips_terragrunt=not has_terragrunt_unit)
    refusals += draft.list_mode_refusals()
    if repository.git_error:
        refusals.append(repository.git_error)
    return tuple(repository.redact(f"no pull request: {refusal}") for refusal in refusals)


def _list_tree_changes(repository: DraftRepository, changes: Sequence[ChangedFile]) -> list[ChangedFile]:
    """Return the changed files, also under the paths that symbolic links give them."""
    tree = repository.tree
    tree_changes = []
    for change in changes:
        source_path = repository.to_source_path(change.path)
        paths = {path for path, real_path in tree.source_paths.items() if real_path == source_path}
        paths.add(join(repository.named.source.inside, change.path))
        tree_changes += [replace(change, path=path) for path in sorted(paths)]
    return tree_changes


def _add_sensitive_findings(
    checks: ChangeChecks, repository: DraftRepository, changes: Sequence[ChangedFile], context: Context
) -> ChangeChecks:
    """Judge again with the sensitive values, because the tree has markers in their place."""
    revealed_texts = repository.reveal_sensitive_values()
    if not revealed_texts:
        return checks
    base = repository.tree.evaluator.apply_changes(revealed_texts)
    revealed_changes = [
        ChangedFile.from_contents(change.path, change.before, change.after, repository.redact)
        for change in changes
    ]
    units = TreeComparison(base, revealed_changes, repository.redact).units
    masked_findings = mask_further_findings(check_units(units, context).findings, checks.findings)
    return checks.model_copy(update={"findings": (*checks.findings, *masked_findings)})


def _preview_changes(
    repository: DraftRepository,
    comparison: TreeComparison,
    changes: Sequence[ChangedFile],
    environments: Sequence[str],
    context: Context,
) -> ChangePreview:
    preview = comparison.build_preview(
        environments,
        context.get_backend(Workspaces),
        build_workspace_permission_check(TerraformPlan.name, context),
    )
    diffs = (replace(change, path=join(repository.prefix, change.path)).build_diff() for change in changes)
    return preview.model_copy(update={"files": tuple(diffs)})
