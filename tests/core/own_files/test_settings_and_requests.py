"""Settings and declared requests with an ambiguous value load and warn. Those with a repeated key are refused."""

from __future__ import annotations

from datetime import date
from typing import get_args

import pytest
from pydantic import BaseModel

from interlock.approvals.settings import ApprovalsSettings
from interlock.core.errors import BadInput
from interlock.core.own_files.file_format import matches_path
from interlock.core.settings import SECTIONS, SETTINGS_FORMAT, import_section_model, load_settings
from interlock.surfaces.cli.discovery.old_values import read_old_values
from interlock.surfaces.cli.main import run_cli
from interlock.surfaces.cli.settings_insertion import parse_settings_text
from interlock.tools.iac.terraform.review.acceptance import read_acceptances

REQUEST = """\
description: Resume a job
parameters:
  job: {pattern: '[a-z]+'}
call: {method: PATCH, path: '/jobs/{job}', statuses: [200], body: {branch: 0123, owner: {job}, other: {unknown}}}
target:
  reads: [{path: '/jobs/{job}', fields: {paused: paused, state: state}}]
  require: {state: [on]}
  refuse: [{when: {paused: [no]}, text: It runs.}]
outcome:
  succeeded: {paused: [off]}
  stopped: [{when: {state: [no]}, text: It is locked.}]
  failed: {state: [yes]}
"""


@pytest.fixture(scope="module")
def load_text(tmp_path_factory):
    def load_file(text):
        file = tmp_path_factory.mktemp("settings") / "interlock.yaml"
        file.write_text(text)
        return load_settings(file, environment={})

    return load_file


@pytest.mark.parametrize(
    "command",
    ["config show", "config check", "doctor", "serve --port 0", "triage --replay demo", "proposals"],
)
def test_no_command_runs_with_a_repeated_setting(tmp_path, capsys, command):
    file = tmp_path / "interlock.yaml"
    file.write_text("policy: {access: {ask: [sre]}}\npolicy: {}\n")
    assert run_cli([*command.split(), "--config", str(file)]) != 0
    assert "".join(capsys.readouterr()).count(f"{file}: lines 1 and 2: policy is repeated") == 1


def iter_setting_paths(annotation, path):
    if isinstance(annotation, type) and issubclass(annotation, BaseModel):
        for name, field in annotation.model_fields.items():
            yield from ((*path, name), (*path, name, "NAME"))
            yield from iter_setting_paths(field.annotation, (*path, name))
    for argument in get_args(annotation):
        yield from iter_setting_paths(argument, path)
        yield from iter_setting_paths(argument, (*path, "NAME"))


def test_every_listed_limit_is_a_setting():
    paths = [path for name in SECTIONS for path in iter_setting_paths(import_section_model(name), (name,))]
    patterns = [pattern for pattern in SETTINGS_FORMAT.optional_limits if ".template." not in pattern]
    assert [pattern for pattern in patterns if not any(matches_path(path, pattern) for path in paths)] == []


def render_request_settings(tmp_path, *, is_inline):
    (tmp_path / "request.yaml").write_text(REQUEST)
    source = f"file: {tmp_path}/request.yaml\n"
    if is_inline:
        source = "declaration:\n" + "".join(f"          {line}\n" for line in REQUEST.splitlines())
    return (
        f"approvals:\n  task_image: r.test/i@sha256:{'0' * 64}\n  tasks:\n    resume:\n      namespace: ops\n"
        f"      secret: g\n      request:\n        url: https://jobs.test\n        source: platform:g\n        {source}"
    )


@pytest.mark.parametrize("is_inline", [False, True])
def test_a_body_keeps_its_text_and_a_condition_admits_nothing_new(load_text, tmp_path, caplog, is_inline):
    approvals = load_text(render_request_settings(tmp_path, is_inline=is_inline)).get_section(
        ApprovalsSettings
    )
    declaration = approvals.task_catalogue.load_task("resume").request.declaration
    assert declaration.call.body == {"branch": "0123", "owner": "{job}", "other": {"unknown": None}}
    assert declaration.target.require == {"state": [True]}
    assert declaration.target.refuse[0].when == {"paused": [False, "no"]}
    assert declaration.outcome.succeeded == {"paused": [False, "off"]}
    assert declaration.outcome.stopped[0].when == {"state": [False, "no"]}
    assert declaration.outcome.failed == {"state": [True, "yes"]}
    assert "call.body.branch is ambiguous" in caplog.text


def test_a_request_whose_file_repeats_a_key_is_withheld_and_fails_the_check(load_text, tmp_path, capsys):
    text = render_request_settings(tmp_path, is_inline=False)
    (tmp_path / "request.yaml").write_text(f"risk: high\nrisk: low\n{REQUEST}")
    catalogue = load_text(text).get_section(ApprovalsSettings).task_catalogue
    assert catalogue.list_usable_tasks() == []
    with pytest.raises(BadInput, match="lines 1 and 2: risk is repeated"):
        catalogue.load_task("resume")
    (tmp_path / "interlock.yaml").write_text(text)
    assert run_cli(["config", "check", "--config", str(tmp_path / "interlock.yaml")]) == 2
    assert "request.yaml: lines 1 and 2: risk is repeated" in capsys.readouterr().err


def test_a_word_that_its_setting_restores_is_no_mistake(load_text, caplog):
    load_text("databases: {sources: {main: {kind: postgres, host: db.test, user: reader, tls: off}}}")
    assert not caplog.text


def test_the_check_refuses_the_mistakes_of_the_settings_and_of_their_files(tmp_path, capsys):
    file = tmp_path / "interlock.yaml"
    file.write_text("policy:\n  access:\n    ask:\n" + render_request_settings(tmp_path, is_inline=False))
    assert run_cli(["config", "show", "--config", str(file)]) == 0
    assert run_cli(["config", "check", "--config", str(file)]) == 2
    error_text = capsys.readouterr().err
    assert "line 3: policy.access.ask has no value" in error_text
    assert "request.yaml: line 4: call.body.owner is ambiguous" in error_text


@pytest.mark.parametrize(
    "read_file",
    [
        read_old_values,
        lambda file: read_acceptances(file, date(2027, 1, 1)),
        lambda file: parse_settings_text(file.read_text()),
    ],
)
def test_a_reader_with_its_own_message_for_bad_yaml_names_the_repeated_key(tmp_path, read_file):
    file = tmp_path / "file.yaml"
    file.write_text("owner: a\nowner: b\n")
    with pytest.raises(BadInput, match="lines 1 and 2: owner is repeated"):
        read_file(file)
