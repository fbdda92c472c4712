"""A marker means one value after a restart, and what the asker typed works in their searches and drafts."""

from __future__ import annotations

import gzip
import json
import re
from contextlib import closing, contextmanager
from datetime import UTC, datetime, timedelta

import pytest
from click.testing import CliRunner
from sqlalchemy import update

from evals.scripted import Says, ScriptedModel
from interlock.agent.intake.model import Question
from interlock.agent.runtime import open_runtime
from interlock.agent.team.notes.confirmation import confirm_note
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.core.store import open_default_sqlite_store
from interlock.core.store.backup import restore_database_backup, write_database_backup
from interlock.core.store.marker_key import load_marker_key
from interlock.core.store.tables import team_note
from interlock.surfaces.cli.commands.review import review
from interlock.surfaces.slack.deliveries import parse_slack_payload
from tests.support.git_files import commit_files, run_git

pytestmark = pytest.mark.system
FIRST, SECOND, THIRD = (f"{name}@acme-pay.com" for name in ("first", "second+ops", "third"))
IBAN = "DE89370400440532013000"
SPACED_IBAN = "DE89 3704 0044 0532 0130 00"
CARD = "4111111111111111"
PASSWORD = "Zk39dhAq81xLmw0P"
KEY_LINE = "Qw82nfLs04hGtz7Y" * 4
BINDING = f"subjects:\n- name: {FIRST}\n- name: {SECOND}\n"
ASKER = Principal("oidc:asker")
LOG_MESSAGES = (
    f"payout failed for {SECOND}",
    f"payout failed for not.{SECOND}",
    "GET /payouts?user=second%2Bops%40acme-pay.com",
    f"refund to {IBAN} bounced",
    f"refund to {SPACED_IBAN} bounced",
    f"login with password={PASSWORD} for card {CARD}",
    KEY_LINE,
    "rejected orderId=",
    "Qw82nfLs0w==",
)


class Installation:
    """Opens a new runtime for each step, as every terminal command does."""

    def __init__(self, home):
        self.home = home
        self.repository = home / "infra"
        self.state_dir = home / "state"
        self.cache_dir = home / "cache"
        self.environment = {}
        self.pending_calls = []
        self.prompt = ""
        self.tool_output = ""

    @contextmanager
    def open_runtime(self):
        sections = {
            "knowledge": {
                "sources": [{"path": str(self.repository)}],
                "use_shipped_runbooks": False,
                "embedder": {"provider": "none"},
            },
            "logs": {"sources": {"app": {"kind": "files", "paths": [str(self.home / "app.log")]}}},
        }
        with open_runtime(
            Settings(sections),
            principal=ASKER,
            state_dir=self.state_dir,
            cache_dir=self.cache_dir,
            environment=self.environment,
            model=lambda: ScriptedModel(script=self.write_reply),
        ) as runtime:
            yield runtime

    def write_reply(self, messages, tools):
        if tools:
            self.prompt = "\n".join(str(message.text) for message in messages[1:])
            self.tool_output = "\n".join(str(message.text) for message in messages if message.type == "tool")
        return Says(calls=(self.pending_calls.pop(0),)) if self.pending_calls else Says("Anything else?")

    def ask_question(self, text, *calls, principal=ASKER, **options):
        self.pending_calls = list(calls)
        with self.open_runtime() as runtime:
            events = list(runtime.ask(Question(text, principal, principal.id, **options)))
        assert not re.search(r"acme-pay|3704 ?0044", self.prompt, re.IGNORECASE)
        return events[-1].answer

    def call_tool(self, name, **args):
        with self.open_runtime() as runtime:
            evidence = runtime.call_tool(name, args)
        return "\n".join([evidence.text, *evidence.limits])

    def write_log(self, *messages):
        logged_at = (datetime.now(UTC) - timedelta(minutes=10)).isoformat()
        (self.home / "app.log").write_text("".join(f"{logged_at} ERROR {message}\n" for message in messages))

    def redact_text(self, text):
        with self.open_runtime() as runtime:
            return runtime.redactor.clean_text(text)

    def build_edit_call(self, old, new):
        edit = {"path": "infra/r.yaml", "old": self.redact_text(old), "new": self.redact_text(new)}
        return "iac_draft", {"title": "Change the readers", "edits": [edit]}

    def apply_patch(self, patch):
        run_git(self.repository, "apply", stdin=patch)
        return (self.repository / "r.yaml").read_bytes().decode()


