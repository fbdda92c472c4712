"""The `interlock review` command, which shows what a Terraform plan or a change in Git would do.

It can also review a folder of Terraform code without a plan. The output is for a person, a pull request or a
pipeline.
"""

from __future__ import annotations

import json
import os
import re
import select
import stat
import sys
from collections.abc import Sequence
from contextlib import chdir, suppress
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput, NeedsDecision
from interlock.surfaces.cli.options import (
    RuntimeOptions,
    add_cluster_option,
    add_json_option,
    add_model_option,
    add_source_and_demo_options,
)

if TYPE_CHECKING:
    from interlock.index.git.base_files import ReviewBase
    from interlock.tools.iac.terraform.plan.document import PlanDocument
    from interlock.tools.iac.terraform.review.model import Review

_PIPE_WAIT_SECONDS = 0.5
_PLAN_WAIT_SECONDS = 5
_CLONE_HINT = "to review the clone instead: interlock review < /dev/null"
_RANGE_PATTERN = re.compile(r"\w[\w./~^-]{0,120}(?<![/.])\.{2,3}(?:\w[\w./~^-]{0,120})?(?<!\.json)")


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock review                     (this branch and your edits, or else the last commit)\n"
    "  interlock review HEAD                (one commit)\n"
    "  interlock review main.tf             (the latest change, if it edits this file)\n"
    "  terraform plan -out=plan.bin && terraform show -json plan.bin | interlock review\n"
    "  interlock review --demo              (the saved plan of the demo)\n"
    "  interlock review plan.json --code infra/prod\n"
    "  interlock review plan.json --markdown > comment.md\n"
    "  interlock review plan.json --fail-on stop\n"
    "  interlock review plan.json --fail-on data-lost --fail-on public\n"
    "  interlock review infra/prod          (a folder: its files alone, without a plan)\n"
    "  interlock review --workspace prod\n"
    "  interlock review --work-tree         (uncommitted edits, against the live cluster)\n"
    "  interlock review main..HEAD --fail-on stop\n"
    "  interlock review origin/main..HEAD --code-only --fail-on danger   (in CI, without a cluster)\n"
    "  interlock review main..HEAD --code-only --advice   (with a language model's second opinion)\n"
    "  interlock review main..              (the branch with its uncommitted edits)\n"
    "  interlock review --pull-request 412 --repository infra\n"
    "  interlock review --rendered old/ new/ --code-only   (from Jsonnet, cdk8s or any deployer)\n"
    "\b\nExit codes: 0 reviewed, 2 no change or no plan, 5 --fail-on found something.",
)
@click.argument("plan", metavar="[FILE|REVISION|A..B|PLAN.json|DIR]", required=False)
@click.option("--work-tree", is_flag=True, help="Review the uncommitted edits of a Git clone.")
@click.option(
    "--pull-request", type=click.IntRange(1, 10**9), metavar="NUMBER", help="Review a pull request."
)
@click.option(
    "--rendered",
    nargs=2,
    type=click.Path(path_type=Path, exists=True),
    metavar="BEFORE AFTER",
    help="Review the manifests that your own deployer rendered: two files or two folders of YAML or JSON.",
)
@click.option(
    "--repository",
    default="",
    metavar="NAME",
    help="The connected repository of the change (default: this clone).",
)
@click.option(
    "--workspace",
    default="",
    metavar="NAME",
    help="Make a new plan of a configured workspace, in a sandbox, and review that.",
)
@click.option(
    "--code",
    type=click.Path(path_type=Path),
    metavar="DIR",
    help="The folder that the plan was made in, used to show files and lines (default: the folder of"
    " PLAN.json, or the current one).",
)
@click.option(
    "--rules",
    type=click.Path(path_type=Path, exists=True, file_okay=False),
    metavar="DIR",
    help="The team's own rules in Rego (`deny` and `warn`), as for conftest (default: terraform.rules).",
)
@click.option(
    "--accept",
    type=click.Path(path_type=Path, exists=True, dir_okay=False),
    metavar="FILE",
    help="Findings that the team has accepted (default: .interlock-accept.yaml in the code's folder or above it).",
)
@click.option(
    "--base",
    "base_name",
    default="",
    metavar="REF",
    help="The branch whose settings, rules and acceptances apply (default: the start of the range, or the target branch).",
)
@click.option(
    "--code-only",
    is_flag=True,
    help="Judge a change in Git without a cluster or a plan, so that a harmless one passes.",
)
@click.option(
    "--advice",
    "wants_advice",
    is_flag=True,
    help="Also ask the language model what a change in Git will break. It changes no verdict and no exit code.",
)
@click.option(
    "--advice-cache",
    type=click.Path(path_type=Path, file_okay=False),
    metavar="DIR",
    help="Where advice is kept, so that an unchanged change is asked about once (default: Interlock's cache).",
)
@add_model_option
@click.option("--markdown", is_flag=True, help="Print Markdown for a pull request.")
@click.option(
    "--fail-on",
    "conditions",
    multiple=True,
    metavar="WHAT",
    help="Exit with 5 on `stop`; on `danger`, which adds lost data, destruction, exposure, privilege, a missing"
    " renderer, a unit that no longer renders and the time limit; on `review`, which is anything but a pass; or on the id of a rule (repeatable).",
)
@add_cluster_option
@add_source_and_demo_options
@add_json_option
def review(
    plan: str | None,
    work_tree: bool,
    pull_request: int | None,
    repository: str,
    workspace: str,
    code: Path | None,
    rules: Path | None,
    accept: Path | None,
    base_name: str,
    code_only: bool,
    markdown: bool,
    conditions: tuple[str, ...],
    cluster: str,
    source: RuntimeOptions,
    as_json: bool,
    rendered: tuple[Path, Path] | None = None,
    wants_advice: bool = False,
    advice_cache: Path | None = None,
) -> None:
    """Review a change in Git, a Terraform plan or Terraform code.

    A change is rendered for each environment. Without an argument, or with a revision or a source file, it is
    judged on the code alone unless you add --cluster. A range, --work-tree and --pull-request are also checked
    against the live cluster.

    The plan is the output of `terraform show -json`, from a file or standard input. The review first says
    whether the plan can be applied as it is, then why: data that would be lost, new public access,
    unrestricted permissions, and what forces each replacement. Secret values are hidden. Nothing is ever
    applied.
    """
    wants_advice = wants_advice or bool(source.model or advice_cache)
    if source.demo_role:
        if any((plan, work_tree, pull_request, rendered, workspace, code)) or _has_piped_input():
            raise click.UsageError("--demo reviews the demo's saved plan: name nothing else to review.")
        rules = rules.absolute() if rules else None
        accept = accept.absolute() if accept else None
        plan = _enter_demo_repository()
    is_range = bool(plan and _RANGE_PATTERN.fullmatch(plan) and not Path(plan).exists())
    names_change = any((is_range, work_tree, pull_request, rendered))
    names_plan = any((workspace, code, rules, accept)) or (plan is None and _is_input_redirected())
    short_form = None
    if not (names_change or names_plan or repository):
        from interlock.surfaces.cli.review_targets import expand_short_form

        short_form = expand_short_form(plan, next(iter(source.knowledge), Path()), base_name)
    if short_form and not (cluster or source.replay or source.cluster_url):
        code_only = True
    if names_change or short_form:
        from interlock.surfaces.cli.change_review import print_change_review
        from interlock.tools.iac.drafts.review.rendered_manifests import RenderedManifests
        from interlock.tools.iac.drafts.review.report import IacReviewArgs

        if sum(map(bool, (plan, work_tree, pull_request, rendered, workspace, code, rules, accept))) > 1:
            raise click.UsageError(
                "Give one of A..B, --work-tree, --pull-request and --rendered, and no option of a plan."
            )
        args = IacReviewArgs(
            pull_request=pull_request or 0,
            revisions=plan if plan and is_range else "",
            repository=repository,
            cluster=cluster,
            code_only=code_only,
        )
        print_change_review(
            args,
            source,
            base_name=base_name,
            conditions=conditions,
            markdown=markdown,
            as_json=as_json,
            manifests=RenderedManifests.from_paths(*rendered) if rendered else None,
            wants_advice=wants_advice,
            advice_cache=advice_cache,
            short_form=short_form,
        )
        return
    from interlock.index.git.base_files import ReviewBase
    from interlock.tools.iac.terraform.review.conditions import parse_fail_conditions

    if any(
        (code_only, wants_advice, repository, cluster, source.knowledge, source.replay, source.cluster_url)
    ):
        raise click.UsageError("Name the change to review: A..B, --work-tree or --pull-request.")
    fail_conditions = parse_fail_conditions(conditions)
    if workspace and (plan or code or rules or accept):
        raise click.UsageError(
            "--workspace goes by the settings: leave out the file, --code, --rules and --accept."
        )
    base = ReviewBase.from_target_branch(os.environ, base_name)
    if not (workspace or rules or source.demo_role):
        from interlock.tools.iac.drafts.review.configured_rules import find_configured_rules

        rules = find_configured_rules(source.config, base)
    plan_review = (
        _plan_and_review_workspace(workspace, source, base, shows_addresses=not as_json)
        if workspace
        else _review_plan_or_folder(plan or "-", code, rules, accept, base, shows_addresses=not as_json)
    )
    _print_plan_review(plan_review, fail_conditions, markdown=markdown, as_json=as_json)


