"""Sets up `lab-fence`: an object of every kind, and the generated roles and policy, from `init` or from the chart."""

from __future__ import annotations

import json
import os
import shutil
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import httpx  # noqa: TID251
import yaml

from evals.install import page
from evals.lab.cluster import Cluster
from evals.lab.fence_requests import (
    CASES,
    CLUSTER_SAMPLE,
    NAMESPACES,
    OPEN_NAMESPACE,
    OWN_NAMESPACE,
    SAMPLE,
    Json,
    Resource,
    connect_as,
    discover_resources,
)
from evals.lab.programs import run, this_interlock
from evals.lab.scenarios import LabError
from evals.places import ROOT
from interlock.approvals.clusters.field_merge import merge_fields
from interlock.approvals.edit_settings import NO_EDITS, EditSettings
from interlock.core.settings.load import resolve_cache_dir

CLUSTER_NAME = "lab"
TEAM_EDITS: Json = {
    "debug_images": ["lab.test/debug:1"],
    "host_access": [f"{OPEN_NAMESPACE}/listed"],
    "protected_namespaces": [*NO_EDITS.protected_namespaces, OWN_NAMESPACE, "fence-reserved"],
}
_ADMINISTRATOR = "fence-administrator"
_GRANT_KINDS = (
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
    "ClusterRole",
    "ClusterRoleBinding",
    "RoleBinding",
)
_LOAD_SECONDS = 60


@dataclass(frozen=True)
class Samples:
    """The served resources, and the name of an object of each cluster-wide kind that has one."""

    administrator: httpx.Client
    resources: dict[str, Resource]
    cluster_names: dict[str, str]


@dataclass(frozen=True)
class Grant:
    """The generated objects for the account `RELEASE-approvals`, and the settings that they stand for."""

    release: str
    manifests: list[Json]
    edits: EditSettings

    @property
    def account(self) -> str:
        return f"{self.release}-approvals"


@contextmanager
def create_samples(cluster: Cluster) -> Iterator[Samples]:
    """Create the namespaces, the missing definitions and the objects. Remove only what was created."""
    served_names = cluster.kubectl("get", "crd", "-ojsonpath={.items[*].metadata.name}").split()
    definitions = [
        _build_definition(*entry) for entry in CASES["definitions"] if entry[0] not in served_names
    ]
    namespaces = [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}} for name in NAMESPACES
    ]
    administrator_binding = {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "ClusterRoleBinding",
        "metadata": {"name": _ADMINISTRATOR},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "ServiceAccount", "name": _ADMINISTRATOR, "namespace": OWN_NAMESPACE}],
    }
    with _apply_manifests(cluster, [*namespaces, administrator_binding, *definitions]):
        cluster.kubectl(
            "wait", "--for=condition=Established", *(f"crd/{entry[0]}" for entry in CASES["definitions"])
        )
        cluster.kubectl("create", "serviceaccount", "-n", OWN_NAMESPACE, _ADMINISTRATOR)
        with connect_as(cluster, OWN_NAMESPACE, _ADMINISTRATOR) as administrator:
            resources = {str(resource): resource for resource in discover_resources(administrator)}
            _create_namespaced_samples(administrator, resources)
            cluster_names, missing_objects = _choose_cluster_samples(administrator, resources)
            with _apply_manifests(cluster, missing_objects):
                yield Samples(administrator, resources, cluster_names)


def generate_with_init(cluster: Cluster, release: str, option: str, edits: Json = TEAM_EDITS) -> Grant:
    """Run `init --edits` on a file that lists no kind. The file stays as `RELEASE/interlock.yaml` in the scratch folder."""
    settings_file = locate_settings(cluster, release)
    settings_file.parent.mkdir()
    reader = {"kubeconfig": str(cluster.kubeconfig)}
    writer = {"kubeconfig": str(settings_file.with_name("writer.json"))}
    changed_cluster = {"read": writer, "write": writer, "rights": "policy"}
    approvals = {
        "enabled": True,
        "solo": True,
        "stable_seconds": 0,
        "clusters": {CLUSTER_NAME: changed_cluster},
    }
    settings = {"clusters": {"named": {CLUSTER_NAME: reader}}, "approvals": approvals | {"edits": edits}}
    settings_file.write_text(yaml.safe_dump(json.loads(json.dumps(settings))), encoding="utf-8")
    account = f"--account={OWN_NAMESPACE}/{release}-approvals"
    run(
        [this_interlock(), "init", "--yes", "--edits", option, account],
        environment=cluster.environment(),
        cwd=settings_file.parent,
    )
    manifest_text = settings_file.with_name("interlock-edits.yaml").read_text(encoding="utf-8")
    manifests = [*yaml.safe_load_all(manifest_text.replace("interlock-edits", f"{release}-edits"))]
    return Grant(release, manifests, _parse_edits(settings_file.read_text(encoding="utf-8")))


