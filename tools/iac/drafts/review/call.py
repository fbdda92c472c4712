"""Answers one call of `iac_review`, and checks the units of any preview."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import partial
from posixpath import basename

from interlock.core.assessment.model import sort_findings
from interlock.core.drafts.preview import ChangePreview
from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import report_gap
from interlock.core.evidence.good_news import GoodNews, conclude_good_news
from interlock.core.formats.file_tree import is_in_folder
from interlock.core.settings_files import SETTINGS_FILE_NAMES
from interlock.core.text.wording import format_count, format_name_list
from interlock.index.git.base_files import ReviewBase
from interlock.tools.address_names import AddressNames
from interlock.tools.iac.drafts.changed_code import ChangedCode, ChangedCodeLog
from interlock.tools.iac.drafts.findings import ChangeChecks
from interlock.tools.iac.drafts.preview import TreeComparison
from interlock.tools.iac.drafts.preview.units import UnitComparison
from interlock.tools.iac.drafts.review.assessment import assess_units
from interlock.tools.iac.drafts.review.change_names import ChangeName
from interlock.tools.iac.drafts.review.checks import LIVE_CHECKS
from interlock.tools.iac.drafts.review.checks.images import add_image_checks
from interlock.tools.iac.drafts.review.guesses import is_undeployed, limit_guesses
from interlock.tools.iac.drafts.review.hidden_judgement import adopt_judgement
from interlock.tools.iac.drafts.review.loaded_changes import load_change
from interlock.tools.iac.drafts.review.placement import Placement, place_units
from interlock.tools.iac.drafts.review.quoted_lines import iter_quoted_diffs
from interlock.tools.iac.drafts.review.ranges import read_author_claim, resolve_change
from interlock.tools.iac.drafts.review.render_failures import is_review_late, iter_render_failures
from interlock.tools.iac.drafts.review.rendered_manifests import RenderedManifests
from interlock.tools.iac.drafts.review.report import (
    ChangeReview,
    ChangeVerdict,
    IacReviewArgs,
    ReviewCoverage,
    ReviewedUnit,
)
from interlock.tools.iac.drafts.review.summary import summarize_change
from interlock.tools.iac.drafts.review.team_plans import open_team_plans
from interlock.tools.iac.drafts.review.terraform import list_unread_modules
from interlock.tools.iac.drafts.review.trees import ChangedTrees
from interlock.tools.iac.drafts.review.unjudged_changes import ChangeJudge
from interlock.tools.iac.rendering.basis.unknowns import format_placeholders
from interlock.tools.iac.rendering.terraform.terragrunt import TerragruntUnit
from interlock.tools.iac.rendering.terraform.terragrunt_environments import describe_assumed_variable
from interlock.tools.iac.terraform.review.acceptance import ACCEPTANCE_FILE_NAME
from interlock.tools.iac.terraform.terraform_plan import TerraformPlan, build_workspace_permission_check
from interlock.tools.iac.terraform.workspaces import Workspaces
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.pages import require_knowledge_base
from interlock.tools.knowledge.repositories import add_source_locators
from interlock.tools.sources.upstream.packages import PackageUnavailable
from interlock.tools.tool import Context
from interlock.tools.typed_tool import TypedResult

_MAX_CLAIM_CHARS = 4_000


def review_change(args: IacReviewArgs, context: Context) -> TypedResult[ChangeReview]:
    name = ChangeName.from_arguments(args)
    if args.code_only and args.cluster:
        raise BadInput("a review of the code alone reads no cluster", hint="leave out one of the two")
    library = require_knowledge_base(context)
    if manifests := context.get_backend(RenderedManifests):
        return _review_manifests(manifests, library, args, context)
    repository, commits = resolve_change(library, name, args.repository, context)
    change = load_change(library, repository, commits, is_review=True)
    trees = change.trees
    comparison = change.compare_trees()
    build_preview = partial(
        TreeComparison.build_preview,
        workspaces=None if args.code_only else context.get_backend(Workspaces),
        permit=build_workspace_permission_check(TerraformPlan.name, context),
        accepts_inert_edits=True,
        is_code_only=args.code_only,
        team_plans=None
        if args.code_only
        else open_team_plans(library, repository, commits.head, name.pull_request, context),
    )
    review = ChangeReview(
        title=commits.title,
        repository=repository.name,
        base=commits.base,
        head=commits.head,
        preview=change.hide_sensitive_values(build_preview(comparison)),
        edited_settings=_list_edited_settings(trees, context.get_backend(ReviewBase)),
        change=f"#{name.pull_request} {commits.revisions}" if name.pull_request else commits.revisions,
        author_claim=read_author_claim(repository, commits)[:_MAX_CLAIM_CHARS],
        is_fork=commits.is_fork,
    )
    review, placement = _add_checks(review, comparison, args, context)
    if real_comparison := change.compare_real_trees():
        real_review = review.model_copy(update={"preview": build_preview(real_comparison)})
        review = adopt_judgement(review, _add_checks(real_review, real_comparison, args, context)[0])
    preview = review.preview.model_copy(update={"gaps": (*trees.gaps, *review.preview.gaps)})
    quoted_diffs = tuple(iter_quoted_diffs(comparison, preview))
    review = review.model_copy(update={"preview": preview, "quoted_diffs": quoted_diffs})
    review = _complete_review(review, real_comparison or comparison, placement, args)
    if log := context.get_backend(ChangedCodeLog):
        objects = tuple(placement.iter_certain_objects(context, args.cluster))
        log.reviews.append(ChangedCode(objects))
    return TypedResult(
        kind="report",
        subject="",
        data=review,
        locators=(*add_source_locators((), [repository.named]), *commits.locators),
        limits=tuple(library.describe_old_copies([repository.named.source])),
        summary=f"{review.verdict}, {format_count(len(review.checks.findings), 'finding')}",
    )


def _review_manifests(
    manifests: RenderedManifests, library: KnowledgeBase, args: IacReviewArgs, context: Context
) -> TypedResult[ChangeReview]:
    setup = library.open_evaluation_setup()
    layout = {"deployed": ("**",), "environments": manifests.map_environments()}
    setup = replace(setup, settings=setup.settings.model_copy(update=layout))
    comparison = TreeComparison.from_trees(
        manifests.before, manifests.after, library.means.clean, setup=setup, is_review=True
    )
    preview = comparison.build_preview(accepts_inert_edits=True)
    preview = preview.model_copy(update={"gaps": (*preview.gaps, *manifests.gaps)})
    review = ChangeReview(title="the rendered manifests", repository=manifests.name, preview=preview)
    review, placement = _add_checks(review, comparison, args, context)
    review = _complete_review(review, comparison, placement, args)
    return TypedResult(kind="report", subject="", data=review, summary=review.verdict)


def _add_checks(
    review: ChangeReview, comparison: TreeComparison, args: IacReviewArgs, context: Context
) -> tuple[ChangeReview, Placement]:
    """Add the checks to a review that has its preview."""
    if address_names := context.get_backend(AddressNames):
        for file in comparison.changes:
            if address_change := file.find_address_change():
                address_names.collect_names(address_change.summary)
    cluster = args.cluster and context.resolve_cluster_name(args.cluster)

    def run_checks(units: Sequence[UnitComparison]) -> tuple[ChangeChecks, Placement]:
        placement = place_units(units, context, cluster, reads_clusters=not args.code_only)
        checks = check_placed_units(units, placement, context, is_code_only=args.code_only)
        checks = checks.model_copy(update={"findings": (*checks.findings, *comparison.other_findings)})
        return _lower_checked_removals(checks).join_role_grants(), placement

    checks, placement = run_checks([unit for unit in comparison.units if not is_undeployed(unit)])
    checks, open_gaps = limit_guesses(comparison, checks, lambda units: run_checks(units)[0])
    preview = review.preview.model_copy(update={"gaps": (*review.preview.gaps, *open_gaps)})
    return review.model_copy(update={"checks": checks, "preview": preview}), placement


def _complete_review(
    review: ChangeReview, comparison: TreeComparison, placement: Placement, args: IacReviewArgs
) -> ChangeReview:
    preview = review.preview
    affected_units = [unit for unit in comparison.units if unit.is_affected]
    units = tuple(map(_describe_unit, affected_units))
    has_clusters = bool(placement.clusters) and all(placement.clusters)
    unjudged = ChangeJudge(comparison, preview, has_clusters=has_clusters).find_unjudged_changes()
    verdict = _decide_verdict(preview, review.checks, needs_plans=not args.code_only)
    return review.model_copy(
        update={
            "verdict": "incomplete" if unjudged and verdict == "pass" else verdict,
            "unjudged": unjudged,
            "lacks_reads": verdict == "incomplete",
            "render_failures": tuple(dict.fromkeys(iter_render_failures(comparison))),
            "is_late": is_review_late(comparison),
            "summary": summarize_change(preview, units, is_unjudged=bool(unjudged)),
            "coverage": _count_coverage(affected_units, preview, placement, is_code_only=args.code_only),
            "units": units,
        }
    )


def _describe_unit(unit: UnitComparison) -> ReviewedUnit:
    deployer, name, environment = unit.pair.target.identity
    return ReviewedUnit(deployer=deployer, unit=name, environment=environment, certainty=unit.certainty)


def check_units(units: Sequence[UnitComparison], context: Context, cluster: str = "") -> ChangeChecks:
    """Run all checks with the asker's own rights, and return the redacted result."""
    return check_placed_units(units, place_units(units, context, cluster), context)


