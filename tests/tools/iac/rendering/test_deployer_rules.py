"""Inputs that Helm, Helmfile, Argo CD and Flux read otherwise than a plain merge of YAML does."""

from __future__ import annotations

import json

import pytest

from interlock.core.redaction import Redactor
from interlock.tools.iac.drafts.preview import TreeComparison
from tests.support.deployments.charts import APPLICATION_FILE, REPOSITORY_URL, format_application
from tests.support.deployments.examples import (
    BASE,
    CHART,
    VALUES_FILE,
    build_application,
    build_chart_application,
    build_flux_kustomization,
    build_flux_release,
)
from tests.support.render_cache import open_render_cache
from tests.support.rendering import evaluate_files

IMAGE_KEY = "Deployment web spec.template.spec.containers[web].image"
REPLICAS_KEY = "Deployment web spec.replicas"
RENAMING_OVERLAY = BASE | {
    "apps/prod/kustomization.yaml": "resources: [../base]\nimages:\n  - {name: web, newName: mirror/web, newTag: v4}\n"
}
RELEASES = "releases:\n  - name: web\n    chart: ./charts/web\n"


def evaluate_values(files):
    return {key: value for key, (value, *_) in evaluate_files(files, "prod").items()}


@pytest.mark.parametrize(
    ("deployer_files", "image"),
    [
        (build_application("apps/prod", kustomize={"images": ["web:v7"]}), "web:v7"),
        (build_application("apps/prod", kustomize={"images": ["mirror/web:v7"]}), "mirror/web:v4"),
        (build_flux_kustomization("./apps/prod", images=[{"name": "web", "newTag": "v7"}]), "web:v7"),
        (
            build_flux_kustomization("./apps/prod", images=[{"name": "mirror/web", "newTag": "v7"}]),
            "mirror/web:v7",
        ),
    ],
)
def test_a_deployer_writes_its_image_into_the_overlays_own_kustomization(deployer_files, image):
    assert evaluate_values(RENAMING_OVERLAY | deployer_files)[IMAGE_KEY] == image


def test_an_edit_of_an_image_that_the_application_overrides_changes_nothing():
    files = RENAMING_OVERLAY | build_application("apps/prod", kustomize={"images": ["web:v7"]})
    before = {path: text.encode() for path, text in files.items()}
    after = {path: content.replace(b"v4", b"v8") for path, content in before.items()}
    units = TreeComparison.from_trees(before, after, Redactor().clean_text, open_render_cache()).units
    assert [unit.differences for unit in units] == [[]]


@pytest.mark.parametrize(
    ("tag", "image"),
    [("4821e37", "web:4.821e+40"), ("012345678901", "web:1.2345678901e+10"), ("Y", "web:true")],
)
def test_an_unquoted_tag_gets_the_type_that_helm_gives_it(tag, image):
    assert evaluate_values(build_chart_application(f"tag: {tag}\n"))[IMAGE_KEY] == image


def test_the_second_document_of_a_values_file_wins():
    settings = evaluate_files(build_chart_application("replicas: 3\n---\nreplicas: 8\n"), "prod")
    assert settings[REPLICAS_KEY][:2] == (8, f"{VALUES_FILE}:3")


def test_a_merge_key_overrides_the_key_above_it_in_helm():
    values_text = "small: &small\n  replicas: 2\nreplicas: 6\n<<: *small\n"
    assert evaluate_files(build_chart_application(values_text), "prod")["values replicas"][:2] == (
        2,
        f"{VALUES_FILE}:2",
    )


@pytest.mark.parametrize(
    "files",
    [
        build_chart_application("", parameters=[{"name": "tag", "value": "20270105"}]),
        CHART
        | {
            "helmfile.yaml": f"environments:\n  prod: {{}}\n---\n{RELEASES}    set: [{{name: tag, value: 20270105}}]\n"
        },
    ],
)
def test_a_long_number_in_a_parameter_keeps_its_digits(files):
    assert evaluate_values(files)[IMAGE_KEY] == "web:20270105"


