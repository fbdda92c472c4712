"""A change of a chart or revision that the preview does not render is a gap."""

import pytest

from interlock.core.redaction import Redactor
from interlock.tools.iac.drafts.preview import TreeComparison
from tests.support.draft_previews import CHART, CONFIG_MAP, preview_replacement
from tests.support.render_cache import open_render_cache
from tests.support.rendering import programs  # noqa: F401

pytestmark = pytest.mark.system


def build_manifest(group, kind, spec):
    return f"apiVersion: {group}/v1\nkind: {kind}\nmetadata: {{name: till, namespace: shop}}\nspec: {spec}\n"


def build_application(source):
    spec = {"project": "team-a", "source": {"repoURL": "https://code.invalid", **source}}
    return {"argo/prod/till.yaml": build_manifest("argoproj.io", "Application", spec)}


def build_overlay(manifest):
    return {"apps/prod/kustomization.yaml": "resources: [till.yaml]\n", "apps/prod/till.yaml": manifest}


OCI_SOURCE = build_manifest(
    "source.toolkit.fluxcd.io", "OCIRepository", {"interval": "5m", "ref": {"tag": "1.4.0"}}
)
SET_SPEC = {
    "generators": [{"list": {"elements": [{"version": "1.4.0"}]}}],
    "template": {
        "metadata": {"name": "till"},
        "spec": {"source": {"chart": "till", "targetRevision": "{{version}}"}},
    },
}
FILES_BY_CASE = {
    "Flux source": build_overlay(OCI_SOURCE),
    "Flux source in a chart": {
        "till/Chart.yaml": CHART,
        "till/values.yaml": "a: 1\n",
        "till/templates/source.yaml": OCI_SOURCE,
    },
    "K3s chart": build_overlay(build_manifest("helm.cattle.io", "HelmChart", {"version": "1.4.0"})),
    "Argo CD chart": build_application({"chart": "till", "targetRevision": "1.4.0"}),
    "Argo CD revision": build_application({"path": "apps/prod", "targetRevision": "1.4.0"})
    | build_overlay(CONFIG_MAP % "1"),
    "ApplicationSet": {"argo/prod/till.yaml": build_manifest("argoproj.io", "ApplicationSet", SET_SPEC)},
    "Helmfile": {"helmfile.yaml": "releases: [{name: till, chart: remote/till, version: 1.4.0}]\n"},
    "old copy of a dependency": {
        "till/Chart.yaml": CHART
        + "dependencies: [{name: db, version: 1.4.0, repository: 'https://charts.invalid'}]\n",
        "till/values.yaml": "a: 1\n",
        "till/charts/db/Chart.yaml": CHART.replace("till", "db"),
        "till/templates/map.yaml": CONFIG_MAP % "1.4.0",
    },
}


@pytest.mark.parametrize("case", FILES_BY_CASE)
def test_a_version_that_was_not_rendered_is_a_gap(case):
    preview = preview_replacement(FILES_BY_CASE[case], "1.4.0", "9.0.0")
    assert preview.effects
    assert not preview.is_complete


@pytest.mark.parametrize(
    ("case", "old", "new"), [("Flux source", "5m", "9m"), ("Argo CD chart", "team-a", "team-b")]
)
def test_an_edit_that_keeps_the_source_is_no_gap(case, old, new):
    assert preview_replacement(FILES_BY_CASE[case], old, new).gaps == ()


def test_no_effect_is_said_only_of_a_chart_that_was_rendered():
    files = {
        "till/Chart.yaml": CHART,
        "till/values.yaml": "db: {size: 5}\n",
        "till/templates/map.yaml": CONFIG_MAP % "1",
    }
    assert {warning.kind for warning in preview_replacement(files, "5", "6").warnings} == {"no-effect"}
    files["till/Chart.yaml"] = FILES_BY_CASE["old copy of a dependency"]["till/Chart.yaml"]
    assert preview_replacement(files, "5", "6").warnings == ()


