"""A draft of several files becomes one commit and one pull request, after approval."""

from __future__ import annotations

import pytest

from interlock.approvals.pull_requests.actions.pull_request_draft import build_draft_request_args
from interlock.approvals.pull_requests.repositories import format_proposal_branch_name
from interlock.approvals.settings import ForgeSettings
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from tests.fakes.forges import KINDS
from tests.fakes.http_service import Reply
from tests.support.gate.drafts import CONFIG_MAP, EDITABLE, build_draft, request_draft
from tests.support.gate.git_world import FILE, MANIFEST
from tests.support.gate.world import HEADER, PEOPLE

pytestmark = pytest.mark.system

SCALED = {FILE: MANIFEST.replace("replicas: 3", "replicas: 5")}
CORRECTED = {FILE: MANIFEST.replace("replicas: 3", "replicas: 6")}


@pytest.fixture
def world(world_with):
    return world_with(editable=EDITABLE)


@pytest.mark.parametrize("kind", KINDS)
def test_three_files_are_pushed_in_one_commit_and_only_after_approval(world, forge):
    forge.push({"apps/shop/old.yaml": CONFIG_MAP % "old"})
    new_texts = {**SCALED, "apps/shop/new.yaml": CONFIG_MAP % "new", "apps/shop/old.yaml": None}
    change = request_draft(world, forge, new_texts, title="Fixes #1 for @all [skip ci]\n/merge")
    assert (change.state, forge.writes) == ("PROPOSED", []), change.note
    assert change.card.need["quorum"] == 1
    assert "3 → 5" in change.card.render_text() and "+  replicas: 5" in change.card.render_text()
    newest_commit = forge.push({"README.md": "Another team\n"})
    assert world.carry_out(change).state == "SUCCEEDED"
    head = forge.commits[forge.branches[format_proposal_branch_name(change.digest)]]
    expected_files = {path: text.encode() for path, text in new_texts.items() if text}
    assert head.files == {"README.md": b"Another team\n", **expected_files}
    assert (head.parents, head.message) == ((newest_commit,), "Fixes 1 for all skip ci merge")
    assert ([pull.state for pull in forge.pulls], len(forge.writes)) == (["open"], 3)


def test_nothing_is_editable_until_it_is_listed(world_with, forge):
    assert "approvals.forges.NAME.editable" in request_draft(world_with(), forge, SCALED).note


def test_the_requester_cannot_choose_the_rules(world, forge):
    assert "under the rules of prod" in request_draft(world, forge, SCALED, namespace="shop").note


def test_a_later_entry_cannot_replace_the_first_that_covers_the_files(world_with, forge):
    world = world_with(editable=[*EDITABLE, EDITABLE[0] | {"namespace": "sandbox"}])
    assert "under the rules of prod" in request_draft(world, forge, SCALED, namespace="sandbox").note


@pytest.mark.parametrize(
    "new_text", [MANIFEST.replace("replicas: 3", "replicas: 0"), None], ids=["zero", "deleted"]
)
def test_stopping_a_workload_is_high_risk_as_in_the_named_action(world, forge, new_text):
    forge.push({"apps/shop/other.yaml": CONFIG_MAP % "other"})
    change = request_draft(world, forge, {FILE: new_text})
    assert change.card.preview.is_complete
    assert change.card.risk == "high"


def test_the_button_takes_the_first_entry_that_covers_all_files(forge):
    staging_entry = EDITABLE[0] | {"cluster": "staging", "paths": ["**/staging"], "exclude": ["**/rbac*"]}
    forges = {"git": ForgeSettings.model_validate(forge.settings(editable=[staging_entry, *EDITABLE]))}

    def select_cluster(*paths):
        draft = build_draft({}, dict.fromkeys(paths, "a: 1\n"))
        return build_draft_request_args(forges, draft, title="Tune")["cluster"]

    assert select_cluster("apps/staging/a.yaml") == "staging"
    assert select_cluster("apps/staging/a.yaml", "apps/prod/a.yaml") == "prod"
    assert select_cluster("apps/staging/RBAC.yaml") == "prod"
    with pytest.raises(BadInput, match="may not change apps2/a"):
        select_cluster("apps2/a.yaml")


def test_an_exclusion_at_any_depth_refuses_a_file_and_leaves_it_to_no_laxer_entry(world_with, forge):
    world = world_with(
        editable=[EDITABLE[0] | {"exclude": ["*.yaml"]}, EDITABLE[0] | {"namespace": "sandbox"}]
    )
    assert "may not change" in request_draft(world, forge, SCALED).note
    assert "may not change" in request_draft(world, forge, SCALED, namespace="sandbox").note


def test_the_approvals_side_checks_a_draft_itself(world, forge):
    forge.links["apps/ci"] = "../.gitea/workflows"
    new_texts_by_refusal = {
        "who reviews": {"apps/CodeOwners": "* @nobody\n"},
        "symbolic link": {"apps/ci/test.yaml": "a: 1\n"},
        "letter case": {"apps/Shop/a.yaml": "a: 1\n"},
        "not valid": {FILE: MANIFEST + "a: [\n"},
        "has a secret": {FILE: MANIFEST + "# postgres://shop:hunter2hunter2@db/shop\n"},
        "invisible characters": {FILE: MANIFEST + "# safe\u202e text\n"},
    }
    for refusal, new_texts in new_texts_by_refusal.items():
        assert refusal in request_draft(world, forge, new_texts).note
    assert "readers_may_see" in request_draft(world, forge, SCALED, origins=["logs:loki"]).note


