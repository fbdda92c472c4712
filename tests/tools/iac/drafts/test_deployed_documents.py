"""An edit of a document that Terraform deploys is a gap."""

import pytest

from interlock.core.redaction import Redactor
from interlock.tools.iac.drafts.preview import TreeComparison
from tests.support.render_cache import open_render_cache
from tests.support.rendering import programs  # noqa: F401

pytestmark = pytest.mark.system


def preview_document_edit(argument, path):
    code = f'resource "aws_s3_object" "terms" {{\n  bucket = "site"\n  {argument}\n}}\n'
    code += 'module "network" {\n  source = "./modules/network"\n}\n'
    files = {"tf/main.tf": code.encode(), "tf/modules/network/main.tf": b'variable "a" { default = 1 }\n'}
    return TreeComparison.from_trees(
        files | {path: b"March"}, files | {path: b"April"}, Redactor().clean_text, open_render_cache()
    ).build_preview()


@pytest.mark.parametrize(
    ("argument", "path"),
    [
        ('source = "terms.md"', "tf/terms.md"),
        ('source = "${path.module}/../legal/terms.md"', "legal/terms.md"),
        ('source = "site/${terraform.workspace}"', "tf/site/terms.md"),
        ('source_dir = "${path.module}/site"', "tf/site/legal/terms.md"),
    ],
)
def test_an_edit_of_an_uploaded_document_is_a_gap(argument, path):
    [gap] = preview_document_edit(argument, path).gaps
    assert path in gap


@pytest.mark.parametrize(
    ("argument", "path"),
    [
        ('source = "terms.md"', "tf/README.md"),
        ('source = "terms.md"', "tf/modules/network/README.md"),
        ('source = "site/README.md"', "README.md"),
        ('content = "See README.md" # or "README.md"', "tf/README.md"),
        ('key = "${terraform.workspace}/*"', "tf/docs/README.md"),
        ('key = "docs"', "tf/docs/README.md"),
    ],
)
def test_an_edit_of_another_document_is_no_gap(argument, path):
    assert preview_document_edit(argument, path).gaps == ()


def test_a_document_whose_text_is_evaluated_is_an_effect_and_no_gap():
    preview = preview_document_edit('content = file("${path.module}/terms.md")', "tf/terms.md")
    assert preview.effects
    assert preview.gaps == ()
