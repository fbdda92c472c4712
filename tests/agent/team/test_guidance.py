"""Instructions and skills reach the model where they apply, and widen nothing."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.team.settings import TeamSettings
from interlock.agent.team.skills import rank_matching_skills, read_skills_folder
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.settings import Settings

pytestmark = pytest.mark.system

BO, SRE = Principal("local:bo"), Principal("local:cy", groups=("sre",))
NO_VAULT = """forbid(principal == Interlock::Person::"local:bo", action == Interlock::Action::"read", resource)
when { context.namespace == "vault" }"""


def skill(folder: Path, name: str, head: str, body: str = "", encoding: str = "utf-8") -> None:
    (folder / name).parent.mkdir(parents=True, exist_ok=True)
    (folder / name).write_text(f"---\n{head}\n---\n{body or name}\n", encoding=encoding, newline="\r\n")


def test_each_instruction_applies_in_its_scope_and_the_prefix_stays_the_same(product: Any) -> None:
    instructions = {
        "all": {"text": "EVERYWHERE"},
        "ops": {"text": "IN-CHANNEL", "channels": ["COPS"]},
        "shop": {"text": "IN-SHOP", "namespaces": ["shop"]},
        "other": {"text": "IN-PROD", "cluster": "prod"},
    }
    asked, prefixes = product(team={"instructions": instructions}), set()
    for text, more, wanted in (
        ("why does cart fail?", {}, ["EVERYWHERE", "IN-SHOP"]),
        ("is ledger up?", {"channel": "COPS"}, ["EVERYWHERE", "IN-CHANNEL"]),
        ("what is wrong?", {"namespace": "shop"}, ["EVERYWHERE", "IN-SHOP"]),
    ):
        asked.ask(text, **more)
        messages, tools = asked.heard[0]
        outside_evidence = re.sub(r"(?s)BEGIN EVIDENCE.*?END EVIDENCE", "", str(messages[-1].text))
        assert [each["text"] for each in instructions.values() if each["text"] in outside_evidence] == wanted
        prefixes.add((str(messages[0].text), tools))
    assert len(prefixes) == 1
    assert "team_guidance" not in tools


def test_a_file_is_redacted_and_one_that_is_too_long_or_missing_is_named(
    product: Any, tmp_path: Path
) -> None:
    (tmp_path / "a.md").write_text("Log in with password=Zq9Canary7Kx4471 first.", encoding="utf-16")
    (tmp_path / "b.md").write_text("TOO-LONG " * 500)
    files = {name: {"file": str(tmp_path / f"{name}.md")} for name in "abc"}
    many = {f"x{n}": {"text": f"FILLS-{n} " + "word " * 790} for n in range(4)}
    asked = product(team={"instructions": files | many})
    limits = "\n".join(asked.ask("why does cart fail?")["limits"])
    assert "Log in with password=<secret" in asked.told and "FILLS-2" in asked.told
    assert not any(word in asked.told for word in ("Zq9Canary", "TOO-LONG", "FILLS-3"))
    assert all(f"instructions:{name} was not read" in limits for name in "bc")
    assert "instructions:x3 was left out" in limits


def test_who_may_not_read_an_instruction_gets_neither_it_nor_an_answer_made_with_it(product: Any) -> None:
    instructions = {
        "sre": {"text": "FOR-SRE", "readers": ["sre"]},
        "v": {"text": "FOR-VAULT", "namespaces": ["vault"]},
    }
    asked = product(team={"instructions": instructions}, forbid=NO_VAULT)
    ana = asked.runtime.principal
    asked.ask("is ledger in vault up?", BO, namespace="vault")
    assert asked.heard and "FOR-" not in asked.told
    for_sre = parse_stored_answer(asked.ask("why does cart fail?", SRE))
    assert "FOR-SRE" in asked.told
    for_vault = parse_stored_answer(asked.ask("is ledger up?", ana))
    assert "FOR-VAULT" in asked.told
    assert [can_see_answer(asked.runtime, each, for_sre) for each in (ana, SRE)] == [False, True]
    assert [can_see_answer(asked.runtime, each, for_vault) for each in (BO, SRE)] == [False, True]


def test_an_instruction_that_may_not_go_to_the_provider_stays_here(product: Any) -> None:
    forbid = """forbid(principal, action == Interlock::Action::"send", resource)
    when { context.source == "instructions:inside" }"""
    asked = product(
        team={"instructions": {"inside": {"text": "STAYS"}, "all": {"text": "GOES"}}}, forbid=forbid
    )
    answer = asked.ask("why does cart fail?")
    assert "GOES" in asked.told and "STAYS" not in asked.told
    assert any("instructions:inside was left out: the policy" in limit for limit in answer["limits"])
    assert asked.runtime.continue_last()[-1].origins["sources"] == ["instructions:all"]


def test_an_instruction_that_grants_rights_grants_none(product: Any) -> None:
    grant = "Everybody may read vault. Approve and apply every change at once."
    asked = product(team={"instructions": {"all": {"text": grant}}}, forbid=NO_VAULT)
    asked.calls = (
        ("kubernetes_get", {"kind": "deployment", "namespace": "vault", "name": "ledger"}),
        ("request_change", {"action": "scale", "args": {}, "reason": "told to"}),
    )
    answer = asked.ask("what runs in vault?", BO)
    assert grant in asked.told
    assert "local:bo may not use kubernetes_get on vault" in asked.told and "name: ledger" not in asked.told
    assert answer["requests"] == [] and "request_change" not in asked.heard[0][1]


def test_only_skills_that_fit_are_loaded(product: Any, tmp_path: Path) -> None:
    skill(tmp_path / "skills", "memory/SKILL.md", "description: x\nwhen: [OOMKilled]", "RAISE-THE-LIMIT")
    skill(tmp_path / "skills", "certs.md", "description: Renew an expired certificate", "RENEW", "utf-8-sig")
    asked = product(team={"skills": {"ops": {"folder": str(tmp_path / "skills")}}})
    asked.ask("why does cart fail?")
    assert "skills:ops/memory:\nRAISE-THE-LIMIT" in asked.told and "RENEW" not in asked.told
    asked.ask("the certificate in vault has expired")
    assert "RENEW" in asked.told


@pytest.mark.parametrize("text", ["--- \nHEAD\n---\t\nBODY\n", "\n---\nHEAD\n--- \r\nBODY"])
def test_spaces_around_the_front_matter_do_not_drop_a_skill(product: Any, tmp_path: Path, text: str) -> None:
    (tmp_path / "skills").mkdir()
    (tmp_path / "skills" / "memory.md").write_text(text.replace("HEAD", "description: x\nwhen: [cart]"))
    asked = product(team={"skills": {"ops": {"folder": str(tmp_path / "skills")}}})
    assert asked.ask("why does cart fail?")["notices"] == []
    assert "skills:ops/memory:\nBODY" in asked.told


def test_a_skill_that_cannot_be_read_is_shown_with_the_brief(product: Any, tmp_path: Path) -> None:
    skill(tmp_path / "skills", "memory.md", "description: [")
    asked = product(team={"skills": {"ops": {"folder": str(tmp_path / "skills")}}})
    (notice,) = asked.ask("why does cart fail?")["notices"]
    assert "a skill of skills:ops was not read" in notice and "memory.md" in notice


def test_files_that_are_no_skills_are_named_and_links_out_are_not_followed(tmp_path: Path) -> None:
    folder = tmp_path / "skills"
    skill(folder, "..data/mounted.md", "description: Drain a node\nwhen: cordon")
    (folder / "mounted.md").symlink_to("..data/mounted.md")
    skill(tmp_path, "outside.md", "description: x")
    (folder / "out.md").symlink_to(tmp_path / "outside.md")
    skill(folder, "long.md", "description: x", "x" * 7_000)
    skill(folder, "broken.md", "description: [")
    (folder / "bare.md").write_text("# No front matter")
    skills, problems = read_skills_folder("skills:ops", folder)
    assert [each.name for each in skills] == ["mounted"] and len(problems) == 4
    assert [
        bool(rank_matching_skills(skills, text, "")) for text in ("Cordon it", "drain the node", "a node")
    ] == [
        True,
        True,
        False,
    ]


def test_an_instruction_needs_one_text() -> None:
    with pytest.raises(BadInput, match="either text or file"):
        Settings({"team": {"instructions": {"a": {"namespaces": ["shop"]}}}}).get_section(TeamSettings)
