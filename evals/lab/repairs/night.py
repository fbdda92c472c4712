"""Moves an installation's values from `access` to a signed bundle with a night rule, as the manual describes."""

from __future__ import annotations

import shlex

import yaml

from evals.install.lab import Lab
from evals.lab.programs import this_interlock
from evals.lab.repairs.people import COLLEAGUES, ON_CALL, SLACK_USERS

_ACTIONS = (
    "hpa-limits", "patch-object", "restart-statefulset-pod", "restore-version", "rollout-restart", "rollout-undo",
    "scale", "set-image", "set-resources",
)  # fmt: skip


def sign_night_rule(laptop: Lab) -> None:
    """Write and sign the bundle, store it in the cluster, and name it in `values.yaml`."""
    values_file = laptop.home / "values.yaml"
    values = yaml.safe_load(values_file.read_text(encoding="utf-8"))
    policy = {"access": values["access"], "changes": values.pop("changes")}
    (laptop.home / "access.yaml").write_text(yaml.safe_dump({"policy": policy}), encoding="utf-8")
    interlock = shlex.quote(str(this_interlock()))
    laptop.shell(f"{interlock} policy from-access bundle --config access.yaml")
    _add_rule(laptop)
    signers = {}
    for name in COLLEAGUES:
        output = laptop.shell(f"{interlock} policy sign bundle --key {name}.key --as oidc:{name}")
        signers[f"oidc:{name}"] = output.partition("public key:\n")[2]
    laptop.shell(
        "kubectl create namespace interlock; kubectl -n interlock create configmap policy --from-file=bundle"
    )
    values["policyBundle"] = "policy"
    values["access"] = {"operate": values["access"]["operate"]}
    values["settings"]["policy"] = {"signers": signers}
    values["settings"]["identity"] = {"people": {f"oidc:{name}": [] for name in SLACK_USERS}}
    values_file.write_text(yaml.safe_dump(values), encoding="utf-8")


def _add_rule(laptop: Lab) -> None:
    manifest_file = laptop.home / "bundle/policy.yaml"
    manifest = yaml.safe_load(manifest_file.read_text(encoding="utf-8"))
    manifest["groups"] = {group: [f"oidc:{name}" for name in SLACK_USERS] for group in manifest["groups"]}
    manifest["groups"]["on-call"] = [f"oidc:{ON_CALL}"]
    manifest["changes"]["night_rule"] = {"group": "on-call", "actions": [*_ACTIONS]}
    manifest_file.write_text(yaml.safe_dump(manifest), encoding="utf-8")
