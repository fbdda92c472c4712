"""Settings and declared requests with typing mistakes load, warn, and allow no more than plain YAML did."""

from __future__ import annotations

from itertools import product
from typing import get_args

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st
from pydantic import BaseModel

from interlock.approvals.settings import ApprovalsSettings
from interlock.core.authorization import AuthzRequest
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.own_files.file_format import matches_path
from interlock.core.policy.access import AccessPolicy
from interlock.core.policy.settings import PolicySettings
from interlock.core.settings import SECTIONS, SETTINGS_FORMAT, import_section_model, load_settings
from interlock.surfaces.cli.main import run_cli

ENTRIES = st.lists(st.sampled_from(["dev", "sre", "user:svc:ci"]), max_size=2, unique=True)
ACCESS_LISTS = st.fixed_dictionaries(
    {}, optional=dict.fromkeys(("ask", "request", "approve", "connect"), ENTRIES)
)
PRINCIPALS = [
    Principal("oidc:ana", groups=("sre",)),
    Principal("oidc:bo", groups=("dev",)),
    Principal("oidc:cy"),
    Principal("svc:ci", kind="service"),
]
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


def collect_permissions(loaded_settings, acts=("read", "request", "decide", "connect")):
    access = loaded_settings.get_section(PolicySettings).access
    policy = AccessPolicy(access, None, lambda _: frozenset())
    cases = product(PRINCIPALS, acts)
    return {
        (person.id, act)
        for person, act in cases
        if policy.rule(person, AuthzRequest("t", "c", act=act)).allowed
    }


@settings(max_examples=80)
@given(ACCESS_LISTS, ACCESS_LISTS)
def test_a_repeated_policy_warns_and_allows_no_more_than_the_last_one(load_text, first_lists, last_lists):
    first_text, last_text = (
        yaml.safe_dump({"policy": {"access": lists}}) for lists in (first_lists, last_lists)
    )
    repeated_settings = load_text(first_text + last_text)
    assert collect_permissions(repeated_settings) <= collect_permissions(load_text(last_text))
    assert "policy is repeated" in repeated_settings.mistakes[0]


@settings(max_examples=30)
@given(ENTRIES, ACCESS_LISTS)
def test_an_earlier_list_of_askers_still_keeps_others_out(load_text, askers, last_lists):
    first_text = yaml.safe_dump({"policy": {"access": {"ask": askers}}})
    last_text = yaml.safe_dump({"policy": {"access": last_lists}})
    twin_text = yaml.safe_dump({"policy": {"access": {**last_lists, "ask": askers}}})
    readers = collect_permissions(load_text(first_text + last_text), ["read"])
    assert readers <= collect_permissions(load_text(twin_text), ["read"])


@pytest.mark.parametrize(
    ("text", "twin_text"),
    [
        (
            "knowledge: {sources: [{path: a, exclude: [x], readers: [hr, sre], exclude: [y], readers: [sre, dev]}]}",
            "knowledge: {sources: [{path: a, exclude: [y, x], readers: [sre]}]}",
        ),
        (
            "knowledge: {sources: [{path: a, readers: [hr]}, {path: b}]}\nknowledge: {sources: [{path: c}, {path: a}]}",
            "knowledge: {sources: [{path: c}, {path: a, readers: [hr]}]}",
        ),
        (
            "approvals: {enabled: true, solo: true, edits: {protected_namespaces: [vault]}}\napprovals: {}",
            "approvals: {edits: {protected_namespaces: [interlock, kube-system, argocd, flux-system, vault]}}",
        ),
        ("redaction: {word_search: nobody, word_search: people}", "redaction: {word_search: nobody}"),
        ("redaction: {unredacted_search: {}}\nredaction:", "redaction: {unredacted_search: {}}"),
        (
            "redaction: {unredacted_search: {'logs:a': [sre]}}\nredaction: {unredacted_search: {}}",
            "redaction: {unredacted_search: {}}",
        ),
        ("upstream: {offline: 'off', offline: 'True'}", "upstream: {offline: true}"),
        ("upstream: {offline: true}\nupstream: {offline: false}", "upstream: {offline: true}"),
        ("policy: {access: {ask: [dev]}}\npolicy: {bundle: /b}", "policy: {bundle: /b}"),
    ],
)
def test_a_repeated_key_keeps_its_restrictions_and_nothing_else(load_text, text, twin_text):
    (section,) = yaml.safe_load(twin_text)
    model = import_section_model(section)
    assert load_text(text).get_section(model) == load_text(twin_text).get_section(model)


