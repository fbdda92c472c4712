"""Words the findings of a Terraform change as sentences that say its effect.

A sentence is built from a rule, an action and a resource's address. Callers pass details only from the code,
because a plan's values come from the state.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from interlock.core.assessment.data_stores import classify_data_stored_by_type
from interlock.core.assessment.model import ChangeFinding, FindingLevel

DESTROYING_RULES = ("data-lost", "destroyed", "rename")
_INSTANCE_KEY_PATTERN = re.compile(r'\[(?:"(?:[^"\\]|\\.)*"|\d+|\*)\]')
_TYPE_VERSION_PATTERN = re.compile(r"_v\d{1,3}(?:(?:alpha|beta)\d{1,3})?$")
_UNNAMED_LABELS = ("this", "main", "default")
_NOUNS_OF_DATA_KINDS = (
    "database",
    "bucket",
    "disk",
    "table",
    "cluster",
    "cache",
    "encryption key",
    "DNS zone",
)
_EFFECT_BY_RULE = {
    "public": "Exposes {} to the internet or to everybody",
    "wide-access": "Grants wide rights through {}",
    "protection-off": "Switches off encryption, backups or deletion protection of {}",
    "unencrypted": "Creates {} without encryption",
    "protected": "Fails halfway unless somebody first lifts the deletion protection of {}",
    "weakened": "Weakens a safeguard of {}",
    "retention": "Keeps the data of {} for a shorter time",
    "stopped": "Stops all or most of {}",
    "forgotten": "Stops managing {}",
    "restart": "Restarts {}",
    "recreated-by-update": "Replaces the nodes of {}",
    "authoritative": "Removes every grant that {} does not list",
    "immutable": "Changes a setting that {} got at its creation",
    "program": "Runs a program for {}",
    "drift": "Meets a change of {} that was made outside Terraform",
    "not-judged": "Gives {} rights or addresses that are unknown before it is applied",
    "check-failed": "Fails a check of {}",
    "team-deny": "Breaks a rule of your team in {}",
    "team-warn": "Gets a warning from a rule of your team for {}",
    "incomplete": "Leaves changes out of {}",
}


def mask_instance_keys(address: str) -> str:
    """Replace each instance key by `[*]`, because a key can be any value of the state."""
    return _INSTANCE_KEY_PATTERN.sub("[*]", address)


def describe_resource(address: str) -> str:
    """Name a resource for people, such as `the database ledger`. Without an address, it is the whole plan."""
    names = _INSTANCE_KEY_PATTERN.sub("", address).split(".")
    if len(names) < 2:
        return "the plan"
    *module_path, resource_type, label = names
    keys = "".join(key for key in _INSTANCE_KEY_PATTERN.findall(address) if key != "[*]")
    noun = classify_data_stored_by_type(resource_type)
    if noun not in _NOUNS_OF_DATA_KINDS:
        unversioned_type = _TYPE_VERSION_PATTERN.sub("", resource_type)
        noun = unversioned_type.split("_", 1)[-1].replace("_", " ")
    module = ".".join(module_path[1::2])
    if not module:
        return f"the {noun} {label}{keys}"
    if label in _UNNAMED_LABELS:
        return f"the {noun} {module}{keys}"
    return f"the {noun} {label}{keys} of the module {module}"


def build_resource_finding(
    *,
    rule: str,
    level: FindingLevel,
    address: str,
    action: str = "",
    environment: str = "",
    detail: str = "",
    ports: str = "",
) -> ChangeFinding:
    """Word a review rule's finding. `detail` is the rule's own remark, and `ports` what it opens."""
    resource = describe_resource(address)
    if rule in DESTROYING_RULES:
        sentence = _describe_destruction(rule, resource, action)
    elif ports:
        sentence = f"Opens {ports} of {resource} to the internet"
    else:
        sentence = _EFFECT_BY_RULE.get(rule, f"Breaks the rule {rule} in {{}}").format(resource)
        if detail:
            sentence += f": {detail}"
    return ChangeFinding(
        rule=rule,
        level=level,
        subject=address or "plan",
        text=f"{sentence}.",
        environment=environment,
        key=ports or detail,
        is_final=rule in DESTROYING_RULES and level == "stop",
    )


def iter_verdict_findings(
    verdict: str, actions: Mapping[str, str], environment: str
) -> Iterator[ChangeFinding]:
    """Yield the harms of a plan of which only the verdict and the actions are known."""
    if verdict not in ("stop", "review"):
        return
    level: FindingLevel = "stop" if verdict == "stop" else "review"
    for address, action in actions.items():
        if {"delete", "replace"}.isdisjoint(action.split(", ")):
            continue
        resource_type = _INSTANCE_KEY_PATTERN.sub("", address).split(".")[-2]
        holds_data = bool(classify_data_stored_by_type(resource_type))
        yield build_resource_finding(
            rule="data-lost" if holds_data else "destroyed",
            level=level if holds_data else "review",
            address=address,
            action=action,
            environment=environment,
        )
    text = f"Gets the verdict {verdict} from the review of its Terraform plan."
    yield ChangeFinding(rule="plan", level=level, subject="plan", text=text, environment=environment)


def _describe_destruction(rule: str, resource: str, action: str) -> str:
    if rule == "rename":
        return f"Deletes {resource} and creates a new one, because no moved block keeps it"
    if action != "replace":
        return f"Deletes {resource}"
    if rule == "data-lost":
        return f"Deletes {resource} and creates an empty one"
    return f"Deletes {resource} and creates it again"
