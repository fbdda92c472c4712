"""`interlock init`: writes a first settings file from the clusters, keys and folders on this machine."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from itertools import count
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput, InterlockError

if TYPE_CHECKING:
    from interlock.surfaces.cli.discovery.planner_values import TerraformClone
    from interlock.surfaces.cli.discovery.team import TeamOptions
    from interlock.surfaces.cli.first_settings import InitChoices

_WRITE_ACCOUNT = "interlock/interlock-approvals"
_TEAM_OPTIONS = frozenset(
    {
        "image",
        "build",
        "postgres",
        "postgres_admin",
        "issuer",
        "approvers",
        "askers",
        "slack",
        "alert_channel",
        "alert_audience",
        "alert_channel_public",
        "knowledge",
        "workspaces",
        "helm_rollback",
        "loki",
        "model_url",
        "ca",
    }
)


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock init\n"
    "  interlock init --namespace monitoring --namespace argocd\n"
    "  interlock init --team ops.example.com --image IMAGE --build --postgres URL --issuer URL --approvers sre\n"
    "  interlock init --edits\n"
    "  interlock init --terraform --login git.example.com/ops=GIT_TOKEN\n"
    "  interlock init --yes --model ollama:qwen3 --output ~/.config/interlock/interlock.yaml"
)
@click.option(
    "--yes", "-y", is_flag=True, help="Use the defaults without prompting, as when there is no terminal."
)
@click.option("--model", default="", metavar="PROVIDER:NAME", help="The language model to use.")
@click.option(
    "--output",
    type=click.Path(path_type=Path, dir_okay=False),
    default="interlock.yaml",
    show_default=True,
    help="The file to write; with --team, values.yaml.",
)
@click.option(
    "--force", is_flag=True, help="Replace the file, and save a copy. Its settings on code and runbooks stay."
)
@click.option(
    "--terraform",
    is_flag=True,
    help="Only add the section `terraform`: the workspaces below this folder, their states, modules and providers.",
)
@click.option(
    "--login",
    "logins",
    multiple=True,
    metavar="URL=VARIABLE",
    help="With --terraform: fetch modules at or below URL with the token in VARIABLE (repeatable).",
)
@click.option(
    "--mirror",
    type=click.Path(path_type=Path, file_okay=False),
    metavar="DIR",
    help="With --terraform: where providers are stored (default: in the state folder).",
)
@click.option(
    "--registry",
    default="",
    metavar="URL",
    help="With --terraform: download providers from this registry instead of their own.",
)
@click.option(
    "--edits",
    is_flag=True,
    help="Only add a starting set as `approvals.edits` if there is none, and write its role and admission policy.",
)
@click.option(
    "--tasks",
    "task_image",
    default="",
    metavar="IMAGE",
    help="Only enable steps, and the shipped tasks for the connected servers. IMAGE is Interlock's, with its digest.",
)
@click.option(
    "--account",
    default="",
    metavar="NAMESPACE/NAME",
    help=f"With --edits: the ServiceAccount that writes (default: {_WRITE_ACCOUNT}).",
)
@click.option(
    "--namespace",
    "-n",
    "namespaces",
    multiple=True,
    metavar="NAME",
    help="Look for data sources only in this namespace (repeatable). It does not restrict later reads.",
)
@click.option(
    "--forge", type=click.Choice(["github", "gitlab", "gitea"]), help="The kind of your own Git host."
)
@click.option("--tenant", default="", metavar="NAME", help="Your tenant in Loki and Tempo.")
@click.option(
    "--team",
    "domain",
    default="",
    metavar="DOMAIN",
    help="Write Helm values and an install script for interlock.DOMAIN.",
)
@click.option("--image", default="", metavar="IMAGE", help="With --team: Interlock's image.")
@click.option("--build", is_flag=True, help="With --team: let the script build and push the image.")
@click.option(
    "--postgres", default="", metavar="URL", help="With --team: the database, without its password."
)
@click.option(
    "--postgres-admin",
    default="",
    metavar="USER",
    help="With --team: let the installation create the database and its owner, as this administrator.",
)
@click.option("--issuer", default="", metavar="URL", help="With --team: the OIDC provider.")
@click.option(
    "--approvers", multiple=True, metavar="GROUP", help="With --team: who approves and operates (repeatable)."
)
@click.option("--askers", multiple=True, metavar="GROUP", help="With --team: who else may ask (repeatable).")
@click.option("--slack", is_flag=True, help="With --team: connect Slack.")
@click.option("--alert-channel", default="", metavar="ID", help="With --slack: the channel for alerts.")
@click.option(
    "--alert-audience",
    default="",
    metavar="GROUP",
    help="The group whose view all members of that channel get.",
)
@click.option("--alert-channel-public", is_flag=True, help="Show that view even if the channel is public.")
@click.option(
    "--knowledge",
    multiple=True,
    metavar="URL",
    help="With --team: a Git repository of runbooks or code that all askers may read (repeatable).",
)
@click.option(
    "--workspaces",
    multiple=True,
    type=click.Path(path_type=Path, exists=True, file_okay=False),
    metavar="DIR",
    help="With --team: a clone of Terraform code that all askers may read and the planner plans (repeatable).",
)
@click.option(
    "--helm-rollback",
    multiple=True,
    metavar="NAMESPACE",
    help="With --team: let people approve `helm rollback` there. Its Job can read that namespace's Secrets (repeatable).",
)
@click.option("--loki", default="", metavar="URL", help="With --team: a Loki that needs a login.")
@click.option("--model-url", default="", metavar="URL", help="With --team: the model's endpoint or gateway.")
@click.option(
    "--ca", type=click.Path(path_type=Path, exists=True, dir_okay=False), help="With --team: your own CA."
)
@click.pass_context
def init(
    context: click.Context,
    yes: bool,
    model: str,
    output: Path,
    force: bool,
    terraform: bool,
    logins: tuple[str, ...],
    mirror: Path | None,
    registry: str,
    edits: bool,
    task_image: str,
    account: str,
    namespaces: tuple[str, ...],
    forge: str | None,
    tenant: str,
    domain: str,
    image: str,
    build: bool,
    postgres: str,
    postgres_admin: str,
    issuer: str,
    approvers: tuple[str, ...],
    askers: tuple[str, ...],
    slack: bool,
    knowledge: tuple[str, ...],
    workspaces: tuple[Path, ...],
    loki: str,
    model_url: str,
    ca: Path | None,
    helm_rollback: tuple[str, ...] = (),
    alert_channel: str = "",
    alert_audience: str = "",
    alert_channel_public: bool = False,
) -> None:
    """Write a settings file for this machine.

    It finds the kubeconfig, model keys, runbooks, Terraform code, and the cluster's stores and repositories.
    It lists the clone's deployments, and fetches their packages once. It offers to download the embedding model, and
    runs the doctor. It searches the current folder and its subfolders. The file contains no secrets. A hosted model is used
    only if you choose one, at the prompt or with --model.
    """
    from interlock.surfaces.cli.code_settings import add_code_settings
    from interlock.surfaces.cli.commands.doctor import doctor
    from interlock.surfaces.cli.discovery.search import SourceSearch
    from interlock.surfaces.cli.discovery.team import TeamOptions
    from interlock.surfaces.cli.first_settings import render_initial_settings
    from interlock.surfaces.cli.init_choices import collect_init_choices

    _validate_option_groups(context.params)
    team = None
    clones = _open_terraform_clones(workspaces, knowledge)
    if domain:
        team = TeamOptions(
            domain=domain,
            image=image,
            postgres=postgres,
            issuer=issuer,
            approvers=approvers,
            askers=askers,
            has_slack=slack,
            ca_file=ca,
            builds_image=build,
            knowledge_urls=(*knowledge, *(clone.url for clone in clones)),
            knowledge_refs={clone.url: clone.comparison.pulled.ref for clone in clones},
            model_url=model_url,
            loki_url=loki,
            tenant=tenant,
            postgres_admin=postgres_admin,
            helm_rollback_namespaces=helm_rollback,
            alert_channel=alert_channel,
            alert_audience=alert_audience,
            is_alert_channel_public=alert_channel_public,
        )
        if context.get_parameter_source("output") is click.core.ParameterSource.DEFAULT:
            output = Path("values.yaml")
    is_interactive = not yes and sys.stdin.isatty()
    existing_file = next(
        (candidate for candidate in (output, output.with_suffix(".yml")) if candidate.exists()), None
    )
    if terraform:
        from interlock.surfaces.cli.terraform_settings import render_settings_with_terraform

        text, workspace_names = render_settings_with_terraform(
            existing_file, logins, mirror, registry, force=force, output=output
        )
        _write_settings_with_backup(output, text, existing_file)
        click.echo(
            f'wrote {output}\n\nnext: interlock ask "what would the plan of {workspace_names[0]} change?"'
        )
        return
    if task_image:
        _write_task_setup(output, existing_file, task_image)
        return
    if edits:
        _write_edit_setup(output, existing_file, account or _WRITE_ACCOUNT)
        return
    if (
        existing_file
        and not force
        and not (is_interactive and click.confirm(f"{existing_file} exists. Replace it, and keep a copy?"))
    ):
        raise BadInput(
            f"{existing_file} exists", hint="replace it with --force, or name another file with --output"
        )
    search = SourceSearch(namespaces, forge_kind=forge or "", for_chart=bool(team), tenant=tenant)
    choices = collect_init_choices(model, search, output, is_interactive=is_interactive)
    old_settings_file = None if team else existing_file
    choices = add_code_settings(
        choices, [Path.cwd(), *workspaces], old_settings_file, is_interactive=is_interactive
    )
    if team:
        _write_team_setup(output, existing_file, team, choices, clones)
        return
    _write_settings_with_backup(output, render_initial_settings(choices), existing_file)
    if is_interactive:
        _offer_embedding_model(context)
    click.echo(f"wrote {output}; the doctor tries it now\n")
    context.invoke(doctor, config=output, replay=None, cluster_url=None, knowledge=(), as_json=False)
    click.echo("\nto let people approve edits of objects later: interlock init --edits")
    question = '"what is broken?"' if choices.clusters else "help"
    click.echo(f"\nnext: interlock ask {question}, interlock chat, or interlock serve --open")


def _validate_option_groups(options: Mapping[str, object]) -> None:
    given_options = {name for name, value in options.items() if value}
    if len(given_options & {"edits", "terraform", "task_image", "domain"}) > 1:
        raise click.UsageError("Run --team, --edits, --tasks and --terraform one after the other.")
    if options["account"] and not options["edits"]:
        raise click.UsageError("--account goes with --edits.")
    if given_options & {"logins", "mirror", "registry"} and not options["terraform"]:
        raise click.UsageError("--login, --mirror and --registry go with --terraform.")
    team_options = given_options & _TEAM_OPTIONS
    if team_options and not options["domain"]:
        raise click.UsageError(f"--{min(team_options).replace('_', '-')} goes with --team.")
    if options["model_url"] and not options["model"]:
        raise click.UsageError("--model-url goes with --model.")
    if not re.fullmatch(r"[!-~]*", str(options["tenant"])):
        raise click.UsageError("--tenant takes only ASCII letters, digits and punctuation.")


def _open_terraform_clones(folders: Sequence[Path], known_urls: Sequence[str]) -> list[TerraformClone]:
    from interlock.surfaces.cli.discovery.planner_values import open_terraform_clone

    return [open_terraform_clone(folder, known_urls) for folder in folders]


def _write_team_setup(
    output: Path,
    existing_file: Path | None,
    team: TeamOptions,
    choices: InitChoices,
    clones: Sequence[TerraformClone],
) -> None:
    from interlock.surfaces.cli.discovery.entra_steps import render_group_warning
    from interlock.surfaces.cli.discovery.helm_rollback import describe_helm_rollback
    from interlock.surfaces.cli.discovery.install_script import render_install_script
    from interlock.surfaces.cli.discovery.old_values import describe_value_changes, read_old_values
    from interlock.surfaces.cli.discovery.planner_values import PlannerSetup, build_planner_setup
    from interlock.surfaces.cli.discovery.starting_policy import choose_starting_policy
    from interlock.surfaces.cli.discovery.team import build_knowledge_entries, render_team_values
    from interlock.surfaces.cli.discovery.team_steps import render_remaining_steps

    if not choices.clusters:
        raise BadInput("--team needs the cluster to install in", hint="set KUBECONFIG")
    for line in describe_helm_rollback(team.helm_rollback_namespaces, choices.sources):
        click.echo(line)
    planner = PlannerSetup()
    if clones:
        planner = build_planner_setup(clones, build_knowledge_entries(team, choices.sources.forges))
    old_values = read_old_values(existing_file) if existing_file else None
    click.echo(choose_starting_policy(old_values, choices.sources.cluster_version).edits_note)
    values_text = render_team_values(team, choices, planner.values, old_values)
    if old_values is not None:
        for line in describe_value_changes(output, old_values, values_text):
            click.echo(line)
    _write_settings_with_backup(output, values_text, existing_file)
    script_file = output.with_name("install-interlock.sh")
    script = render_install_script(team, choices, output, planner.programs)
    _write_settings_with_backup(script_file, script, script_file if script_file.exists() else None)
    for line in planner.describe_setup():
        click.echo(line)
    if planner.programs:
        build_option = f'--build-arg PROGRAMS="{" ".join(planner.programs)}"'
        actor = "the script builds" if team.builds_image else "to do: build"
        click.echo(f"{actor} the image with {build_option}")
    if not clones:
        click.echo("no Terraform plans: to get them, add --workspaces with a clone of your Terraform code")
    click.echo(f"wrote {output} and {script_file}\n\nThat was step 1. Next:")
    click.echo(render_remaining_steps(team, choices, script_file))
    if group_warning := render_group_warning(team, read_old_values(output)):
        click.echo(f"\n{group_warning}", err=True)


def _write_task_setup(output: Path, existing_file: Path | None, image: str) -> None:
    from interlock.surfaces.cli.task_setup import TASK_NAMESPACE, build_task_setup

    settings_text, secret_names = build_task_setup(existing_file, image)
    _write_settings_with_backup(output, settings_text, existing_file)
    click.echo(
        f"added approvals.tasks to {output}; remove those that you do not want\n\n"
        f"next: create the namespace {TASK_NAMESPACE} and these Secrets, each with the key URL: {', '.join(secret_names)}\n"
        f"then: interlock tasks manifests --config {output} | kubectl apply -f -"
    )
    _print_hint_if_changes_are_off(output)


def _write_edit_setup(output: Path, existing_file: Path | None, account: str) -> None:
    from interlock.surfaces.cli.edit_setup import build_edit_setup

    setup = build_edit_setup(existing_file, account)
    if setup.settings_text:
        _write_settings_with_backup(output, setup.settings_text, existing_file)
        click.echo(
            f"added {', '.join(setup.added_keys)} to {output}; after you change the edits, run this command again"
        )
    manifest_file = output.with_name("interlock-edits.yaml")
    _write_settings_with_backup(
        manifest_file, setup.manifest_text, manifest_file if manifest_file.exists() else None
    )
    click.echo(
        f"wrote the role and the admission policy for {account}\n\nnext: kubectl apply -f {manifest_file}"
    )
    _print_hint_if_changes_are_off(output)


def _print_hint_if_changes_are_off(settings_file: Path) -> None:
    from interlock.core.formats.json_view import JsonView
    from interlock.core.formats.text_file import read_text_file
    from interlock.surfaces.cli.settings_insertion import parse_settings_text

    settings = JsonView({})
    if settings_file.exists():
        settings = JsonView(
            parse_settings_text(read_text_file(settings_file, "settings file", may_be_empty=True))
        )
    if not settings.get_bool("approvals", "enabled"):
        click.echo(
            'changes are still off in this file: see "Try it alone" in `interlock manual guides/approvals`'
        )


def _offer_embedding_model(context: click.Context) -> None:
    """Ask whether to download the local embedding model if it is missing. A failed download is only reported."""
    from interlock.index.embedding.local import MissingLocalModel, open_local_embedder
    from interlock.surfaces.cli.commands.index import fetch_model

    if not isinstance(open_local_embedder(), MissingLocalModel):
        return
    if not click.confirm(
        "Download the embedding model for semantic search (91 MB from Hugging Face)?", default=True
    ):
        return
    try:
        context.invoke(fetch_model)
    except InterlockError as error:
        click.echo(f"warning: {error.message}\nhint: run `interlock index fetch-model` later", err=True)


def _write_settings_with_backup(path: Path, text: str, existing_file: Path | None) -> None:
    """Write the settings file atomically. An existing file is renamed to an unused backup name.

    Raises BadInput if the file cannot be written.
    """
    from interlock.core.settings_files import is_file_trusted, trust_file

    # The new text may repeat parts of the existing file.
    is_trusted = existing_file is None or is_file_trusted(existing_file, os.environ)
    temporary_file = path.with_name(f".{path.name}.new")
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        temporary_file.write_text(text, encoding="utf-8")
        if existing_file:
            backup_paths = (
                existing_file.with_name(f"{existing_file.name}.{number}.bak") for number in count(1)
            )
            click.echo(
                f"kept the old file as {existing_file.rename(next(backup_path for backup_path in backup_paths if not backup_path.exists()))}"
            )
        temporary_file.replace(path)
    except OSError as error:
        raise BadInput(
            f"cannot write {path}: {error.strerror}", hint="name another file with --output"
        ) from None
    if is_trusted:
        with suppress(BadInput):  # the doctor reports a state folder that cannot be written
            trust_file(path, os.environ)
