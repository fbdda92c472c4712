"""The report for a bug ticket tells what fails, and nothing about secrets, people or addresses."""

from __future__ import annotations

from random import Random
from string import ascii_lowercase

import pytest
import yaml

from tests.fakes.http_service import Reply, served

pytestmark = pytest.mark.system


def write_report(interlock, folder, monkeypatch, seed):
    """No redactor could recognize these words, and the server quotes them."""
    random = Random(seed)
    secret, person, team = (
        "".join(random.choices(ascii_lowercase, k=random.randint(6, 20))) for _ in range(3)
    )
    monkeypatch.setenv(team.upper(), secret)
    monkeypatch.setenv("INTERLOCK_STATE_DIR", str(folder / person))
    with served(lambda _: Reply.of({"error": f"{person} may not use {secret}"}, 403)) as url:
        store = {"url": f"{url}/{team}", "user": person, "secret_variable": team.upper()}
        sections = {
            "logs": {"sources": {team: {"kind": "elasticsearch", "index": team, **store}}},
            "metrics": {"sources": {person: store}},
            "identity": {
                "people": {f"{person}{number}": [f"oidc:{person}{number}"] for number in range(seed)}
            },
        }
        (folder / f"{person}.yaml").write_text(yaml.safe_dump(sections))
        result = interlock("doctor", "--config", f"{person}.yaml", "--report", f"{person}.md")
    assert result.code == 1 and person in result.out
    return (folder / f"{person}.md").read_text()


def test_other_secrets_and_people_give_the_same_report(interlock, tmp_path, monkeypatch):
    (report,) = {write_report(interlock, tmp_path, monkeypatch, seed) for seed in (1, 2, 3)}
    for fact in (
        "fail: logs (Forbidden)",
        "Elasticsearch (preview)",
        "identity.people.NAME",
        "- pydantic 2.",
    ):
        assert fact in report


def test_settings_that_do_not_load_still_give_a_report(interlock, tmp_path):
    (tmp_path / "broken.yaml").write_text("limpet: {}")
    assert interlock("doctor", "--config", "broken.yaml", "--report", "report.md").code != 0
    report = (tmp_path / "report.md").read_text()
    assert "fail: start" in report and "limpet" not in report


def test_a_report_that_cannot_be_written_names_the_fix(interlock):
    assert "a folder that can be written" in interlock("doctor", "--report", "missing/report.md").err