@pytest.fixture
def installation(tmp_path):
    commit_files(
        tmp_path / "infra", {"r.yaml": BINDING, "db.yaml": f"password: {PASSWORD}\n"}, f"Admit {SECOND}"
    )
    installation = Installation(tmp_path)
    installation.write_log(*LOG_MESSAGES)
    return installation


def test_a_draft_removes_the_named_person_after_a_restart_and_nobody_for_a_stranger(installation):
    installation.call_tool("iac_grep", pattern="name")
    answer = installation.ask_question(
        f"remove {THIRD}", installation.build_edit_call(f"- name: {THIRD}\n", "")
    )
    assert answer.draft is None
    assert "another number is another person" in installation.tool_output
    answer = installation.ask_question(
        f"remove {SECOND}", installation.build_edit_call(f"- name: {SECOND}\n", "")
    )
    assert installation.apply_patch(answer.draft.patch) == f"subjects:\n- name: {FIRST}\n"


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (BINDING, f"{BINDING}- name: {THIRD}\n"),
        (BINDING, BINDING.replace(SECOND, THIRD)),
        (BINDING.replace("\n", "\r\n"), f"{BINDING}- name: {THIRD}\n".replace("\n", "\r\n")),
        (f'équipe: ["{FIRST}", "{THIRD}", "{SECOND}"]\n', f'équipe: ["{FIRST}", "{SECOND}"]\n'),
        (f"users: {FIRST},{SECOND}\n", f"users: {FIRST},{THIRD},{SECOND}\n"),
        (f"a: [{FIRST}]\nb: [{SECOND}, {THIRD}]\n", f"a: [{FIRST}, {THIRD}]\nb: [{SECOND}]\n"),
    ],
    ids=["add", "replace", "crlf", "remove-from-line", "add-to-line", "move"],
)
def test_a_follow_up_on_another_replica_can_draft_with_a_typed_address(installation, old, new):
    commit_files(installation.repository, {"r.yaml": old, "note.md": "new"})
    installation.ask_question(f"what about {THIRD}?")
    installation.cache_dir = installation.home / "other-cache"
    answer = installation.ask_question("go ahead", installation.build_edit_call(old, new))
    assert answer.draft, installation.tool_output
    assert installation.apply_patch(answer.draft.patch) == new


def test_a_draft_writes_no_address_that_somebody_else_typed_or_the_model_made_up(installation):
    installation.ask_question(f"who is {THIRD}?", principal=Principal("oidc:other"))
    for name in (installation.redact_text(THIRD), "outsider@elsewhere.org", installation.redact_text(FIRST)):
        edit = {"path": "infra/r.yaml", "old": "subjects:\n", "new": f"subjects:\n- name: {name}\n"}
        assert (
            installation.ask_question("add them", ("iac_draft", {"title": "Add", "edits": [edit]})).draft
            is None
        )
        assert "has typed it" in installation.tool_output


def test_a_direct_caller_drafts_with_plain_addresses(installation):
    edit = {"path": "infra/r.yaml", "old": f"- name: {SECOND}", "new": f"- name: {THIRD}"}
    report = installation.call_tool("iac_draft", title="Replace", edits=[edit])
    assert installation.redact_text(f"r.yaml adds {THIRD}; removes {SECOND}") in report
    patch = report.partition("patch for git apply:\n")[2]
    assert installation.apply_patch(patch) == BINDING.replace(SECOND, THIRD)