def build_values_holder(kind="ConfigMap", field="data"):
    text = "# sized in March\\nsize: 1.4.0\\n"
    metadata = "{name: options, namespace: shop, labels: {team: team-a}}"
    return f'apiVersion: v1\nkind: {kind}\nmetadata: {metadata}\n{field}: {{values.yaml: "{text}"}}\n'


def build_release(*kinds, source_kind="HelmRepository", **fields):
    chart = {"spec": {"chart": "charts/till", "sourceRef": {"kind": source_kind, "name": "origin"}}}
    references = [{"kind": kind, "name": "options"} for kind in kinds]
    spec = {"interval": "5m", "chart": chart, "valuesFrom": references, **fields}
    return build_manifest("helm.toolkit.fluxcd.io", "HelmRelease", spec)


def build_folder(folder, *manifests, fields=""):
    return {
        f"{folder}/kustomization.yaml": f"resources: [all.yaml]\n{fields}",
        f"{folder}/all.yaml": "---\n".join(manifests),
    }


def build_flux_kustomization(*kinds, path="./apps/prod", **fields):
    post_build = {"substituteFrom": [{"kind": kind, "name": "options"} for kind in kinds]}
    source = {"kind": "GitRepository", "name": "origin"}
    spec = {"interval": "5m", "path": path, "sourceRef": source, "postBuild": post_build, **fields}
    return build_manifest("kustomize.toolkit.fluxcd.io", "Kustomization", spec)


def build_chart(folder="till", size="1.4.0"):
    return {
        f"{folder}/Chart.yaml": CHART,
        f"{folder}/values.yaml": "size: 1\n",
        f"{folder}/templates/map.yaml": CONFIG_MAP % size,
    }


def build_generator(kind, options="{}"):
    generator = f"{{name: options, namespace: shop, files: [values.yaml], options: {options}}}"
    return {"apps/prod/values.yaml": "# sized in March\nsize: 1.4.0\n"}, f"{kind}Generator: [{generator}]\n"


