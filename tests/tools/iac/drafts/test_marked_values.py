"""Two repositories differ only in a value that is or was marked as a secret, so every result is the same in both."""

import json
import random
import re
import string

import pytest

from interlock.core.errors import InterlockError
from interlock.tools.knowledge.folders import KnowledgeSource
from tests.support.git_files import commit_files, run_git
from tests.support.render_cache import open_caching_library

pytestmark = pytest.mark.system
MAIN = "envs/prod/main.tf"
VARIABLES = "envs/prod/variables.tf"
VALUES = "envs/prod/terraform.tfvars"
BACKEND = 'terraform {\n  backend "local" {}\n}\n'
USER = BACKEND + 'resource "aws_sqs_queue" "orders" {\n  name = "orders"\n  policy = %s\n}\n'
PLAIN = 'variable "login" {\n  type = string\n}\n'
MARKED = PLAIN.replace("string\n", "string\n  sensitive = true\n")
START = {MAIN: USER % '"as ${var.login}"', VARIABLES: PLAIN, VALUES: 'size = 1\nlogin = "OLD"\n'}
SETTING = {VALUES: 'size = 2\nlogin = "NEW"\n'}
STORE = BACKEND + 'resource "azurerm_key_vault_secret" "orders" {\n  name = "orders"\n  value = %s\n}\n'
WRITE_ONLY = BACKEND + 'resource "aws_db_instance" "orders" {\n  name = "orders"\n  password_wo = %s\n}\n'
LOCAL = USER % "local.login" + "locals {\n  login = %s\n}\n"
EACH = STORE % "each.value\n  for_each = %s"
APP = BACKEND + 'resource "azurerm_container_app" "orders" {\n  name = "orders"\n  %s\n}\n'
FLAGGED = BACKEND + 'resource "tfe_variable" "orders" {\n  name = "orders"\n  value = %s\n  %s = true\n}\n'
CALL = BACKEND + 'module "orders" {\n  source = "../../modules/store"\n  name = "orders"\n  value = %s\n}\n'
STORE_MODULE = {"modules/store/main.tf": 'variable "name" {}\nvariable "value" {}\n' + STORE % "var.value"}
LOGIN = "locals {\n  login = %s\n}\n"
DYNAMIC = (
    APP % 'dynamic "secret" {\n for_each = %s\n content {\n name = secret.key\n value = secret.value%s\n}\n}'
)
STORED_FORMS = {
    "map entry": BACKEND
    + 'resource "kubernetes_secret" "orders" {\n  data = { conn = local.login }\n}\n'
    + LOGIN,
    "trimmed": STORE % "trimspace(local.login)" + LOGIN,
    "trimmed by a local": STORE % "local.login_text" + LOGIN % "%s\n  login_text = chomp(local.login)",
    "each merged": EACH % 'merge(local.login, { mail = "none" })' + LOGIN % "{ smtp = %s }",
    "dynamic literal": DYNAMIC % ("{ queue = %s }", ""),
    "dynamic entries": DYNAMIC % ("{ queue = { value = %s } }", ".value"),
    "dynamic local": DYNAMIC % ("local.login", "") + LOGIN % "{ queue = %s }",
    "each local": EACH % "local.logins" + "locals {\n  logins = { smtp = %s }\n}\n",
    "each literal": EACH % "{ smtp = %s }",
    "encoded": STORE % "jsonencode({ password = local.login })" + "locals {\n  login = %s\n}\n",
    "secret block": APP % 'secret {\n    name = "queue"\n    value = %s\n  }',
    "secret block with a local": APP % "secret {\n value = local.login\n}" + "locals {\n  login = %s\n}\n",
    "flagged local": FLAGGED % ("local.login", "sensitive") + "locals {\n  login = %s\n}\n",
    "module call": CALL,
    **{f"flagged {flag}": FLAGGED % ("%s", flag) for flag in ("secret", "sensitive", "encrypted", "masked")},
}


def format_stored_forms(value):
    forms = (form.removeprefix(BACKEND) % f'"{value}"' for form in STORED_FORMS.values())
    return {
        f"envs/prod/store{number}.tf": form.replace("orders", f"orders{number}").replace(
            "login", f"login{number}"
        )
        for number, form in enumerate(forms)
    }