def _print_plan_review(
    plan_review: Review, fail_conditions: Sequence[str], *, markdown: bool, as_json: bool
) -> None:
    from interlock.tools.iac.terraform.report.markdown import render_review_markdown
    from interlock.tools.iac.terraform.report.text import render_review_text
    from interlock.tools.iac.terraform.review.conditions import describe_failed_gate, match_fail_conditions

    if as_json:
        click.echo(json.dumps(plan_review.model_dump(mode="json"), ensure_ascii=False))
    else:
        click.echo(render_review_markdown(plan_review) if markdown else render_review_text(plan_review))
    if matched_conditions := match_fail_conditions(plan_review, fail_conditions):
        raise NeedsDecision(
            describe_failed_gate(matched_conditions, plan_review.verdict, "plan"),
            hint="change the code, or let somebody who knows the system apply it",
        )


def _enter_demo_repository() -> str:
    """Work in the demo's repository until the command ends, and return the path of its saved plan."""
    from interlock.surfaces.demo.folder import DemoFolder

    demo_folder = DemoFolder.from_environment(os.environ)
    click.get_current_context().with_resource(demo_folder.use())
    click.get_current_context().with_resource(chdir(demo_folder.repository))
    return str(demo_folder.saved_plan.relative_to(demo_folder.repository))


