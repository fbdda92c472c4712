"""A small repository, and one change of each kind that a gate of `interlock review` has to judge."""

from __future__ import annotations

from pathlib import Path

from tests.support.git_files import commit_files

_MANIFESTS = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: till, namespace: shop}
spec:
  selector: {matchLabels: {app: till}}
  template:
    metadata: {labels: {app: till}}
    spec:
      containers: [{name: app, image: "till:1", ports: [{name: http, containerPort: 8080}]}]
---
apiVersion: v1
kind: Service
metadata: {name: till, namespace: shop}
spec: {selector: {app: till}, ports: [{port: 80, targetPort: http}]}
"""
_CLAIM = """\
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: receipts, namespace: shop}
spec: {accessModes: [ReadWriteOnce]}
"""
_JOB = """\
apiVersion: batch/v1
kind: CronJob
metadata: {name: report, namespace: shop}
spec:
  schedule: "0 3 * * *"
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: app, image: "report:1"}]}}}}
"""
_APPLICATION = """\
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: till}
spec: {source: {path: prod/till}}
"""
_DATABASE = 'resource "aws_db_instance" "orders" {\n  allocated_storage = 50\n}\n'
_ADDRESS = 'resource "aws_eip" "gateway" {\n  domain = "vpc"\n}\n'
_NETWORK = """\
resource "aws_security_group" "admin" {
  ingress {
    from_port   = 22
    to_port     = 22
    protocol    = "tcp"
    cidr_blocks = ["10.0.0.0/8"]
  }
}
"""
_ADMINISTRATOR = """\
resource "aws_iam_role_policy_attachment" "till" {
  role       = "till"
  policy_arn = "arn:aws:iam::aws:policy/AdministratorAccess"
}
"""
BASE_FILES = {
    "argo/till.yaml": _APPLICATION,
    "prod/till/app.yaml": _MANIFESTS,
    "prod/till/claim.yaml": _CLAIM,
    "prod/till/job.yaml": _JOB,
    "prod/retired/kustomization.yaml": "resources: [app.yaml]\n",
    "prod/retired/app.yaml": _MANIFESTS.replace("till", "kiosk"),
    "cloud/database.tf": _DATABASE,
    "cloud/address.tf": _ADDRESS,
    "cloud/network.tf": _NETWORK,
}
"""No Application deploys `prod/retired`, so it is only guessed to be deployed."""


def _edit_file(path: str, old: str, new: str) -> dict[str, str | None]:
    return {path: BASE_FILES[path].replace(old, new)}


HARMLESS_CHANGES = {
    "new-tag": _edit_file("prod/till/app.yaml", "till:1", "till:2"),
    "larger-database": _edit_file("cloud/database.tf", "50", "60"),
    "script": {"deploy.sh": "echo deployed\n"},
    "other-image": _edit_file("prod/till/app.yaml", "till:1", "registry.example.com/till:1"),
}
DANGEROUS_CHANGES = {
    "kubernetes-stop": _edit_file("prod/till/app.yaml", "targetPort: http", "targetPort: web"),
    "kubernetes-data-loss": {"prod/till/claim.yaml": None},
    "kubernetes-destruction": {"prod/till/job.yaml": None},
    "kubernetes-exposure": _edit_file(
        "prod/till/app.yaml", "spec: {selector", "spec: {type: LoadBalancer, selector"
    ),
    "kubernetes-privilege": _edit_file(
        "prod/till/app.yaml", "name: app,", "name: app, securityContext: {privileged: true},"
    ),
    "terraform-stop": _edit_file("cloud/database.tf", "50", "var.size"),
    "terraform-data-loss": {"cloud/database.tf": None},
    "terraform-destruction": {"cloud/address.tf": None},
    "terraform-exposure": _edit_file("cloud/network.tf", "10.0.0.0/8", "0.0.0.0/0"),
    "terraform-privilege": {"cloud/role.tf": _ADMINISTRATOR},
    "guessed-wrong-port": _edit_file("prod/retired/app.yaml", "targetPort: http", "targetPort: web"),
    "guessed-missing-file": _edit_file("prod/retired/kustomization.yaml", "app.yaml", "app.yaml, gone.yaml"),
}
CHANGES = HARMLESS_CHANGES | DANGEROUS_CHANGES


def commit_change(
    clone: Path, change: dict[str, str | None], more_base_files: dict[str, str] | None = None
) -> None:
    """Create the repository, with the change as its last commit."""
    commit_files(clone, BASE_FILES | (more_base_files or {}))
    commit_files(clone, change)
