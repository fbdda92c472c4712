"""Environments and units are read from the repository's layout, or from the settings that declare it."""

import pytest
from pydantic import ValidationError

from interlock.core.redaction import Redactor
from interlock.tools.iac.drafts.preview import TreeComparison
from interlock.tools.iac.rendering.basis.environments import select_mentioned_environments, split_environment
from interlock.tools.iac.rendering.basis.setup import EvaluationSetup, use_setup
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.iac.rendering.settings import RenderingSettings
from tests.support.draft_previews import CHART, CONFIG_MAP
from tests.support.render_cache import open_render_cache
from tests.support.rendering import programs  # noqa: F401

ROOT = 'variable "size" {}\nresource "aws_sqs_queue" "orders" {\n  delay_seconds = var.size\n}\n'
TILL_CHART = {
    "charts/till/Chart.yaml": CHART,
    "charts/till/templates/map.yaml": CONFIG_MAP % "{{ .Values.size }}",
}
LOCK = 'provider "registry.terraform.io/hashicorp/aws" {\n  version = "%s"\n}\n'
APPLICATION_SET = """apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: shop}
spec:
  generators: [%s]
  template:
    metadata: {name: shop}
    spec: {source: %s}
"""


def encode_files(files):
    return {path: text.encode() for path, text in files.items()}


def build_setup(settings):
    return EvaluationSetup(settings=RenderingSettings.model_validate(settings))


def list_targets(files, **settings):
    return Evaluator(encode_files(files), setup=build_setup(settings)).list_targets()


def preview_change(files, changes, environments=None, *, is_review=True):
    comparison = TreeComparison.from_trees(
        encode_files(files), encode_files(files | changes), Redactor().clean_text, open_render_cache()
    )
    return comparison.build_preview(environments, accepts_inert_edits=is_review)


def list_difference_lines(preview):
    return [difference.format_line() for effect in preview.effects for difference in effect.differences]


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("accounts/till-prod/network", ("till-prod", "accounts/*/network")),
        ("accounts/till-test", ("till-test", "accounts/*")),
        ("sites/gke-staging-01", ("gke-staging-01", "sites/*")),
        ("envs/billing/weu-prod", ("weu-prod", "envs/billing/*")),
        ("prod-eu/till", ("prod-eu", "*/till")),
        ("apps/load-test", ("default", "apps/load-test")),
        ("apps/product", ("default", "apps/product")),
    ],
)
def test_a_folder_names_its_environment(path, expected):
    assert split_environment(path) == expected


def test_declared_environments_win_over_the_conventions():
    environments = {"prod": ["dev/live"], "{stage}-{region}": ["sites/{region}/{stage}"], "qa": ["a", "b"]}
    with use_setup(build_setup({"environments": environments})):
        assert split_environment("dev/live/till") == ("prod", "dev/*/till")
        assert split_environment("sites/eu/blue/till") == ("blue-eu", "sites/*/*/till")
        assert split_environment("b/till") == ("qa", "b/till")


def test_a_placeholder_that_the_pattern_lacks_is_refused():
    with pytest.raises(ValidationError, match=r"uses \{name\}"):
        build_setup({"releases": [{"match": "deploy/{environment}.yaml", "chart": "charts/{name}"}]})


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("raise it in prod", ["weu-prod", "neu-prod"]),
        ("in prod weu", ["weu-prod"]),
        ("in us-prod or non-prod", []),
    ],
)
def test_a_lone_word_names_every_environment_of_its_kind(text, expected):
    assert select_mentioned_environments(text, ["weu-prod", "neu-prod", "weu-dev"]) == expected


def test_only_common_folders_add_environments_to_a_root_that_has_its_own():
    paths = ("stacks/till/env/prod/terraform.tfvars", "stacks/scripts/qa/terraform.tfvars")
    files = {"stacks/till/main.tf": ROOT} | dict.fromkeys((*paths, "stacks/vars/dev.tfvars"), "size = 1\n")
    assert {target.environment for target in list_targets(files)} == {"prod", "dev"}


def test_a_variable_file_of_one_cloud_is_no_input_of_another():
    code = ROOT + 'locals {\n  text = file(var.size)\n  folder = "${path.module}/../"\n}\n'
    files = {"gcp/main.tf": code, "aws/projects/one.tfvars": "size = 1\n"}
    (target,) = list_targets(files)
    assert not target.select_inputs(encode_files(files), frozenset({"aws/projects/one.tfvars"}))