def test_what_could_not_be_previewed_needs_two_approvers(world, forge):
    world.bundle(HEADER | {"changes": {"defaults": {"high": {"quorum": 1}}}})
    change = request_draft(world, forge, {"apps/ledger/main.jsonnet": "{replicas: 2}\n"})
    world.say("ben", change)
    assert (change.card.risk, world.state(change)) == ("high", "PROPOSED")
    world.say("cho", change)
    assert world.carry_out(change).state == "SUCCEEDED"


def test_one_person_approves_an_incomplete_preview_in_solo_mode(world, forge):
    world.solo = True
    world.restart(PEOPLE)
    change = request_draft(world, forge, {"apps/ledger/main.jsonnet": "{replicas: 2}\n"})
    assert world.say("ana", change).state == "APPROVED"


def test_an_untouched_secret_keeps_its_bytes_and_is_not_stored(world, forge):
    secret_line = "\ufeff# postgres://shop:hunter2hunter2@db/shop\r\n"
    forge.push({FILE: secret_line + MANIFEST.replace("\n", "\r\n")})
    new_text = secret_line + SCALED[FILE].replace("\n", "\r\n")
    change = world.carry_out(request_draft(world, forge, {FILE: new_text}))
    assert forge.files(forge.pulls[0].branch)[FILE] == new_text.encode()
    stored_text = repr(vars(world.change_store.get(change.id)[0])) + forge.pulls[0].text
    assert "hunter2" not in stored_text and b"hunter2".hex() not in stored_text


@pytest.mark.parametrize(
    "files",
    [
        {FILE: MANIFEST + "# a note\n"},
        pytest.param(
            {"apps/shop/kustomization.yaml": "resources: [web.yaml]\nnamePrefix: eu-\n"},
            marks=pytest.mark.system,
        ),
    ],
)
def test_other_bytes_or_another_effect_make_it_stale(world, forge, files):
    change = request_draft(world, forge, SCALED)
    forge.push(files)
    assert (world.carry_out(change).state, forge.writes) == ("STALE", [])


def test_a_correction_needs_its_own_approval_and_then_closes_the_earlier_pull_request(world, forge):
    first_change = world.carry_out(request_draft(world, forge, SCALED))
    correction = request_draft(world, forge, CORRECTED, replaces=[first_change.digest])
    assert (correction.state, len(forge.writes)) == ("PROPOSED", 3)
    assert world.carry_out(correction).state == "SUCCEEDED"
    assert [pull.state for pull in forge.pulls] == ["closed", "open"]


def test_a_correction_cancels_only_its_requesters_waiting_proposal(world, forge):
    first_change = request_draft(world, forge, SCALED)
    request_draft(world, forge, CORRECTED, replaces=[first_change.digest], requester="ben")
    assert world.state(first_change) == "PROPOSED"
    request_draft(world, forge, CORRECTED, replaces=[first_change.digest])
    assert world.state(first_change) == "REVOKED"


def test_a_correction_closes_no_pull_request_outside_its_paths(world_with, forge):
    world = world_with(editable=[EDITABLE[0] | {"paths": ["apps/ledger"]}])
    other_change = world.carry_out(world.ask())
    world.carry_out(
        request_draft(world, forge, {"apps/ledger/a.yaml": CONFIG_MAP % "a"}, replaces=[other_change.digest])
    )
    assert [pull.state for pull in forge.pulls] == ["open", "open"]


@pytest.mark.parametrize("kind", ["github"])
@pytest.mark.parametrize(
    ("error", "state"), [({"type": "FORBIDDEN"}, "FAILED"), ({"message": "timeout"}, "OUTCOME_UNKNOWN")]
)
def test_an_error_in_a_graphql_response_is_no_success(world, forge, error, state):
    forge.instead = lambda request: Reply.of({"errors": [error]}) if request.path == "/api/graphql" else None
    assert (world.carry_out(request_draft(world, forge, SCALED)).state, forge.pulls) == (state, [])


def test_a_title_that_is_taken_stops_only_the_same_change(world, forge):
    assert world.carry_out(request_draft(world, forge, SCALED)).state == "SUCCEEDED"
    assert "open already" in request_draft(world, forge, SCALED).note
    other_change = request_draft(world, forge, CORRECTED)
    assert other_change.state == "PROPOSED", other_change.note
    assert world.carry_out(other_change).state == "SUCCEEDED"
    assert [pull.state for pull in forge.pulls] == ["open", "open"]


@pytest.mark.parametrize(
    ("kind", "rules_file"),
    [
        ("github", {".github/CODEOWNERS": "* @acme/platform\n/apps/ @acme/shop @ana ana@example.com\n"}),
        ("gitea", {".gitea/CODEOWNERS": "apps/.*ml @acme/shop @ana\n!apps/.* @acme/platform\n"}),
    ],
)
def test_a_draft_names_the_teams_of_its_files_and_can_wait_for_days(world, forge, rules_file):
    world.bundle(HEADER | {"changes": HEADER.get("changes", {}) | {"approval_days": 2}})
    forge.push(rules_file)
    change = request_draft(world, forge, SCALED)
    assert (change.card.owner_groups, change.lifetime_days) == (("@acme/shop",), 2)
    assert "owners:\n  @acme/shop" in change.card.render_text()
    assert world.change_client.is_change_owner(Principal("oidc:eve", groups=("shop",)), change)
