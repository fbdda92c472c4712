"""A typing mistake in a bundle never loosens a decision unnoticed, and an upgrade never loosens one at all."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime
from itertools import product

import pytest
import yaml
from click.testing import CliRunner
from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.core.errors import BadInput
from interlock.core.policy.bundle import load_policy_bundle
from interlock.core.policy.changes import environments_of, frozen, need, over_cap, owned_allowed
from interlock.core.policy.widening import list_permission_widenings
from interlock.surfaces.cli.commands.policy import policy
from tests.support.change_attributes import CASE

NOW = datetime(2027, 3, 5, tzinfo=UTC)
NAMESPACES = ("ledger-eu", "ledger-us", "shop")
ACTIONS = ("scale", "rollout-undo")
MARCH = {"since": "2027-03-01", "until": "2027-03-09", "zone": "UTC"}
JULY = {"since": "2027-07-01", "until": "2027-07-09", "zone": "UTC"}
HEAD = "version: 1\nname: payments\nenvironments: {prod: {clusters: [prod-eu]}, dev: {clusters: [dev]}}\n"
PERMIT = '@id("read") permit(principal, action == Interlock::Action::"read", resource);'
FREEZE = "{name: close, namespaces: [ledger-eu], dated: [{since: 2027-03-01, until: 2027-03-09, zone: UTC}]}"
TWO_FREEZE_KEYS = f"{HEAD}changes:\n  freezes: [{FREEZE}]\n  rules: []\n  freezes: []\n"


def draw_names(*names):
    return st.lists(st.sampled_from(names), max_size=2, unique=True)


def draw_selections(**required_fields):
    selectors = {
        "namespaces": draw_names(*NAMESPACES),
        "actions": draw_names(*ACTIONS),
        "environments": draw_names("prod", "dev"),
    }
    selection = st.fixed_dictionaries({"name": st.sampled_from("ab"), **required_fields}, optional=selectors)
    return st.lists(selection, max_size=2, unique_by=lambda entry: entry["name"])


QUORUMS = st.integers(1, 3)
POD_LIMITS = st.sampled_from([1, 20, 90])
REQUIREMENTS = st.fixed_dictionaries(
    {},
    optional={
        "quorum": QUORUMS,
        "groups": draw_names("sre", "dba"),
        "max_age": st.sampled_from(["5m", "9h"]),
    },
)
CHANGE_SECTIONS = st.fixed_dictionaries(
    {},
    optional={
        "rules": draw_selections(quorum=QUORUMS),
        "freezes": draw_selections(dated=st.sampled_from([[MARCH], [JULY]])),
        "caps": draw_selections(pods=POD_LIMITS),
        "defaults": st.fixed_dictionaries({}, optional={"high": REQUIREMENTS, "pods": POD_LIMITS}),
        "gitops_owned": draw_names("prod", "dev"),
        "one_approver_for_routine": st.booleans(),
    },
)


@pytest.fixture(scope="module")
def write_bundle(tmp_path_factory):
    def write_files(text, encoding="utf-8"):
        folder = tmp_path_factory.mktemp("bundle")
        (folder / "policy.yaml").write_bytes(text.encode(encoding))
        (folder / "main.cedar").write_text(PERMIT)
        return folder

    return write_files


def render_changes(*sections):
    return HEAD + "".join(
        yaml.safe_dump({"changes": section}).replace("id00", f"a{index}")
        for index, section in enumerate(sections)
    )


def measure_strictness(manifest):
    """Return numbers for each sample change, of which a larger one is always stricter."""
    numbers = []
    for cluster, namespace, action, pods in product(("prod-eu", "dev"), NAMESPACES, ACTIONS, (10, 60)):
        environments = environments_of(manifest, cluster)
        change = replace(CASE, cluster=cluster, environments=environments, namespace=namespace)
        change = replace(change, action=action, pods=pods, risk="high", is_routine=pods == 10)
        requirements = need(manifest.changes, change)
        numbers += [
            requirements.quorum,
            "sre" in requirements.groups,
            -requirements.max_age.total_seconds(),
            bool(frozen(manifest.changes, change, NOW)),
            bool(over_cap(manifest.changes, change, [], NOW)),
            not owned_allowed(manifest.changes, change),
        ]
    return numbers


def is_as_strict(manifest, other_manifest):
    pairs = zip(measure_strictness(manifest), measure_strictness(other_manifest), strict=True)
    return all(number >= other_number for number, other_number in pairs)


def run_policy_command(*arguments):
    return CliRunner().invoke(policy, [str(argument) for argument in arguments])


@settings(max_examples=20)
@given(CHANGE_SECTIONS, CHANGE_SECTIONS)
def test_a_repeated_section_is_refused(write_bundle, first_section, last_section):
    folder = write_bundle(render_changes(first_section, last_section))
    with pytest.raises(BadInput, match=r"policy.yaml: lines 4 and \d+: changes is repeated"):
        load_policy_bundle(folder)


def test_a_limit_without_a_value_fails_the_check(write_bundle):
    folder = write_bundle(f"{HEAD}changes:\n  rules:\n    - name: two\n      groups: [sre]\n      quorum:\n")
    assert "line 8: changes.rules.0.quorum has no value" in str(run_policy_command("check", folder).exception)


@settings(max_examples=30)
@given(CHANGE_SECTIONS, st.sampled_from([*NAMESPACES, *ACTIONS, "prod"]), st.integers(1, 3))
def test_a_pattern_restricts_at_least_what_the_name_does(write_bundle, section, name, prefix_length):
    section = {key: value for key, value in section.items() if key != "gitops_owned"}
    exact_text = render_changes(section)
    pattern_text = exact_text.replace(f"- {name}\n", f"- {name[:prefix_length]}*\n")
    exact_bundle = load_policy_bundle(write_bundle(exact_text))
    pattern_folder = write_bundle(pattern_text)
    pattern_bundle = load_policy_bundle(pattern_folder)
    assert is_as_strict(pattern_bundle.header, exact_bundle.header)
    assert list_permission_widenings(exact_bundle, pattern_bundle) == []
    assert bool(list_permission_widenings(pattern_bundle, exact_bundle)) or is_as_strict(
        exact_bundle.header, pattern_bundle.header
    )
    assert run_policy_command("check", pattern_folder).exit_code == 0


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-be", "utf-32"])
@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_another_encoding_gives_the_same_policy_and_names_the_same_lines(write_bundle, encoding, line_end):
    text = f"# Zürich\n{TWO_FREEZE_KEYS}"
    folder = write_bundle(text.replace("\n", line_end), encoding)
    corrected_text = text.removesuffix("  freezes: []\n")
    corrected_folder = write_bundle(corrected_text.replace("\n", line_end), encoding)
    assert load_policy_bundle(corrected_folder) == load_policy_bundle(write_bundle(corrected_text))
    assert "lines 6 and 8: changes.freezes is repeated" in str(run_policy_command("check", folder).exception)


@pytest.mark.parametrize("number", ["010", "0100", "1:30"])
def test_an_ambiguous_limit_is_refused_by_the_check_and_not_raised_by_a_start(write_bundle, caplog, number):
    text = f"{HEAD}changes:\n  defaults: {{pods: {number}}}\n"
    folder = write_bundle(text)
    assert load_policy_bundle(folder).header.changes.defaults.pods == yaml.safe_load(number)
    assert "line 5: changes.defaults.pods" in caplog.text
    assert "line 5: changes.defaults.pods" in str(run_policy_command("check", folder).exception)


def test_nobody_can_sign_a_repeated_key_but_its_correction_can_be_signed(write_bundle, tmp_path):
    faulty_folder = write_bundle(TWO_FREEZE_KEYS)
    active_folder = write_bundle(f"{HEAD}changes: {{rules: [], freezes: []}}\n")
    options = ("--key", tmp_path / "ana.key", "--as", "oidc:ana", "--replaces", active_folder)
    assert "lines 5 and 7" in str(run_policy_command("sign", faulty_folder, *options).exception)
    assert not (faulty_folder / "signatures.json").exists()
    corrected_folder = write_bundle(TWO_FREEZE_KEYS.removesuffix("  freezes: []\n"))
    assert run_policy_command("sign", corrected_folder, *options).exit_code == 0


@pytest.mark.system
def test_an_active_bundle_that_gets_a_repeated_key_does_not_start_and_its_correction_does(opened):
    opened(PERMIT, header="changes: {}\n")
    freezes = f"changes: {{freezes: [{FREEZE}]}}\n"
    with pytest.raises(BadInput, match="lines 4 and 5: changes is repeated"):
        opened(PERMIT, header=f"{freezes}changes: {{}}\n")
    assert opened(PERMIT, header=freezes)


@pytest.mark.parametrize(
    "text",
    [
        "environments: {prod: {clusters: [prod-*]}}",
        "groups: {sre: ['oidc:*']}",
        "changes: {rules: [{name: two, namespaces: [Ledger_EU], quorum: 2}]}",
    ],
)
def test_a_name_that_can_never_match_loads_as_it_is_and_fails_the_check(write_bundle, caplog, text):
    folder = write_bundle(f"version: 1\nname: payments\n{text}\n")
    assert environments_of(load_policy_bundle(folder).header, "prod-eu") == frozenset()
    assert "matches nothing" in caplog.text
    assert "matches nothing" in str(run_policy_command("check", folder).exception)


@pytest.mark.parametrize(
    "text", ["gitops_owned: [pro*]", "night_rule: {group: sre, actions: [scale], environments: [pro*]}"]
)
def test_a_rule_that_permits_takes_no_pattern_for_an_environment(write_bundle, text):
    with pytest.raises(BadInput, match="environments does not hold"):
        load_policy_bundle(write_bundle(f"{HEAD}changes: {{{text}}}\n"))