def test_a_note_keeps_its_person_and_an_earlier_number_matches_nobody(installation):
    answer = installation.ask_question(f"remember that {FIRST} may approve refunds")
    with installation.open_runtime() as runtime:
        confirm_note(runtime, ASKER, runtime.continue_last()[-1].number, answer.note.digest)
    installation.ask_question(f"may {SECOND} approve refunds?", principal=Principal("oidc:other"))
    assert installation.redact_text(f"{FIRST} may approve") in installation.prompt
    assert installation.redact_text(f"{SECOND} may approve") not in installation.prompt
    with installation.open_runtime() as runtime, runtime.store.write() as connection:
        connection.execute(update(team_note).values(text="<email#1> may approve refunds"))
    installation.ask_question("who may approve refunds?", principal=Principal("oidc:third"))
    assert "<email> may approve refunds" in installation.prompt
    with pytest.raises(BadInput, match="cannot be searched"):
        installation.call_tool("iac_grep", pattern="<email#1>")


def test_secrets_share_a_number_only_if_they_are_equal(installation):
    installation.call_tool("iac_grep", pattern="password")
    commit_files(
        installation.repository,
        {"e.yaml": f"password: {PASSWORD}\n", "f.yaml": "password: Qw82nfLs04hGtz7Y\n"},
    )
    cached, equal, other = re.findall(r"#\d{12}>", installation.call_tool("iac_grep", pattern="password"))
    assert cached == equal != other


def test_a_restored_backup_has_the_same_markers_and_no_typed_value(installation, tmp_path):
    installation.ask_question(f"who is {THIRD}?")
    marker = installation.redact_text(THIRD)
    with installation.open_runtime() as runtime:
        write_database_backup(runtime.store, tmp_path / "backup")
    assert THIRD.encode() not in gzip.decompress((tmp_path / "backup").read_bytes())
    installation.state_dir = tmp_path / "restored"
    with closing(open_default_sqlite_store(installation.state_dir)) as store:
        load_marker_key(store)
        restore_database_backup(store, tmp_path / "backup")
    assert installation.redact_text(THIRD) == marker
    installation.state_dir = tmp_path / "another-installation"
    assert installation.redact_text(THIRD) != marker


def test_a_newly_configured_credential_is_not_found_in_cached_text(installation):
    commit_files(installation.repository, {"n.md": "Log in with correcthorsebattery today.\n"})
    assert "n.md" in installation.call_tool("iac_grep", pattern="correcthorse")
    installation.environment = {"VENDOR_API_KEY": "correcthorsebattery"}
    assert "n.md" not in installation.call_tool("iac_grep", pattern="correcthorse")


@pytest.mark.parametrize(
    ("typed_value", "tool", "argument", "expected_places"),
    [
        (SECOND.title(), "log_search", "text", ["app.log:1", "app.log:3"]),
        (SECOND, "log_search", "regex", ["app.log:1", "app.log:3"]),
        (IBAN, "log_search", "regex", ["app.log:4", "app.log:5"]),
        (SPACED_IBAN, "log_search", "text", ["app.log:4", "app.log:5"]),
        (SECOND.title(), "iac_grep", "pattern", ["r.yaml:3"]),
        (SECOND.title(), "iac_history", "query", ["r.yaml:3"]),
    ],
)
def test_a_typed_value_is_found_while_the_model_sees_its_marker(
    installation, typed_value, tool, argument, expected_places
):
    installation.ask_question(
        f"look for {typed_value} please", (tool, {argument: installation.redact_text(typed_value)})
    )
    assert re.findall(r"(?:app.log|r.yaml):\d+", installation.tool_output) == expected_places


def test_an_address_from_slack_reaches_the_search(installation):
    event = {
        "type": "app_mention",
        "user": "U1",
        "channel": "C1",
        "ts": "1",
        "text": f"find <mailto:{SECOND}|{SECOND}>",
    }
    delivery = parse_slack_payload({"type": "event_callback", "event": event}, "U0", installation.redact_text)
    call = ("log_search", {"text": delivery.body["text"].removeprefix("find ")})
    installation.ask_question(delivery.body["text"], call, typed_values=tuple(delivery.body["typed_values"]))
    assert "payout failed" in installation.tool_output