def test_a_file_of_another_environment_does_not_claim_a_chart():
    files = {"prod/till/Chart.yaml": CHART, "staging/till.yaml": "size: 1\n"}
    assert [target.environment for target in list_targets(files)] == ["prod"]


def test_a_file_that_a_template_opens_is_no_environment():
    files = {
        "till/Chart.yaml": CHART,
        "till/templates/a.yaml": '{{ .Files.Glob "rules/**" }}{{ .Files.Get "db-values.yaml" }}',
    }
    files |= dict.fromkeys(
        ("till/rules/prod/a.yaml", "till/db-values.yaml", "till/values-qa.yaml"), "size: 1\n"
    )
    assert [target.environment for target in list_targets(files)] == ["qa"]


def test_declared_releases_replace_the_guessed_ones():
    files = TILL_CHART | dict.fromkeys(
        ("charts/till/values-qa.yaml", "d/blue/till.yaml", "d/blue.yaml", "d/red/till.yaml"), ""
    )
    values = ["d/{environment}.yaml?", "d/{environment}/{name}.yaml"]
    release = {"match": "d/{environment}/{name}.yaml", "chart": "charts/{name}", "values": values}
    assert [
        (target.unit, target.environment, target.inputs) for target in list_targets(files, releases=[release])
    ] == [
        ("charts/till", "blue", ("d/blue.yaml", "d/blue/till.yaml")),
        ("charts/till", "red", ("d/red/till.yaml",)),
    ]


def test_a_declared_remote_chart_takes_its_version_from_a_file():
    files = {"prod/till.yaml": "size: 1\n", "versions.yaml": "charts: {till: 1.4.0}\n"}
    release = {
        "match": "*/till.yaml",
        "chart": "oci://registry.invalid/till",
        "version": "versions.yaml#charts.till",
    }
    (target,) = list_targets(files, releases=[release])
    assert (target.environment, target.chart.request.version, target.paths) == ("prod", "1.4.0", set(files))


def test_declared_roots_replace_the_guessed_ones():
    files = {"till/main.tf": ROOT} | dict.fromkeys(
        ("till/qa.tfvars", "all.tfvars", "s/blue/x.tfvars"), "size = 1\n"
    )
    root = {
        "match": "s/{environment}",
        "folder": "till",
        "variables": ["all.tfvars", "s/{environment}/x.tfvars"],
    }
    (target,) = list_targets(files, roots=[root])
    assert (target.environment, target.variable_files) == ("blue", ("all.tfvars", "s/blue/x.tfvars"))


@pytest.mark.parametrize("path", [".github/workflows/ci.yaml", "docs/a.svg", "a/.terraform.lock.hcl"])
def test_a_file_that_deploys_nothing_is_a_gap_only_in_a_draft(path):
    assert not preview_change({path: "# a\n"}, {path: "# b\n"}).gaps
    assert preview_change({path: "# a\n"}, {path: "# b\n"}, is_review=False).gaps


def test_a_review_tells_a_new_provider_version():
    preview = preview_change(
        {"prod/.terraform.lock.hcl": LOCK % "5.1.0"}, {"prod/.terraform.lock.hcl": LOCK % "6.0.0"}
    )
    assert list_difference_lines(preview) == ["provider hashicorp/aws version: 5.1.0 → 6.0.0"]


def test_the_gap_of_an_unread_values_file_names_the_setting():
    assert (
        "rendering.releases" in preview_change({"a/b.yaml": "size: 1\n"}, {"a/b.yaml": "size: 2\n"}).gaps[0]
    )


@pytest.mark.system
def test_the_gap_of_an_unread_values_file_names_the_parent_that_failed():
    source = "{path: 'charts/{{app}}', helm: {valueFiles: ['/sites/{{name}}.yaml']}}"
    files = {"argo/set.yaml": APPLICATION_SET % ("clusters: {}", source), "sites/a.yaml": "size: 1\n"}
    assert "rendering.clusters" in preview_change(files, {"sites/a.yaml": "size: 2\n"}).gaps[0]


@pytest.mark.system
def test_applications_with_one_name_are_paired_by_their_folders():
    application_set = APPLICATION_SET % ("git: {directories: [{path: teams/*}]}", "{path: '{{path}}'}")
    files = {"argo/set.yaml": application_set, "teams/till/map.yaml": CONFIG_MAP % 1}
    preview = preview_change(files, {"teams/basket/map.yaml": CONFIG_MAP.replace("till", "basket") % 1})
    assert {entry.subject for effect in preview.effects for entry in effect.differences} == {
        "ConfigMap basket"
    }