def _is_input_redirected() -> bool:
    """Return whether a pipe or a file is on standard input. Even an empty one stands for a plan, which failed."""
    try:
        return sys.stdin is not None and not stat.S_ISCHR(os.fstat(sys.stdin.fileno()).st_mode)
    except OSError, ValueError:  # replaced by a program that embeds the command
        return not sys.stdin.isatty()


def _has_piped_input() -> bool:
    """Return whether data waits on standard input. A pipe that stays silent, as in a script, has none."""
    try:
        is_readable = not sys.stdin.isatty() and select.select([sys.stdin], [], [], _PIPE_WAIT_SECONDS)[0]
        return bool(is_readable and os.read(sys.stdin.fileno(), 1))
    except OSError, ValueError:
        return False


def _plan_and_review_workspace(
    workspace: str, source: RuntimeOptions, base: ReviewBase, *, shows_addresses: bool
) -> Review:
    """Make a new plan of a workspace and return its review.

    The plan is made through the `terraform_plan` tool, so that the policy applies and the call is written to
    the audit log.
    """
    from interlock.core.formats.json_view import view_json
    from interlock.surfaces.cli.change_review import open_review_runtime
    from interlock.tools.address_names import AddressNames
    from interlock.tools.iac.drafts.review.base_settings import LocalChange
    from interlock.tools.iac.terraform.review.model import Review

    with open_review_runtime(LocalChange(Path.cwd(), base), source) as (runtime, base_with_edits):
        runner = runtime.calls(
            runtime.principal, "", tell=lambda line: click.echo(f"- {line[:160]}", err=True)
        )
        runner.add_backend(base_with_edits)
        address_names = AddressNames(runtime.redactor)
        if shows_addresses:
            runner.add_backend(address_names)
        evidence = runner.call_tool("terraform_plan", {"workspace": workspace})
    result_view = view_json(evidence.data)
    review_json = json.dumps(result_view.get_value("review"), ensure_ascii=False)
    review = Review.model_validate_json(address_names.insert_names(review_json))
    return review.model_copy(update={"limits": evidence.limits})


def _review_plan_or_folder(
    plan_path: str,
    code_dir: Path | None,
    rules_dir: Path | None,
    accept_file: Path | None,
    base: ReviewBase,
    *,
    shows_addresses: bool,
) -> Review:
    from interlock.tools.iac.terraform.review.assemble import review_plan
    from interlock.tools.iac.terraform.review.code_locations import resolve_code_folder
    from interlock.tools.iac.terraform.review.files import review_code_without_plan

    if plan_path != "-" and Path(plan_path).is_dir():
        from interlock.tools.iac.drafts.review.code_folder import compute_resource_changes

        return review_code_without_plan(
            Path(plan_path),
            rules_folder=rules_dir,
            acceptance_path=accept_file,
            base=base,
            shows_addresses=shows_addresses,
            compute_changes=compute_resource_changes,
        )
    document = _read_plan_from_file_or_stdin(plan_path)
    return review_plan(
        document,
        resolve_code_folder(code_dir, None if plan_path == "-" else Path(plan_path).parent),
        rules_folder=rules_dir,
        acceptance_path=accept_file,
        base=base,
        shows_addresses=shows_addresses,
    )


def _read_plan_from_file_or_stdin(plan_path: str) -> PlanDocument:
    from interlock.tools.iac.terraform.plan.document import read_plan, read_plan_file

    if plan_path != "-":
        return read_plan_file(Path(plan_path))
    if sys.stdin.isatty():
        raise click.UsageError("Give a file, or pipe the output of `terraform show -json` into this command.")
    with suppress(OSError, ValueError):
        if not select.select([sys.stdin], [], [], _PLAN_WAIT_SECONDS)[0]:
            click.echo(f"note: waiting for a plan on standard input; {_CLONE_HINT}", err=True)
    try:
        return read_plan(sys.stdin.buffer, "the plan on standard input")
    except BadInput as error:
        raise BadInput(error.message, hint="\n".join(filter(None, (error.hint, _CLONE_HINT)))) from None
