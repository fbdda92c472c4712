"""What an approver reads of a change: the worst finding comes first, and different changes read differently."""

import json
from contextlib import contextmanager
from dataclasses import replace

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st

from interlock.agent.team.notes.model import Note
from interlock.approvals.clusters.edits.content import build_readable_diff
from interlock.approvals.clusters.edits.manifests import build_starting_section
from interlock.approvals.record.card import parse_stored_card
from interlock.approvals.record.card_findings import redact_findings
from interlock.approvals.record.earlier_rows import parse_diff_lines
from interlock.approvals.record.masked_diff import list_card_differences
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.discovery import ResourceType
from interlock.core.clusters.object_diff import diff_objects
from interlock.core.identity.display_names import DisplayNames
from interlock.core.redaction import Redactor
from interlock.core.store import open_default_sqlite_store
from interlock.surfaces.change_json import build_change_document
from interlock.surfaces.change_summary import describe_change, format_request_lines, summarize_request
from interlock.surfaces.cli.changes import format_change_details, format_change_summary_line
from interlock.surfaces.slack.changes import build_change_message
from tests.approvals.tasks.gate import TaskGate, build_scale_step, build_step
from tests.fakes.slack_rules import shown
from tests.support.database.migrated import migrated

POLICIES = "networkpolicies.networking.k8s.io"
KINDS = {
    POLICIES: "NetworkPolicy",
    "configmaps": "ConfigMap",
    "deployments.apps": "Deployment",
    "cronjobs.batch": "CronJob",
    "persistentvolumeclaims": "PersistentVolumeClaim",
}
PEER = {"podSelector": {"matchLabels": {"app": "web"}}}
LOSS = ChangeFinding(
    rule="data-lost", level="stop", subject="ledger", text="Deletes the database ledger.", is_final=True
)
LOSS_SENTENCE = "Deletes the database ledger. This cannot be undone."
NAMES = DisplayNames()
REDACTOR = Redactor()


def resolve_resource_type(name):
    plural, _, group = name.partition(".")
    return ResourceType(group, "v1", plural, KINDS.get(name, plural), True)


@contextmanager
def open_gate(folder):
    store = open_default_sqlite_store(migrated(folder))
    gate = TaskGate(store, folder)
    edits = build_starting_section()
    edits["kinds"]["configmaps"] = {"verbs": ["patch", "delete"]}
    gate.settings = ApprovalsSettings.model_validate({"steps": True, "edits": edits})
    gate.board.resolve_resource_type = resolve_resource_type
    rule = {"from": [PEER | {"namespaceSelector": {"matchLabels": {"team": "pay"}}}]}
    gate.board.put(POLICIES, "shop", "web", kind="NetworkPolicy", spec={"podSelector": {}, "ingress": [rule]})
    texts = {"long": "a b " * 200 + "on", "file": "limits:\n  burst: 5\nmode: a\n"}
    gate.board.put("configmaps", "shop", "web", kind="ConfigMap", data=texts)
    job = {"spec": {"template": {"spec": {"containers": [{"name": "app", "image": "settle:1"}]}}}}
    gate.board.put("cronjobs.batch", "shop", "settle", kind="CronJob", spec={"jobTemplate": job})
    storage = {"resources": {"requests": {"storage": "100Gi"}}}
    gate.board.put("persistentvolumeclaims", "shop", "web", kind="PersistentVolumeClaim", spec=storage)
    yield gate
    store.close()


@pytest.fixture
def gate(tmp_path):
    with open_gate(tmp_path) as gate:
        yield gate


@pytest.fixture(scope="module")
def change(tmp_path_factory):
    with open_gate(tmp_path_factory.mktemp("gate")) as gate:
        return replace_card(gate.request_action(build_scale_step(4)), findings=(), warnings=())


def build_patch(resource, fields):
    return build_step("patch-object", kind=resource, name="web", fields=fields)


def replace_card(change, **fields):
    return replace(change, card=replace(change.card, **fields))


def list_differences(change):
    return [str(difference) for difference in summarize_request(change, NAMES).differences]


@pytest.mark.parametrize("is_step", [False, True])
@pytest.mark.parametrize(
    ("rules", "expected_text"),
    [
        ([{}], "ingress[0] {…} → {}"),
        ([], "ingress […] → []"),
        (None, "ingress […] → (not set)"),
        (
            [{"from": [PEER | {"namespaceSelector": {}}]}],
            "ingress[0].from[0].namespaceSelector {…} → {}",
        ),
        ([{"from": [PEER]}], "ingress[0].from[0].namespaceSelector {…} → (not set)"),
    ],
)
def test_a_diff_says_whether_a_block_is_left_empty_or_is_gone(gate, rules, expected_text, is_step):
    request = gate.request_steps if is_step else gate.request_action
    assert expected_text in describe_change(request(build_patch(POLICIES, {"spec": {"ingress": rules}})))


