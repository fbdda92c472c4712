"""What one file of a repository declares as secret is hidden in all its files."""

import base64
import random

import pytest

from interlock.core.redaction import Redactor
from interlock.core.redaction.rule import ALNUM
from interlock.index.code.redacted_files import RedactedFileCache

SECRET = "Xk3" + "".join(random.Random(1).choices(ALNUM, k=9))
GENERATOR = "secretGenerator:\n- name: db\n  %s\n"
MANIFEST = "kind: Secret\nstringData:\n  %s\n"
VARIABLE = 'variable "login" {\n  sensitive = true\n}\n'
README = {"README.md": f"Connect as orders with {SECRET}.\n"}
DECLARATIONS = {
    "file": {"db/kustomization.yaml": GENERATOR % "files: [key=login.txt]", "db/login.txt": f"{SECRET}\n"},
    "env": {"db/kustomization.yaml": GENERATOR % "envs: [../db.env]", "db.env": f"LOGIN={SECRET}\n"},
    "literal": {"kustomization.yaml": GENERATOR % f"literals: [login={SECRET}]"},
    "manifest": {"db.yaml": MANIFEST % f"login: {SECRET}"},
    "base64": {"db.yaml": f"kind: Secret\ndata:\n  login: {base64.b64encode(SECRET.encode()).decode()}\n"},
    "json": {"db.json": f'{{"kind": "Secret", "stringData": {{"login": "{SECRET}"}}}}'},
    "url": {"db.yaml": MANIFEST % f"url: postgres://orders:{SECRET}@db/orders"},
    "settings": {"db.yaml": MANIFEST % f"app.ini: |\n    user = orders\n    login = {SECRET}"},
    "variable": {"main.tf": VARIABLE, "prod.tfvars": f'login = "{SECRET}"\n'},
    "heredoc": {"main.tf": VARIABLE, "prod.tfvars": f"login = <<-END\n  {SECRET}\n  END\n"},
    "resource": {"main.tf": f'resource "kubernetes_secret" "db" {{\n  data = {{ a = "{SECRET}" }}\n}}\n'},
}


def read_texts(folder, files, cache=None):
    for path, text in files.items():
        (folder / path).parent.mkdir(exist_ok=True)
        (folder / path).write_text(text)
    cache = cache or RedactedFileCache(Redactor().clean_text, "rules", None)
    texts = cache.read_files(folder, lambda _: True, can_change=True).texts
    return {path: text.decode() for path, text in texts.items()}


@pytest.mark.parametrize("form", DECLARATIONS)
def test_a_declared_value_is_hidden_in_a_file_that_was_read_before(tmp_path, form):
    cache = RedactedFileCache(Redactor().clean_text, "rules", None)
    assert read_texts(tmp_path, README, cache) == README
    texts = read_texts(tmp_path, DECLARATIONS[form], cache)
    assert texts["README.md"] == "Connect as orders with <secret:sensitive>.\n"
    assert SECRET not in str(texts)


@pytest.mark.parametrize(
    "value",
    ["postgres", "admin", "5432", "orders-db", "eu-west-1", "postgres16", "authenticationservice", "123456789012",
     "db1.prod.svc.cluster.local", "https://api2.shop.test/v1", "ORDERS_V2", "ClusterIP", "/var/run/db1.sock",
     "DB_USER=", "$$DB_PASSWORD"],
)  # fmt: skip
def test_words_numbers_and_names_stay_visible_elsewhere(tmp_path, value):
    files = {"db.yaml": MANIFEST % f"setting: {value}", "README.md": f"We use {value} here.\n"}
    texts = read_texts(tmp_path, files)
    assert value not in texts["db.yaml"]
    assert texts["README.md"] == files["README.md"]


@pytest.mark.parametrize(("value", "is_hidden"), [("s3cr3t-pa55", True), ("postgres", False)])
def test_a_password_in_small_letters_is_hidden_elsewhere_unless_it_is_a_word(tmp_path, value, is_hidden):
    texts = read_texts(tmp_path, {"db.yaml": MANIFEST % f"password: {value}", "README.md": f"Use {value}\n"})
    assert (value not in texts["README.md"]) == is_hidden


def test_the_files_of_a_generator_are_hidden_however_plain_they_look(tmp_path):
    files = {
        "kustomization.yaml": GENERATOR
        % "files: [a.txt, web.yaml]\n  envs: [db.env]\nresources: [web.yaml]\ndelimiter: =",
        "a.txt": "plum=tree\n\nwalnut\n",
        "db.env": "USER=plum\n# OLD=walnut\nEMPTY=\n",
        "web.yaml": "kind: Pod\n",
    }
    texts = read_texts(tmp_path, files)
    assert texts["a.txt"] == "<secret:secret-data>\n\n<secret:secret-data>\n"
    assert texts["db.env"] == "USER=<secret:secret-data>\n# OLD=<secret:secret-data>\nEMPTY=\n"
    assert texts["web.yaml"] == files["web.yaml"]


@pytest.mark.parametrize("alphabet", ["abcdef", "ghjkmnpq", "GHJKMNPQ"])
def test_a_random_value_in_one_letter_case_is_hidden_elsewhere(tmp_path, alphabet):
    generator = random.Random(1)
    value = "".join(f"{generator.choice(alphabet)}{generator.randrange(100)}" for _ in range(6))
    texts = read_texts(tmp_path, {"db.yaml": MANIFEST % f"login: {value}", "README.md": f"Use {value}\n"})
    assert value not in str(texts)


def test_a_kustomization_with_a_syntax_error_hides_its_secret_files_and_no_resource(tmp_path):
    files = {
        "kustomization.yaml": GENERATOR
        % "files: [a.txt\nenvs: [b.txt]\nresources:\n- web.yaml # reads a.txt",
        "a.txt": "walnut\n",
        "b.txt": "TREE=walnut\n",
        "web.yaml": "kind: Pod\n",
    }
    texts = read_texts(tmp_path, files)
    assert "walnut" not in str(texts)
    assert texts["web.yaml"] == files["web.yaml"]
