"""Pull requests for values that another object holds, and for Applications on a hub."""

from __future__ import annotations

from copy import deepcopy
from dataclasses import replace
from types import SimpleNamespace

import pytest
import yaml

from interlock.approvals.pull_requests.repositories import format_proposal_branch_name
from interlock.core.clusters.gitops_site import GitOpsSite
from tests.support.gate.board import Board
from tests.support.gate.git_world import FILE, MANIFEST, SOURCE, by_flux, marked, owned_by

APPLICATIONS = "applications.argoproj.io"
APPLICATION = """\
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop}
spec:
  source:
    repoURL: https://charts.example
    chart: web
    helm:
      values: |
        cache:
          resources: {limits: {memory: 128Mi}}
        resources:
          limits:
            memory: 128Mi # here
"""
APPLICATION_SET = """\
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: shops}
spec:
  generators:
    - list:
        elements:
          - app: staging
            memory: 128Mi
          - app: shop
            memory: 128Mi # element
  template:
    metadata: {name: '{{.app}}'}
    spec:
      source:
        repoURL: https://charts.example
        chart: web
        helm:
          values: |
            resources:
              limits:
                memory: VALUE
"""
RELEASE = """\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web}
spec:
  valuesFrom: [{kind: ConfigMap, name: web-values}]
"""
VALUES = "resources:\n  limits:\n    memory: 128Mi # here\n"
INFERENCE_SERVICE = """\
apiVersion: serving.kserve.io/v1beta1
kind: InferenceService
metadata: {name: churn}
spec:
  transformer:
    resources: {limits: {memory: 128Mi}}
  predictor:
    model:
      resources:
        limits:
          memory: 128Mi # here
"""


def require_one_edited_line(world, forge, path, comment="here", change=None):
    change = change or world.ask()
    assert change.card, change.note
    expected = forge.files()[path].replace(f"128Mi # {comment}".encode(), f"256Mi # {comment}".encode())
    assert expected != forge.files()[path]
    assert forge.files(format_proposal_branch_name(world.carry_out(change).digest))[path] == expected


def declare_in_root_application(world, forge, resource, namespace, text):
    """Commit a manifest to the folder of the Application `root`, and apply it."""
    forge.push({"root/object.yaml": text})
    world.deliver(SOURCE | {"path": "root"}, "root")
    document = yaml.safe_load(text)
    name, group = document["metadata"]["name"], document["apiVersion"].partition("/")[0]
    mark = {"argocd.argoproj.io/tracking-id": f"root:{group}/{document['kind']}:{namespace}/{name}"}
    resource_type = SimpleNamespace(group=group, kind=document["kind"], full_name=resource)
    world.board.discovery = SimpleNamespace(list_resource_types=lambda: [resource_type], problems=())
    return world.board.put(resource, namespace, name, **document | {"metadata": {"annotations": mark}})


def refer_to_owner(owner):
    identity = {key: owner["metadata"][key] for key in ("name", "uid")}
    return {
        "ownerReferences": [
            {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True, **identity}
        ]
    }


def test_values_that_an_application_holds_as_text_are_edited(world, forge):
    declare_in_root_application(world, forge, APPLICATIONS, "argocd", APPLICATION)
    require_one_edited_line(world, forge, "root/object.yaml")


def generate_applications(world, forge, value, *names):
    text = APPLICATION_SET.replace("VALUE", value)
    application_set = declare_in_root_application(world, forge, "applicationsets.argoproj.io", "argocd", text)
    for name in names:
        spec = yaml.safe_load(APPLICATION_SET.replace("VALUE", "128Mi"))["spec"]["template"]["spec"]
        world.board.put(
            APPLICATIONS,
            "argocd",
            name,
            kind="Application",
            spec=spec,
            metadata=refer_to_owner(application_set),
        )


@pytest.mark.parametrize(
    ("value", "names", "comment"),
    [("128Mi # here", ["shop"], "here"), ("{{ .memory }}", ["shop", "staging"], "element")],
)
def test_an_application_set_is_edited_in_its_template_or_in_the_applications_element(
    world, forge, value, names, comment
):
    generate_applications(world, forge, value, *names)
    require_one_edited_line(world, forge, "root/object.yaml", comment)


@pytest.mark.parametrize(
    ("value", "reason"),
    [
        ("128Mi", "the template of ApplicationSet argocd/shops is shared with its other Applications"),
        ("{{ .size }}", "from the parameter size, which is not set by one element of a list generator"),
        ("{{ .memory | lower }}", "ApplicationSet argocd/shops computes"),
    ],
)
def test_a_value_that_an_application_set_shares_or_computes_is_refused_for_that_reason(
    world, forge, value, reason
):
    generate_applications(world, forge, value, "shop", "staging")
    assert reason in world.ask().note


def deploy_release_with_config_map(world, config_map_name, **more_spec):
    owned_by(world, marked("helm", "web", "shop"))
    by_flux(world, "./releases")
    labels = marked("kustomize", "apps", "flux")
    spec = {"valuesFrom": [{"kind": "ConfigMap", "name": config_map_name}], **more_spec}
    world.board.put(
        "configmaps", "shop", config_map_name, kind="ConfigMap", metadata=labels, data={"values.yaml": VALUES}
    )
    return world.board.put(
        "helmreleases.helm.toolkit.fluxcd.io", "shop", "web", kind="HelmRelease", metadata=labels, spec=spec
    )


