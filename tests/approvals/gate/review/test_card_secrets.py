"""A card quotes no secret from a change's neighbours, or from the lines that it deletes."""

import pytest

from interlock.approvals.pull_requests.repositories import Snapshot
from interlock.core.assessment.related_fields import list_related_lines
from interlock.core.drafts.model import Draft, DraftFile, Hunk
from interlock.core.redaction import Redactor
from interlock.tools.iac.drafts.approval_check import check_and_preview_draft
from interlock.tools.iac.drafts.preview import TreeComparison
from interlock.tools.iac.drafts.review.assessment import assess_units_offline
from interlock.tools.iac.drafts.review.related_fields import list_unit_related_lines
from tests.core.assessment.objects import build_workload, patch_object

VALUE = "plumtree"
QUEUE = 'resource "aws_sqs_queue" "jobs" {\n  name = "%s"\n}\n'


def compare_trees(before, after):
    return TreeComparison.from_trees(
        {path: text.encode() for path, text in before.items()},
        {path: text.encode() for path, text in after.items()},
        Redactor().clean_text,
    )


def test_a_resized_workload_shows_only_sizes_and_hosts():
    values = {
        "POOL": "40",
        "DB_HOST": "pg-main:5432",
        "JAVA_OPTS": f"-Xmx3g -Dconn={VALUE}",
        "PHONE": "+49 171 2345678",
        "ACCOUNT": "1712345678",
        "CUSTOMER": VALUE,
    }
    container = {
        "args": ["--workers", "4", "-u", f"admin:{VALUE}", f"-p{VALUE}"],
        "env": [{"name": name, "value": value} for name, value in values.items()],
    }
    before = build_workload(container=container)
    after = patch_object(before, spec={**before["spec"], "replicas": 9})
    assert list_related_lines({"api": before}, {"api": after}) == [
        "Deployment api runs app with: --workers 4; POOL=40; DB_HOST=pg-main:5432; JAVA_OPTS=-Xmx3g;"
        " other text is left out of 5 settings"
    ]


def test_a_neighbour_shows_no_other_text_and_no_redacted_field():
    neighbours = {"job": {"queue": "ledger", "conn": VALUE, "retries": 3, "run": "ledger <secret:password>"}}
    lines = list_related_lines(neighbours | {"q": {"id": "ledger"}}, neighbours | {"q": {"id": "books"}})
    assert lines == ["job: queue: ledger; retries: 3"]


@pytest.mark.sandbox
def test_resources_and_blocks_that_hold_secrets_are_not_related():
    neighbours = """\
locals { conn = "ledger plumtree" }
resource "aws_ssm_parameter" "p" {
  type  = "SecureString"
  value = local.conn
}
resource "kubernetes_secret_v1" "s" { data = { conn = local.conn } }
resource "helm_release" "h" {
  name = "ledger"
  set_sensitive { value = local.conn }
}
"""
    comparison = compare_trees(
        {"prod/main.tf": neighbours + QUEUE % "ledger"}, {"prod/main.tf": neighbours + QUEUE % "books"}
    )
    assert list_unit_related_lines(comparison.units) == ("helm_release.h: name: ledger",)


@pytest.mark.sandbox
@pytest.mark.parametrize("source", ["envs: [in/s.properties]", "files: [conn=./in/s.properties]"])
@pytest.mark.parametrize("is_deleted", [True, False])
def test_a_file_that_feeds_a_secret_shows_no_lines(source, is_deleted):
    before = {
        "prod/kustomization.yaml": f"secretGenerator:\n- name: s\n  {source}\n",
        "prod/in/s.properties": f"conn={VALUE}\n",
    }
    edited = before | {"prod/in/s.properties": f"conn={VALUE}2\n"}
    after = {"prod/kustomization.yaml": "resources: []\n"} if is_deleted else edited
    preview = compare_trees(before, after).build_preview()
    assert VALUE not in preview.model_dump_json()
    assert preview.is_secret_file("prod/in/s.properties")


@pytest.mark.sandbox
def test_a_deleted_generator_is_named_although_its_hidden_literals_make_its_hash_unknown():
    comparison = compare_trees(
        {"prod/kustomization.yaml": f"secretGenerator:\n- name: s\n  literals: [conn={VALUE}]\n"},
        {"prod/kustomization.yaml": "resources: []\n"},
    )
    findings = assess_units_offline(comparison.units).assessment.findings
    assert [finding.text for finding in findings] == ["Deletes the Secret s."]


@pytest.mark.sandbox
def test_a_copy_of_a_secret_is_hidden_and_the_rest_of_its_field_is_shown():
    code = """\
locals { conn = "plumtree" }
resource "kubernetes_secret" "s" { data = { conn = local.conn } }
resource "aws_ecs_service" "api" { target = "app/${local.conn}@%s" }
"""
    comparison = compare_trees({"prod/main.tf": code % "blue"}, {"prod/main.tf": code % "green"})
    (difference,) = comparison.build_preview().effects[0].differences
    assert (difference.before, difference.after) == ('"app/(hidden)@blue"', '"app/(hidden)@green"')


def test_a_card_hides_the_copy_of_a_value_that_another_file_declares():
    secret = "Xk3v" + "Rt8w" * 2
    manifest = f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: web\ndata:\n  greeting: hello {secret}\n".encode()
    files = {"db.yaml": f"kind: Secret\nstringData:\n  login: {secret}\n".encode(), "prod/web.yaml": manifest}
    start = manifest.index(b"hello")
    file = DraftFile.from_hunks("prod/web.yaml", manifest, [Hunk(start=start, end=start + 5, text="hi")])
    draft = Draft(repository="infra", base_commit="", files=(file,))
    preview = check_and_preview_draft(
        Snapshot(files), draft, redact=Redactor().clean_text, environments=None, workspaces=None
    )
    assert secret not in preview.model_dump_json()
    assert "+  greeting: hi <secret:sensitive>" in preview.files[0].diff


@pytest.mark.sandbox
@pytest.mark.parametrize(
    ("old_text", "new_text", "lines"),
    [
        ("info", "warn", ["-LEVEL=<secret:secret-data>", "+LEVEL=warn"]),
        ("tree", "cake", ["-CONN=<secret:secret-data>", "+CONN=<secret:secret-data>cake"]),
        ("CONN=", "A", ["-CONN=<secret:secret-data>", "+A<secret:secret-data>"]),
    ],
)
def test_a_card_shows_the_keys_and_the_drafted_text_of_a_secret_file(old_text, new_text, lines):
    content = f"LEVEL=info\nCONN={VALUE}\nOTHER=chestnut\n".encode()
    generator = b"secretGenerator:\n- name: s\n  envs: [app.env]\n"
    start = content.index(old_text.encode())
    hunk = Hunk(start=start, end=start + len(old_text), text=new_text)
    file = DraftFile.from_hunks("prod/app.env", content, [hunk])
    preview = check_and_preview_draft(
        Snapshot({"prod/kustomization.yaml": generator, "prod/app.env": content}),
        Draft(repository="infra", base_commit="", files=(file,)),
        redact=Redactor().clean_text,
        environments=None,
        workspaces=None,
    )
    assert preview.files[0].diff.splitlines()[1:] == lines
    assert not any(text in preview.model_dump_json() for text in ("plum", "chestnut", "changes nothing"))
