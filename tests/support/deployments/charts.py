"""Generates a chart, and the Argo CD, Flux and Helmfile files that deploy it."""

from __future__ import annotations

import json

from tests.support.deployments.layers import (
    ODD_SCALARS,
    Chooser,
    format_section,
    generate_entries,
    generate_values,
    generate_values_file,
    indent_text,
    quote_numeric_keys,
)

CHART_FOLDER = "charts/web"
APPLICATION_FILE = "argocd/prod/web.yaml"
RELEASE_FOLDER = "releases/prod"
NAMESPACE = "shop"
REPOSITORY_URL = "https://git.example.com/shop/infra.git"
_DEPLOYMENT_TEMPLATE = """\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
        - name: web
          image: "registry.example.com/web:{{ .Values.image.tag }}"
          args:
            {{- range .Values.args }}
            - {{ toString . | quote }}
            {{- end }}
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
"""
_CONFIG_MAP_TEMPLATE = """\
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-{{ .Chart.Name }}-options
  namespace: {{ .Release.Namespace }}
data:
  region: {{ toString .Values.global.region | quote }}
  {{- range $key, $value := .Values.options }}
  {{ $key | quote }}: {{ toString $value | quote }}
  {{- end }}
"""
_SCHEMA = {"type": "object", "properties": {"replicas": {"type": "integer", "maximum": 7}}}
_PARAMETER_TEXTS = (
    "20261214",
    "007",
    "true",
    "null",
    "1.10",
    "4821e37",
    "NO",
    "",
    "plain text",
    "-3",
    "a=b",
    "0",
)
_PARAMETER_VALUES = {
    "replicas": tuple("123456789"),
    "image.tag": ("20261214", "1.10", "4821e37", "007", "v3"),
    "options.alpha": _PARAMETER_TEXTS,
    "options.beta": ("a,b", "one,two=2", r"a\,b"),
    r"options.example\.com/team": _PARAMETER_TEXTS,
    "cache.options.gamma": _PARAMETER_TEXTS,
    "global.region": ("west", "12", "false"),
    "args": ("{a,b}", "{1,true,007}"),
    "hosts[1].name": _PARAMETER_TEXTS,
}


def generate_chart(chooser: Chooser) -> dict[str, str]:
    """Return a chart, which sometimes has a subchart or a schema."""
    files = {
        "Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n",
        "values.yaml": generate_values(chooser, share=1),
        "templates/deployment.yaml": _DEPLOYMENT_TEMPLATE,
        "templates/options.yaml": _CONFIG_MAP_TEMPLATE,
    }
    if chooser.draw_chance(0.5):
        files["Chart.yaml"] += "dependencies:\n  - {name: cache, version: 1.0.0}\n"
        files["charts/cache/Chart.yaml"] = "apiVersion: v2\nname: cache\nversion: 1.0.0\n"
        options = format_section("options", generate_entries(chooser))
        files["charts/cache/values.yaml"] = f"global:\n  region: north\n{options}"
        files["charts/cache/templates/options.yaml"] = _CONFIG_MAP_TEMPLATE
    if chooser.draw_chance(0.3):
        files["values.schema.json"] = json.dumps(_SCHEMA)
    return {f"{CHART_FOLDER}/{path}": text for path, text in files.items()}


def format_application(sources: str) -> str:
    return (
        "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata:\n  name: web\n  namespace: argocd\n"
        "spec:\n  project: default\n  destination:\n    server: https://kubernetes.default.svc\n"
        f"    namespace: {NAMESPACE}\n{indent_text(sources, 2)}"
    )


def generate_local_application(chooser: Chooser) -> dict[str, str]:
    files = generate_chart(chooser)
    file_names = chooser.choose_subset(["overrides.yaml", "../../values/prod/web.yaml"], 2)
    for name in file_names:
        path = name.removeprefix("../../") if "/" in name else f"{CHART_FOLDER}/{name}"
        files[path] = generate_values_file(chooser)
    helm_options = format_section("helm", _generate_helm_options(chooser, file_names))
    source = f"repoURL: {REPOSITORY_URL}\ntargetRevision: HEAD\npath: {CHART_FOLDER}\n{helm_options}"
    files[APPLICATION_FILE] = format_application(format_section("source", source))
    return files


def generate_remote_application(chooser: Chooser) -> dict[str, str]:
    paths = chooser.choose_subset(["values/prod/web.yaml", "values/prod/sizes.yaml"], 2)
    files = {path: generate_values_file(chooser) for path in paths}
    helm_options = _generate_helm_options(chooser, [f"$values/{path}" for path in paths])
    sources = (
        "- repoURL: https://charts.example.com\n  chart: web\n  targetRevision: 1.0.0\n"
        f"{indent_text(format_section('helm', helm_options), 2)}"
        f"- repoURL: {REPOSITORY_URL}\n  targetRevision: HEAD\n  ref: values\n"
    )
    files[APPLICATION_FILE] = format_application(format_section("sources", sources))
    return files


