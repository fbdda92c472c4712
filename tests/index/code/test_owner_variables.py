"""The owner of an object is found through the variable files and the calls of its module."""

import pytest

from interlock.core.redaction import Redactor
from interlock.index.code.codebase import CodeFolder, CodeReader
from interlock.index.code.live_object import LiveObject
from interlock.index.code.owner import find_owning_code

MODULE = """
variable "app" { default = "shop" }
variable "namespace" { default = "default" }
resource "kubernetes_deployment" "web" {
  metadata {
    name      = "${var.app}-web"
    namespace = var.namespace
  }
}
"""
CALLER = (
    'variable "team" {}\nmodule "web" {\n  source = "../web"\n  app = "mail"\n  namespace = var.team\n}\n'
)


@pytest.mark.parametrize(
    "files",
    [
        {"web/terraform.tfvars": 'app = "mail"\nnamespace = "retail"\n'},
        {"web/a.auto.tfvars.json": '{"app": "mail", "namespace": "retail"}'},
        {
            "web/envs/prod.tfvars": 'app = "mail"\nnamespace = "retail"\n',
            "web/envs/dev.tfvars": 'app = "test"\n',
        },
        {"prod/main.tf": CALLER, "prod/terraform.tfvars": 'team = "retail"\n'},
    ],
)
def test_a_name_and_a_namespace_may_come_from_variable_files(tmp_path, files):
    for path, text in {"web/main.tf": MODULE, **files}.items():
        (tmp_path / "code" / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "code" / path).write_text(text)
    for _ in ("parsed", "cached"):
        reader = CodeReader(
            [CodeFolder(tmp_path / "code")],
            redact=Redactor().clean_text,
            rules_id="test",
            cache_dir=tmp_path / "cache",
        )
        codebase = reader.read_current_codebase()
        [owner] = find_owning_code(codebase, LiveObject("Deployment", "mail-web", "retail")).candidates
        assert (owner.location.path, owner.score) == ("web/main.tf", 92)
        assert not find_owning_code(codebase, LiveObject("Deployment", "mail-web", "other")).candidates
