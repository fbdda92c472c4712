"""The `interlock policy` commands, which check, explain, test, compare and sign the authorization rules."""

from __future__ import annotations

import json
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput, InterlockError
from interlock.core.identity import Principal
from interlock.core.own_files.mistakes import refuse_mistakes
from interlock.surfaces.cli.options import add_config_option, add_json_option, load_cli_settings

if TYPE_CHECKING:
    from interlock.core.policy import Act, ResourceKind
    from interlock.core.policy.bundle import Bundle

# Listed here because importing the policy package to list the commands would slow down every start. A test
# compares these lists with the policy's.
ACTS = ("read", "request", "decide", "breakGlass", "connect", "send")
KINDS = ("Cluster", "Workspace", "LogIndex", "Source", "Provider", "Record")
_ACCESS_BUNDLE_STEPS = (
    "List the members under `groups` in policy.yaml, unless identity.directory is set. The groups of a sign-in count only for reading.",
    "List everybody who requests or approves in identity.people, with the id of their sign-in (oidc:SUBJECT). For Slack, add their e-mail address or Slack id. A local user or personal token also needs a rule.",
    "Have two people of policy.signers run `interlock policy sign`.",
    "Set policy.bundle. Remove policy.changes, and every list of policy.access except `operate`.",
)
BUNDLE_ARGUMENT = click.argument("bundle", required=False, type=click.Path(path_type=Path), metavar="[DIR]")


@click.group()
def policy() -> None:
    """Check, explain, test, compare and sign the policy bundle. DIR is the configured bundle by default."""


@policy.command(epilog="\b\nExamples:\n  interlock policy check policies/\n  interlock policy check --schema")
@BUNDLE_ARGUMENT
@click.option("--schema", is_flag=True, help="Print the schema that policies can refer to, and exit.")
@add_config_option
def check(bundle: Path | None, schema: bool, config: Path | None) -> None:
    """Validate a bundle against the schema, and report where its errors are."""
    from interlock.approvals.registry import load_all_actions
    from interlock.core.policy.bundle import read_cedar_schema
    from interlock.core.policy.changes import check_actions

    if schema:
        click.echo(read_cedar_schema(), nl=False)
        return
    folder = _resolve_bundle_folder(bundle, config)
    with refuse_mistakes():
        policy_bundle = _load_policy_bundle(folder, config)
    check_actions(policy_bundle.header.changes, load_all_actions)
    effects = [str(statement["effect"]) for statement in policy_bundle.policies.values()]
    click.echo(
        f"ok: {policy_bundle.header.name}, {effects.count('permit')} permits, {effects.count('forbid')} forbids, "
        f"{len(policy_bundle.header.groups)} groups, digest {policy_bundle.digest[:16]}"
    )


