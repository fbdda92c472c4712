"""A value under an innocent name, in an edited file or beside a change, reaches neither Slack nor a pull request."""

import json
import random
import string
from contextlib import closing

import pytest

from interlock.approvals.pull_requests.text import build_draft_description
from interlock.approvals.record.change_text import render_change_text
from interlock.core.assessment.related_fields import list_related_lines
from interlock.surfaces.slack.changes import build_change_message
from tests.core.assessment.objects import build_object, build_workload
from tests.fakes.forges import forge_server
from tests.support.change_routes import Effect, build_edit, open_gate, request_as_draft
from tests.support.gate.drafts import CONFIG_MAP, EDITABLE, request_draft
from tests.support.gate.git_world import GitWorld
from tests.support.gate.slack_cards import open_store
from tests.support.rendering import put_programs_on_path

INNOCENT_NAMES = ("conn", "login", "upstream", "greeting", "handle", "seed")
MAIN = "apps/prod/main.tf"
QUEUE = 'resource "aws_sqs_queue" "jobs" {\n  name = "jobs"\n}\n'
SENSITIVE_VARIABLE = 'variable "KEY" {\n  sensitive = true\n}\n'
SECRET_RESOURCE = 'resource "kubernetes_secret" "s" {\n  data = { KEY = %s }\n}\n'
FUNCTION = 'resource "aws_lambda_function" "f" {\n  environment {\n    variables = { KEY = %s }\n  }\n}\n'
SECRET = "apiVersion: v1\nkind: Secret\nmetadata: {name: s}\nstringData:\n  KEY: %s\n"
OVERLAY = "apps/k/kustomization.yaml"
RESOURCES = "resources: [d.yaml]\n"
CODE_BY_PLACE = {
    "key vault": 'resource "azurerm_key_vault_secret" "s" {\n  value = "CANARY"\n}\n',
    "actions": 'resource "github_actions_secret" "s" {\n  plaintext_value = "CANARY"\n}\n',
    "vault": 'resource "vault_generic_secret" "s" {\n  data_json = jsonencode({ KEY = "CANARY" })\n}\n',
    "manifest": 'resource "kubernetes_manifest" "s" {\n'
    '  manifest = { kind = "Secret", stringData = { KEY = "CANARY" } }\n}\n',
    "default": 'variable "KEY" {\n  sensitive = true\n  default = "CANARY"\n}\n' + FUNCTION % "var.KEY",
    "local": 'locals {\n  KEY = "CANARY"\n}\n' + SECRET_RESOURCE % "local.KEY" + FUNCTION % "local.KEY",
    "encoded local": 'locals {\n  KEY = "CANARY"\n}\n' + SECRET_RESOURCE % "base64encode(local.KEY)",
}
REMOVALS = {
    **{place: ({MAIN: QUEUE + code}, {MAIN: QUEUE}) for place, code in CODE_BY_PLACE.items()},
    "tfvars": (
        {MAIN: SENSITIVE_VARIABLE + FUNCTION % "var.KEY", "apps/prod/terraform.tfvars": 'KEY = "CANARY"\n'},
        {MAIN: QUEUE, "apps/prod/terraform.tfvars": None},
    ),
    "generator": (
        {
            "apps/k/d.yaml": CONFIG_MAP % "c",
            "apps/k/g.yaml": "apiVersion: builtin\nkind: SecretGenerator\nmetadata: {name: s}\nliterals: [KEY=CANARY]\n",
            OVERLAY: RESOURCES + "generators: [g.yaml]\n",
        },
        {OVERLAY: RESOURCES, "apps/k/g.yaml": None},
    ),
    "patch": (
        {
            "apps/k/d.yaml": SECRET % "none",
            OVERLAY: RESOURCES + "patches:\n- target: {kind: Secret, name: s}\n  patch: |\n"
            "    - {op: replace, path: /stringData/KEY, value: CANARY}\n",
        },
        {OVERLAY: RESOURCES},
    ),
    "chart": (
        {
            "apps/c/Chart.yaml": "apiVersion: v2\nname: c\nversion: 1.0.0\n",
            "apps/c/templates/s.yaml": SECRET % "{{ .Values.KEY | quote }}",
            "apps/c/templates/c.yaml": CONFIG_MAP % "c",
            "apps/c/values.yaml": "a: 1\nKEY: CANARY\n",
        },
        {"apps/c/templates/s.yaml": None, "apps/c/values.yaml": "a: 1\n"},
    ),
}
MOVES_OUT_OF_GIT = {
    "literal": (FUNCTION % '"CANARY"', SENSITIVE_VARIABLE + FUNCTION % "var.KEY"),
    "variable": (
        'variable "KEY" {\n  default = "CANARY"\n}\n' + FUNCTION % "var.KEY",
        SENSITIVE_VARIABLE + FUNCTION % "var.KEY",
    ),
    "key vault": (
        CODE_BY_PLACE["key vault"],
        SENSITIVE_VARIABLE + CODE_BY_PLACE["key vault"].replace('"CANARY"', "var.KEY"),
    ),
}
NEIGHBOURING_WORDS = (
    *("CANARY", "-u admin:CANARY", "-pCANARY", "--KEY CANARY", "--KEY=CANARY", "KEY=CANARY=", "'CANARY'"),
    *(
        "$POOL:CANARY",
        "CANARY@$POOL",
        "CANARY/$POOL",
        "${POOL:-CANARY}",
        "a=$POOL,KEY=CANARY",
        "CANARY=:$POOL",
    ),
    *('{"a":"$POOL","KEY":"CANARY"}', "--url=https://a:CANARY@$POOL/CANARY"),
)
NEIGHBOURING_LINES = (
    *("KEY = admin/CANARY", "KEY: CANARY", "KEY CANARY;", "CANARY", "CANARY==", "# was CANARY", "- CANARY"),
    *("admin:CANARY", "CANARY,admin", "if ($KEY = CANARY) {", '"KEY": "CANARY",'),
)


