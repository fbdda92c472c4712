"""Under any password label, in a write-only argument and in a stored secret, only the value changes nothing."""

import json
import random
import string

import pytest

from interlock.core.redaction import Redactor

WORDS = ["correct", "horse", "battery", "staple", "purple", "monkey", "window", "garden"]
DRAW_VALUE = {
    "random": lambda draw: "Zk8" + "".join(draw.sample(string.ascii_letters + string.digits, 13)),
    "word and year": lambda draw: f"{draw.choice(WORDS)}{draw.randint(2000, 2030)}",
    "words and number": lambda draw: draw.choice("_-.@").join(
        [*draw.sample(WORDS, 2), str(draw.randint(1, 2030))]
    ),
    "digits for letters": lambda draw: "_".join(draw.sample(WORDS, 2)).translate(str.maketrans("aeo", "430")),
    "joined words": lambda draw: "".join(draw.sample(WORDS, 3)),
    "one word": lambda draw: draw.choice(WORDS),
    "hyphens": lambda draw: "-".join(draw.sample(WORDS, 3)),
    "spaces": lambda draw: " ".join(draw.sample(WORDS, 4)),
}
TELLING_KINDS = ["random", "word and year", "joined words", "words and number", "digits for letters"]
DOCUMENTS = [
    "**NAME:** VALUE\n",
    "- **NAME**: `VALUE` until May\n",
    "**NAME:** VALUE (rotated yearly)\n",
    "| Item | Value |\n|---|---|\n| NAME | VALUE |\n",
    "| Host | NAME |\n|---|---|\n| db-01 | VALUE |\n",
    "<p><b>NAME:</b> VALUE </p>\n",
    "host,NAME\ndb-01,VALUE\n",
    "NAME\n:   VALUE\n",
    " NAME\n------------------\n VALUE\n(1 row)\n",
    "+----+\n| NAME |\n+----+\n| VALUE |\n+----+\n",
    "Log in.\n\nNAME: VALUE\n",
    "1. NAME: VALUE\n2. Open the dashboard.\n",
    "  + [ ] NAME: VALUE\n",
    "> 12) __NAME:__ VALUE\n",
]
OWNERS = [
    "backup",
    "`reporting`",
    "ops@db01",
    "'sa' on db:5432",
    "Zoë & Ana",
    "https://grafana.example.com/login",
]
LABELS_WITH_OWNER = [*(f"Password for {owner}" for owner in OWNERS), "Read-only DB2 password for reports"]
SETTINGS = ['NAME = "VALUE"', "NAME: VALUE", "INFO NAME=VALUE ok", '{"NAME": "VALUE"}', "- name: NAME\n  value: VALUE", "run --NAME VALUE"]  # fmt: skip
CODE = [
    'resource "aws_db_instance" "db" {\n  name = "orders-db"\n  password_wo = "VALUE"\n}\n',
    'resource "aws_ssm_parameter" "db" {\n  name = "orders-db"\n  value_wo = base64encode("VALUE")\n}\n',
    'resource "acme_thing" "db" {\n  body_wo = <<EOT\nVALUE\nEOT\n  name = "orders-db"\n}\n',
    'resource "helm_release" "db" {\n  set_wo = [{\n    name = "orders-db"\n    value = "VALUE"\n  }]\n}\n',
    'resource "azurerm_key_vault_secret" "db" {\n  name = "orders-db"\n  value = "VALUE"\n}\n',
    'resource "github_actions_secret" "db" {\n  repository = "orders-db"\n  plaintext_value = "VALUE"\n}\n',
    'resource "vault_kv_secret_v2" "db" {\n  name = "orders-db"\n  data_json = jsonencode({ a = "VALUE" })\n}\n',
    'resource "acme_secret_version" "db" {\n  content_type = "orders-db"\n  payload = "VALUE"\n}\n',
    'resource "acme_application_password" "db" {\n  display_name = "orders-db"\n  value = "VALUE"\n}\n',
    '{"resource": {"acme_secret": {"db": {"name": "orders-db", "value": "VALUE"}}}}',
    '{"type": "acme_secret", "change": {"after": {"name": "orders-db", "value": "VALUE"}}}',
    '{"type": "acme_secret", "instances": [{"attributes": {"name": "orders-db", "value": "VALUE"}}]}',
    '{"type": "acme_db", "name": "orders-db", "expressions": {"body_wo": {"constant_value": "VALUE"}}}',
]


def redact_with_any_value(layout, kinds):
    generator = random.Random(layout)
    values = [DRAW_VALUE[kind](generator) for kind in kinds for _ in range(4)]
    (redacted_text,) = {Redactor().clean_text(layout.replace("VALUE", value)) for value in values}
    return redacted_text


@pytest.mark.parametrize("layout", DOCUMENTS)
@pytest.mark.parametrize("label", ["Password", "The passphrase of the key", *LABELS_WITH_OWNER])
def test_any_value_is_hidden_under_a_password_label(layout, label):
    assert label.split("ops@")[0] in redact_with_any_value(layout.replace("NAME", label), DRAW_VALUE)


@pytest.mark.parametrize("layout", DOCUMENTS)
@pytest.mark.parametrize("label", ["Password replica", "Password (EU)", "Admin password EU 2"])
def test_a_further_word_does_not_cancel_a_label(layout, label):
    assert label in redact_with_any_value(layout.replace("NAME", label), TELLING_KINDS)


@pytest.mark.parametrize(
    "layout",
    ["Log in as ops. NAME: VALUE and go on.", "User: ops, NAME: VALUE", "10:02:11 INFO NAME: VALUE ok"],
)
@pytest.mark.parametrize("label", [*LABELS_WITH_OWNER, "Password, old"])
def test_a_label_may_stand_anywhere_in_its_line(layout, label):
    assert label in redact_with_any_value(layout.replace("NAME", label), TELLING_KINDS)


