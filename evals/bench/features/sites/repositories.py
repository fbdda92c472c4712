"""Git repositories of Terraform and of Helm charts. The last commit changes one line of the first service."""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path

from evals.bench.features.site import Site

_STAGES = ("staging", "prod")
_MODULE = """variable "prefix" { type = string }
variable "size" { type = number }
locals { name = "${var.prefix}-NAME" }
resource "aws_db_instance" "main" {
  identifier              = local.name
  allocated_storage       = var.size * 10
  backup_retention_period = 14
}
resource "aws_s3_bucket" "exports" {
  for_each = toset(["daily", "monthly"])
  bucket   = "${local.name}-${each.key}"
}
output "name" { value = local.name }
"""
_MODULE_CALL = """module "NAME" {
  source = "../../modules/NAME"
  prefix = var.stage
  size   = 3
}
"""
_DEPLOYMENT = """apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Chart.Name }}}
spec:
  replicas: {{ .Values.replicas }}
  selector: {matchLabels: {app: {{ .Chart.Name }}}}
  template:
    metadata: {labels: {app: {{ .Chart.Name }}}}
    spec:
      containers:
        - name: app
          image: registry.example/{{ .Chart.Name }}:{{ .Values.tag }}
          resources: {limits: {memory: {{ .Values.memory }}}}
"""


def open_terraform(folder: Path, stack: ExitStack, module_count: int) -> Site:
    """Two roots call every module."""
    names = [f"service{number}" for number in range(module_count)]
    files = {f"modules/{name}/main.tf": _MODULE.replace("NAME", name) for name in names}
    for stage in _STAGES:
        calls = "".join(_MODULE_CALL.replace("NAME", name) for name in names)
        files[f"live/{stage}/main.tf"] = f'variable "stage" {{ default = "{stage}" }}\n{calls}'
    path = "modules/service0/main.tf"
    return _open_repository(Site(folder, stack), files, {path: files[path].replace("= 14", "= 3")})


def open_charts(folder: Path, stack: ExitStack, chart_count: int) -> Site:
    """Each chart has values for two stages."""
    files = {}
    for number in range(chart_count):
        chart = f"charts/service{number}"
        files[f"{chart}/Chart.yaml"] = f"apiVersion: v2\nname: service{number}\nversion: 1.0.0\n"
        files[f"{chart}/templates/deployment.yaml"] = _DEPLOYMENT
        files[f"{chart}/values.yaml"] = f"replicas: 1\ntag: v1.{number}\nmemory: 256Mi\n"
        files |= {f"{chart}/values-{stage}.yaml": "memory: 512Mi\n" for stage in _STAGES}
    return _open_repository(
        Site(folder, stack), files, {"charts/service0/values-prod.yaml": "memory: 768Mi\n"}
    )


def _open_repository(site: Site, files: dict[str, str], edited_files: dict[str, str]) -> Site:
    git_command = ["git", "-c", "user.name=Ana", "-c", "user.email=ana@example.com"]
    site.run_program([*git_command, "init", "-b", "main"])
    for message, text_by_path in (("Add the services", files), ("Tune the first service", edited_files)):
        site.write_files(text_by_path)
        site.run_program([*git_command, "add", "-A"])
        site.run_program([*git_command, "commit", "-m", message])
    site.write_settings({"knowledge": {"folders": [str(site.folder)], "embedder": {"provider": "none"}}})
    return site
