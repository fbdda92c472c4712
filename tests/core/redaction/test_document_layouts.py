"""Whatever a document's layout, changing only its secret changes nothing that a reader gets."""

import random
import string

import pytest

from interlock.core.redaction import Redactor

LAYOUTS = [
    "db-01:\n  NAME:\n    VALUE\n  port: 5432\n",
    "NAME: # of db-01\r\n\r\n  VALUE\r\n",
    "db-01\nNAME: &first\n  VALUE\n",
    "NAME: !!str\n  # of db-01\n  VALUE\n",
    "db-01\nNAME=\\\n  VALUE\n",
    "db-01\n\nNAME\n:   VALUE\n",
    "| NAME | IPv4 |\n|---|---|\n| VALUE | db-01 |\n",
    "| db-01 | prod | staging |\n|---|---|---|\n| NAME | none | VALUE |\n",
    "| Access list | 2026 |\n|---|---|\n| Host | NAME |\n| db-01 | VALUE |\n",
    "Access list,\nHost,NAME\ndb-01,VALUE\n",
    "db-01 _NAME:_ VALUE",
    "db-01\n\nNAME\n\nVALUE\n",
    "| Host | NAME | Note |\n| --- | --- | --- |\n| a \\| b | see the vault | x |\n| db-01 | VALUE | kept |\n",
    "Host | **NAME** (prod)\r\n:--|--:\r\ndb-01 | `VALUE` until May\r\n",
    "| db-01 | x |\n|---|---|\n| NAME: | VALUE |\n",
    "| **NAME** | `VALUE` | db-01 |",
    "- **NAME:** VALUE for db-01",
    "db-01 **NAME**: `VALUE`",
    'Host,NAME\n"db-01, old",VALUE\n',
    "NAME;Host\r\nVALUE;db-01\r\n",
]


@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize("name", ["Password", "API token"])
def test_the_secret_does_not_show(layout, name):
    generator = random.Random(layout)
    secrets = ["Zk8" + "".join(generator.sample(string.ascii_letters + string.digits, 16)) for _ in range(20)]
    pages = [layout.replace("NAME", name).replace("VALUE", secret) for secret in secrets]
    (redacted_page,) = {Redactor().clean_text(page) for page in pages}
    assert "db-01" in redacted_page
    assert redacted_page.count("<secret") == 1


@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.parametrize(
    ("name", "value"), [("Image", "Zk8fJ2mQ9xL4"), ("Password", "required"), ("Secret", "shop-tls")]
)
def test_a_harmless_twin_stays(layout, name, value):
    page = layout.replace("NAME", name).replace("VALUE", value).replace("\r", "")
    assert Redactor().clean_text(page) == page


@pytest.mark.parametrize("key", ["password:", "- api_token:", '"secret":', "- name: DB_PASSWORD\n  value:"])
@pytest.mark.parametrize(
    "value", ["k8Qz3vTn7Lp2Xw9R", '"k8Qz 3vTn"', "${DB_PASSWORD}", "null", "red fox2 jumps"]
)
def test_a_value_below_its_key_is_judged_as_beside_it(key, value):
    beside, below = (Redactor().clean_text(f"{key}{space}{value}\n") for space in (" ", "\n      "))
    assert below.split() == beside.split()


@pytest.mark.parametrize("row", ["  secretName: k8s-tls2", "  - db2-creds", "Zk8fJ2mQ9xL4"])
def test_a_row_that_is_not_the_value_of_the_key_above_stays(row):
    assert Redactor().clean_text(f"secret:\n{row}\n") == f"secret:\n{row}\n"


def test_the_keys_below_a_password_stay():
    page = "| key | value |\n|---|---|\n| `auth.password` | none |\n| `s3.bucket` | logs |\n"
    assert Redactor().clean_text(page) == page


def test_a_step_about_a_password_hides_no_host_ticket_or_command():
    page = (
        "| Step | Owner | Host | Ticket |\n|---|---|---|---|\n| Rotate password | sre | pg-prod-01 | OPS-48213 |\n"
        "| kubectl rollout restart deploy/api-v2 | sre | k8s-eu1 | none |\n\n**Rotate password:** pg-prod-01 first\n"
    )
    assert Redactor().clean_text(page) == page


def test_the_place_of_a_secret_stays():
    page = "|Secret|Password|\n|-|-|\n|wildcard-tls-2026|kv/prod/db2|\n\n**Secret:** `s3-backup-creds`\n"
    assert Redactor().clean_text(page) == page


@pytest.mark.parametrize(
    "line",
    [
        'Export the private key: `gpg --export-secret-keys -a "User Name" > private.key`',
        "Get the password: `kubectl get secret db -o yaml`",
    ],
)
def test_a_command_after_the_name_of_a_secret_stays(line):
    assert Redactor().clean_text(line) == line


@pytest.mark.parametrize(
    "value",
    [
        "echo Kq7horse9 | base64",
        "login --code=Kq7horse9",
        "correct horse battery",
        "horse9x -staple",
        "echo horse | docker login --password-stdin",
        "echo -n horse | base64",
        "purple horse 24/7",
    ],
)
def test_a_secret_in_backticks_is_hidden_also_inside_a_command(value):
    assert "horse" not in Redactor().clean_text(f"The password: `{value}`")


@pytest.mark.parametrize("tags", ["!!binary", "&first !!str"])
def test_a_tag_does_not_change_how_a_block_is_judged(tags):
    plain, tagged = (
        Redactor().clean_text(f"password:{tag} |\n  k8Qz3vTn7Lp2Xw9R\n") for tag in ("", f" {tags}")
    )
    assert tagged.replace(f" {tags}", "") == plain


@pytest.mark.parametrize(
    ("template", "is_hidden"),
    [
        ("api_key,requests\n{},10\n", True),
        ("api_key\n{}\n", True),
        ("name,value\napi_key,{}\n", True),
        ("client_secret;{}\nregion;eu\n", True),
        ("name, value\napi_key, {}\n", True),
        ("service,setting,value\nbilling,api_key,{}\n", True),
        ("provider,sendgrid\napi_key,{}\n", True),
        ("name,staging,prod\napi_key,,{}\n", True),
        ("name,staging,prod\napi_key,7a1c2d3e-4f5a-4b6c-9d7e-8f9a0b1c2d3e,{}\n", True),
        ("name,uid\ndb-secret,{}\n", False),
        ("api_key_id,requests\n{},10\n", False),
        ("setting,request_id,user\napi_key,{},bob\n", False),
    ],
)
def test_a_uuid_is_hidden_where_a_sheet_names_it_as_a_key(template, is_hidden):
    uuid = "3f2b8c1e-9a4d-4e7b-8c21-5d6e7f8a9b0c"
    assert (uuid not in Redactor().clean_text(template.format(uuid))) is is_hidden