def test_readers_without_a_common_group_admit_neither(load_text):
    loaded_settings = load_text("knowledge: {sources: [{path: a, readers: [hr], readers: [dev]}]}")
    (source,) = loaded_settings.get_section(import_section_model("knowledge")).sources
    assert source.readers
    assert {"hr", "dev"}.isdisjoint(source.readers)


def iter_setting_paths(annotation, path):
    if isinstance(annotation, type) and issubclass(annotation, BaseModel):
        for name, field in annotation.model_fields.items():
            yield from ((*path, name), (*path, name, "NAME"))
            yield from iter_setting_paths(field.annotation, (*path, name))
    for argument in get_args(annotation):
        yield from iter_setting_paths(argument, path)
        yield from iter_setting_paths(argument, (*path, "NAME"))


def test_every_listed_restriction_is_a_setting():
    paths = [path for name in SECTIONS for path in iter_setting_paths(import_section_model(name), (name,))]
    patterns = [pattern for pattern in SETTINGS_FORMAT.restrictions if ".template." not in pattern]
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


@pytest.mark.parametrize(
    ("later", "choices"),
    [
        ("{}", {}),
        ("{job: []}", {"job": []}),
        ("{job: [a], job: []}", {"job": []}),
        ("{job: [b, c]}", {"job": ["b"]}),
    ],
)
def test_earlier_choices_narrow_a_request_and_never_complete_it(load_text, tmp_path, later, choices):
    text = render_request_settings(tmp_path, is_inline=False)
    text += f"        choices: {{job: [a, b]}}\n        choices: {later}\n"
    assert load_text(text).get_section(ApprovalsSettings).tasks["resume"].request.choices == choices


@pytest.mark.parametrize("is_inline", [False, True])
@pytest.mark.parametrize("place", ["parameter", "request"])
@pytest.mark.parametrize("last_list", ["[]", "null", "[a, 'b c;']", "[a, [b]]", "[a, c]"])
def test_earlier_choices_never_make_a_refused_request_usable(
    load_text, tmp_path, is_inline, place, last_list
):
    def load_choices(*lists):
        text = render_request_settings(tmp_path, is_inline=is_inline)
        if place == "request":
            text += "".join(f"        choices: {{job: {values}}}\n" for values in lists)
        else:
            replacement = ("pattern: '[a-z]+'", ", ".join(f"choices: {values}" for values in lists))
            text = text.replace(*replacement)
            (tmp_path / "request.yaml").write_text(REQUEST.replace(*replacement))
        try:
            task = load_text(text).get_section(ApprovalsSettings).task_catalogue.load_task("resume")
        except BadInput:
            return None
        return task.template.parameters["job"].choices

    expected_choices = ["a"] if load_choices(last_list) else None
    assert load_choices("[a, b]", last_list) == expected_choices


def test_a_word_that_its_setting_restores_is_no_mistake(load_text, caplog):
    load_text("databases: {sources: {main: {kind: postgres, host: db.test, user: reader, tls: off}}}")
    assert not caplog.text


def test_the_check_refuses_the_mistakes_of_the_settings_and_of_their_files(tmp_path, capsys):
    file = tmp_path / "interlock.yaml"
    file.write_text("upstream: {}\nupstream: {}\n" + render_request_settings(tmp_path, is_inline=False))
    assert run_cli(["config", "show", "--config", str(file)]) == 0
    assert run_cli(["config", "check", "--config", str(file)]) == 2
    error_text = capsys.readouterr().err
    assert "lines 1 and 2: upstream is repeated" in error_text
    assert "request.yaml: line 4: call.body.owner is ambiguous" in error_text


def test_narrowed_choices_can_be_shown(tmp_path, capsys):
    file = tmp_path / "interlock.yaml"
    choices = "        choices: {job: [kept], job: [kept, dropped]}\n"
    file.write_text(render_request_settings(tmp_path, is_inline=False) + choices)
    assert run_cli(["config", "show", "--config", str(file)]) == 0
    tasks = yaml.safe_load(capsys.readouterr().out)["approvals"]["tasks"]
    assert tasks["resume"]["request"]["choices"] == {"job": ["kept"]}