@policy.command(
    epilog="\b\nExamples:\n"
    "  interlock policy explain oidc:ana read --tool pod_logs --resource prod-eu -n payments\n"
    "  interlock policy explain oidc:bo decide --tool rollout-undo --resource prod-eu --risk high\n"
    "  interlock policy explain oidc:cy send --tool model --kind Provider --resource anthropic --cluster dev"
)
@click.argument("principal")
@click.argument("act", type=click.Choice(ACTS))
@click.option("--tool", default="", help="The read tool, the change, or the purpose of sending.")
@click.option("--resource", default="*", show_default=True, help="A cluster, workspace, source or provider.")
@click.option("--kind", type=click.Choice(KINDS), default="Cluster", show_default=True)
@click.option("-n", "--namespace", default="")
@click.option("--risk", default="", help="low, medium or high.")
@click.option("--cluster", default="", help="The cluster whose data is sent.")
@click.option("--source", default="", help="The source whose pages are sent.")
@click.option("--group", "groups", multiple=True, help="A group in the person's token (repeatable).")
@click.option("--service", is_flag=True, help="The principal is a service, not a person.")
@click.option("--bundle", type=click.Path(path_type=Path), metavar="DIR")
@add_config_option
@add_json_option
def explain(
    principal: str,
    act: Act,
    tool: str,
    resource: str,
    kind: ResourceKind,
    namespace: str,
    risk: str,
    cluster: str,
    source: str,
    groups: tuple[str, ...],
    service: bool,
    bundle: Path | None,
    config: Path | None,
    as_json: bool,
) -> None:
    """Show whether a principal may do something, and which rule decides it; exit code 3 if it is denied."""
    from interlock.core.policy import AuthzRequest, enforce
    from interlock.core.policy.cedar import CedarPolicy

    cedar_policy = CedarPolicy(_load_policy_bundle(bundle, config))
    requester = Principal(principal, kind="service" if service else "person", groups=groups)
    authz_request = AuthzRequest(
        tool or act,
        resource,
        act=act,
        kind=kind,
        namespace=namespace,
        risk=risk,
        cluster=cluster,
        source=source,
    )
    ruling = cedar_policy.rule(requester, authz_request)
    if as_json:
        click.echo(json.dumps(ruling.__dict__))
    elif ruling.allowed:
        click.echo(f"allowed by {ruling.rule}")
    enforce(cedar_policy, requester, authz_request)


@policy.command(epilog="\b\nExample:\n  interlock policy test policies/")
@BUNDLE_ARGUMENT
@add_config_option
def test(bundle: Path | None, config: Path | None) -> None:
    """Test the bundle against its table of expected decisions (tests.yaml)."""
    from interlock.core.policy.cedar import CedarPolicy
    from interlock.core.policy.decision_table import load_policy_test_cases, run_policy_tests

    folder = _resolve_bundle_folder(bundle, config)
    with refuse_mistakes():
        policy_bundle = _load_policy_bundle(folder, config)
        test_cases = load_policy_test_cases(folder)
    outcomes = list(run_policy_tests(CedarPolicy(policy_bundle), test_cases))
    if not outcomes:
        raise BadInput(
            f"{folder} has no tests.yaml", hint="one row: {principal, act, tool, resource, allowed}"
        )
    failed_outcomes = [outcome for outcome in outcomes if not outcome.passed]
    for outcome in failed_outcomes:
        case, ruling = outcome.case, outcome.decision
        verdict = "allowed" if ruling.allowed else "refused"
        click.echo(
            f"row {outcome.row_number}: {case.principal} {case.act} {case.tool} on {case.resource}: "
            f"{verdict} by {ruling.rule}"
        )
    if failed_outcomes:
        raise InterlockError(f"{len(failed_outcomes)} of {len(outcomes)} rows do not hold")
    click.echo(f"ok: {len(outcomes)} rows hold")


@policy.command(epilog="\b\nExample:\n  interlock policy diff policies.old/ policies/")
@click.argument("old", type=click.Path(path_type=Path))
@click.argument("new", type=click.Path(path_type=Path))
def diff(old: Path, new: Path) -> None:
    """Show where NEW may allow more than OLD, and where it may allow less."""
    from interlock.core.policy.bundle import load_policy_bundle
    from interlock.core.policy.widening import list_permission_narrowings, list_permission_widenings

    old_bundle, new_bundle = load_policy_bundle(old), load_policy_bundle(new)
    widened_rules, narrowed_rules = (
        list_permission_widenings(old_bundle, new_bundle),
        list_permission_narrowings(old_bundle, new_bundle),
    )
    for description in widened_rules:
        click.echo(f"wider: {description}")
    for description in narrowed_rules:
        click.echo(f"narrower: {description}")
    if not widened_rules and not narrowed_rules:
        click.echo("the two rule alike")
    if widened_rules:
        click.echo("this change needs a second person's signature")