def test_a_nested_helmfile_gets_the_values_of_its_parent():
    files = CHART | {
        "helmfile.yaml": "environments:\n  prod: {}\n---\nhelmfiles:\n  - path: web.yaml.gotmpl\n    values: [{count: 9}]\n",
        "web.yaml.gotmpl": "environments:\n  prod:\n    values: [{count: 2}]\n---\n"
        + RELEASES
        + "    values:\n      - replicas: {{ .Values.count }}\n",
    }
    assert evaluate_values(files)[REPLICAS_KEY] == 9


@pytest.mark.parametrize(
    ("environment", "value"),
    [
        ("{values: [first.yaml, second.yaml]}", 6),
        ("{values: [first.yaml, second.yaml], mergeStrategy: fallback}", 4),
        ("{values: [first.yaml, doubled.yaml.gotmpl]}", 2),  # it does not see the file before it
        ("{values: [{size: NO}]}", "NO"),
    ],
)
def test_state_values_are_merged_as_helmfile_merges_them(environment, value):
    files = CHART | {
        "helmfile.yaml": f"environments:\n  prod: {environment}\n---\n{RELEASES}",
        "first.yaml": "size: 4\n",
        "second.yaml": "size: 6\n",
        "doubled.yaml.gotmpl": 'size: {{ .Values | get "size" 1 | mul 2 }}\n',
    }
    assert evaluate_values(files)["state values size"] == value


def test_a_whole_float_in_inline_state_values_stays_a_float():
    environments = "environments:\n  prod:\n    values: [{account: 012345678901}]\n---\n"
    files = CHART | {
        "helmfile.yaml": f"{environments}{RELEASES}    values: [web.yaml.gotmpl]\n",
        "web.yaml.gotmpl": "tag: {{ .Values.account | quote }}\n",
    }
    assert evaluate_values(files)[IMAGE_KEY] == "web:1.2345678901e+10"


def test_a_pinned_revision_of_the_values_source_is_not_read_from_todays_files(open_values):
    sources = [
        {
            "repoURL": "https://charts.example.com",
            "chart": "web",
            "helm": {"valueFiles": [f"$values/{VALUES_FILE}"]},
        },
        {"repoURL": REPOSITORY_URL, "targetRevision": "release-7", "ref": "values"},
    ]
    files = {
        APPLICATION_FILE: format_application(f"sources: {json.dumps(sources)}\n"),
        VALUES_FILE: "replicas: 9\n",
    }
    evidence = open_values(files)(setting="replicas")
    assert ": 9" not in evidence.text and any("not evaluated" in limit for limit in evidence.limits)


def test_the_star_of_a_git_file_generator_crosses_folders():
    helm_options = {"parameters": [{"name": "replicas", "value": "{{count}}"}]}
    specification = {
        "generators": [{"git": {"repoURL": REPOSITORY_URL, "files": [{"path": "sites/*/site.yaml"}]}}],
        "template": {
            "metadata": {"name": "web-{{stage}}"},
            "spec": {"source": {"repoURL": REPOSITORY_URL, "path": "charts/web", "helm": helm_options}},
        },
    }
    header = "apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nmetadata: {name: web}\n"
    files = CHART | {
        "argocd/web.yaml": f"{header}spec: {json.dumps(specification)}\n",
        "sites/dev/site.yaml": "stage: dev\ncount: 2\n",
        "sites/europe/west/site.yaml": "stage: prod\ncount: 7\n",
    }
    assert evaluate_files(files, "production")[REPLICAS_KEY][0] == 7


def test_a_word_that_only_the_chart_has_finds_its_helm_release(open_values):
    evidence = open_values(build_flux_release("{tag: v25}"))(setting="image")
    assert 'prod: "web:v25"' in evidence.text
    assert "web:v1" not in evidence.text
    assert not any("no declaration that deploys" in limit for limit in evidence.limits)


def test_a_key_at_the_start_of_a_line_of_inline_values_is_found(open_values):
    files = build_chart_application("", values="tag: v2\nworkers: 12\n")
    assert "prod: 12" in open_values(files)(setting="workers").text


def test_a_key_that_yaml_turns_into_a_boolean_is_found_by_its_rendered_name(open_values):
    files = {
        "prod/flags.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: flags}\ndata: {on: push}\n"
    }
    assert '"push"' in open_values(files)(setting="data.true").text
