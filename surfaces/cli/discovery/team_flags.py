"""Declares the options of `init --team`. It imports only click, so that `--help` stays fast."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import TypedDict

import click


class TeamFlags(TypedDict):
    """The options as click parses them."""

    domain: str
    pilot: tuple[str, ...]
    image: str
    build: bool
    cert_manager: str
    tls_secret: str
    postgres: str
    postgres_admin: str
    issuer: str
    approvers: tuple[str, ...]
    askers: tuple[str, ...]
    slack: bool
    alert_channel: str
    alert_audience: str
    alert_channel_public: bool
    follow_merges: tuple[str, ...]
    knowledge: tuple[str, ...]
    workspaces: tuple[Path, ...]
    helm_rollback: tuple[str, ...]
    not_production: tuple[str, ...]
    image_prefix: tuple[str, ...]
    rerun_jobs: bool
    gitops_pause: bool
    loki: str
    model_url: str
    ca: Path | None


_OPTIONS = (
    click.option(
        "--team",
        "domain",
        default="",
        metavar="DOMAIN",
        help="Write Helm values and an install script for interlock.DOMAIN.",
    ),
    click.option(
        "--pilot",
        multiple=True,
        metavar="NAMESPACE",
        help="With --team: run one pod without PostgreSQL, which may change only this namespace (repeatable). "
        "The chat then holds the write credential and the signing key.",
    ),
    click.option("--image", default="", metavar="IMAGE", help="With --team: Interlock's image."),
    click.option("--build", is_flag=True, help="With --team: let the script build and push the image."),
    click.option(
        "--cert-manager",
        default="",
        metavar="ISSUER",
        help="With --team: get certificates from this ClusterIssuer.",
    ),
    click.option(
        "--tls-secret",
        default="",
        metavar="NAME",
        help="With --team: use this TLS Secret, which exists in the namespace interlock.",
    ),
    click.option(
        "--postgres", default="", metavar="URL", help="With --team: the database, without its password."
    ),
    click.option(
        "--postgres-admin",
        default="",
        metavar="USER",
        help="With --team: let the installation create the database and its owner, as this administrator.",
    ),
    click.option("--issuer", default="", metavar="URL", help="With --team: the OIDC provider."),
    click.option(
        "--approvers",
        multiple=True,
        metavar="GROUP",
        help="With --team: who approves and operates (repeatable).",
    ),
    click.option(
        "--askers", multiple=True, metavar="GROUP", help="With --team: who else may ask (repeatable)."
    ),
    click.option("--slack", is_flag=True, help="With --team: connect Slack."),
    click.option("--alert-channel", default="", metavar="ID", help="With --slack: the channel for alerts."),
    click.option(
        "--alert-audience",
        default="",
        metavar="GROUP",
        help="The group whose view all members of that channel get.",
    ),
    click.option(
        "--alert-channel-public", is_flag=True, help="Show that view even if the channel is public."
    ),
    click.option(
        "--follow-merges",
        multiple=True,
        metavar="OWNER/NAME",
        help="Tell that channel when a merge in this deployed repository makes something worse (repeatable).",
    ),
    click.option(
        "--knowledge",
        multiple=True,
        metavar="URL",
        help="With --team: a Git repository of runbooks or code that all askers may read (repeatable).",
    ),
    click.option(
        "--workspaces",
        multiple=True,
        type=click.Path(path_type=Path, exists=True, file_okay=False),
        metavar="DIR",
        help="With --team: a clone of Terraform code that all askers may read and the planner plans (repeatable).",
    ),
    click.option(
        "--helm-rollback",
        multiple=True,
        metavar="NAMESPACE",
        help="With --team: let people approve `helm rollback` there. Its Job can read that namespace's Secrets (repeatable).",
    ),
    click.option(
        "--not-production",
        multiple=True,
        metavar="NAMESPACE[=GROUP]",
        help="With --team: let an approver, or a member of GROUP, sign changes of low or medium risk alone there. "
        "'CLUSTER/*' names a whole cluster (repeatable).",
    ),
    click.option(
        "--image-prefix",
        multiple=True,
        metavar="PREFIX",
        help="With --team: let people approve new images whose names start with this. In an open namespace, it refuses all others (repeatable).",
    ),
    click.option(
        "--rerun-jobs",
        is_flag=True,
        help="With --team: let people approve reruns of finished Jobs outside the open namespaces too.",
    ),
    click.option(
        "--gitops-pause",
        is_flag=True,
        help="With --team: let people approve a timed pause of Argo CD or Flux.",
    ),
    click.option("--loki", default="", metavar="URL", help="With --team: a Loki that needs a login."),
    click.option(
        "--model-url", default="", metavar="URL", help="With --team: the model's endpoint or gateway."
    ),
    click.option(
        "--ca", type=click.Path(path_type=Path, exists=True, dir_okay=False), help="With --team: your own CA."
    ),
)


def add_team_options[Command: Callable[..., None]](command: Command) -> Command:
    for add_option in reversed(_OPTIONS):
        command = add_option(command)
    return command
