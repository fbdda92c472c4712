"""Tighter settings never show a stored answer or note to more people."""

from __future__ import annotations

import pytest

from interlock.agent.access.source_contract.fingerprints import compute_entry_fingerprint
from interlock.agent.access.visibility.audience import (
    can_all_read_namespace,
    can_all_see_call_results,
    can_see_answer,
)
from interlock.agent.answers.stored import CALL_RECORDS_FIELD, parse_stored_answer
from interlock.agent.team.notes.confirmation import confirm_note
from interlock.agent.team.notes.reader import NoteReader
from interlock.tools.sources.platforms.settings import PlatformSettings
from tests.fakes.http_service import Reply
from tests.support.scripted_product import ANA, BO, CY

READ_VAULT = ("iac_read", {"paths": ["vault/v.yaml"]})
WHOLE = {"folder": ""}
WEB = {"folder": "web"}
VAULT = {"folder": "vault", "readers": ["sre"]}
WITHOUT_VAULT = {"exclude": ["vault/"]}


@pytest.fixture
def open_sources(open_product, tmp_path):
    for name in ("vault", "web"):
        (tmp_path / "infra" / name).mkdir(parents=True)
        (tmp_path / "infra" / name / "v.yaml").write_text("replicas: 77\n")

    def open_with_sources(*sources):
        entries = [{"path": str(tmp_path / "infra"), **source} for source in sources]
        return open_product(knowledge={"sources": entries, "use_shipped_runbooks": False})

    return open_with_sources


@pytest.mark.parametrize(
    ("before", "after", "readers"),
    [
        pytest.param([WEB, VAULT], [WEB], [], id="removed"),
        pytest.param([WHOLE], [WITHOUT_VAULT], [], id="excluded"),
        pytest.param([WHOLE], [{"include": ["web/**"]}], [], id="no longer included"),
        pytest.param([WHOLE], [WITHOUT_VAULT, VAULT], [CY], id="given readers"),
        pytest.param([WHOLE], [{"exclude": ["web/"]}, WEB], [BO, CY], id="split"),
    ],
)
def test_an_answer_and_its_note_have_todays_readers_of_the_file(open_sources, before, after, readers):
    product = open_sources(*before)
    answer = product.ask_question(call=READ_VAULT, conversation="c").answer
    turn = product.ask_question("remember that the vault has 77 replicas", conversation="c")
    confirm_note(product.runtime, ANA, turn.number, turn.answer.note.digest)
    runtime = open_sources(*after).runtime
    assert [user for user in (BO, CY) if can_see_answer(runtime, user, answer)] == readers
    assert [user for user in (ANA, BO, CY) if any(NoteReader(runtime, user).iter_notes())] == [ANA, *readers]


def test_a_read_of_one_file_survives_the_exclusion_of_others(open_sources):
    answer = open_sources(WHOLE).ask_question(call=READ_VAULT).answer
    [read_call, *_] = answer.calls
    assert can_all_see_call_results(open_sources({"exclude": ["web/"]}).runtime, [BO], [read_call])
    assert not can_all_see_call_results(open_sources(WITHOUT_VAULT).runtime, [BO], [read_call])


def test_a_listing_is_hidden_by_a_new_exclusion(open_sources):
    answer = open_sources({"exclude": ["*.png"]}).ask_question(call=("iac_grep", {})).answer
    assert can_see_answer(open_sources(WHOLE).runtime, BO, answer)
    assert not can_see_answer(open_sources(WITHOUT_VAULT).runtime, BO, answer)


def test_a_listing_of_an_earlier_release_needs_the_sources_inside_its_folder(open_sources):
    answer = open_sources(WHOLE).ask_question(call=("iac_grep", {})).answer_json
    for record in answer[CALL_RECORDS_FIELD]:
        del record["fingerprints"]
    answer = parse_stored_answer(answer)
    runtime = open_sources(WITHOUT_VAULT, VAULT).runtime
    assert [user for user in (BO, CY) if can_see_answer(runtime, user, answer)] == [CY]


def test_an_error_that_names_files_of_a_removed_source_is_hidden(open_sources):
    product = open_sources(WEB, VAULT)
    answer = product.ask_question(call=("runbook_read", {"path": "v.yml"}), style="uncited").answer
    assert can_see_answer(product.runtime, CY, answer)
    assert not can_see_answer(open_sources(WEB).runtime, BO, answer)


def test_nobody_reads_the_namespaces_of_a_removed_cluster(open_product, serve_http):
    runtime = open_product(clusters={"named": {"dev": {"url": serve_http(lambda _: Reply(404))}}}).runtime
    assert can_all_read_namespace(runtime, [BO], "dev", "shop")
    assert not can_all_read_namespace(runtime, [BO], "prod", "shop")


@pytest.mark.parametrize(
    ("change", "is_same_data"),
    [
        ({"secret_variable": "NEW", "seconds": 3, "readers": ["sre"]}, True),
        ({"repositories": ["acme/b", "acme/a", "acme/c"]}, True),
        ({"repositories": ["acme/a"]}, False),
        ({"url": "https://other.example"}, False),
    ],
)
def test_only_a_new_address_or_a_shorter_list_breaks_a_fingerprint(change, is_same_data):
    entry = {"kind": "github", "url": "https://git.example", "repositories": ["acme/a", "acme/b"]}
    before = compute_entry_fingerprint(PlatformSettings.model_validate(entry))
    after = compute_entry_fingerprint(PlatformSettings.model_validate(entry | change))
    assert set(before).issubset(after) is is_same_data