def test_a_result_cannot_repeat_a_typed_value_in_a_form_that_redaction_misses(installation):
    marker = installation.redact_text(THIRD)
    installation.ask_question(
        f"find {THIRD}", ("log_search", {"text": f"{marker}.local"}), ("log_search", {"regex": marker})
    )
    assert f"0 log lines found: regex={marker}" in installation.tool_output


def test_a_search_says_what_it_cannot_look_for(installation):
    for text in (installation.redact_text(SECOND), "<card:visa-1111>", CARD, f"password={PASSWORD}"):
        with pytest.raises(BadInput, match="cannot be searched"):
            installation.call_tool("log_search", text=text)
    assert "only as a whole" in installation.call_tool("log_search", text="acme-pay.com")
    assert "only as a whole" in installation.call_tool("iac_grep", pattern="acme-pay.com")
    assert "only as a whole" in installation.call_tool("iac_history", query="acme-pay.com")
    assert "r.yaml:2" in installation.call_tool("iac_grep", pattern=re.escape(FIRST), regex=True)
    assert "Admit" in installation.call_tool("iac_history", message=SECOND)
    assert "Admit" in installation.call_tool("iac_history", author="test@example.com")
    assert "app.log:6" in installation.call_tool("log_search", regex=r"password=\S+")
    assert "0 log lines" in installation.call_tool("log_search", regex="token=[A-Za-z0-9]+")


@pytest.mark.parametrize(
    "options", [{}, {"count_by": "time"}, {"patterns": True}, {"since_minutes": 1}], ids=json.dumps
)
def test_a_right_guess_gets_the_same_result_as_a_wrong_one(installation, options):
    for right_guess, wrong_guess in ((PASSWORD, PASSWORD[::-1]), (CARD[:9], "422222222")):
        results = {
            re.sub(
                r"\d\d:\d\d:\d\d",
                "",
                installation.call_tool("log_search", text=guess, **options).replace(guess, ""),
            )
            for guess in (right_guess, wrong_guess)
        }
        assert len(results) == 1


def test_a_typed_secret_gets_no_number_to_compare(installation):
    guess = f"{CARD} or password={PASSWORD}"
    installation.ask_question(f"is it {guess}")
    assert "<card:visa-1111> or password=<secret:password>" in installation.prompt
    report = installation.call_tool("iac_draft", title=guess, add=[{"path": "a.md", "text": "a\n"}])
    assert "<card:visa-1111> or password=<secret:password>" in report


def test_a_review_names_the_people_in_the_terminal_and_only_markers_to_a_model(installation):
    commit_files(installation.repository, {"r.yaml": BINDING.replace(SECOND, THIRD)})
    summary = f"r.yaml adds {THIRD}; removes {SECOND}"
    assert installation.redact_text(summary) in installation.call_tool("iac_review", revisions="HEAD~1..HEAD")
    arguments = ["HEAD~1..HEAD", "--knowledge", str(installation.repository), "--markdown"]
    environment = {"INTERLOCK_STATE_DIR": str(installation.state_dir)}
    output = CliRunner().invoke(review, arguments, env=environment, catch_exceptions=False).stdout
    assert "(rules: review)" in output.splitlines()[0]
    assert summary in output


def test_the_host_of_an_ssh_login_is_found(installation):
    commit_files(installation.repository, {"n.md": "ssh deploy@old-db.corp.example.com\n"})
    for pattern in ("old-db.corp.example.com", "deploy@old-db.corp.example.com"):
        assert "n.md:1" in installation.call_tool("iac_grep", pattern=pattern)


def test_an_address_that_may_be_a_login_is_hidden_in_a_log_and_found_when_typed(installation):
    installation.write_log(f"sftp {FIRST} was refused")
    assert "first" not in installation.call_tool("log_search", text="refused")
    for search_text in (FIRST, f"sftp {FIRST} was"):
        with installation.open_runtime() as runtime:
            runner = runtime.calls(ASKER, "")
            runner.hidden_values.add_typed_text(search_text)
            evidence = runner.call_tool("log_search", {"text": runtime.redactor.clean_text(search_text)})
        assert "app.log:1" in evidence.text
        assert "first" not in evidence.text


