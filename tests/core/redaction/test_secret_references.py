"""References, names and template code stay visible, and the secrets among them do not."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.core.redaction import Redactor

SECRET_HEADER = "kind: Secret\nstringData:\n  "
TEMPLATES_WITH_LITERAL = [
    'password: {{ .Values.login | default "LITERAL" | quote }}',
    "password: \"{{ login | default('LITERAL') }}\"",
    '- name: DB_PASSWORD\n  value: {{ default "LITERAL" .Values.login }}',
    '{{- $password := "LITERAL" }}',
    '{{- $password := default "LITERAL" .Values.login }}',
    '{{ required "password=LITERAL" .Values.login }}',
    '{{ fail "try mysql -pLITERAL" }}',
    "{{/* password=LITERAL */}}",
    "{{ user=app, password=LITERAL }}",
    "password: LITERAL{{ .Values.suffix }}",
    "token: &login LITERAL\npassword: *login",
    SECRET_HEADER + 'a: "{{ .Values.a | default "LITERAL" }}"',
    SECRET_HEADER + 'a: {{ printf "%s:LITERAL" .Values.user | b64enc }}',
    SECRET_HEADER + 'a: {{ include "login" (dict "value" "LITERAL") }}',
    SECRET_HEADER + 'a: {{ .Values | get "login" "LITERAL" }}',
    SECRET_HEADER + 'a: {{ index (list "LITERAL") 0 }}',
    SECRET_HEADER + 'a: "{{ include "user" . }}:LITERAL"',
    SECRET_HEADER + "a: |\n    é {{ .Values.user }}\n    LITERAL\n",
    SECRET_HEADER + "a: ${LOGIN:-LITERAL}",
    SECRET_HEADER + "a: ${USER}LITERAL",
    SECRET_HEADER + r'a: "{\"login\": \"LITERAL\"}"',
]


@pytest.mark.parametrize(
    "text",
    [
        "WAF_SECRET: MANIFEST_WAF_SECRET",
        "smtp_password = dependency.eks.outputs.smtp_password",
        "password = aws_db_instance.shop-db.password",
        'name = "API_TOKEN"\nvalue = var.api_token',
        'token = response["access_token"]',
        'curl -H "Authorization: Bearer ${RELEASE_TOKEN}"',
        "kubectl create secret generic db --from-literal=login=$DB_LOGIN",
        r"echo password=\$DB_PASSWORD",
        "envFromSecret: prometheus-auth",
        "credentials: service-account.json",
        "api_key: !env_var SHOP_KEY",
        "password: &login ${LOGIN}\ntoken: *login",
        "- secretKey: slackUrl\n  remoteRef: {key: slack}",
        "data:\n- remoteRef:\n    key: slack\n  secretKey: slackUrl",
        SECRET_HEADER + "a: ${LOGIN}\n  b: op://shop/db/login",
    ],
)
def test_a_reference_to_a_secret_stays_visible(text):
    assert Redactor().clean_text(text) == text


@pytest.mark.parametrize(
    "text",
    [
        '{{- $secret_key := printf "%s-entry" .Release.Name }}',
        "password: {{ $password | b64enc | quote }}",
        'key: {{ .Values.secretKey | default "login" }}',
        SECRET_HEADER + 'a: {{ required "Set a token" .Values.token | b64enc }}',
        SECRET_HEADER + "{{- range $key, $value := .Values.env }}\n  {{ $key }}: {{ $value }}\n  {{- end }}",
        SECRET_HEADER + '{{- if eq .Values.mode "basic" }}\n  a: |\n    host={{ index .Values "db-host" }}',
    ],
)
def test_template_code_stays_visible(text):
    assert Redactor().clean_text(text) == text


@settings(max_examples=15)
@given(st.text("abXY19.", max_size=12))
def test_a_literal_in_or_beside_template_code_is_hidden(suffix):
    password = f"walrus{suffix}"
    for template in TEMPLATES_WITH_LITERAL:
        redacted_text = Redactor().clean_text(template.replace("LITERAL", password))
        assert "walrus" not in redacted_text
        assert redacted_text.count("}}") == template.count("}}")


@given(st.lists(st.sampled_from(["{{ ", " }}", '"', ".a ", "default ", "(", ")", "password: ", "é", "\n  "])))
def test_redacting_broken_template_code_twice_changes_nothing_more(tokens):
    redactor = Redactor()
    redacted_text = redactor.clean_text(SECRET_HEADER + "".join(tokens))
    assert redactor.clean_text(redacted_text) == redacted_text


@pytest.mark.parametrize("prefix", ["DB_PASSWORD: ", "db_password = ", SECRET_HEADER + "a: "])
@pytest.mark.parametrize(
    "password",
    [
        "CORRECT_HORSE_BATTERY",
        "WALRUS_PASSWORD",
        "SUPER_DB_PASSWORD",
        "correct.horse.battery",
        "dependency.is.bad",
        "*walrus",
        "&walrus",
        "walrus[",
        "wal{{rus}}",
        "changeme",
    ],
)
def test_a_password_that_resembles_a_reference_is_hidden(prefix, password):
    redacted_text = Redactor().clean_text(prefix + password)
    assert redacted_text.startswith(f"{prefix}<secret:")
    assert redacted_text.endswith(">")


@pytest.mark.parametrize(
    "template",
    [
        "ssh {}",
        'Run `ssh -A -i ~/.ssh/id -o "BatchMode yes" -p2222 {} uptime`',
        "postgresql+asyncpg://{}:5432/shop",
        "ssh -J {0} {0}",
        "scp -r dump {}:backups",
        "target: {}:/srv/backups",
        "url = {}:ops/infra.git",
        "git clone ssh://{}:2222/ops/infra",
        "ERROR sftp {} failed: wrong key",
        "denied user={}:/home",
    ],
)
def test_a_possible_login_keeps_its_host_and_has_the_marker_of_the_whole_address(template):
    redactor = Redactor(marker_key=b"key")
    login = "jane@old-db.corp.example.com"
    marker = redactor.clean_text(login)
    redacted_text = redactor.clean_text(template.format(login))
    assert redacted_text == template.format(f"{marker}@old-db.corp.example.com")
    assert redactor.clean_text(redacted_text) == redacted_text


@pytest.mark.parametrize("url", ["git@github.com:acme/infra.git", "ssh://git@github.com/acme/infra"])
def test_the_shared_login_of_a_git_server_stays_visible(url):
    assert Redactor().clean_text(url) == url


@pytest.mark.parametrize(
    "template",
    [
        "ssh-keygen -C {}",
        "ssh access for {}",
        "ssh -l {} db",
        "ssh {}@db",
        "ssh db mail {}",
        "{}: hello",
        "scp a bot:{}:/srv",
        "export-{}.py.txt",
        r"ping\n@mary.{}",
        "GET /mention?text=%40{}",
    ],
)
def test_an_email_address_near_ssh_is_hidden(template):
    assert "jane" not in Redactor().clean_text(template.format("jane@example.com"))


@pytest.mark.parametrize("option", ["mysql -p", "mysql --password=", "curl -u admin:"])
@pytest.mark.parametrize(
    ("value", "is_visible"),
    [
        ('"$DB_PASSWORD"', True),
        ('"${DB_PASSWORD}"', True),
        ('"$(cat /run/login)"', True),
        ("'$DB_PASSWORD'", False),
        ('"$ecretXy12"', False),
        ('"$DB_PASSWORD"hunter22', False),
        ('"${DB_PASSWORD:-hunter2x}"', False),
    ],
)
def test_only_a_whole_variable_in_double_quotes_stays_visible_in_a_command(option, value, is_visible):
    command = ["sh", "-c", f"{option}{value} shop"]
    assert (Redactor().clean_value(command)[0] == command) == is_visible
