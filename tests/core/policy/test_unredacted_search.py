"""Who may let a store search unredacted data, and what the doctor says of it."""

import pytest
import yaml

from interlock.agent.setup.doctor.unredacted_search import check_unredacted_search
from interlock.core.authorization import TRIAGE_SURFACE, LocalReadPolicy
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.policy.unredacted_search import (
    INITIAL_REDACTION_LINE,
    RedactionSettings,
)
from interlock.core.settings import Settings, load_settings

WITHHOLDING_LINE = "redaction: {unredacted_search: {}}"
ANA = Principal("oidc:ana", groups=("sre",))
TRIAGE = Principal("svc:alerts", "service", groups=("sre",), surface=TRIAGE_SURFACE)
STORES = {"logs": {"sources": {"prod": {"kind": "loki", "url": "https://loki.example"}}}}


def has_right(sections, principal=ANA):
    section = Settings(sections).get_section(RedactionSettings)
    return section.can_search_unredacted(LocalReadPolicy(), principal, "logs:prod")


def grant(grants):
    return {"redaction": {"unredacted_search": grants}}


@pytest.mark.parametrize(
    ("sections", "is_granted"),
    [
        ({}, False),
        (grant("nobody"), False),
        (grant("everybody"), True),
        (yaml.safe_load(WITHHOLDING_LINE), False),
        (grant(None), False),
        (grant({"logs:prod": ["sre"]}), True),
        (grant({"logs:prod": ["user:oidc:ana"]}), True),
        (grant({"logs:prod": ["*"]}), True),
        (grant({"logs:prod": []}), False),
        (grant({"logs:prod": ["dev"], "metrics:prod": ["sre"], "logs:test": ["sre"]}), False),
    ],
)
def test_the_right_is_for_one_store_and_never_for_triage(sections, is_granted):
    assert has_right(sections) is is_granted
    assert not has_right(sections, TRIAGE)


def test_a_group_with_the_name_of_a_user_entry_gains_nothing():
    assert not has_right(
        grant({"logs:prod": ["user:oidc:bo"]}), Principal("oidc:ana", groups=("user:oidc:bo",))
    )


@pytest.mark.parametrize("grants", [False, "all", ["sre"], {"logs:prod": "sre"}, {"prod": ["sre"]}])
def test_a_mistyped_grant_is_refused(grants):
    with pytest.raises(BadInput, match="logs:"):
        has_right(grant(grants))


def test_an_untrusted_file_can_withhold_the_right(tmp_path, monkeypatch):
    (tmp_path / "interlock.yaml").write_text(WITHHOLDING_LINE)
    monkeypatch.chdir(tmp_path)
    settings = load_settings(environment={"HOME": str(tmp_path / "home")}, trusts_current_folder=False)
    assert settings.get_section(RedactionSettings).unredacted_search == {}


@pytest.mark.parametrize(("user_text", "word_search"), [("", "people"), (WITHHOLDING_LINE, "nobody")])
def test_an_untrusted_file_sends_no_words_that_the_user_withholds(
    tmp_path, monkeypatch, user_text, word_search
):
    user_folder = tmp_path / "home/.config/interlock"
    user_folder.mkdir(parents=True)
    (user_folder / "interlock.yaml").write_text(user_text)
    (tmp_path / "project").mkdir()
    (tmp_path / "project/interlock.yaml").write_text(INITIAL_REDACTION_LINE)
    monkeypatch.chdir(tmp_path / "project")
    settings = load_settings(environment={"HOME": str(tmp_path / "home")}, trusts_current_folder=False)
    assert settings.get_section(RedactionSettings).word_search == word_search


def test_the_doctor_lists_only_what_was_granted():
    assert not list(check_unredacted_search(Settings(STORES)))
    (health,) = check_unredacted_search(Settings(STORES | grant("everybody")))
    assert health.detail == "logs:prod runs filters on unredacted data for everybody"


def test_the_doctor_names_a_grant_for_no_store():
    (warning,) = check_unredacted_search(Settings(STORES | grant({"logs:prdo": ["sre"]})))
    assert (warning.state, "logs:prdo" in warning.detail, "logs:prod" in warning.hint) == ("warn", True, True)
