"""A list's items are hidden however the list is written."""

import json
from string import ascii_lowercase, ascii_uppercase

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from interlock.core.redaction import Redactor
from tests.support.growth import assert_linear_cost

LAYOUTS = {
    "JSON": json.dumps,
    "indented JSON": lambda document: json.dumps(document, indent=2),
    "JSON in a log field": lambda document: json.dumps({"body": json.dumps(document)}),
    "YAML": yaml.safe_dump,
    "YAML from Windows": lambda document: yaml.safe_dump(document, line_break="\r\n"),
    "quoted YAML": lambda document: yaml.safe_dump(document, default_style='"'),
    "YAML with brackets": lambda document: yaml.safe_dump(document, default_flow_style=None, width=30),
    "HCL": lambda document: "".join(
        f"{key} = {json.dumps(value, indent=2)}\n" for key, value in document["app"].items()
    ),
    "TOML tables": lambda document: "".join(
        f"[app.{key}]\n" + "".join(f'user{number} = "{item}"\n' for number, item in enumerate(items))
        for key, items in document["app"].items()
    ),
    "Go's maps": lambda document: " ".join(
        f"{key}:map[{' '.join(f'user{number}:{item}' for number, item in enumerate(items))}]"
        for key, items in document["app"].items()
    ),
}
NAMES = ("passwords", "password", "api_keys", "adminPasswords", "ACCESS_TOKEN")
DIGITS = "123456789"
SECRET_ALPHABETS = (
    DIGITS,
    *[ascii_lowercase] * 3,
    DIGITS,
    ascii_uppercase,
    *[ascii_lowercase] * 2,
    DIGITS,
    ascii_uppercase,
)


def spell_secret(positions):
    pairs = zip(SECRET_ALPHABETS, positions, strict=True)
    return "Zq" + "".join(alphabet[position % len(alphabet)] for alphabet, position in pairs)


# One draw for each secret. `from_regex` would make one for each character.
SECRETS = st.binary(min_size=len(SECRET_ALPHABETS), max_size=len(SECRET_ALPHABETS)).map(spell_secret)


@pytest.mark.parametrize("layout", LAYOUTS)
@given(name=st.sampled_from(NAMES), secrets=st.lists(SECRETS, min_size=1, max_size=5))
def test_each_item_is_hidden_and_the_next_list_stays(layout, name, secrets):
    text = LAYOUTS[layout]({"app": {name: secrets, "zones": ["north-1", "south-2"]}})
    redacted = Redactor().clean_text(text)
    assert "Zq" not in redacted
    assert "north-1" in redacted and "south-2" in redacted
    assert Redactor().clean_text(redacted) == redacted


@pytest.mark.parametrize("layout", LAYOUTS)
@given(name=st.sampled_from(["api_keys", "tokens", "secrets", "credentials"]), key=st.uuids(version=4))
def test_a_uuid_among_keys_is_hidden(layout, name, key):
    assert str(key) not in Redactor().clean_text(LAYOUTS[layout]({"app": {name: [str(key)]}}))


@pytest.mark.parametrize(
    "shape", ["secrets:\n  {}: {}\n", '[tokens]\n{} = "{}"\n', '{{"credentials": {{"{}": "{}"}}}}']
)
@given(key=st.uuids(version=4))
def test_a_uuid_in_a_block_is_hidden_unless_it_is_named_an_id(shape, key):
    for entry in ("consul", "sendgrid", "SENDGRID", "secretId", "VAULT_SECRET_ID"):
        assert str(key) not in Redactor().clean_text(shape.format(entry, key))
    for entry in ("id", "uid", "tenantId", "client-id", "TENANT_ID"):
        assert str(key) in Redactor().clean_text(shape.format(entry, key))


@pytest.mark.parametrize("prefix", ["2027-01-08T10:00:{}Z ", "values.yaml:{}:", "web-1  | ", "{:6}\t"])
@pytest.mark.parametrize("layout", ["YAML", "indented JSON", "HCL"])
@given(name=st.sampled_from(NAMES), secrets=st.lists(SECRETS, min_size=1, max_size=5))
def test_a_prefix_on_each_line_changes_nothing(prefix, layout, name, secrets):
    def add_prefixes(text):
        return "".join(prefix.format(number) + line for number, line in enumerate(text.splitlines(True), 7))

    text = LAYOUTS[layout]({"app": {name: secrets, "zones": ["North2027", "South2027"]}})
    redactor = Redactor()
    assert redactor.clean_text(add_prefixes(text)) == add_prefixes(redactor.clean_text(text))