@policy.command(epilog="\b\nExample:\n  interlock policy sign policies/ --key ana.key --as oidc:ana")
@BUNDLE_ARGUMENT
@click.option(
    "--key",
    "key_file",
    required=True,
    type=click.Path(path_type=Path),
    metavar="FILE",
    help="Your Ed25519 private key; it is created if the file does not exist.",
)
@click.option("--as", "person", required=True, metavar="PRINCIPAL", help="Your id in policy.signers.")
@click.option(
    "--replaces",
    "former",
    type=click.Path(path_type=Path),
    metavar="DIR",
    help="A copy of the active bundle, for a signer who cannot reach the database.",
)
@add_config_option
def sign(bundle: Path | None, key_file: Path, person: str, former: Path | None, config: Path | None) -> None:
    """Sign the bundle as the replacement for the active one."""
    from interlock.core.audit.keys import format_public_key_pem, load_or_create_signing_key
    from interlock.core.policy import signatures
    from interlock.core.policy.activation import load_active_bundle
    from interlock.core.policy.widening import list_permission_widenings
    from interlock.surfaces.cli.audit_session import open_audit_session

    folder = _resolve_bundle_folder(bundle, config)
    with refuse_mistakes():
        new_bundle = _load_policy_bundle(folder, config)
    active_bundle = _load_policy_bundle(former, config) if former else None
    if active_bundle is None:
        with open_audit_session(config) as record:
            active_bundle = load_active_bundle(record.store)
    for description in list_permission_widenings(active_bundle, new_bundle):
        click.echo(f"wider: {description}")
    key = load_or_create_signing_key(key_file)
    replaced_digest = active_bundle.digest if active_bundle else signatures.NO_PREVIOUS_DIGEST
    signatures.save_bundle_signature(
        folder, signatures.sign_policy_bundle(key, person, new_bundle.digest, replaced_digest)
    )
    click.echo(f"{person} signed {new_bundle.digest[:16]} in place of {replaced_digest[:16]}; public key:")
    click.echo(format_public_key_pem(key.public_key()), nl=False)


@policy.command("from-access", epilog="\b\nExample:\n  interlock policy from-access policies/")
@click.argument("folder", type=click.Path(path_type=Path), metavar="DIR")
@add_config_option
def write_access_bundle(folder: Path, config: Path | None) -> None:
    """Write a new bundle with the rules of policy.access."""
    from interlock.agent.incidents.settings import AlertsSettings
    from interlock.core.policy.access_bundle import render_access_bundle
    from interlock.core.policy.settings import PolicySettings

    settings = load_cli_settings(config)
    policy_settings = settings.get_section(PolicySettings)
    if not policy_settings.access.replaces_default_policy:
        raise BadInput("policy.access has no lists to convert", hint="name their settings file with --config")
    files = render_access_bundle(policy_settings, settings.get_section(AlertsSettings).principal)
    try:
        folder.mkdir(parents=True)
        for name, text in files.items():
            (folder / name).write_text(text, encoding="utf-8")
    except OSError as error:
        raise BadInput(f"{folder} cannot be created: {error.strerror}", hint="name a new folder") from None
    click.echo(f"wrote {', '.join(files)} to {folder}. Next:")
    for number, step in enumerate(_ACCESS_BUNDLE_STEPS, start=1):
        click.echo(f"{number}. {step}")
    if policy_settings.access.namespaces:
        click.echo("A group with namespaces now needs a permit for each source other than logs and metrics.")


def _resolve_bundle_folder(bundle: Path | None, config: Path | None) -> Path:
    from interlock.core.policy.settings import PolicySettings

    folder = bundle or load_cli_settings(config).get_section(PolicySettings).bundle
    if folder is None:
        raise BadInput("no policy bundle is configured", hint="name a folder, or set policy.bundle")
    return folder


def _load_policy_bundle(bundle: Path | None, config: Path | None) -> Bundle:
    from interlock.core.policy.bundle import load_policy_bundle

    return load_policy_bundle(_resolve_bundle_folder(bundle, config))