def test_only_a_diff_that_leaves_an_empty_block_has_more_in_its_digest():
    before = {"spec": {"ingress": [{"from": [PEER]}]}, "kind": "NetworkPolicy"}
    (removal,) = diff_objects(before, {**before, "spec": {"a": 1}}).changes[1:]
    assert set(removal.to_json()) == {"path", "before", "after"}
    digests = {diff_objects(before, {**before, "spec": {"ingress": rules}}).digest for rules in ([], [{}])}
    assert len(digests) == 2


def test_a_deletion_shows_what_the_object_held_and_selected(gate):
    differences = list_differences(
        gate.request_action(build_step("delete-object", kind="netpol", name="web"))
    )
    assert "ingress[0].from[0].namespaceSelector.matchLabels.team pay → (not set)" in differences
    assert "podSelector {} → (not set)" in differences


def test_deleted_content_is_redacted_and_sized(gate):
    texts = {"DB_PASSWORD": "hunter2-xk29", "big": "word " * 5_000} | {f"key{n:02}": "x" for n in range(70)}
    gate.board.put("configmaps", "shop", "old", kind="ConfigMap", data=texts)
    card = gate.request_action(build_step("delete-object", kind="ConfigMap", name="old")).card
    assert "data.DB_PASSWORD" in card.diff[1]
    assert "hunter2" not in json.dumps(card.to_json())
    assert max(map(len, card.diff)) <= 400
    assert card.diff[-1] == "(13 more fields are deleted with it)"


def test_a_long_value_is_cut_around_its_difference(gate):
    (difference,) = list_differences(
        gate.request_action(build_patch("configmaps", {"data": {"long": "a b " * 200 + "off"}}))
    )
    assert "a b on → …" in difference
    assert difference.endswith("a b off")
    assert len(difference) < 100


def test_a_changed_indentation_is_visible(gate):
    request = build_patch("configmaps", {"data": {"file": "limits:\n    burst: 5\nmode: a\n"}})
    assert list_differences(gate.request_action(request)) == [
        'data.file[line 2] "␣␣burst: 5\\n" → "␣␣␣␣burst: 5\\n"'
    ]


def test_a_final_effect_is_a_warning_and_no_undo_is_promised(gate):
    growth = build_patch("persistentvolumeclaims", {"spec": {"resources": {"requests": {"storage": "20Ti"}}}})
    card = gate.request_action(growth).card
    assert card.warnings[0] == card.findings[0].format_sentence()
    assert card.warnings[0] not in card.other_warnings
    assert card.undone_by.startswith("nothing")


def test_the_card_has_the_arguments_of_each_step(gate):
    assert "step 1, replicas: 5" in gate.request_steps(build_scale_step(5)).card.args


@pytest.mark.parametrize(
    ("step", "expected_line"),
    [
        (build_step("cronjob-run", name="settle"), "asks to run the CronJob settle now"),
        (build_step("rollout-restart", kind="Deployment", name="web"), "asks to restart web"),
        (build_step("delete-object", kind="ConfigMap", name="web"), "asks to delete ConfigMap web"),
        (build_step("delete-object", kind="netpol", name="web"), "asks to delete NetworkPolicy web"),
        (build_scale_step(6), "asks to scale web"),
    ],
)
def test_without_a_finding_the_first_line_is_plain(gate, step, expected_line):
    change = replace_card(gate.request_action(step), findings=())
    assert f"{expected_line} in namespace shop on prod" in format_request_lines(change, NAMES)[0]


def test_the_slack_card_shows_a_saved_note_about_the_target(gate):
    note = Note("n1", "person:bo", "2026-11-02", "2027-11-02", "web", "never scale it down", "{}")
    change = gate.request_action(build_scale_step(0))
    assert "about web: “never scale it down”" in str(build_change_message(change, "", notes=[note]))
    assert "never scale" not in str(build_change_message(change, "", notes=[note], hidden=True))


def test_three_deleted_jobs_give_a_short_card_that_names_them(gate):
    template = {"spec": {"dnsPolicy": "ClusterFirst", "containers": [{"name": "app", "image": "train:1"}]}}
    status = {"failed": 1, "conditions": [{"type": "Failed", "status": "True"}]}
    for name in "abc":
        gate.board.put("jobs.batch", "shop", name, kind="Job", spec={"template": template}, status=status)
    change = gate.request_steps(*(build_step("delete-job", name=name) for name in "abc"))
    for state in ("PROPOSED", "CLAIMED"):
        text = shown(build_change_message(replace(change, state=state), ""))
        assert "delete the Jobs a, b and c in namespace shop on prod" in text
        assert len(text.splitlines()) <= 8
        assert "dnsPolicy" not in text and "steps" not in text


