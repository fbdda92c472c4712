"""The switches of the starting policy are part of the policy's version, and only a new team gets them unasked."""

import json
import shutil
from contextlib import closing

import pytest
import yaml

from interlock.agent.setup.doctor.starting_policy import check_starting_policy
from interlock.approvals.gate.rules.effective_policy import PolicyReloader
from interlock.approvals.registry import load_all_actions
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.identity.people import IdentityMap
from interlock.core.policy.activation import activate_policy_bundle
from interlock.core.policy.bundle import load_policy_bundle
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.core.policy.settings import PolicySettings
from interlock.core.policy.widening import list_permission_narrowings, list_permission_widenings
from interlock.core.settings import Settings
from interlock.core.store import open_store
from interlock.surfaces.cli.edit_setup import build_edit_setup
from tests.support.chart import TEAM, render_release, run_helm
from tests.support.database.migrated import migrated

ACCESS = {"approve": ["sre"]}


@pytest.fixture
def store(tmp_path):
    with closing(open_store(f"sqlite:///{migrated(tmp_path)}/interlock.db")) as store:
        yield store


@pytest.fixture
def release_folder(repo_root):
    return repo_root / "tests/compat/releases/9d8add9e"


def load_policy(store, policy_section):
    audit_log = AuditLog(store, SystemClock())
    settings = Settings({"policy": policy_section})
    return PolicyReloader(settings, store, audit_log, SystemClock(), IdentityMap({}), solo=False)()


def assert_nothing_is_on(sections):
    settings = Settings({name: sections[name] for name in ("policy", "approvals")})
    assert not settings.get_section(PolicySettings).changes.list_enabled_switches()
    assert not settings.get_section(ApprovalsSettings).steps


def test_released_settings_and_bundles_have_nothing_on_and_keep_their_versions(store, release_folder):
    sections = yaml.safe_load((release_folder / "interlock.yaml").read_text())
    assert_nothing_is_on(sections)
    # The signatures of the release cover the digest, so the bundle loads only if that is the same.
    bundle_policy = load_policy(store, sections["policy"] | {"bundle": str(release_folder / "policy")})
    assert not bundle_policy.changes.list_enabled_switches()
    released_version = compute_json_digest({"ask": None, "request": None, "approve": ["sre"]})
    assert load_policy(store, {"access": ACCESS}).version == released_version


@pytest.mark.system
def test_the_chart_turns_on_only_what_its_values_ask_for(release_folder):
    team_values = yaml.safe_load(TEAM)
    old_values = yaml.safe_load((release_folder / "chart-values.yaml").read_text())
    for name in ("postgres", "oidc", "access"):
        old_values[name] |= team_values[name]
    old_values["host"] = team_values["host"]
    old_values["approvals"] |= {"host": "approvals.example.com", "clientId": "approvals"}
    for side in ("chat", "approvals"):
        assert_nothing_is_on(yaml.safe_load(render_release(json.dumps(old_values)).settings(side)))
        new_sections = yaml.safe_load(render_release(TEAM).settings(side))
        assert new_sections["policy"]["changes"] == STARTING_SWITCHES
        assert new_sections["approvals"]["steps"]
    bundle_values = json.dumps(team_values | {"policyBundle": "ours"})
    assert "into the bundle" in run_helm("template", "interlock", values=bundle_values).stderr


@pytest.mark.parametrize("name", STARTING_SWITCHES)
def test_a_switch_beside_the_access_lists_changes_the_version(store, name):
    old_version = load_policy(store, {"access": ACCESS}).version
    assert load_policy(store, {"access": ACCESS, "changes": {name: False}}).version == old_version
    policy = load_policy(store, {"access": ACCESS, "changes": {name: True}})
    assert policy.version != old_version
    assert policy.changes.list_enabled_switches() == [name]
    with pytest.raises(BadInput, match="belong in the bundle"):
        load_policy(store, {"bundle": "policy", "changes": {name: True}})


@pytest.mark.parametrize("name", STARTING_SWITCHES)
def test_a_switch_in_a_bundle_needs_two_signatures(store, release_folder, tmp_path, name):
    signers = yaml.safe_load((release_folder / "interlock.yaml").read_text())["policy"]["signers"]
    folder = shutil.copytree(release_folder / "policy", tmp_path / "policy")
    services = {"store": store, "audit_log": AuditLog(store, SystemClock()), "clock": SystemClock()}
    services["list_action_names"] = load_all_actions
    old_bundle = activate_policy_bundle(folder, signers, **services)
    manifest = yaml.safe_load((folder / "policy.yaml").read_text())
    manifest.setdefault("changes", {})[name] = True
    (folder / "policy.yaml").write_text(yaml.safe_dump(manifest))
    new_bundle = load_policy_bundle(folder)
    assert list_permission_widenings(old_bundle, new_bundle) == [f"the switch {name} is turned on"]
    assert list_permission_narrowings(new_bundle, old_bundle) == [f"the switch {name} is turned off"]
    with pytest.raises(PolicyDenied, match=name):
        activate_policy_bundle(folder, signers, **services)


@pytest.mark.parametrize(
    ("old_text", "is_new_team"),
    [
        ("serve: {port: 1}", True),
        ("approvals: {enabled: true}", False),
        ("policy: {access: {ask: [a]}}", False),
    ],
)
def test_init_adds_the_starting_policy_only_to_a_file_without_rules(tmp_path, old_text, is_new_team):
    settings_file = tmp_path / "interlock.yaml"
    settings_file.write_text(old_text)
    settings = Settings(yaml.safe_load(build_edit_setup(settings_file, "ops/writer").settings_text))
    enabled_names = settings.get_section(PolicySettings).changes.list_enabled_switches()
    assert enabled_names == ([*STARTING_SWITCHES] if is_new_team else [])
    assert settings.get_section(ApprovalsSettings).steps is is_new_team


def test_the_doctor_shows_the_missing_lines_without_a_warning():
    (finding,) = check_starting_policy(Settings({"policy": {"access": ACCESS}}))
    assert finding.state == "ok"
    switch_line, steps_line = (text for text in finding.hint.split("`") if ": " in text)
    sections = {
        "policy": {"access": ACCESS, **yaml.safe_load(switch_line)},
        "approvals": yaml.safe_load(steps_line),
    }
    assert not list(check_starting_policy(Settings(sections)))