def test_a_draft_changes_the_host_or_the_user_of_a_login(installation):
    command = "ssh deploy@old.example.com uptime\n"
    commit_files(installation.repository, {"r.yaml": command})
    for old, new in (
        ("old.example", "new.example"),
        ("ssh deploy@new.example.com", "ssh ops@new.example.com"),
    ):
        report = installation.call_tool(
            "iac_draft", title="Move", edits=[{"path": "infra/r.yaml", "old": old, "new": new}]
        )
        command = command.replace(old, new)
        assert installation.apply_patch(report.partition("patch for git apply:\n")[2]) == command
        commit_files(installation.repository, {"r.yaml": command})
    edit = {"path": "infra/r.yaml", "old": "ops@new.example.com", "new": "ops@third.example.com"}
    with pytest.raises(BadInput, match="two hosts"):
        installation.call_tool("iac_draft", title="Move", edits=[edit])


def test_neither_a_count_nor_a_filter_gives_a_secret_away(installation):
    assert "2 lines match" in installation.call_tool(
        "log_search", regex=f"{CARD[:9]}|bounced", since_minutes=1
    )
    assert "0 log lines" in installation.call_tool("log_search", text=KEY_LINE[:3])
    assert "rejected" in installation.call_tool("log_search", text="orderId")
    assert "Qw82" not in installation.call_tool("log_search", regex=".")


def test_a_draft_does_not_choose_between_two_letter_cases(installation):
    call = installation.build_edit_call(BINDING, f"{BINDING}- name: {THIRD}\n")
    assert installation.ask_question(f"add {THIRD.title()}, not {THIRD}", call).draft is None
    both_lines = f"- {THIRD.title()}\n- {THIRD}\n"
    commit_files(installation.repository, {"r.yaml": both_lines})
    call = installation.build_edit_call(both_lines, f"- {THIRD}\n")
    assert installation.ask_question(f"remove {THIRD.title()}", call).draft is None
    answer = installation.ask_question(f"remove {THIRD}", call)
    assert installation.apply_patch(answer.draft.patch) == f"- {THIRD.title()}\n"


def test_a_typed_address_stays_literal_in_a_regular_expression_of_a_query(installation):
    with installation.open_runtime() as runtime:
        hidden_values = runtime.calls(ASKER, "").hidden_values
    (marker,) = hidden_values.add_typed_text(SECOND)
    query = f'|~ "{marker}" |= "{marker}"'
    resolved_query = hidden_values.resolve_argument(query, "filter")
    regex, literal = resolved_query.split('"')[1::2]
    assert re.fullmatch(regex, SECOND)
    assert literal == SECOND
    assert hidden_values.conceal_text(resolved_query) == query


def test_a_review_finds_the_privilege_that_an_address_gains(installation):
    header = "apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRoleBinding\nmetadata: {name: admins}\nroleRef: {name: cluster-admin}\n"
    commit_files(installation.repository, {"r.yaml": header + BINDING})
    commit_files(installation.repository, {"r.yaml": f"{header}{BINDING}- name: {THIRD}\n"})
    report = installation.call_tool("iac_review", revisions="HEAD~1..HEAD")
    assert installation.redact_text(f"in the whole cluster to the subject {THIRD}") in report


def test_a_review_stops_a_new_owner_in_terraform(installation):
    code = 'resource "google_project_iam_binding" "owners" {\n  project = "shop"\n  role = "roles/owner"\n  members = %s\n}\n'
    for members in ([f"user:{FIRST}"], [f"user:{FIRST}", f"user:{THIRD}"]):
        commit_files(installation.repository, {"prod/main.tf": code % json.dumps(members)})
    assert "wide-access" in installation.call_tool("iac_review", revisions="HEAD~1..HEAD")