def test_the_headline_of_a_task_lists_its_parameters(change):
    lines = (
        'setting: (nothing) -> "maxmemory"',
        'value: (nothing) -> "48mb"',
        'Job: (nothing) -> "sha256:ab"',
    )
    change = replace(change, action="run-task", args={"task": "redis"})
    task = replace_card(change, differences=parse_diff_lines(lines, is_task=True))
    assert summarize_request(task, NAMES).headline.endswith(
        "task shop/redis in prod: setting maxmemory and value 48mb"
    )


def test_every_surface_leads_with_the_worst_finding_and_shows_it_once(change):
    harms = [
        ChangeFinding(rule="public", level="review", subject=f"s{n}", text="opens " + "x " * 900)
        for n in range(30)
    ]
    change = replace_card(
        replace(change, reason="harmless " * 999),
        findings=(LOSS, *harms),
        warnings=(LOSS_SENTENCE, *("w " * 900,) * 20),
        differences=parse_diff_lines([f'data.key{n}: "{"a" * 900}" -> "{"b" * 900}"' for n in range(200)]),
    )
    lines = format_request_lines(change, NAMES)
    assert lines[0] == LOSS_SENTENCE
    assert "And 24 more findings, which the page shows." in lines
    assert lines[-1].startswith("Unchecked reason: “harmless")
    assert len("\n".join(lines)) <= 8_500
    assert summarize_request(change, NAMES).headline.startswith(f"{LOSS_SENTENCE} 30 more warnings.")
    assert json.dumps(build_change_message(change, "")["blocks"]).count(LOSS_SENTENCE) == 1
    document = build_change_document(change, "")
    terminal_lines = list(format_change_details(document))
    assert terminal_lines[2] == LOSS_SENTENCE
    assert "\n".join(terminal_lines).count(LOSS_SENTENCE) == 1
    assert LOSS_SENTENCE in format_change_summary_line(document)


def test_findings_are_redacted_stored_and_left_out_when_there_are_none(change):
    leak = ChangeFinding(
        rule="r", level="note", subject="web", text="Sets postgres://app:hunter2xk@db/shop\nas address."
    )
    findings = redact_findings([leak, LOSS], REDACTOR)
    card = replace(change.card, findings=findings)
    assert findings[0] == LOSS
    assert "hunter2" not in findings[1].text
    assert "\n" not in findings[1].text
    assert parse_stored_card(card.to_json()) == card
    assert "findings" not in change.card.to_json()


def test_the_eighth_step_shows_its_values_after_seven_long_ones(change):
    steps = tuple(f"step {number}, patch-object configmaps shop/c{number} in prod" for number in range(1, 9))
    long_lines = [f'data.key{n}: "{"a" * 99}" -> "{"b" * 99}"' for n in range(20)]
    last_lines = ['metadata.labels.a: "x" -> "y"', 'data.auth: "on" -> "off"']
    diff = (*(line for step in steps[:-1] for line in (step, *long_lines)), steps[-1], *last_lines)
    args = {"steps": [build_step("patch-object", kind="ConfigMap", name=f"c{n}") for n in range(1, 9)]}
    sentence = describe_change(
        replace_card(replace(change, action="steps", args=args), differences=parse_diff_lines(diff, steps))
    )
    assert "c8 (data.auth on → off and " in sentence
    assert all(f"c{n} (" in sentence for n in range(1, 9))


SCALARS = st.sampled_from(
    [None, 0, 1, "1", "", " ", "a", "a ", "a b", "a  b", True, "true", "{}", "(not set)", "a -> b"]
)
VALUES = st.recursive(
    SCALARS,
    lambda values: st.one_of(
        st.dictionaries(st.sampled_from(["a", "from", "podSelector"]), values, max_size=2),
        st.lists(values, max_size=2),
        st.lists(st.sampled_from("xyz"), unique=True).map(lambda names: [{"name": name} for name in names]),
    ),
    max_leaves=5,
)


def edit_value(value, data):
    """Replace or remove one part of a value, at any depth."""
    if not isinstance(value, dict | list) or not value or data.draw(st.integers(0, 3)) == 0:
        return data.draw(VALUES | st.sampled_from([{}, []]))
    edited = value.copy()
    key = data.draw(st.sampled_from(list(value) if isinstance(value, dict) else range(len(value))))
    if data.draw(st.integers(0, 3)) == 0:
        del edited[key]
    else:
        edited[key] = edit_value(value[key], data)
    return edited


@pytest.mark.system
@pytest.mark.matrix(keep=100)
@settings(max_examples=400)
@given(spec=VALUES, data=st.data())
def test_two_edits_with_different_results_have_different_cards(change, spec, data):
    before = {"kind": "Widget", "spec": {"rules": spec}}
    results = [{"kind": "Widget", "spec": edit_value(before["spec"], data)} for _ in range(2)]
    diffs = [diff_objects(before, after) for after in results]
    assume(all(diffs) and len({json.dumps(after, sort_keys=True) for after in results}) == 2)
    changes = [
        replace_card(change, differences=list_card_differences(build_readable_diff(diff), REDACTOR))
        for diff in diffs
    ]
    assert changes[0].card != changes[1].card