def generate_with_chart(release: str, edits: Json) -> Grant:
    """Render the split installation with the starting set, and keep its roles and its policy."""
    helm = (
        shutil.which("helm", path=f"{resolve_cache_dir(os.environ)}/helm/bin:{os.environ['PATH']}") or "helm"
    )
    values = yaml.safe_load(page.block("Without init", "yaml"))
    values = merge_fields(
        values, {"cluster": CLUSTER_NAME, "approvals": {"edits": {"startingSet": True, **edits}}}
    )
    argv = [
        helm,
        "template",
        release,
        str(ROOT / "deploy/chart"),
        f"--namespace={OWN_NAMESPACE}",
        "--values=-",
    ]
    output = run(argv, environment={"KUBECONFIG": os.devnull}, stdin=json.dumps(values))
    objects = [manifest for manifest in yaml.safe_load_all(output) if manifest]
    settings_map = next(
        manifest
        for manifest in objects
        if (manifest["kind"], manifest["metadata"]["name"]) == ("ConfigMap", f"{release}-approvals")
    )
    manifests = [manifest for manifest in objects if manifest["kind"] in _GRANT_KINDS]
    return Grant(release, manifests, _parse_edits(settings_map["data"]["interlock.yaml"]))


def locate_settings(cluster: Cluster, release: str) -> Path:
    return cluster.scratch / release / "interlock.yaml"


@contextmanager
def install_grant(cluster: Cluster, grant: Grant) -> Iterator[httpx.Client]:
    """Yield a client of the account once the server enforces both its role and its policy."""
    cluster.kubectl("create", "serviceaccount", "-n", OWN_NAMESPACE, grant.account)
    own_object = {"metadata": {"name": "probe", "labels": {"interlock.io/probe": "a"}}}
    path = f"/api/v1/namespaces/{OPEN_NAMESPACE}/configmaps?dryRun=All"
    with (
        _apply_manifests(cluster, grant.manifests),
        connect_as(cluster, OWN_NAMESPACE, grant.account) as client,
    ):
        _wait_until(
            lambda: "ValidatingAdmissionPolicy" in client.post(path, json=own_object).text, "the policy"
        )
        yield client


def _wait_until(is_ready: Callable[[], bool], subject: str) -> None:
    deadline = time.monotonic() + _LOAD_SECONDS
    while not is_ready():
        if time.monotonic() > deadline:
            raise LabError(f"after {_LOAD_SECONDS} s the server still lacks {subject}")
        time.sleep(0.2)


def _parse_edits(settings_text: str) -> EditSettings:
    section = yaml.safe_load(settings_text)["approvals"]["edits"]
    return EditSettings.model_validate(section).select_cluster(CLUSTER_NAME)


@contextmanager
def _apply_manifests(cluster: Cluster, manifests: Sequence[Json]) -> Iterator[None]:
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests})
    try:
        cluster.kubectl("apply", "--validate=false", "-f-", stdin=text)
        yield
    finally:
        cluster.kubectl("delete", "--ignore-not-found", "-f-", stdin=text)


def _build_definition(name: str, kind: str, scope: str) -> Json:
    plural, _, group = name.partition(".")
    version: Json = {
        "name": "v1alpha1" if group == "argoproj.io" else "v1",
        "served": True,
        "storage": True,
        "subresources": {"status": {}},
        "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": name},
        "spec": {
            "group": group,
            "scope": scope,
            "names": {"plural": plural, "kind": kind},
            "versions": [version],
        },
    }


def _create_namespaced_samples(administrator: httpx.Client, resources: dict[str, Resource]) -> None:
    kinds = [
        resource for resource in resources.values() if not resource.subresource and "delete" in resource.verbs
    ]
    for namespace in NAMESPACES:
        account_path = f"/api/v1/namespaces/{namespace}/serviceaccounts/default"
        _wait_until(lambda path=account_path: administrator.get(path).is_success, "a default account")  # type: ignore[misc]
        for resource in kinds:
            if resource.is_namespaced:
                # A kind without a valid sample shows as undecided in the cases that need one.
                administrator.post(
                    resource.build_path(namespace), json=resource.build_object(namespace, SAMPLE)
                )
    for kind, fields in CASES["further_objects"]:
        body = resources[kind].build_object(OPEN_NAMESPACE, SAMPLE, fields)
        administrator.post(resources[kind].build_path(OPEN_NAMESPACE), json=body).raise_for_status()


def _choose_cluster_samples(
    administrator: httpx.Client, resources: dict[str, Resource]
) -> tuple[dict[str, str], list[Json]]:
    """Return a name for each cluster-wide kind, and the objects to create. Dry runs can use those that exist."""
    names = {}
    missing_objects = []
    for name, resource in resources.items():
        if resource.is_namespaced or resource.subresource or "delete" not in resource.verbs:
            continue
        if objects := administrator.get(resource.build_path(""), params={"limit": 1}).json()["items"]:
            names[name] = objects[0]["metadata"]["name"]
        elif name in CASES["samples"]:
            missing_objects.append(resource.build_object("", CLUSTER_SAMPLE))
    return names, missing_objects