@pytest.mark.sandbox
@pytest.mark.parametrize("name", ["web-values", "web-values-7h2k8m9t4b"])
def test_a_generated_config_map_in_values_from_is_edited_in_its_file(world, forge, name):
    kustomization = {
        "resources": ["release.yaml"],
        "configMapGenerator": [{"name": "web-values", "files": ["values.yaml"]}],
        "generatorOptions": {"disableNameSuffixHash": name == "web-values"},
        "configurations": ["names.yaml"],
    }
    names = {
        "nameReference": [
            {
                "kind": "ConfigMap",
                "version": "v1",
                "fieldSpecs": [{"path": "spec/valuesFrom/name", "kind": "HelmRelease"}],
            }
        ]
    }
    files = {
        "kustomization": yaml.safe_dump(kustomization),
        "names": yaml.safe_dump(names),
        "release": RELEASE,
        "values": VALUES,
    }
    forge.push({f"releases/{stem}.yaml": text for stem, text in files.items()})
    deploy_release_with_config_map(world, name)
    require_one_edited_line(world, forge, "releases/values.yaml")


def test_a_config_map_that_two_releases_read_is_shared(world):
    release = deploy_release_with_config_map(world, "web-values")
    world.board.put(
        "helmreleases.helm.toolkit.fluxcd.io", "shop", "admin", kind="HelmRelease", spec=release["spec"]
    )
    assert "ConfigMap shop/web-values is shared with HelmRelease shop/admin" in world.ask().note


def test_a_secret_in_values_from_is_named_when_no_other_value_fits(world):
    deploy_release_with_config_map(world, "web-values", valuesFrom=[{"kind": "Secret", "name": "all-values"}])
    assert "its valuesFrom Secret all-values is not read" in world.ask().note


def test_the_dependency_whose_fullname_override_is_the_workload_is_edited(world, forge):
    chart = {"name": "shop", "dependencies": [{"name": "service-base"}, {"name": "redis"}]}
    values = "redis:\n  resources: {limits: {memory: 128Mi}}\nservice-base:\n  fullnameOverride: web\n  resources:\n    limits:\n      memory: 128Mi # here\n"
    forge.push({"charts/shop/Chart.yaml": yaml.safe_dump(chart), "charts/shop/values.yaml": values})
    world.deliver(SOURCE | {"path": "charts/shop"})
    require_one_edited_line(world, forge, "charts/shop/values.yaml")
    forge.push({"charts/shop/values.yaml": values.replace("Override: web", "Override: shop-front")})
    assert "service-base.resources.limits.memory do not name web" in world.ask().note


def test_the_custom_resource_that_owns_a_workload_is_edited_in_that_workloads_part(world, forge):
    service = declare_in_root_application(
        world, forge, "inferenceservices.serving.kserve.io", "shop", INFERENCE_SERVICE
    )
    # KServe copies the annotations of the InferenceService to its Deployments.
    metadata = refer_to_owner(service) | {"annotations": service["metadata"]["annotations"]}
    world.board.put(
        "deployments.apps",
        "shop",
        "churn-predictor",
        kind="Deployment",
        metadata=metadata,
        spec=yaml.safe_load(MANIFEST)["spec"],
    )
    target = {"cluster": "prod", "namespace": "shop", "kind": "Deployment", "name": "churn-predictor"}
    change = world.ask("set-resources", {**target, "container": "app", "limits": {"memory": "256Mi"}})
    require_one_edited_line(world, forge, "root/object.yaml", change=change)
    assert "the operator was not run" in change.card.warnings[0]


def put_application(board, name, destination, path):
    spec = {"source": SOURCE | {"path": path}, "destination": {"namespace": "shop", **destination}}
    status = {"resources": [{"kind": "Deployment", "namespace": "shop", "name": "web"}]}
    board.put(APPLICATIONS, "argocd", name, kind="Application", spec=deepcopy(spec), status=status)


def test_an_application_on_a_hub_leads_to_the_file_and_an_unknown_hub_is_named(world, forge):
    del world.board.objects[APPLICATIONS, "argocd", "shop"]
    assert "no Application shop that deploys it to prod was found" in world.ask().note

    hub, open_connection = Board("hub"), world.open_connection
    put_application(hub, "shop-staging", {"name": "staging"}, "apps/staging")
    put_application(hub, "shop", {"server": "https://prod.example"}, "apps/shop")

    def open_connection_with_hub(cluster):
        connection = open_connection(cluster)
        site = GitOpsSite(connection.context.cluster, open_hub=lambda: hub)
        return replace(connection, context=replace(connection.context, gitops_site=site))

    world.open_connection = open_connection_with_hub
    assert FILE in world.ask().card.diff[1]


def test_an_object_without_a_mark_is_not_traced_to_another_clusters_application(world, forge):
    forge.push({"apps/staging/web.yaml": MANIFEST})
    owned_by(world, {})
    del world.board.objects[APPLICATIONS, "argocd", "shop"]
    put_application(world.board, "a-staging", {"name": "staging"}, "apps/staging")
    assert "neither Argo CD nor Flux manages Deployment shop/web" in world.ask().note
    put_application(world.board, "production", {"server": "https://kubernetes.default.svc"}, "apps/shop")
    assert FILE in world.ask().card.diff[1]