@pytest.mark.parametrize("layout", SETTINGS)
@pytest.mark.parametrize(
    ("name", "kinds"),
    [
        ("DB_PASSWORD_REPLICA", TELLING_KINDS),
        ("PASSWORD_ORDERS_DB", TELLING_KINDS),
        ("passwordEu", TELLING_KINDS),
        ("api_key_billing", ["random"]),
    ],
)
def test_a_further_word_does_not_cancel_a_name(layout, name, kinds):
    assert name in redact_with_any_value(layout.replace("NAME", name), kinds)


@pytest.mark.parametrize("layout", CODE)
def test_terraform_hides_what_it_stores_and_keeps_its_name(layout):
    assert "orders-db" in redact_with_any_value(layout, DRAW_VALUE)
    if layout.startswith("{"):
        assert "horse" not in str(Redactor().clean_value(json.loads(layout.replace("VALUE", "horse")))[0])


@pytest.mark.parametrize("layout", SETTINGS)
@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("password_length", "16"),
        ("password_wo_version", "20240131"),
        ("secret_name", "payments-tls-2026"),
        ("passwordSecretRef", "postgres14"),
        ("password_policy", "StrongPasswordPolicy"),
        ("password_encryption", "scram-sha-256"),
        ("password_file", "/run/secrets/db1"),
        ("password_changed_at", "2026-11-23T10:00:00Z"),
        ("secret_version", "4387e9f3d6e14c459867679a90fd0f79"),
        ("token_type", "oauth2"),
        ("PASSWORD_HASH_ALGORITHM", "PBKDF2WithHmacSHA512"),
        ("password_hash_algo", "argon2id"),
        ("password_reset_host", "id2.example.com"),
        ("password_reset_request", "7f3a9c21d4e85b60a1c2"),
        ("password_check_error", "AADSTS50126"),
    ],
)
def test_a_setting_about_a_secret_stays(layout, name, value):
    text = layout.replace("NAME", name).replace("VALUE", value)
    assert Redactor().clean_text(text) == text


@pytest.mark.parametrize("layout", [layout for layout in DOCUMENTS if "`" not in layout])
@pytest.mark.parametrize("advice", ["see the vault", "ask Ana", "required", "kv/prod/db"])
def test_advice_under_a_password_label_stays(layout, advice):
    text = layout.replace("NAME", "Password for backup").replace("VALUE", advice)
    assert Redactor().clean_text(text) == text


@pytest.mark.parametrize(
    "text",
    [
        "Password: see the vault\n",
        "| Password | Host |\n|---|---|\n| none | db-01 |\n",
        "ERROR bad password, retrying\nINFO served order, fine\nWARN wrong password, retrying\nINFO idle\n",
        "password,host\nINFO served order\n",
        "Failed password for root from 10.0.0.7 port 22: ssh2\n",
        'resource "aws_secretsmanager_secret_policy" "db" {\n  policy = "orders"\n}\n',
        'resource "aws_db_instance" "db" {\n  password_wo = var.login\n  engine = "postgres"\n}\n',
    ],
)
def test_text_without_a_secret_stays(text):
    assert Redactor().clean_text(text) == text


@pytest.mark.parametrize("start", ["", "10:00:04 ERROR "])
@pytest.mark.parametrize(
    "message",
    [
        "PasswordExpiredException: ORA28001",
        "Password check failed: ORA-01017",
        "Password verification failed: AADSTS50126",
        "c.a.PasswordResetService: order12345 not found",
        "TokenService: 4bf92f3577b34da6a3ce929d0e0e4737 refresh failed",
        "password authentication failed for user app: connection refused",
    ],
)
def test_a_message_after_a_class_or_a_sentence_stays(start, message):
    assert Redactor().clean_text(start + message) == start + message


@pytest.mark.parametrize("kind", DRAW_VALUE)
@pytest.mark.parametrize(
    "line",
    [
        'password = coalesce(var.password, "VALUE")',
        '  admin_password = try(var.db.password, "VALUE")',
        'master_password = var.given != "" ? var.given : "VALUE"',
        'password = var.env == "dev" ? "VALUE" : random_password.db.result',
        'password = sensitive("VALUE")',
        "const password = process.env.PW || `VALUE`;",
        'password = r"VALUE" if debug else os.environ["PW"]',
        "    'PASSWORD': env('DB_PW', default='VALUE'), 'HOST': env('DB_HOST', 'localhost'),",
        'password: str = (os.getenv("PW") or b"VALUE")',
        "const password = process.env.PW || 'VALUE';",
        'x = { bypass = try(var.a, "never"), password = coalesce(var.pw, "VALUE") }',
        'password = os.getenv("PW") or "VALUE"',
        'password = os.getenv("PW", default="VALUE")',
        'password = os.environ["PW"] if is_production else r"VALUE"',
        'password = "${coalesce(var.pw, "VALUE")}"',
        'db = { user = "app", "password" = try(var.pw, "VALUE"), host = "db.internal" }',
        '+  db_password = get_env("DB_PASSWORD", "VALUE")',
        "DB_PASSWORD = os.environ.get('DB_PW', 'VALUE')",
    ],
)
def test_a_password_is_hidden_as_a_fallback_or_a_branch_of_its_expression(line, kind):
    value = DRAW_VALUE[kind](random.Random(line))
    assert Redactor().clean_text(line.replace("VALUE", value)) == line.replace("VALUE", "<secret:password#1>")