# A rendered change stands beside most cases, because a file without any difference is a gap anyway.
RENDERED_CHANGE = CONFIG_MAP % "1.4.0"
DEPENDENCIES = "dependencies: [{name: db, version: 1.4.0, repository: 'https://charts.invalid'}]\n"
OLD_COPY = {"till/charts/db/Chart.yaml": CHART.replace("till", "db")}
VARIABLES = build_values_holder().replace("values.yaml", "SIZE").replace("# sized in March\\nsize: ", "")
SUBSTITUTED_FOLDER = build_folder("apps/prod", CONFIG_MAP % "v${SIZE}")
LOCAL_CHART = build_chart("charts/till", "{{ .Values.size }}")
SECRET_VALUES, SECRET_GENERATOR = build_generator("secret", "{disableNameSuffixHash: true}")
HELMFILE = (
    "releases:\n- {name: web, chart: ./till, values: [{size: 1.4.0}]}\n- {name: db, chart: remote/db, %s}\n"
)
HELMFILE_CHART = build_chart(size="{{ .Values.size }}")
UNRENDERED_FILES_BY_CASE = {
    "valuesFrom": build_folder("apps/prod", build_release("ConfigMap"), build_values_holder()),
    "valuesFrom in another overlay": build_folder("apps/prod", build_release("ConfigMap"))
    | build_folder("settings/prod", build_values_holder()),
    "valuesFrom a generated Secret": SECRET_VALUES
    | build_folder("apps/prod", build_release("Secret"), RENDERED_CHANGE, fields=SECRET_GENERATOR),
    "valuesFrom beside an unknown Secret": LOCAL_CHART
    | build_folder(
        "apps/prod", build_release("ConfigMap", "Secret", source_kind="GitRepository"), build_values_holder()
    ),
    "inline values": build_folder("apps/prod", build_release(values={"size": "1.4.0"})),
    "substituteFrom in another overlay": SUBSTITUTED_FOLDER
    | build_folder("clusters/prod", build_flux_kustomization("ConfigMap"))
    | build_folder("settings/prod", VARIABLES),
    "substituteFrom beside an unknown Secret": SUBSTITUTED_FOLDER
    | build_folder("clusters/prod", build_flux_kustomization("ConfigMap", "Secret"), VARIABLES),
    "substituteFrom another Secret": SUBSTITUTED_FOLDER
    | build_folder("clusters/prod", build_flux_kustomization("Secret").replace("options", "v1.4.0")),
    "Flux Kustomization of another repository": build_folder(
        "clusters/prod", build_flux_kustomization(images=[{"name": "till", "newTag": "1.4.0"}])
    ),
    "Flux field that is not evaluated": SUBSTITUTED_FOLDER
    | build_folder("clusters/prod", build_flux_kustomization(commonMetadata={"labels": {"v": "1.4.0"}})),
    "Argo CD overlay of another repository": build_application(
        {"path": "elsewhere", "kustomize": {"images": ["till:1.4.0"]}}
    ),
    "Argo CD plugin": build_application({"path": "apps/prod", "plugin": {"name": "sops"}})
    | build_overlay(RENDERED_CHANGE),
    "Argo CD $values": {"values/till.yaml": "size: 1.4.0\n"}
    | build_application({"chart": "till", "helm": {"valueFiles": ["$values/values/till.yaml"]}}),
    "Argo CD $values beside a file of the chart": HELMFILE_CHART
    | {"till/values-prod.yaml": "size: 1.4.0\n"}
    | build_application({"chart": "db", "helm": {"valueFiles": ["a.yaml", "$values/till/values-prod.yaml"]}}),
    **{
        name: build_chart() | OLD_COPY | {f"till/{name}": DEPENDENCIES}
        for name in ("requirements.yaml", "requirements.lock", "Chart.lock")
    },
    "packed subchart": build_chart() | {"till/charts/db.tgz": "\x1f\x00 1.4.0"},
    "schema of the values": build_chart() | {"till/values.schema.json": '{"const": "1.4.0"}'},
    "remote base": build_folder("apps/prod", RENDERED_CHANGE, fields="bases: ['https://a.invalid?ref=1.4.0']"),
    "helmCharts": build_folder(
        "apps/prod", RENDERED_CHANGE, fields="helmCharts: [{name: db, version: 1.4.0, repo: 'https://a.invalid'}]"
    ),
    "Helmfile values": HELMFILE_CHART | {"helmfile.yaml": HELMFILE % "values: [{size: 1.4.0}]"},
    "Helmfile patches": HELMFILE_CHART | {"helmfile.yaml": HELMFILE % "jsonPatches: [{value: 1.4.0}]"},
    "Helmfile dependencies": HELMFILE_CHART | {"helmfile.yaml": HELMFILE % "dependencies: [{version: 1.4.0}]"},
    "Helmfile repository": HELMFILE_CHART
    | {"helmfile.yaml": HELMFILE % "" + "repositories: [{name: remote, url: 'https://a.invalid/1.4.0'}]\n"},
    "Terraform module version": {"prod/main.tf": 'module "db" {\n  source = "a/b/c"\n  version = "1.4.0"\n}\n'},
    "Terraform module revision": {"prod/main.tf": 'module "db" {\n  source = "git::https://a.invalid/b?ref=1.4.0"\n}\n'},
    "Terragrunt source": {"prod/terragrunt.hcl": 'terraform {\n  source = "git::https://a.invalid/b?ref=1.4.0"\n}\n'},
}  # fmt: skip


@pytest.mark.parametrize("case", UNRENDERED_FILES_BY_CASE)
def test_a_changed_input_of_what_was_not_rendered_is_a_gap(case):
    preview = preview_replacement(UNRENDERED_FILES_BY_CASE[case], "1.4.0", "9.0.0")
    assert preview.gaps
    assert preview.is_valid