HISTORIES = {
    "other stores": [
        {MAIN: USER % "null"} | STORE_MODULE | format_stored_forms("OLD"),
        format_stored_forms("NEW"),
    ],
    "marked later": [START, SETTING, {VARIABLES: MARKED}],
    "marked by the commit": [START, SETTING | {VARIABLES: MARKED}],
    "marked in between": [START, SETTING, {VARIABLES: MARKED}, {MAIN: BACKEND, VARIABLES: "\n"}],
    "unmarked again": [START | {VALUES: "size = 1\n"}, SETTING, {VARIABLES: MARKED}, {VARIABLES: PLAIN}],
    "marked first elsewhere": [START | {"envs/dev/variables.tf": MARKED}, SETTING, {VARIABLES: MARKED}],
    "wrapped later": [{MAIN: LOCAL % '"OLD"'}, {MAIN: LOCAL % '"NEW"'}, {MAIN: LOCAL % 'sensitive("NEW")'}],
    "moved into a variable": [
        {MAIN: USER % '"none"'},
        {MAIN: USER % '"NEW"'},
        {MAIN: USER % "var.login", VARIABLES: MARKED, **SETTING},
    ],
    "stored secret": [{MAIN: STORE % '"OLD"'}, {MAIN: STORE % '"NEW"'}],
    "write-only": [{MAIN: WRITE_ONLY % '"OLD"'}, {MAIN: WRITE_ONLY % '"NEW"'}],
    "write-only variable": [START | {MAIN: WRITE_ONLY % "var.login"}, SETTING],
    "password variable": [START | {MAIN: WRITE_ONLY.replace("_wo", "") % "var.login"}, SETTING],
    "stored variable": [START | {MAIN: STORE % "var.login"}, SETTING],
}
PAST_CALLS = [
    ("iac_review", {"revisions": "setting^..setting", "code_only": True}),
    ("iac_draft", {"title": "Revert", "revert": "setting"}),
    ("iac_history", {"commit": "setting"}),
    ("iac_history", {"path": "infra/envs/prod"}),
    ("iac_history", {"query": "Xk3v"}),
    ("iac_read", {"paths": [f"infra/{MAIN}@setting", f"infra/{VALUES}@setting"]}),
]
PRESENT_CALLS = [
    ("iac_read", {"paths": [f"infra/{MAIN}"]}),
    ("iac_grep", {"pattern": "Xk3v"}),
    ("iac_search", {"query": "orders"}),
    ("iac_values", {"where": "orders"}),
    (
        "iac_draft",
        {"title": "Rename", "edits": [{"path": MAIN, "old": 'name = "orders"', "new": 'name = "sales"'}]},
    ),
]


def open_history(calls, folder, history, old_value="a", new_value="b"):
    for number, files in enumerate(history):
        commit_files(
            folder,
            {path: text.replace("OLD", old_value).replace("NEW", new_value) for path, text in files.items()},
        )
        if number == 1:
            run_git(folder, "tag", "setting")
    library = open_caching_library(KnowledgeSource(folder))
    return calls(library)


def read_result(runner, tool, arguments):
    try:
        evidence = runner.call_tool(tool, arguments)
    except InterlockError as error:
        return error.message
    return re.sub(r"\b[0-9a-f]{7,}\b|\d\d:\d\d[\d:]*", "", evidence.text + json.dumps(evidence.data))


@pytest.mark.parametrize("name", HISTORIES)
def test_no_result_depends_on_a_marked_value(calls, tmp_path, name):
    generator = random.Random(name)
    is_marked_today = name not in ("marked in between", "unmarked again")
    tool_calls = [*PAST_CALLS, *PRESENT_CALLS] if is_marked_today else PAST_CALLS
    worlds = []
    for start in ("Xk3v", "Rt8w"):
        values = [start + "".join(generator.sample(string.ascii_letters, 8)) for _ in range(2)]
        if name == "stored variable":
            values = [f"correct-horse-{value[4:].lower()}" for value in values]
        runner = open_history(calls, tmp_path / start / "infra", HISTORIES[name], *values)
        worlds.append([read_result(runner, *call).replace(str(tmp_path / start), "") for call in tool_calls])
    for call, first, second in zip(tool_calls, *worlds, strict=True):
        assert first == second, call
    assert "envs/prod" in worlds[0][0]


def test_a_review_does_not_pass_a_change_of_a_value_that_was_marked_later(calls, tmp_path):
    runner = open_history(calls, tmp_path / "infra", HISTORIES["marked later"], "first", "second")
    review = read_result(runner, *PAST_CALLS[0])
    assert "Read this value." in review
    assert "second" not in review


def test_a_computed_value_of_a_stored_secret_is_not_listed(calls, tmp_path):
    history = [START | {MAIN: STORE % 'upper("${var.login}")'}, SETTING]
    values = read_result(open_history(calls, tmp_path / "infra", history, "a", "second"), *PRESENT_CALLS[3])
    assert "azurerm_key_vault_secret.orders" in values
    assert "SECOND" not in values