def generate_flux_release(chooser: Chooser) -> dict[str, str]:
    files = generate_chart(chooser)
    config_map = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: written\ndata:\n"
    config_map += f"  values.yaml: |\n{indent_text(generate_values(chooser), 4)}"
    config_map += f"  zone: {json.dumps(chooser.choose_value(['20261214', 'true', '007', 'west']))}\n"
    references = [
        "- {kind: ConfigMap, name: written}\n",
        "- {kind: ConfigMap, name: generated, valuesKey: sizes.yaml}\n",
        "- {kind: ConfigMap, name: written, valuesKey: zone, targetPath: options.zone}\n",
    ]
    if chooser.draw_chance(0.15):
        references.append("- {kind: ConfigMap, name: absent, optional: true}\n")
    specification = (
        f"interval: 5m\nchart:\n  spec:\n    chart: ./{CHART_FOLDER}\n"
        "    sourceRef: {kind: GitRepository, name: flux-system, namespace: flux-system}\n"
    )
    specification += format_section("valuesFrom", "".join(chooser.choose_subset(references, 4)))
    if chooser.draw_chance(0.7):
        specification += format_section("values", quote_numeric_keys(generate_values(chooser)))
    release = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata:\n  name: web\n"
    release += format_section("spec", specification)
    return files | {
        f"{RELEASE_FOLDER}/release.yaml": f"{config_map}---\n{release}",
        f"{RELEASE_FOLDER}/sizes.yaml": generate_values(chooser),
        f"{RELEASE_FOLDER}/kustomization.yaml": (
            f"namespace: {NAMESPACE}\nresources: [release.yaml]\nconfigMapGenerator:\n"
            "  - name: generated\n    files: [sizes.yaml]\n    options: {disableNameSuffixHash: true}\n"
        ),
    }


def generate_helmfile(chooser: Chooser) -> dict[str, str]:
    files = generate_chart(chooser)
    files["state/common.yaml"] = _generate_state_values(chooser)
    files["state/prod.yaml"] = _generate_state_values(chooser)
    files["state/derived.yaml.gotmpl"] = 'derived: {{ .Values | get "count" 2 }}\n'
    files["values/web.yaml"] = generate_values_file(chooser)
    files["values/web.yaml.gotmpl"] = (
        "replicas: {{ .Values.count }}\noptions:\n  stage: {{ .Environment.Name }}\n"
        '  country: {{ .Values.country | quote }}\n  derived: {{ .Values | get "derived" "none" }}\n'
    )
    inline_state = _format_list_item(_generate_state_values(chooser))
    other_layers = ["- state/prod.yaml\n", "- state/derived.yaml.gotmpl\n", inline_state]
    state_layers = ["- state/common.yaml\n", *chooser.choose_subset(other_layers, 3)]
    environment = format_section("values", "".join(state_layers))
    if chooser.draw_chance(0.25):
        environment += "mergeStrategy: fallback\n"
    environments = format_section("environments", format_section("prod", environment))
    parts = [environments]
    if chooser.draw_chance(0.3):
        files["environments.yaml"] = environments
        parts = ["bases:\n  - environments.yaml\n"]
    if chooser.draw_chance(0.3):
        parts.append(format_section("values", _format_list_item(_generate_state_values(chooser))))
    parts.append(format_section("releases", _format_list_item(_generate_helmfile_release(chooser))))
    if chooser.draw_chance(0.2):
        files["web.helmfile.yaml.gotmpl"] = "---\n".join(parts)
        passed_values = f"    values:\n      - count: {chooser.choose_replicas()}\n"
        parts = [
            "environments:\n  prod: {}\n",
            f"helmfiles:\n  - path: web.helmfile.yaml.gotmpl\n{passed_values}",
        ]
    files["helmfile.yaml.gotmpl"] = "---\n".join(parts)
    return files


def _generate_helm_options(chooser: Chooser, file_names: list[str]) -> str:
    options = format_section("valueFiles", "".join(f"- {name}\n" for name in file_names))
    if chooser.draw_chance(0.5):
        options += f"values: |\n{indent_text(generate_values(chooser), 2)}"
    if chooser.draw_chance(0.4):
        options += format_section("valuesObject", generate_values(chooser))
    parameters = []
    for name in chooser.choose_subset(list(_PARAMETER_VALUES), 4):
        value = json.dumps(chooser.choose_value(_PARAMETER_VALUES[name]))
        is_string = chooser.draw_chance(0.3) and name != "replicas"
        parameters.append(f"- name: '{name}'\n  value: {value}\n  forceString: {json.dumps(is_string)}\n")
    return options + format_section("parameters", "".join(parameters))


def _generate_state_values(chooser: Chooser) -> str:
    country = chooser.choose_value(["NO", "SE", *ODD_SCALARS[:8]])
    extras = format_section("extras", quote_numeric_keys(generate_entries(chooser)))
    return f"count: {chooser.choose_replicas()}\ncountry: {country}\n{extras}"


def _generate_helmfile_release(chooser: Chooser) -> str:
    layers = [
        "- values/web.yaml\n",
        "- values/web.yaml.gotmpl\n",
        _format_list_item(generate_values(chooser)),
    ]
    release = f"name: web\nnamespace: {NAMESPACE}\nchart: ./{CHART_FOLDER}\n"
    release += format_section("values", "".join(chooser.choose_subset(layers, 3)))
    for option, name in (("set", "image.tag"), ("setString", "options.alpha"), ("set", "options.delta")):
        if chooser.draw_chance(0.4) and f"\n{option}:" not in release:
            value = chooser.choose_value(["20261214", "1.10", "4821e37", "NO", '"007"', "true"])
            release += f"{option}:\n  - name: {name}\n    value: {value}\n"
    return release


def _format_list_item(text: str) -> str:
    return "- " + indent_text(quote_numeric_keys(text), 2).removeprefix("  ")
