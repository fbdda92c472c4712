"""Hiding a value takes no harm out of a review, and valid code stays valid."""

import io
import tarfile

import pytest

from interlock.core.redaction import Redactor
from interlock.tools.iac.drafts.preview import TreeComparison
from interlock.tools.iac.drafts.review.assessment import assess_units_offline
from tests.support.code_reviews import compare_texts, list_harms, replace_text
from tests.support.draft_previews import CHART
from tests.support.render_cache import open_render_cache
from tests.support.rendering import programs  # noqa: F401

pytestmark = pytest.mark.system
CARD = "4111111111111111"
DATABASE = 'resource "aws_db_instance" "ledger" {\n  allocated_storage = SIZE\n}\n'
SIZE_OUTPUT = 'output "size" {\n  value = 4071\n  sensitive = true\n}\n'
SENSITIVE_TREES = {
    "variable": {
        "infra/main.tf": 'variable "size" {\n  sensitive = true\n}\n' + DATABASE.replace("SIZE", "var.size"),
        "infra/terraform.tfvars": "size = 4071\n",
    },
    "function": {"infra/main.tf": DATABASE.replace("SIZE", "sensitive(4071)")},
    "output": {
        "infra/main.tf": 'module "sizes" {\n  source = "./sizes"\n}\n'
        + DATABASE.replace("SIZE", "module.sizes.size"),
        "infra/sizes/main.tf": SIZE_OUTPUT,
    },
}
OVERLAY = {"prod/kustomization.yaml": "resources: [objects.yaml]\n"}
OPTIONS = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: options, namespace: shop}\n---\n"
CLAIM = f"apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {{name: card-{CARD}, namespace: shop}}\nspec: {{}}\n"
BINDING = f"""apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {{name: admins}}
roleRef: {{kind: ClusterRole, name: cluster-admin, apiGroup: rbac.authorization.k8s.io}}
subjects: [{{kind: User, name: card-{CARD}}}]
"""
CHANGES = {
    "deleted claim": ("prod/objects.yaml", OPTIONS + CLAIM, OPTIONS),
    "new administrator": ("prod/objects.yaml", OPTIONS, OPTIONS + BINDING),
    "renamed database": (
        "infra/main.tf",
        'resource "aws_db_instance" "a" {\n  db_name = "a"\n}\n',
        f'resource "aws_db_instance" "a" {{\n  db_name = "card-{CARD}"\n}}\n',
    ),
}


@pytest.mark.parametrize("marking", SENSITIVE_TREES)
def test_a_sensitive_value_is_judged_and_not_quoted(marking):
    files = SENSITIVE_TREES[marking]
    comparison = compare_texts(files, replace_text(files, "4071", "2093"))
    (harm,) = list_harms(comparison)
    assert (harm.level, harm.rule, harm.subject) == ("stop", "immutable", "aws_db_instance.ledger")
    assert "2093" not in harm.model_dump_json()
    assert list_harms(compare_texts(files, replace_text(files, "4071", "5000"))) == []


@pytest.mark.parametrize("change", CHANGES)
def test_a_change_has_the_same_harms_with_and_without_redaction(change):
    path, *texts = CHANGES[change]
    before, after = ({**OVERLAY, "prod/objects.yaml": OPTIONS, path: text} for text in texts)
    plain_trees = ({path: text.encode() for path, text in tree.items()} for tree in (before, after))
    plain_harms = list_harms(TreeComparison.from_trees(*plain_trees, redact=str))
    comparison = compare_texts(before, after)
    assert plain_harms
    assert [(harm.level, harm.rule) for harm in list_harms(comparison)] == [
        (harm.level, harm.rule) for harm in plain_harms
    ]
    assert CARD not in repr(assess_units_offline(comparison.units))


def test_code_under_the_name_of_a_secret_is_evaluated():
    code = 'locals {\n  headers = [{\n    name : "Authorization",\n    value : join(\n"", ["a"])\n  }]\n}\n'
    files = {"infra/main.tf": code + DATABASE.replace("SIZE", "4071")}
    preview = compare_texts(files, replace_text(files, "4071", "5000")).build_preview(
        accepts_inert_edits=True
    )
    assert preview.gaps == ()
    assert [difference.after for difference in preview.effects[0].differences] == ["5000"]


@pytest.mark.parametrize("is_packed", [False, True])
def test_the_code_in_a_secret_template_is_rendered(is_packed):
    template = (
        "apiVersion: v1\nkind: Secret\nmetadata: {name: keys}\nstringData:\n"
        '  {{- if gt 2000 1000 }}\n  a: {{ printf "%s"\n    "Zq7horseBattery9" | quote }}\n  {{- end }}\n'
    )
    subchart = {"Chart.yaml": CHART.replace("web", "keys"), "templates/secret.yaml": template}
    files = {f"web/charts/keys/{path}": text.encode() for path, text in subchart.items()}
    if is_packed:
        files = {"web/charts/keys.tgz": pack_chart(subchart)}
    files["web/Chart.yaml"] = CHART.encode()
    after = {**files, "web/templates/options.yaml": OPTIONS.encode()}
    unit = TreeComparison.from_trees(files, after, Redactor().clean_text, open_render_cache()).units[0]
    assert "Secret" in {manifest.kind for manifest in unit.after.manifests.values()}
    assert "Zq7horse" not in repr(unit.after)


def pack_chart(files):
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w:gz") as tar:
        for path, text in files.items():
            member = tarfile.TarInfo(f"keys/{path}")
            member.size = len(text)
            tar.addfile(member, io.BytesIO(text.encode()))
    return archive.getvalue()
