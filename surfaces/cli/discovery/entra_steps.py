"""Writes the `az` commands that register Interlock at Microsoft Entra ID. Interlock does not run them."""

from __future__ import annotations

import json
from shlex import quote

from interlock.core.formats.json_view import JsonView
from interlock.core.identity.entra import OPTIONAL_CLAIMS, is_entra_issuer, list_group_names
from interlock.surfaces.cli.discovery.team import TeamOptions

# `az ad app create` changes an application of the same name, so the name holds the host.
_REGISTRATION = """\
Register the application, in the shell that will run the script. Its secret expires in a year.
export {id_variable}=$(az ad app create --display-name {name} --sign-in-audience AzureADMyOrg \\
  --web-redirect-uris {redirect} --query appId -o tsv \\
  --optional-claims {claims})
az ad app update --id "${id_variable}" --set groupMembershipClaims=SecurityGroup
az ad sp create --id "${id_variable}" -o none
export {secret_variable}=$(az ad app credential reset --id "${id_variable}" --append --query password -o tsv)
If your users may not consent to applications, an administrator of the tenant consents for all:
az ad app permission grant --id "${id_variable}" --api {graph_api} --scope openid profile email -o none"""
_GRAPH_API_ID = "00000003-0000-0000-c000-000000000000"


def render_registration(host: str, *, id_variable: str, secret_variable: str) -> str:
    """Render commands that leave the client's id and secret in the variables that the install script reads."""
    claims = {"idToken": [{"name": name} for name in OPTIONAL_CLAIMS]}
    return _REGISTRATION.format(
        id_variable=id_variable,
        secret_variable=secret_variable,
        graph_api=_GRAPH_API_ID,
        name=quote(f"Interlock at {host}"),
        redirect=quote(f"https://{host}/login/callback"),
        claims=quote(json.dumps(claims)),
    )


def render_group_warning(team: TeamOptions, values: JsonView) -> str:
    """Say which groups can match nobody under these Helm values. App roles and a SCIM directory use names."""
    identity = values.get_child("settings", "identity")
    groups_claim = identity.get_value("oidc", "groups_claim")
    names = list_group_names([*team.approvers, *team.askers])
    accepts_names = groups_claim not in (None, "groups") or identity.get_value("directory")
    if not names or accepts_names or not is_entra_issuer(team.issuer):
        return ""
    lines = [
        f"warning: nobody is in {', '.join(names)}, because Entra ID sends a group's object id, not its name",
        "hint: run init again with --force and the ids that these commands print:",
        *(f"  az ad group show --group {quote(name)} --query id -o tsv" for name in names),
        "Names work with app roles or a SCIM directory: see `interlock manual operate/sign-in`.",
    ]
    return "\n".join(lines)
