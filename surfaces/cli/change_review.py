"""Runs `interlock review` on a Git range, a work tree or a pull request."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import get_args

import click

from interlock.agent.runtime import Runtime
from interlock.core.assessment.model import ChangeRule
from interlock.core.errors import BadInput, NeedsDecision
from interlock.core.evidence.model import Evidence
from interlock.core.formats.mappings import map_json_strings
from interlock.index.git import repository_of
from interlock.index.git.base_files import ReviewBase, find_clone_root
from interlock.surfaces.cli.live_status import show_work_progress
from interlock.surfaces.cli.options import RuntimeOptions, open_cli_runtime
from interlock.surfaces.cli.review_advice import ask_for_advice, format_advice_markdown
from interlock.tools.address_names import AddressNames
from interlock.tools.drafts.iac_review import IacReview
from interlock.tools.drafts.review.base_settings import LocalChange, open_base_settings
from interlock.tools.drafts.review.markdown import render_change_markdown
from interlock.tools.drafts.review.rendered_manifests import RenderedManifests
from interlock.tools.drafts.review.report import ChangeReview, IacReviewArgs
from interlock.tools.terraform.review.conditions import describe_failed_gate, parse_fail_conditions


def print_change_review(
    args: IacReviewArgs,
    source: RuntimeOptions,
    *,
    base_name: str,
    conditions: Sequence[str],
    markdown: bool,
    as_json: bool,
    manifests: RenderedManifests | None = None,
    wants_advice: bool = False,
    advice_cache: Path | None = None,
) -> None:
    fail_conditions = parse_fail_conditions(conditions, get_args(ChangeRule))
    with _open_review(args, source, base_name, manifests) as (runtime, evidence, address_names):
        review = evidence.parse_data(ChangeReview)
        named_review = ChangeReview.model_validate(
            map_json_strings(review.model_dump(mode="json"), address_names.insert_names)
        )
        if not (as_json or markdown):
            click.echo("\n".join(named_review.iter_lines()))
        advice = ask_for_advice(runtime, evidence, advice_cache) if wants_advice else None
    if as_json and advice:
        document = review.model_dump(mode="json") | {"advice": advice.model_dump(mode="json")}
        click.echo(json.dumps(document, ensure_ascii=False))
    elif as_json:
        click.echo(review.model_dump_json())
    elif markdown:
        advice_markdown = format_advice_markdown(advice) if advice else ""
        click.echo(render_change_markdown(named_review, advice_markdown), nl=False)
    elif advice:
        click.echo("\n".join(["", *advice.iter_lines()]))
    outcomes = _list_outcomes(review)
    if matches := [condition for condition in fail_conditions if condition in outcomes]:
        raise NeedsDecision(describe_failed_gate(matches, review.verdict, "change"))


@contextmanager
def open_review_runtime(change: LocalChange, source: RuntimeOptions) -> Iterator[tuple[Runtime, ReviewBase]]:
    """Open the runtime with the settings of the base commit or of the caller."""
    with open_base_settings(change, source.config) as (settings, base):
        for note in settings.notes:
            click.echo(f"note: {note}", err=True)
        with open_cli_runtime(
            settings=settings.replace_raw_value(("agent", "model"), source.model)
            if source.model
            else settings,
            replay=source.replay,
            cluster_url=source.cluster_url,
            knowledge=source.knowledge,
        ) as runtime:
            yield runtime, base


@contextmanager
def _open_review(
    args: IacReviewArgs, source: RuntimeOptions, base_name: str, manifests: RenderedManifests | None
) -> Iterator[tuple[Runtime, Evidence, AddressNames]]:
    """Review the named repository, or else the `--knowledge` folder or the clone around the current folder."""
    if not (args.repository or source.knowledge or manifests):
        clone = repository_of(Path.cwd())
        if clone is None:
            raise BadInput(
                "this folder is in no Git repository", hint="give --knowledge DIR or --repository NAME"
            )
        source = replace(source, knowledge=(clone.root,))
    folder = source.knowledge[0] if source.knowledge else _find_named_clone(args.repository, source.config)
    change = LocalChange.from_arguments(args, folder, base_name)
    if manifests:
        change = LocalChange(folder, ReviewBase.from_target_branch(os.environ, base_name))
    with open_review_runtime(change, source) as (runtime, base):
        name = "" if manifests else args.repository or runtime.knowledge.list_named_sources()[0].name
        runner = runtime.calls(runtime.principal, "")
        runner.add_backend(manifests or base)
        address_names = AddressNames(runtime.redactor)
        runner.add_backend(address_names)
        with show_work_progress():
            evidence = runner.call_tool(IacReview.name, {**args.model_dump(), "repository": name})
        for limit in evidence.limits:
            click.echo(f"limit: {limit}", err=True)
        yield runtime, evidence, address_names


def _find_named_clone(name: str, config: Path | None) -> Path:
    """Return the clone that holds the settings if it is the one under review, or else the current folder."""
    settings_file = config or Path(os.environ.get("INTERLOCK_CONFIG", ""))
    root = find_clone_root(settings_file.parent)
    if root and (Path(name).name == root.name or (root / name).is_dir()):
        return root
    return Path.cwd()


def _list_outcomes(review: ChangeReview) -> set[str]:
    outcomes = {
        review.verdict,
        *(finding.rule for finding in review.checks.findings if finding.is_harm or finding.rule != "invalid"),
    }
    outcomes.update(warning.kind for warning in review.preview.warnings)
    if review.verdict != "pass":
        outcomes.add("review")
    lacks_plan = not (review.coverage.is_code_only or review.preview.is_complete)
    if review.checks.gaps or review.preview.gaps or lacks_plan:
        outcomes.add("incomplete")
    return outcomes