@pytest.mark.parametrize("form", STORED_FORMS)
def test_a_stored_secret_is_hidden_and_its_name_is_not(calls, tmp_path, form):
    files = STORE_MODULE | {MAIN: STORED_FORMS[form] % '"Xk3vabc"'}
    text = read_result(open_history(calls, tmp_path / "infra", [files]), *PRESENT_CALLS[0])
    assert "Xk3v" not in text
    assert "orders" in text


def test_what_only_builds_or_picks_a_secret_stays_readable(calls, tmp_path):
    values = [
        'trimspace("db.${local.region}")',
        'format("%s/db", local.region)',
        "jsonencode({ region = local.region })",
        "lookup(var.logins, local.region)",
        "chomp(file(local.region))",
    ]
    files = {f"envs/prod/store{number}.tf": STORE % value for number, value in enumerate(values)}
    files[MAIN] = 'locals {\n  region = "eu-west-1"\n}\n'
    assert "eu-west-1" in read_result(open_history(calls, tmp_path / "infra", [files]), *PRESENT_CALLS[0])


RULE = """resource "aws_security_group_rule" "ssh" {
  type = "ingress"
  from_port = 22
  to_port = 22
  protocol = "tcp"
  cidr_blocks = [var.login]
}
"""
CHANGES = [("10.0.0.0/8", "0.0.0.0/0"), ("10.0.0.0/8", "10.1.0.0/16")]
HIDINGS = {
    "marked later": [START, SETTING, {VARIABLES: MARKED}],
    "marked and unmarked": [START, SETTING, {VARIABLES: MARKED}, {VARIABLES: PLAIN}],
    "stored later": [START, SETTING, {"envs/prod/store.tf": STORE.removeprefix(BACKEND) % "var.login"}],
}


def open_rule_history(calls, folder, history, change):
    return open_history(calls, folder / "infra", [history[0] | {MAIN: BACKEND + RULE}, *history[1:]], *change)


@pytest.mark.parametrize("change", CHANGES)
def test_hiding_never_changes_a_verdict(calls, tmp_path, change):
    outcomes = {}
    for name, history in {"plain": [START, SETTING], **HIDINGS}.items():
        runner = open_rule_history(calls, tmp_path / name, history, change)
        review = runner.call_tool(*PAST_CALLS[0]).data
        rules = [(finding["rule"], finding["level"]) for finding in review["checks"]["findings"]]
        outcomes[name] = (review["verdict"], rules, bool(review["checks"]["gaps"]))
        assert (change[1] in json.dumps(review)) == (name == "plain")
    assert all(outcome == outcomes["plain"] for outcome in outcomes.values()), outcomes
    assert (outcomes["plain"][0] == "stop") == (change[1] == "0.0.0.0/0")


@pytest.mark.parametrize("is_called", [False, True])
def test_a_secret_of_the_same_name_in_another_module_changes_nothing(calls, tmp_path, is_called):
    history = [START | {MAIN: BACKEND + RULE}, SETTING]
    if is_called:
        call = BACKEND + 'module "ssh" {\n  source = "../../modules/ssh"\n  login = "%s"\n}\n'
        history = [{MAIN: call % "OLD", "modules/ssh/main.tf": PLAIN + RULE}, {MAIN: call % "NEW"}]
    tool_calls = [PAST_CALLS[0], PAST_CALLS[2], PAST_CALLS[5], ("iac_values", {"where": "ssh"})]
    worlds = []
    for number, form in enumerate([USER, WRITE_ONLY, STORE]):
        other_module = {"modules/db/main.tf": PLAIN + form.removeprefix(BACKEND) % "var.login"}
        folder = tmp_path / str(number)
        runner = open_history(calls, folder / "infra", [history[0] | other_module, history[1]], *CHANGES[0])
        worlds.append([read_result(runner, *call).replace(str(folder), "") for call in tool_calls])
    assert worlds[0] == worlds[1] == worlds[2]
    assert "0.0.0.0/0" in worlds[0][-1]


def test_a_mark_that_ended_before_a_commit_hides_nothing_in_it(calls, tmp_path):
    history = [START | {VARIABLES: MARKED}, {VARIABLES: PLAIN}, SETTING]
    runner = open_history(calls, tmp_path / "infra", history, "first", "second")
    assert "as second" in read_result(runner, "iac_review", {"revisions": "HEAD^..HEAD", "code_only": True})


def test_a_revert_of_another_line_works_after_a_mark_has_ended(calls, tmp_path):
    history = [START, {VALUES: 'size = 2\nlogin = "OLD"\n'}, {VARIABLES: MARKED}, {VARIABLES: PLAIN}]
    draft = read_result(open_history(calls, tmp_path / "infra", history, "first"), *PAST_CALLS[1])
    assert "+size = 1" in draft
    assert "first" not in draft