def check_placed_units(
    units: Sequence[UnitComparison],
    placement: Placement,
    context: Context,
    *,
    is_code_only: bool = False,
) -> ChangeChecks:
    changes = placement.changes
    assessed_units = assess_units(units, changes, LIVE_CHECKS, is_review=True)
    live_gaps = [format_placeholders(gap) for change in changes for gap in change.live.iter_gaps()]
    if is_code_only:
        live_gaps = []
    checks = ChangeChecks(
        findings=tuple(
            finding
            for finding in assessed_units.assessment.findings
            if finding.is_harm or finding.rule == "invalid"
        ),
        gaps=tuple(dict.fromkeys((*live_gaps, *assessed_units.gaps))),
        notes=(
            *_describe_undefined_kinds(assessed_units.undefined_kinds),
            *_describe_assumed_sources(units),
            *_describe_skipped_rules(units, context),
        ),
    )
    checks = add_image_checks(checks, units, context)
    return ChangeChecks.model_validate(context.redact_value(checks.model_dump(mode="json")))


def _describe_undefined_kinds(kinds: Collection[str]) -> tuple[str, ...]:
    names = format_placeholders(format_name_list(sorted(kinds)))
    return (f"the fields of {names} were not checked: no definition was found",) if kinds else ()


def _describe_skipped_rules(units: Sequence[UnitComparison], context: Context) -> list[str]:
    labels = [unit.label for unit in units if unit.terraform and not unit.terraform.verdict]
    workspaces = context.get_backend(Workspaces) if labels else None
    if workspaces is None or workspaces.rules_folder is None:
        return []
    return [f"terraform.rules need a plan, and were not applied to {format_name_list(labels)}"]