@pytest.mark.parametrize(
    "text",
    [
        "API keys:\n- Zq8mango\n",
        "**API Keys:**\n\n- `Zq8mango`\n",
        "[passwords]\r\nadmin=Zq8mango\r\n",
        "{User:ana Passwords:map[admin:Zq8mango other:Zq8mango]}",
        "api_keys:\n  prod: Zq8mango:8fj3Kd92Lm4pQx7Z\n",
        "secrets:\n  tls_secret:\n    file: tls.crt\n  db: P@Zq8mango\n",
        "api_keys:\n  # rotate these tokens:\n  - Zq8mango\n",
        "API_KEYS=(\nZq8mango\n)\n",
        "API keys:\n1. Zq8mango (prod)\n",
        "[secrets.prod] ; rotated\ndb = Zq8mango\n",
        "password = ${NEW} ; was Zq8mango\n",
        "Old passwords:\n* Zq8mango\n",
        '[passwords]\nana: Zq8mango\nbo = """\nZq8mango\n"""\n',
        "secrets:\n  db: Zq8mango/4k/GM1tlhc7Rg==\n",
        "Client secrets:\n- Zq8mango/4k/GM1tlhc7Rg==\n",
        "API keys:\n1) Zq8mango\n",
        "1) api_keys:\n- Zq8mango\n",
        "10. secrets:\n    db: Zq8mango4Xw9Kp\n",
        f"secrets:\n  ci: deploy:Zq8mango@{'1b7d' * 10}\n",
        "secrets:\n  stripe: Zq8mango4Xw9Kp\n",
        "password: ${NEW}  # was Zq8mango.\n",
        "  token = var.token // old: Zq8mango\n",
        "api_keys:  # Zq8mango\n- first  # old=Zq8mango\n",
        "export TOKEN=Zq8mango\\\nZq8mango\\\r\nsunshine\n",
        "passwords:  # rotated monthly\n  - sunshine  # old\n\n  # new\n  - Zq8mango\n",
        "passwords: &logins\n  - &first Zq8mango\n  - 'Zq8mango'\n",
        "Passwords:\n- ask the on-call engineer\n- Zq8mango\n",
        'passwords = [\n  "sunshine", # old\n  "Zq8mango",\n]\n',
        'passwords: ["sunshine", "Zq8mango"',
        "@@ -1,2 +1,2 @@\n passwords:\n-  - sunshine\n+  - Zq8mango\n",
        '  ~ api_keys = [\n      - "Zq8mango1",\n      + "Zq8mango2",\n    ]\n',
        'variable "api_keys" {\n  default = ["Zq8mango"]\n}\n',
        'API_KEYS: list[str] = [os.environ["KEY"], "Zq8mango"]',
        "secret:\n  # Zq8mango\n",
        "**Passwords:**\n\n- `Zq8mango`\n",
        "@@ -0,0 +1,2 @@\n+password: |\n+  Zq8mango\n",
        'Config{Passwords:[]string{"Zq8mango"}}',
        "API_KEYS=(Zq8mango1 Zq8mango2)",
        "passwords:\n  admin: Zq8mango\n",
        "**Passwords:**\n\n1. `Zq8mango` (prod)\n",
        "export TOKEN=\\\nZq8mango\n",
        'export TOKEN="\\\r\nZq8mango"\r\n',
    ],
)
def test_comments_anchors_and_continued_lines_show_no_secret(text):
    redacted = Redactor().clean_text(text)
    assert "Zq8mango" not in redacted
    assert "sunshine" not in redacted


@pytest.mark.parametrize(
    "text",
    [
        "[credential]\nhelper = store\n[user]\nname = Build2027\n",
        "password: ${NEW}  # IMPORTANT! See INC0012345 and https://wiki.example.com/d/Xk9mPq2vLw7R\n",
        "[secrets]\nfile = app.env\n\nThen deploy Build2027\n",
        f"scan-secrets:\n  steps:\n  - uses: actions/checkout@{'1b7d' * 10}\n  image: team/scan@sha256:{'1b7d' * 16}\n",
        "external-secrets:\n  tenantId: 550e8400-e29b-41d4-a716-446655440000\n",
        "2. secrets:\n   - rotate them\n3. Check request 550e8400-e29b-41d4-a716-446655440000\n",
        "1. API keys:\n   - see vault\n2. Release2027\n",
        "max_tokens: 4096  # for Model2027\n",
        "imagePullSecrets:\n- regcred\n",
        "secrets:\n  - db_password\n  - api_key\n",
        "credentials:\n- name: registry\n- 'path': one\n",
        "passwords = [\n  var.first,\n  random_password.second.result,\n]\n",
        "Password:\n- must have twelve characters\n",
        "failed to get token: [invalid_grant] expired",
        "Rotate these passwords:\n- postgres\n- api-v2\n",
        "Password: [Vault](https://vault.example.com/db)",
        "security:\n- api_key:\n    - read:pets\n",
        'password = os.environ["DB_PASSWORD"]',
        "password:\n  type: object\n  required:\n  - key\n",
        "if not token:\n    raise Http401Error\n",
        '{"errors": {"password": ["empty", "too_short"]}}',
        "users_without_password:\n  - alice\n",
        "steps:\n- password:\n- checkout\n",
    ],
)
def test_names_code_and_sentences_in_a_list_stay(text):
    assert Redactor().clean_text(text) == text


@pytest.mark.parametrize(
    "part",
    [
        "token: [a,",
        'token: ["',
        "- a # token:\n",
        "- 'token:'\n",
        "token:\n",
        '"token: [",',
        "token: [ #\n",
        "\n[token]\n",
        "\ntoken: a # b",
        "a.",
        " # a.",
        "\n1 token:\n1  - a",
        "token=a1\\\n",
    ],
)
def test_lists_cost_linear_time(part):
    assert_linear_cost(lambda count: Redactor().clean_text("token: [" + part * count), 8_000)
