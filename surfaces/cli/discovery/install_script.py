"""Fills in the script that installs Interlock for a team. It holds no secret, and Interlock does not run it."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from shlex import join, quote

from interlock.core.formats.json_view import JsonView
from interlock.surfaces.cli.discovery.team import TeamOptions
from interlock.surfaces.cli.discovery.team_steps import TeamSecret, list_team_secrets
from interlock.surfaces.cli.first_settings import InitChoices

_TEMPLATE = Path(__file__).with_name("install.sh")


def render_install_script(
    team: TeamOptions, choices: InitChoices, values_file: Path, values: JsonView, programs: Sequence[str] = ()
) -> str:
    """Render the script, which adds `programs` to an image that it builds. It collects every secret before it changes anything."""
    secrets = list_team_secrets(team, choices, values)
    # Unlike --from-literal, a pipe keeps the secret out of the process list.
    secret_options = [
        f'--from-file={quote(secret.key)}=<(printf %s "${secret.variable}")' for secret in secrets
    ]
    lines = [
        "read_secrets() {",
        *(f"  {_render_secret_command(secret)}" for secret in secrets),
        "}",
        "store_secrets() {",
        " \\\n    ".join(["  merge_team_secret", *secret_options]),
        "}",
        f"context={quote(choices.clusters[0].context)}",
        f"values_file={quote(str(values_file))}",
        f"ca_file={quote(str(team.ca_file or ''))}",
        f"ca_config_map={quote(values.get_text('ca'))}",
        f"tls_secret={quote(team.certificate_secret)}",
        f"postgres_admin={quote(team.postgres_admin)}",
        f"builds_image={str(team.builds_image).lower()}",
        f"programs={quote(' '.join(programs))}",
    ]
    return _TEMPLATE.read_text(encoding="utf-8").replace("# @INSTALLATION@", "\n".join(lines))


def _render_secret_command(secret: TeamSecret) -> str:
    if secret.is_generated:
        return join(["generate_secret", secret.key, secret.variable])
    return join(["read_secret", secret.key, secret.variable, secret.label])
