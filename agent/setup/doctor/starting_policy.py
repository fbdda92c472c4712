"""Shows a team who requests from chat, and which of the starting policy and the night rule are off."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.agent.health import Health
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.policy.bundle import load_policy_bundle
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.core.policy.settings import PolicySettings
from interlock.core.settings import Settings


def check_press_rule(settings: Settings) -> Iterator[Health]:
    """Yield who can approve a request from chat, or the step without which there is no such request."""
    policy = settings.get_section(PolicySettings)
    switches = load_policy_bundle(policy.bundle).header.changes if policy.bundle else policy.changes
    if step := switches.describe_press_step():
        yield Health(
            "chat requests", "warn", "refused: the policy asks for a rule that no longer exists", step
        )
    elif policy.bundle or policy.access.approve:
        yield Health(
            "chat requests", "ok", "whoever presses is the requester; somebody who only talked can approve"
        )


def check_starting_policy(settings: Settings) -> Iterator[Health]:
    """Yield a hint with the lines to add, unless all are there or nobody approves for others."""
    policy = settings.get_section(PolicySettings)
    approvals = settings.get_section(ApprovalsSettings)
    if approvals.solo or not (policy.bundle or policy.access.approve):
        return
    switches = load_policy_bundle(policy.bundle).header.changes if policy.bundle else policy.changes
    disabled_names = [name for name in STARTING_SWITCHES if name not in switches.list_enabled_switches()]
    additions = []
    if disabled_names:
        entries = ", ".join(f"{name}: true" for name in disabled_names)
        place = "to the bundle's policy.yaml" if policy.bundle else "under `policy`, or to the Helm values"
        additions.append(f"`changes: {{{entries}}}` {place}")
    if not approvals.steps:
        disabled_names.append("approvals.steps")
        additions.append("`steps: true` under `approvals`")
    if additions:
        detail = f"off, but on for new teams: {', '.join(disabled_names)}"
        hint = (
            f"if you want them (`interlock manual operate/starting-policy`), add {', and '.join(additions)}"
        )
        yield Health("starting policy", "ok", detail, hint)


def check_team_rights(settings: Settings) -> Iterator[Health]:
    """Yield the places in which one person signs alone, and the lines for the rights that `init` offers."""
    policy = settings.get_section(PolicySettings)
    approvals = settings.get_section(ApprovalsSettings)
    if approvals.solo or not (policy.bundle or policy.access.approve):
        return
    switches = load_policy_bundle(policy.bundle).header.changes if policy.bundle else policy.changes
    cluster_names = {*settings.get_section(ClustersSettings).named, *approvals.clusters}
    for place in switches.not_production:
        if cluster_names and place.cluster not in cluster_names:
            hint = f"in changes.not_production, name one of {', '.join(sorted(cluster_names))}"
            yield Health("not production", "warn", f"{place} lies in no configured cluster", hint)
        else:
            yield Health("not production", "ok", f"in {place}, one of {', '.join(place.groups)} signs alone")
    is_set_by_line = {
        "changes.not_production: [{cluster: NAME, namespace: NAME, groups: [NAME]}]": switches.not_production,
        "approvals.edits.open: [CLUSTER/NAMESPACE]": approvals.edits.open,
        "approvals.edits.gitops_pause: true": approvals.edits.gitops_pause,
    }
    if missing_lines := [line for line, is_set in is_set_by_line.items() if not is_set]:
        names = ", ".join(line.partition(":")[0] for line in missing_lines)
        additions = ", ".join(f"`{line}`" for line in missing_lines)
        hint = f"if you want them (`interlock manual operate/starting-policy`), set {additions}"
        yield Health("further rights", "ok", f"off: {names}", hint)


def check_night_rule(settings: Settings) -> Iterator[Health]:
    """Yield whether somebody may approve alone, and otherwise how to allow it. One person alone needs no rule."""
    policy = settings.get_section(PolicySettings)
    if settings.get_section(ApprovalsSettings).solo or not (policy.bundle or policy.access.approve):
        return
    rule = load_policy_bundle(policy.bundle).header.changes.night_rule if policy.bundle else None
    if rule:
        yield Health("night rule", "ok", f"on: the group {rule.group} may approve alone while an alert fires")
        return
    first_step = "" if policy.bundle else "run `interlock policy from-access DIR`, "
    hint = (
        f"if you want it (`interlock manual operate/starting-policy`), {first_step}"
        "add `changes.night_rule` to the bundle's policy.yaml, and have two people sign it"
    )
    yield Health("night rule", "ok", "off: nobody approves alone in production", hint)