class Canary:
    """A random value that no redaction rule recognises, and a name that says nothing about it."""

    def __init__(self, seed):
        self.generator = random.Random(seed)
        self.value = "".join(self.generator.choices(string.ascii_lowercase, k=10))
        self.name = self.generator.choice(INNOCENT_NAMES)

    def plant_value(self, text):
        return text and text.replace("CANARY", self.value).replace("KEY", self.name)

    def draw_texts(self, templates, *, count):
        return [self.plant_value(template) for template in self.generator.sample(templates, count)]


def publish_change(change):
    """Return all that Slack and the pull request get."""
    assert change.state == "PROPOSED", change.note
    message = json.dumps(build_change_message(change, "https://interlock.example"), ensure_ascii=False)
    return message + (build_draft_description(change.card.preview, str) if change.card.preview else "")


def request_planted_draft(canary, old_texts, new_texts):
    old_files = {path: canary.plant_value(text) for path, text in old_texts.items()}
    new_files = {path: canary.plant_value(text) for path, text in new_texts.items()}
    with (
        open_store() as place,
        forge_server("gitea", old_files) as forge,
        closing(GitWorld(*place, forge.settings(editable=EDITABLE))) as world,
    ):
        return request_draft(world, forge, new_files)


def publish_draft(canary, old_texts, new_texts):
    return publish_change(request_planted_draft(canary, old_texts, new_texts))


@pytest.mark.sandbox
@pytest.mark.parametrize("place", REMOVALS)
def test_a_removal_names_its_files_and_shows_no_value(place, monkeypatch):
    put_programs_on_path(monkeypatch)
    canary = Canary(f"removal {place}")
    old_texts, new_texts = REMOVALS[place]
    published_text = publish_draft(canary, old_texts, new_texts)
    assert canary.value not in published_text
    assert all(path in published_text for path in new_texts)


@pytest.mark.sandbox
@pytest.mark.parametrize("place", [place for place in REMOVALS if place != "generator"])
def test_a_replaced_secret_shows_neither_value(place, monkeypatch):
    put_programs_on_path(monkeypatch)
    canary = Canary(f"replacement {place}")
    old_texts, _ = REMOVALS[place]
    new_texts = {
        path: text.replace("CANARY", "CANARY2") for path, text in old_texts.items() if "CANARY" in text
    }
    change = request_planted_draft(canary, old_texts, new_texts)
    if place in ("key vault", "actions", "vault"):  # No draft may write a recognised secret.
        assert change.state == "DENIED" and "has a secret" in change.note
        assert canary.value not in render_change_text(change, "")
    else:
        assert canary.value not in publish_change(change)


@pytest.mark.sandbox
@pytest.mark.parametrize("place", MOVES_OUT_OF_GIT)
def test_a_value_that_moves_into_a_sensitive_variable_shows_only_its_field(place):
    canary = Canary(f"move {place}")
    old_code, new_code = MOVES_OUT_OF_GIT[place]
    published_text = publish_draft(canary, {MAIN: old_code}, {MAIN: new_code})
    assert canary.value not in published_text
    assert ('redacted)" → var.' if place == "key vault" else "(hidden) →") in published_text


def build_command_effect(canary, *, word_count):
    words = [*canary.draw_texts(NEIGHBOURING_WORDS, count=word_count), "--pool $POOL"]
    canary.generator.shuffle(words)
    container = {"command": ["sh", "-c", " ".join(["report", *words])]}
    before = build_workload(container={**container, "env": [{"name": "POOL", "value": "4"}]})
    return Effect(before, build_workload(container=container))


def build_text_effect(canary, *, line_count):
    lines = [*canary.draw_texts(NEIGHBOURING_LINES, count=line_count), "pool = 4", "idle = 4"]
    canary.generator.shuffle(lines)
    text = "\n".join(lines)
    before = build_object("ConfigMap", "conf", data={"ini": text})
    return Effect(before, build_object("ConfigMap", "conf", data={"ini": text.replace(" = 4", " = 5")}))


def test_related_lines_quote_no_neighbouring_value():
    for seed in range(300):
        canary = Canary(seed)
        for effect in (build_command_effect(canary, word_count=2), build_text_effect(canary, line_count=4)):
            (line,) = list_related_lines({"a": effect.before}, {"a": effect.after})
            assert canary.value not in line, seed
            assert "--pool $POOL" in line or "pool = 5" in line, seed


@pytest.mark.parametrize("seed", range(3))
def test_an_edit_and_a_draft_post_no_neighbouring_value(seed):
    canary = Canary(seed)
    for effect in (build_command_effect(canary, word_count=2), build_text_effect(canary, line_count=4)):
        with open_gate(effect.before) as gate:
            edit = gate.request_action(build_edit(effect.before, effect.after))
        for change in (edit, request_as_draft(effect)):
            assert canary.value not in publish_change(change)
