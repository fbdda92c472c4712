"""One list of calls that covers every code and Terraform tool, and the repository that it asks about.

The same list runs on a laptop and in a pod, so that their results can be compared.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping

from pydantic import JsonValue

_DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, namespace: checkout}
spec:
  replicas: REPLICAS
"""
_DATABASE = """\
variable "disk_gb" { default = 20 }
resource "terraform_data" "database" {
  input = { disk_gb = max(var.disk_gb, 10) * 2 }
}
"""
_SAVED_PLAN = {
    "format_version": "1.2",
    "resource_changes": [
        {
            "address": "aws_db_instance.ledger",
            "mode": "managed",
            "type": "aws_db_instance",
            "name": "ledger",
            "change": {"actions": ["delete"], "before": {"identifier": "ledger"}, "after": None},
        }
    ],
}
COMMITS: Mapping[str, Mapping[str, str]] = {
    "Describe the ledger-api and its database": {
        "charts/ledger-api/Chart.yaml": "apiVersion: v2\nname: ledger-api\nversion: 1.0.0\n",
        "charts/ledger-api/values.yaml": "replicas: 1\n",
        "charts/ledger-api/templates/deployment.yaml": _DEPLOYMENT.replace("NAME", "ledger-api").replace(
            "REPLICAS", "{{ .Values.replicas }}"
        ),
        "helmfile.yaml.gotmpl": "releases:\n- {name: ledger-api, chart: ./charts/ledger-api, values: [{replicas: {{ add 3 4 }} }]}\n",
        "checkout-api/kustomization.yaml": "resources: [deployment.yaml]\n",
        "checkout-api/deployment.yaml": _DEPLOYMENT.replace("NAME", "checkout-api").replace("REPLICAS", "3"),
        "terraform/prod/main.tf": _DATABASE,
        "terraform/prod/terraform.tfvars": "disk_gb = 50\n",
        "terraform/saved/plan.json": json.dumps(_SAVED_PLAN),
        "units/queue/terragrunt.hcl": "inputs = { retention_days = 14 }\n",
        "units/queue/main.tf": 'variable "retention_days" {}\nresource "terraform_data" "queue" { input = var.retention_days }\n',
        "runbooks/disk.md": "# The database disk is full\n\nRaise `disk_gb`, and plan again.\n",
    },
    "Give the database room for the audit": {"terraform/prod/terraform.tfvars": "disk_gb = 125\n"},
}
"""The files that each commit writes, by its subject."""
WORKSPACES: Mapping[str, Mapping[str, str]] = {
    "calls": {"path": "terraform/prod"},
    "calls-saved": {"plan": "terraform/saved/plan.json"},
    "calls-unit": {"path": "units/queue", "root": "units"},
}
"""A planner needs these names in its own settings. The paths start at the top of the repository."""
_EDIT = {"path": "terraform/prod/terraform.tfvars", "old": "125", "new": "200"}
_RECORDED_CLUSTER = ("--replay=demo", "--knowledge=CLONE")
CALLS: Mapping[tuple[str, ...], str] = {
    ("iac_search", "query=database"): "terraform/prod/main.tf",
    ("iac_grep", "pattern=disk_gb"): "disk_gb = 125",
    ("iac_read", 'paths=["terraform/prod/terraform.tfvars"]', "blame=true"): "room for the audit",
    ("iac_references", "name=disk_gb"): "terraform.tfvars",
    ("iac_history", "query=125"): "Give the database room for the audit",
    ("iac_values", "setting=disk_gb"): "250",
    ("iac_values", "setting=replicas", "where=ledger-api"): "default: 7",
    ("iac_values", "setting=replicas", "where=checkout-api"): "default: 3",
    ("iac_values", "setting=retention_days"): "default: 14",
    ("iac_owner", "kind=deployment", "name=checkout-api", *_RECORDED_CLUSTER): "checkout-api/deployment.yaml",
    ("iac_drift", "name=ledger-api", "path=infra", *_RECORDED_CLUSTER): "7 in the code",
    ("iac_draft", "title=Grow the disk", f"edits={json.dumps([_EDIT])}"): "400",
    ("iac_draft", "title=Undo the growth", "revert=HEAD"): "+disk_gb = 50",
    ("iac_review", "revisions=HEAD~1..HEAD", "repository=infra", *_RECORDED_CLUSTER): "250",
    ("runbook_search", "query=disk is full"): "runbooks/disk.md",
    ("runbook_read", "path=runbooks/disk.md"): "plan again",
    ("terraform_plan", "workspace=calls"): "terraform_data.database",
    ("terraform_plan", "workspace=calls-unit"): "terraform_data.queue",
    ("terraform_validate", "workspace=calls"): "is valid",
    ("terraform_review", "workspace=calls-saved"): "aws_db_instance.ledger",
    ("terragrunt_units", "workspace=calls-unit"): "retention_days",
}
"""The arguments of `interlock tools call`, and a text that a right result holds."""
CALLER_SCRIPT = """
import contextlib, io, json, os, sys, tempfile
job = json.load(sys.stdin)
with tempfile.TemporaryDirectory() as folder:
    for name in [name for name in os.environ if name.startswith("INTERLOCK_")]:
        del os.environ[name]
    os.environ.update(INTERLOCK_STATE_DIR=folder + "/state", INTERLOCK_CACHE_DIR=folder + "/cache", KUBECONFIG=os.devnull)
    with open(folder + "/interlock.yaml", "w") as file:
        json.dump(job["settings"], file)
    from interlock.surfaces.cli.main import run_cli
    outputs = []
    for call in job["calls"]:
        with contextlib.redirect_stdout(io.StringIO()) as output:
            run_cli(["tools", "call", "--config", file.name, "--json", *call])
        outputs.append(output.getvalue())
print(json.dumps(outputs))
"""
"""For `python -c`, with a job on standard input. It needs only the installed product, and starts it once."""
_TIME_PATTERN = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d")


def build_job(clone: str, terraform: Mapping[str, JsonValue]) -> str:
    """Return the input of the script, for a clone in a folder named `infra`, and further keys of `terraform`."""
    workspaces = {
        name: {key: f"{clone}/{path}" for key, path in paths.items()} for name, paths in WORKSPACES.items()
    }
    settings = {"knowledge": {"folders": [clone]}, "terraform": {**terraform, "workspaces": workspaces}}
    calls = [[argument.replace("CLONE", clone) for argument in call] for call in CALLS]
    return json.dumps({"settings": settings, "calls": calls})


def parse_results(script_output: str, clone: str) -> dict[tuple[str, ...], str]:
    """Return the text and the limits of each call's evidence, without times and the place of the clone."""
    results = {}
    for call, output in zip(CALLS, json.loads(script_output), strict=True):
        evidence = json.loads(output) if output else {"text": "the call failed"}
        text = "\n".join([evidence["text"], *evidence.get("limits", ())])
        results[call] = _TIME_PATTERN.sub("TIME", text.replace(clone, "CLONE"))
    return results


def list_wrong_calls(results: Mapping[tuple[str, ...], str]) -> list[tuple[str, ...]]:
    """Return the calls whose result lacks its expected text. Two equal failures must not count as agreement."""
    return [call for call, expected_text in CALLS.items() if expected_text not in results[call]]