def _describe_assumed_sources(units: Sequence[UnitComparison]) -> list[str]:
    targets = [unit.pair.target for unit in units if isinstance(unit.pair.target, TerragruntUnit)]
    names = sorted({name for target in targets for name in target.assumed_variables})
    return [f"to choose Terragrunt's sources, {describe_assumed_variable(name)}" for name in names]


def _count_coverage(
    units: Sequence[UnitComparison], preview: ChangePreview, placement: Placement, *, is_code_only: bool
) -> ReviewCoverage:
    terraform_checks = [effect.terraform for effect in preview.effects if effect.terraform]
    states = [
        is_planned for check in terraform_checks for is_planned in check.states.values() or [check.is_planned]
    ]
    cluster_names = [name for name in placement.clusters if name]
    package_reasons = tuple(unit.gap for unit in units if _lacks_package(unit))
    return ReviewCoverage(
        is_code_only=is_code_only,
        unit_count=len(units),
        guessed_count=sum(unit.certainty == "guessed" for unit in units),
        rendered_count=sum(not (unit.gap or unit.error) for unit in units),
        gap_count=len(preview.gaps),
        terraform_count=len(states),
        planned_count=sum(states),
        kubernetes_count=len(placement.clusters),
        checked_count=len(cluster_names),
        clusters=tuple(dict.fromkeys(cluster_names)),
        lacks_packages=bool(package_reasons),
        package_gaps=tuple(gap for gap in preview.gaps if gap.endswith(package_reasons)),
    )


def _lacks_package(unit: UnitComparison) -> bool:
    """Return whether a chart, module or base from another repository may be the reason for a unit's gap."""
    if not unit.gap:
        return False
    if unit.pair.target.is_remote and not unit.after.packages:
        return True
    releases = [release for _, release in unit.after.releases.values()]
    lacks_chart = any(evaluation.fetch_failure for evaluation in (unit.before, unit.after, *releases))
    return lacks_chart or unit.after.failure is PackageUnavailable or any(list_unread_modules(unit.after))


def _lower_checked_removals(checks: ChangeChecks) -> ChangeChecks:
    """Make a Service's removal a note where the cluster was read. A caller or route that needs it is a finding."""
    findings = []
    for finding in checks.findings:
        is_checked = (
            bool(finding.cluster) and finding.rule == "removed" and finding.subject.startswith("Service ")
        )
        findings.append(finding.model_copy(update={"level": "note"}) if is_checked else finding)
    return checks.model_copy(update={"findings": sort_findings(findings)})


def _list_edited_settings(trees: ChangedTrees, base: ReviewBase | None) -> tuple[str, ...]:
    names = (*SETTINGS_FILE_NAMES, ACCEPTANCE_FILE_NAME)
    changed_paths = {path for path, _ in trees.before.items() ^ trees.after.items()}
    edited_paths = {path for path in changed_paths if basename(path) in names}
    # The checkout can differ from the base in later commits too. A gap is a changed path that was not read.
    for own_path in base.edited_paths if base else ():
        if trees.gaps or any(is_in_folder(path, own_path) for path in changed_paths):
            edited_paths.add(own_path)
    return tuple(sorted(edited_paths))


def _decide_verdict(preview: ChangePreview, checks: ChangeChecks, *, needs_plans: bool) -> ChangeVerdict:
    levels = {effect.terraform.verdict for effect in preview.effects if effect.terraform}
    levels.update(finding.level for finding in checks.findings)
    if "stop" in levels or not preview.is_valid:
        return "stop"
    if "review" in levels or any(
        warning.kind in ("replacement", "addresses") for warning in preview.warnings
    ):
        return "review"
    for text in preview.gaps:
        report_gap("code", "not_rendered", text)
    if needs_plans and not preview.is_complete and not preview.gaps:
        report_gap("code", "not_rendered", "a plan of the Terraform change")
    for text in checks.gaps:
        report_gap("cluster", "failed", text)
    return "pass" if isinstance(conclude_good_news("pass"), GoodNews) else "incomplete"