def test_a_first_version_of_a_helmfile_release_is_a_gap():
    assert preview_replacement(
        {"helmfile.yaml": HELMFILE % "wait: true"} | HELMFILE_CHART, "wait: true", "version: 2.0.0"
    ).gaps


RENDERED_FILES_BY_CASE = {
    "chart of a release with post-renderers": build_chart("charts/till")
    | build_folder("apps/prod", build_release(source_kind="GitRepository", postRenderers=[{"kustomize": {}}])),
    "valuesFrom of a local chart": LOCAL_CHART
    | build_folder("apps/prod", build_release("ConfigMap", source_kind="GitRepository"), build_values_holder()),
    "inline values of a local chart": LOCAL_CHART
    | build_folder("apps/prod", build_release(source_kind="GitRepository", values={"size": "1.4.0"})),
    "ConfigMap that no release reads": build_folder("apps/prod", build_release("ConfigMap"), RENDERED_CHANGE),
    "namesake in another namespace": build_folder(
        "apps/prod", build_release("ConfigMap"), build_values_holder().replace("shop", "bank")
    ),
    "namesake in another environment": build_folder("apps/prod", build_release("ConfigMap"))
    | build_folder("apps/staging", build_values_holder()),
    "substituteFrom": SUBSTITUTED_FOLDER
    | build_folder("clusters/prod", build_flux_kustomization("ConfigMap"), VARIABLES),
    "Argo CD image": build_application({"path": "apps/prod", "kustomize": {"images": ["till:1.4.0"]}})
    | build_overlay(CONFIG_MAP % "1"),
    "dependency with its copy": build_chart()
    | {"till/Chart.lock": DEPENDENCIES, "till/charts/db/Chart.yaml": "apiVersion: v2\nname: db\nversion: 1.4.0\n"},
}  # fmt: skip


@pytest.mark.matrix
@pytest.mark.parametrize("case", RENDERED_FILES_BY_CASE)
def test_a_change_that_was_rendered_is_no_gap(case):
    preview = preview_replacement(RENDERED_FILES_BY_CASE[case], "1.4.0", "9.0.0")
    assert preview.effects
    assert preview.gaps == ()


@pytest.mark.parametrize(("old", "new"), [("March", "April"), ("team-a", "team-b"), ("5m", "9m")])
def test_an_edit_that_keeps_the_values_of_a_remote_chart_is_no_gap(old, new):
    assert preview_replacement(UNRENDERED_FILES_BY_CASE["valuesFrom"], old, new).gaps == ()


@pytest.mark.matrix
@pytest.mark.parametrize(
    ("files", "folder"),
    [
        (UNRENDERED_FILES_BY_CASE["Argo CD plugin"], "apps/prod"),
        (RENDERED_FILES_BY_CASE["chart of a release with post-renderers"], "charts/till"),
        (UNRENDERED_FILES_BY_CASE["Helmfile patches"], "till"),
        (build_chart() | {"till/Chart.yaml": CHART + DEPENDENCIES}, "till"),
    ],
)
def test_an_edit_of_a_readme_is_no_gap(files, folder):
    assert preview_replacement(files | {f"{folder}/README.md": "March"}, "March", "April").gaps == ()


@pytest.mark.matrix
@pytest.mark.parametrize(
    "case", ["valuesFrom", "inline values", "remote base", "Argo CD $values", "Chart.lock"]
)
def test_an_edit_of_a_comment_leaves_no_gap_in_a_unit(case):
    files = {path: text.encode() for path, text in UNRENDERED_FILES_BY_CASE[case].items()}
    edited_files = {path: b"# in June\n" + content for path, content in files.items()}
    units = TreeComparison.from_trees(files, edited_files, Redactor().clean_text, open_render_cache()).units
    assert {unit.gap for unit in units} == {""}
