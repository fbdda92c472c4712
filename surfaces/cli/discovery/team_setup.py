"""Runs `init --team`: writes the Helm values, the install script and the Alertmanager snippet, and prints the steps."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import click

from interlock.approvals.edit_settings import NO_EDITS
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.surfaces.cli.discovery.alerts import SNIPPET_NAME, choose_alerts, read_alertmanager_snippet
from interlock.surfaces.cli.discovery.entra_steps import render_group_warning
from interlock.surfaces.cli.discovery.helm_rollback import describe_helm_rollback
from interlock.surfaces.cli.discovery.install_script import render_install_script
from interlock.surfaces.cli.discovery.old_values import describe_value_changes, read_old_values
from interlock.surfaces.cli.discovery.opening import OpeningLimits, prepare_opening
from interlock.surfaces.cli.discovery.pilot import (
    describe_pilot,
    list_pilot_namespaces,
    require_no_split_values,
)
from interlock.surfaces.cli.discovery.planner_values import (
    PlannerSetup,
    TerraformClone,
    build_planner_setup,
    open_terraform_clone,
)
from interlock.surfaces.cli.discovery.starting_policy import choose_starting_policy, find_admission_obstacle
from interlock.surfaces.cli.discovery.team import TeamOptions, build_knowledge_entries, render_team_values
from interlock.surfaces.cli.discovery.team_flags import TeamFlags
from interlock.surfaces.cli.discovery.team_rights import TeamRights, ask_for_rights, describe_rights
from interlock.surfaces.cli.discovery.team_steps import render_remaining_steps
from interlock.surfaces.cli.first_settings import InitChoices
from interlock.surfaces.cli.init_choices import build_cluster_settings
from interlock.surfaces.cli.settings_backup import write_settings_with_backup


@dataclass(frozen=True)
class TeamSetup:
    """The checked options of a team, and its clones of Terraform code."""

    team: TeamOptions
    clones: Sequence[TerraformClone]

    @classmethod
    def from_flags(cls, flags: TeamFlags, tenant: str, open_names: Sequence[str] = ()) -> TeamSetup:
        """Raises BadInput for a missing or malformed option."""
        clones = [open_terraform_clone(folder, flags["knowledge"]) for folder in flags["workspaces"]]
        team = TeamOptions(
            domain=flags["domain"],
            image=flags["image"],
            postgres=flags["postgres"],
            issuer=flags["issuer"],
            approvers=flags["approvers"],
            askers=flags["askers"],
            has_slack=flags["slack"],
            ca_file=flags["ca"],
            builds_image=flags["build"],
            knowledge_urls=(*flags["knowledge"], *(clone.url for clone in clones)),
            knowledge_refs={clone.url: clone.comparison.pulled.ref for clone in clones},
            model_url=flags["model_url"],
            loki_url=flags["loki"],
            tenant=tenant,
            postgres_admin=flags["postgres_admin"],
            helm_rollback_namespaces=flags["helm_rollback"],
            alert_channel=flags["alert_channel"],
            alert_audience=flags["alert_audience"],
            is_alert_channel_public=flags["alert_channel_public"],
            followed_repositories=flags["follow_merges"],
            pilot_namespaces=tuple(dict.fromkeys(flags["pilot"])),
            rights=TeamRights(
                places=flags["not_production"],
                image_prefixes=flags["image_prefix"],
                reruns_jobs=flags["rerun_jobs"],
                pauses_gitops=flags["gitops_pause"],
                open_names=open_names,
            ),
            tls_secret=flags["tls_secret"],
            cluster_issuer=flags["cert_manager"],
        )
        return cls(team, clones)

    def write_files(
        self, output: Path, existing_file: Path | None, choices: InitChoices, *, is_interactive: bool
    ) -> None:
        """Write the values to `output`, and the other files beside it."""
        if not choices.clusters:
            raise BadInput("--team needs the cluster to install in", hint="set KUBECONFIG")
        old_values = read_old_values(existing_file) if existing_file else None
        team = self.team if old_values is None else _apply_old_values(self.team, old_values)
        has_channel = old_values is not None and bool(old_values.get_value("settings", "alerts", "channel"))
        team = choose_alerts(team, choices.sources.forges, may_ask=is_interactive and not has_channel)
        team = replace(team, rights=_choose_rights(team, choices, old_values, is_interactive=is_interactive))
        if team.pilot_namespaces:
            choices = _drop_unused_forges(choices, team)
        else:
            _print_lines(describe_helm_rollback(team.helm_rollback_namespaces, choices.sources))
        if old_values is None:  # Values that are written again gain no right.
            choices = _offer_silences(choices, is_interactive=is_interactive)
        else:
            old_audience = old_values.get_child("settings", "alerts", "audiences", team.alert_channel)
            team = replace(team, shows_all_posts=bool(old_audience.get_bool("all_posts")))
        planner = PlannerSetup()
        if self.clones:
            planner = build_planner_setup(self.clones, build_knowledge_entries(team, choices.sources.forges))
        click.echo(choose_starting_policy(old_values, choices.sources.cluster_version).edits_note)
        values_text = render_team_values(team, choices, planner.values, old_values)
        if old_values is not None:
            _print_lines(describe_value_changes(output, old_values, values_text))
        write_settings_with_backup(output, values_text, existing_file)
        values = read_old_values(output)
        _print_lines(describe_rights(values, choices.sources.namespaces))
        script_file = output.with_name("install-interlock.sh")
        _replace_file(script_file, render_install_script(team, choices, output, values, planner.programs))
        snippet_file = output.with_name(SNIPPET_NAME)
        _replace_file(snippet_file, read_alertmanager_snippet())
        _print_lines(self._describe_planner(planner))
        _print_lines(describe_pilot(team.pilot_namespaces, is_leaving=team.is_leaving_pilot))
        click.echo(f"wrote {output}, {script_file} and {snippet_file}\n\nThat was step 1. Next:")
        click.echo(render_remaining_steps(team, choices, script_file))
        if group_warning := render_group_warning(team, values):
            click.echo(f"\n{group_warning}", err=True)

    def _describe_planner(self, planner: PlannerSetup) -> Iterator[str]:
        yield from planner.describe_setup()
        if planner.programs:
            actor = "the script builds" if self.team.builds_image else "to do: build"
            programs = " ".join(planner.programs)
            yield f'{actor} the image with --build-arg PROGRAMS="{programs}"'
        if not self.clones:
            yield "no Terraform plans: to get them, add --workspaces with a clone of your Terraform code"


def _choose_rights(
    team: TeamOptions, choices: InitChoices, old_values: JsonView | None, *, is_interactive: bool
) -> TeamRights:
    """Ask a new team for its rights, and read from the cluster what its open namespaces need."""
    values = old_values or JsonView({})
    limits = _find_opening_limits(team, choices.clusters[0].name, values)
    rights = team.rights
    if is_interactive and old_values is None:
        can_open = not find_admission_obstacle(choices.sources.cluster_version)
        rights = ask_for_rights(rights, limits if can_open else None, has_gitops=bool(choices.sources.forges))
    opening = prepare_opening(
        limits.resolve_places(rights.open_names),
        limits,
        build_cluster_settings(choices.clusters, choices.plugins),
        old_edits=values.get_child("approvals", "edits"),
        is_interactive=is_interactive,
    )
    return replace(rights, opening=opening)


def _find_opening_limits(team: TeamOptions, cluster: str, old_values: JsonView) -> OpeningLimits:
    writable_namespaces = (
        team.pilot_namespaces
        or old_values.get_string_list("pilot", "namespaces")
        or old_values.get_string_list("approvals", "namespaces")
    )
    protected_namespaces = old_values.get_string_list("approvals", "edits", "protected_namespaces")
    return OpeningLimits(
        {cluster: writable_namespaces},
        protected_namespaces or NO_EDITS.protected_namespaces,
        can_open_cluster=not team.pilot_namespaces,
    )


def _apply_old_values(team: TeamOptions, old_values: JsonView) -> TeamOptions:
    """Notice the end of a pilot, and keep the source of the certificate unless an option names another."""
    if team.pilot_namespaces:
        require_no_split_values(old_values)
    elif list_pilot_namespaces(old_values):
        team = replace(team, is_leaving_pilot=True)
    if team.tls_secret or team.cluster_issuer:
        return team
    if cluster_issuer := old_values.get_text("ingress", "clusterIssuer"):
        return replace(team, cluster_issuer=cluster_issuer)
    return replace(team, tls_secret=old_values.get_text("ingress", "tlsSecret"))


def _offer_silences(choices: InitChoices, *, is_interactive: bool) -> InitChoices:
    stores = choices.sources.stores
    url = next((store.url for store in stores if store.kind.name == "alertmanager" and not store.problem), "")
    effect = f"people approve silences of alerts in {url}"
    if not url or (is_interactive and not click.confirm(f"Let {effect}?", default=True)):
        return choices
    click.echo(f"silences: on, so {effect} (approvals.alertmanager)")
    return replace(choices, silences_url=url)


def _drop_unused_forges(choices: InitChoices, team: TeamOptions) -> InitChoices:
    """Each Git host needs a token, so a pilot connects only those whose merges it follows."""
    forges = tuple(
        forge for forge in choices.sources.forges if {*forge.repositories} & {*team.followed_repositories}
    )
    return replace(choices, sources=replace(choices.sources, forges=forges))


def _replace_file(path: Path, text: str) -> None:
    write_settings_with_backup(path, text, path if path.exists() else None)


def _print_lines(lines: Iterator[str]) -> None:
    for line in lines:
        click.echo(line)
