"""Two repositories differ only in the values that they declare as secret, so every result is the same in both."""

import json
import random
import re

import pytest

from interlock.core.errors import InterlockError
from interlock.core.redaction import Redactor
from interlock.core.redaction.rule import ALNUM
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase
from tests.support.git_files import commit_files

pytestmark = pytest.mark.system
KUSTOMIZATION = "resources: [web.yaml]\nsecretGenerator:\n- name: db\n  files: [login.txt]\n"
CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: orders\ndata:\n  greeting: hello %s\n"
COPIES = {
    "prod/login.txt": "%s\n",
    "prod/web.yaml": CONFIG_MAP,
    "README.md": "# Orders\n\nConnect as orders with %s.\n",
}
CALLS = [
    ("iac_read", {"paths": ["infra/README.md", "infra/prod/login.txt"], "blame": True}),
    ("iac_read", {"paths": ["infra/README.md@HEAD^", "infra/prod/login.txt@HEAD^"]}),
    ("iac_grep", {"pattern": "Xk3v"}),
    ("iac_search", {"query": "orders"}),
    ("iac_history", {"commit": "HEAD"}),
    ("iac_history", {"query": "Xk3v"}),
    ("iac_history", {"message": "Xk3v"}),
    ("iac_values", {"setting": "greeting"}),
    ("iac_review", {"revisions": "HEAD", "code_only": True}),
    ("iac_draft", {"title": "Greet", "edits": [{"path": "prod/web.yaml", "old": "hello", "new": "hi"}]}),
]


def open_runner(calls, folder, cache_dir=None):
    sources = [KnowledgeSource(folder)]
    return calls(
        KnowledgeBase(
            sources,
            clean=Redactor().clean_text,
            rules="test",
            cache_dir=cache_dir,
            use_shipped_runbooks=False,
        )
    )


def read_result(runner, tool, arguments):
    try:
        evidence = runner.call_tool(tool, arguments)
    except InterlockError as error:
        return error.message
    return re.sub(r"\b[0-9a-f]{7,}\b|\d\d:\d\d[\d:]*", "", evidence.text + json.dumps(evidence.data))


def test_no_result_depends_on_a_declared_value(calls, tmp_path):
    generator = random.Random(1)
    worlds = []
    for start in ("Xk3v", "Rt8w"):
        folder = tmp_path / start / "infra"
        for message in ("Start", "Rotate to SECRET"):
            secret = start + "".join(generator.choices(ALNUM, k=8))
            files = {path: text % secret for path, text in COPIES.items()}
            commit_files(
                folder, {"prod/kustomization.yaml": KUSTOMIZATION, **files}, message.replace("SECRET", secret)
            )
        runner = open_runner(calls, folder)
        worlds.append([read_result(runner, *call).replace(str(folder.parent), "") for call in CALLS])
    for call, first, second in zip(CALLS, *worlds, strict=True):
        assert first == second, call
    assert "Connect as orders" in worlds[0][0]
    assert "Connect as orders" in worlds[0][1]


def test_an_index_forgets_a_value_once_it_is_declared(calls, tmp_path):
    secret = "Xk3v" + "".join(random.Random(1).choices(ALNUM, k=8))
    folder = tmp_path / "infra"
    commit_files(folder, {path: text % secret for path, text in COPIES.items()})
    assert secret in read_result(
        open_runner(calls, folder, tmp_path / "cache"), "iac_search", {"query": "orders"}
    )
    commit_files(folder, {"prod/kustomization.yaml": KUSTOMIZATION})
    assert secret not in read_result(
        open_runner(calls, folder, tmp_path / "cache"), "iac_search", {"query": "orders"}
    )


@pytest.mark.parametrize(
    ("declaration", "path", "template"),
    [
        ({}, "db.yaml", "kind: Secret\nstringData:\n  login: %s\n"),
        ({"kustomization.yaml": "secretGenerator:\n- files: [login.txt]\n"}, "login.txt", "%s\n"),
        ({"main.tf": 'variable "login" {\n  sensitive = true\n}\n'}, "prod.tfvars", 'login = "%s"\n'),
    ],
)
def test_a_copy_that_outlives_its_declaration_is_hidden_in_the_history(
    calls, tmp_path, declaration, path, template
):
    secret = "Xk3v" + "".join(random.Random(1).choices(ALNUM, k=8))
    folder = tmp_path / "infra"
    files = {**declaration, path: template % secret, "README.md": f"# Orders\nUse {secret}\n"}
    commit_files(folder, files, f"Start with {secret}")
    commit_files(folder, {path: template % "none"}, "Move the login to the vault")
    commit_files(folder, {"notes.md": "Done\n"})
    commit_files(folder, {"README.md": "# Orders\n"}, f"Forget {secret}")
    runner = open_runner(calls, folder)
    for call in [
        ("iac_read", {"paths": ["infra/README.md"], "blame": True}),
        ("iac_read", {"paths": ["infra/README.md@HEAD^"]}),
        ("iac_history", {"commit": "HEAD"}),
        ("iac_review", {"revisions": "HEAD", "code_only": True}),
    ]:
        text = read_result(runner, *call)
        assert "<secret:" in text, call
        assert secret not in text, call


def test_a_draft_writes_a_setting_into_a_secret_file_but_no_secret(calls, tmp_path):
    secret = "Xk3v" + "".join(random.Random(1).choices(ALNUM, k=8))
    folder = tmp_path / "infra"
    generator = "secretGenerator:\n- name: app\n  envs: [app.env]\n"
    commit_files(folder, {"kustomization.yaml": generator, "app.env": "LEVEL=info\nTREE=walnut\n"})
    runner = open_runner(calls, folder)

    def draft_edit(old, new):
        edits = [{"path": "app.env", "old": old, "new": new}]
        return read_result(runner, "iac_draft", {"title": "Set", "edits": edits})

    text = draft_edit("LEVEL=<secret:secret-data>", "LEVEL=debug\nCACHE=on")
    assert "+LEVEL=debug\n+CACHE=on" in text
    assert "walnut" not in text
    assert "looks like a secret" in draft_edit("TREE=", f"PASSWORD={secret}\nTREE=")
    assert "looks like a secret" in draft_edit("TREE=", "TREE=old-")
