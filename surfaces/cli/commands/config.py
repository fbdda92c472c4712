"""`interlock config`: shows and validates the settings, and names their sources."""

from __future__ import annotations

import json
import os
from pathlib import Path

import click

from interlock.core.errors import BadInput
from interlock.surfaces.cli.options import (
    RuntimeOptions,
    add_config_option,
    add_json_option,
    load_cli_settings,
)


@click.group()
def config() -> None:
    """Show, check, extend and trust the settings."""


@config.command(
    epilog="\b\nExamples:\n  interlock config show\n  INTERLOCK_MODEL=anthropic:claude-sonnet-5-6 interlock config show --json"
)
@add_config_option
@add_json_option
def show(config: Path | None, as_json: bool) -> None:
    """Print every setting with its value; secrets are masked."""
    import yaml

    settings = load_cli_settings(config)
    masked_settings = settings.dump_with_masked_secrets()
    if as_json:
        click.echo(json.dumps(masked_settings))
        return
    click.echo(f"# from: {', '.join(settings.list_files()) or 'defaults and environment'}")
    click.echo(yaml.safe_dump(masked_settings, sort_keys=True).rstrip())


@config.command(epilog="\b\nExample:\n  interlock config check --config interlock.yaml")
@add_config_option
def check(config: Path | None) -> None:
    """Validate the settings; if they are invalid, print the reason and exit with code 2.

    It also refuses a repeated key or an ambiguous value, in the settings and in the files that they name.
    """
    from interlock.agent.setup.doctor.own_files import read_named_files
    from interlock.core.own_files.mistakes import refuse_mistakes

    with refuse_mistakes():
        settings = load_cli_settings(config)
        settings.validate_all_sections()
        read_named_files(settings)
    click.echo(f"ok: {', '.join(settings.list_files()) or 'no settings file; defaults and environment'}")


@config.command(epilog="\b\nExamples:\n  interlock config trust\n  interlock config trust --revoke")
@click.argument("file", required=False, type=click.Path(path_type=Path, exists=True, dir_okay=False))
@click.option("--revoke", is_flag=True, help="Stop trusting the file.")
def trust(file: Path | None, revoke: bool) -> None:
    """Use all of a project's settings in its subfolders and in coding agents, until it changes.

    Read it first: settings can start programs and send your credentials to other hosts.
    """
    from interlock.core.settings_files import find_project_settings, revoke_trust, trust_file
    from interlock.surfaces.cli.commands.mcp import prepare_first_start

    path = file or find_project_settings()
    if path is None:
        raise BadInput("there is no interlock.yaml in or above this folder", hint="run `interlock init`")
    if revoke:
        revoke_trust(path, os.environ)
        click.echo(f"no longer trusted: {path}")
    else:
        trust_file(path, os.environ)
        prepare_first_start(RuntimeOptions(config=path, replay=None, cluster_url=None, knowledge=()), ())
        click.echo(f"trusted until it changes: {path}; restart your coding agent to use it")


@config.command(
    "add",
    epilog="\b\nExamples:\n"
    "  interlock config add cloud.sources.prod kind=aws region=eu-west-1 profile=readonly\n"
    "  interlock config add cloud.sources.shop kind=azure subscription=5d1c7a52-3f0e-4b7a-9c41-0a6e2f8b9d10\n"
    "  interlock config add platforms.sources.ci kind=github 'repositories=[acme/app]' secret_variable=GH_TOKEN",
)
@click.argument("setting")
@click.argument("assignments", nargs=-1, required=True, metavar="KEY=VALUE...")
@add_config_option
def add_to_settings(setting: str, assignments: tuple[str, ...], config: Path | None) -> None:
    """Validate and add a connection's settings. Values are YAML."""
    from interlock.core.settings_files import is_file_trusted
    from interlock.surfaces.cli.settings_addition import add_settings

    path = add_settings(config, setting, assignments)
    click.echo(f"added {setting} to {path}\n\nnext: interlock doctor")
    if not is_file_trusted(path, os.environ):
        click.echo(
            "coding agents use all of a project's file after you review it and run `interlock config trust`"
        )
    click.echo("to pass new variables to a coding agent, run `interlock mcp install` again")