@pytest.mark.system
@pytest.mark.parametrize("broken_text", ["plugin: {}", "git: {directories: ["])
def test_the_applications_of_a_set_that_fails_are_not_called_removed(broken_text):
    generator = "git: {directories: [{path: teams/*}]}"
    application_set = APPLICATION_SET % (generator, "{path: '{{path}}'}")
    files = {"argo/set.yaml": application_set, "teams/till/map.yaml": CONFIG_MAP % 1}
    preview = preview_change(files, {"argo/set.yaml": application_set.replace(generator, broken_text)})
    assert preview.gaps or preview.warnings
    assert not [line for line in list_difference_lines(preview) if "ConfigMap" in line]


@pytest.mark.system
@pytest.mark.parametrize(
    ("generator", "helm"),
    [
        ("git: {files: [{path: sites/*.yaml}]}", "{parameters: [{name: size, value: '{{size}}'}]}"),
        ("clusters: {}", "{valueFiles: [/sites/a.yaml]}"),
    ],
)
def test_a_generators_file_and_an_unknown_cluster_are_gaps_only_in_a_draft(generator, helm):
    application_set = APPLICATION_SET % (generator, f"{{path: charts/till, helm: {helm}}}")
    files = TILL_CHART | {"argo/set.yaml": application_set, "sites/a.yaml": "size: 1\n"}
    review = preview_change(files, {"sites/a.yaml": "size: 2\n"})
    assert (len(list_difference_lines(review)), review.gaps) == (1, ())
    assert preview_change(files, {"sites/a.yaml": "size: 2\n"}, is_review=False).gaps


@pytest.mark.system
def test_equal_warnings_about_environments_become_one():
    paths = [f"sites/{name}/map.yaml" for name in ("weu-prod", "weu-dev", "neu-dev")]
    preview = preview_change(
        dict.fromkeys(paths, CONFIG_MAP % 1), dict.fromkeys(paths, CONFIG_MAP % 2), ["prod"]
    )
    assert preview.warning_texts == ["this changes neu-dev and weu-dev, which the request does not name"]
    assert [warning.environment for warning in preview.warnings] == ["neu-dev", "weu-dev"]
    unnamed_preview = preview_change({paths[1]: CONFIG_MAP % 1}, {paths[1]: CONFIG_MAP % 2}, [])
    assert unnamed_preview.warning_texts == ["this changes weu-dev, and the draft names no environment"]


@pytest.mark.system
def test_a_variable_of_a_provider_is_no_misspelling():
    code = ROOT + 'variable "region" {\n  default = "a"\n}\nprovider "aws" {\n  region = var.region\n}\n'
    preview = preview_change(
        {"main.tf": code, "prod.tfvars": "size = 1\n"}, {"prod.tfvars": 'size = 1\nregion = "b"\n'}
    )
    assert not preview.warnings
    assert "provider" in preview.gaps[0]


@pytest.mark.system
def test_a_computed_name_does_not_lead_to_the_variables_of_another_environment():
    unit = 'terraform {\n  source = "../../till"\n}\n'
    unit += 'inputs = jsondecode(read_tfvars_file("../${get_env("ENVIRONMENT")}.tfvars"))\n'
    files = {"till/main.tf": ROOT, "env/qa/terragrunt.hcl": unit, "env/prod/terragrunt.hcl": unit}
    files |= dict.fromkeys(("env/qa.tfvars", "env/prod.tfvars"), "size = 1\n")
    after = files | {"env/qa.tfvars": "size = 2\n"}
    comparison = TreeComparison.from_trees(encode_files(files), encode_files(after), Redactor().clean_text)
    assert [unit.pair.target.environment for unit in comparison.units] == ["qa"]


def test_a_version_file_beside_the_workflows_stays_a_gap():
    path = ".github/workflows/version.txt"
    assert preview_change({path: "1\n"}, {path: "2\n"}).gaps


@pytest.mark.system
def test_a_tag_that_go_ignores_does_not_fail_a_chart():
    files = TILL_CHART | {"charts/till/values.yaml": "size: 1\noperator: !=\n"}
    assert not preview_change(files, {"charts/till/values.yaml": "size: 2\noperator: !=\n"}).gaps