@pytest.mark.parametrize("question", [f"write it as {THIRD}", f"change {THIRD.title()} to {THIRD}"])
def test_a_draft_changes_only_the_letter_case_of_an_address(installation, question):
    commit_files(installation.repository, {"r.yaml": f"a: [{FIRST}, {THIRD.title()}]\nb: [{THIRD}]\n"})
    line = f"a: [{FIRST}, {THIRD}]"
    answer = installation.ask_question(question, installation.build_edit_call(line, line))
    assert answer.draft, installation.tool_output
    assert installation.apply_patch(answer.draft.patch) == f"{line}\nb: [{THIRD}]\n"


def test_a_change_of_people_is_not_reported_as_a_change_of_secrets(installation):
    binding = (
        f"apiVersion: rbac.authorization.k8s.io/v1\nkind: RoleBinding\nmetadata: {{name: readers}}\n{BINDING}"
    )
    commit_files(installation.repository, {"r.yaml": binding, "kustomization.yaml": "resources: [r.yaml]\n"})
    commit_files(installation.repository, {"r.yaml": binding.replace(SECOND, THIRD)})
    report = installation.call_tool("iac_review", revisions="HEAD~1..HEAD")
    assert "secrets" not in report
    assert "RoleBinding readers subjects[<email#" in report


@pytest.mark.parametrize(
    ("connection_string", "shown_part"),
    [
        (f"postgresql+psycopg://ledger_app:{PASSWORD}@db:5432/x?sslmode=require", "db:5432/x"),
        (f"jdbc:mysql://db/x?user=ledger_app&password=a1b%26{PASSWORD}&useSSL=true", "db/x"),
        (f"Server=db;User ID=ledger_app;Password={PASSWORD};Encrypt=True", "db"),
        (f"postgres://ledger_app:Qw82nfLs04hG@db/x?token={PASSWORD}", "db/x"),
    ],
)  # fmt: skip
def test_a_connection_string_is_found_only_by_what_its_marker_shows(
    installation, connection_string, shown_part
):
    installation.write_log(f"cannot open {connection_string}")
    assert "cannot open <secret:connection-string" in installation.call_tool("log_search", text=shown_part)
    for hidden_part in ("ledger_app", PASSWORD[:8]):
        assert "0 log lines" in installation.call_tool("log_search", text=hidden_part)


@pytest.mark.parametrize("options", [{}, {"count_by": "time"}, {"patterns": True}], ids=json.dumps)
def test_a_search_for_what_may_be_a_line_of_a_key_says_that_it_cannot_look(installation, options):
    right_result, wrong_result = (
        installation.call_tool("log_search", text=guess, **options).replace(guess, "")
        for guess in (KEY_LINE, KEY_LINE[::-1])
    )
    assert re.sub(r"\d\d:\d\d:\d\d", "", right_result) == re.sub(r"\d\d:\d\d:\d\d", "", wrong_result)
    assert right_result.startswith("incomplete: a base64 word")
    assert "0 log lines" not in right_result


@pytest.mark.parametrize("options", [[], ["--markdown"], ["--json"]], ids=str)
def test_the_review_of_a_plan_names_the_people_except_in_json(tmp_path, options):
    values = {"role": "roles/owner", "member": f"user:{FIRST}", "contact": THIRD}
    change = {"actions": ["create"], "before": None, "after": values, "after_sensitive": {"contact": True}}
    resource = {"type": "google_project_iam_member", "name": "owner", "mode": "managed", "change": change}
    resource["address"] = f'google_project_iam_member.owner["{FIRST}"]'
    plan = {"format_version": "1.2", "terraform_version": "1.9.0", "resource_changes": [resource]}
    (tmp_path / "plan.json").write_text(json.dumps(plan))
    output = (
        CliRunner().invoke(review, [str(tmp_path / "plan.json"), *options], catch_exceptions=False).stdout
    )
    assert "roles/owner" in output
    assert (FIRST in output) == (options != ["--json"])
    assert THIRD not in output
