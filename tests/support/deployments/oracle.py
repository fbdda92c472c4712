"""Runs Helm, Helmfile and Kustomize on the original files, with the arguments that the deployer would use.

Nothing here imports the product, and only kubectl reads YAML. Argo CD and Flux do not run: their arguments follow
their manuals. One template is added to the chart, which prints the values that Helm has merged.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import tempfile
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests.support.deployments.charts import APPLICATION_FILE, CHART_FOLDER, NAMESPACE, RELEASE_FOLDER
from tests.support.deployments.overlays import FLUX_FILE, MANIFEST_FILE, OVERLAY_FOLDER

Document = dict[str, Any]
_NAME_OPTIONS = ("namePrefix", "nameSuffix", "namespace")
_PROBE_TEMPLATE = (
    "apiVersion: v1\nkind: Probe\nmetadata: {name: values}\njson: {{ toJson .Values | quote }}\n"
)


class RefusedFilesError(Exception):
    """A real program refused the files."""


@dataclass(frozen=True)
class Rendering:
    """`objects` are what the deployer applies, and `parents` the objects that tell it to."""

    objects: list[Document] = field(default_factory=list)
    parents: list[Document] = field(default_factory=list)
    helm_values: Document | None = None
    state_values: Document | None = None
    refusal: str = ""


def render_files(files: Mapping[str, str], render: Callable[[Path], Rendering]) -> Rendering:
    """Write the files to a temporary folder, and call one of the `render_*` functions on it."""
    with tempfile.TemporaryDirectory() as folder:
        write_files(Path(folder), {**files, f"{CHART_FOLDER}/templates/probe.yaml": _PROBE_TEMPLATE})
        try:
            return render(Path(folder))
        except RefusedFilesError as error:
            return Rendering(refusal=str(error))


def write_files(root: Path, files: Mapping[str, str]) -> None:
    for path, text in files.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(text, encoding="utf-8")


def render_manifests(root: Path) -> Rendering:
    return Rendering(_read_objects(root, (root / MANIFEST_FILE).read_text()))


def render_helm_application(root: Path) -> Rendering:
    """An empty chart stands for a remote one, so its values are only those that the Application passes."""
    (application,) = _read_objects(root, (root / APPLICATION_FILE).read_text())
    source = application["spec"].get("source") or application["spec"]["sources"][0]
    if "chart" in source:
        write_files(root, {f"{CHART_FOLDER}/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n"})
    options = source["helm"]
    arguments = [f"--values={name.replace('$values', str(root))}" for name in options["valueFiles"]]
    # kubectl's client-side apply drops the null fields of the Application.
    applied_values = json.loads(
        json.dumps(options.get("valuesObject")),
        object_pairs_hook=lambda pairs: {key: value for key, value in pairs if value is not None},
    )
    inline_text = json.dumps(applied_values) if "valuesObject" in options else options.get("values")
    if inline_text:
        arguments.append(_write_values_file(root, "inline", inline_text))
    for parameter in options["parameters"]:
        flag = "--set-string" if parameter["forceString"] else "--set"
        arguments += [flag, f"{parameter['name']}={_escape_commas(parameter['value'])}"]
    return _run_helm(root, arguments, [application])


def render_flux_release(root: Path) -> Rendering:
    parents = _build_overlay(root, RELEASE_FOLDER)
    config_maps = {parent["metadata"]["name"]: parent["data"] for parent in parents if "data" in parent}
    (specification,) = (parent["spec"] for parent in parents if parent["kind"] == "HelmRelease")
    arguments = []
    for index, reference in enumerate(specification["valuesFrom"]):
        if reference["name"] not in config_maps:
            continue
        text = config_maps[reference["name"]][reference.get("valuesKey", "values.yaml")]
        if "targetPath" in reference:
            arguments.append(f"--set={reference['targetPath']}={text}")
        else:
            arguments.append(_write_values_file(root, str(index), text))
    arguments.append(_write_values_file(root, "inline", json.dumps(specification.get("values", {}))))
    return _run_helm(root, arguments, parents)


def render_helmfile(root: Path) -> Rendering:
    command = ["helmfile", "--environment=prod", "--quiet"]
    objects = _read_objects(root, _run_program(root, [*command, "template", "--skip-deps"]))
    state_values = None
    if not (root / "web.helmfile.yaml.gotmpl").exists():
        (environment,) = json.loads(_run_program(root, [*command, "print-env", "--output=json"]))
        state_values = environment["values"]
    return _split_probe(objects, [], state_values)


def render_argocd_overlay(root: Path) -> Rendering:
    (application,) = _read_objects(root, (root / APPLICATION_FILE).read_text())
    options = application["spec"]["source"]["kustomize"]
    edits = [["set", key.lower(), "--", options[key]] for key in _NAME_OPTIONS if key in options]
    edits += [["set", "image", image] for image in options.get("images", ())]
    edits += [
        ["set", "replicas", f"{entry['name']}={entry['count']}"] for entry in options.get("replicas", ())
    ]
    for option, noun in (("commonLabels", "label"), ("commonAnnotations", "annotation")):
        edits += [["add", noun, f"{key}:{value}"] for key, value in options.get(option, {}).items()]
    for patch in options.get("patches", ()):
        selectors = [f"--{key}={value}" for key, value in patch["target"].items()]
        edits.append(["add", "patch", f"--patch={patch['patch']}", *selectors])
    for edit in edits:
        _run_program(root, ["kustomize", "edit", *edit], folder=OVERLAY_FOLDER)
    return Rendering(_build_overlay(root, OVERLAY_FOLDER), [application])


def render_flux_overlay(root: Path) -> Rendering:
    """Flux edits the kustomization as data. Unlike `kustomize edit`, it does not sort the images."""
    path = root / OVERLAY_FOLDER / "kustomization.yaml"
    header = (
        "\n---\napiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nmetadata: {name: web}\n"
    )
    parent, kustomization = _read_objects(root, (root / FLUX_FILE).read_text() + header + path.read_text())
    options = {**parent["spec"], "namespace": parent["spec"].get("targetNamespace")}
    kustomization |= {key: options[key] for key in _NAME_OPTIONS if options.get(key)}
    kustomization["patches"] = [*kustomization.get("patches", ()), *options.get("patches", ())]
    images = {
        image["name"]: image for image in (*kustomization.get("images", ()), *options.get("images", ()))
    }
    kustomization["images"] = list(images.values())
    path.write_text(json.dumps(kustomization))
    return Rendering(_build_overlay(root, OVERLAY_FOLDER), [parent])


def _build_overlay(root: Path, folder: str) -> list[Document]:
    return _read_objects(root, _run_program(root, ["kustomize", "build", folder]))


def _escape_commas(value: str) -> str:
    """Argo CD escapes commas, except in a list."""
    if value.startswith("{") and value.endswith("}"):
        return value
    return re.sub(r"(?<!\\),", r"\\,", value)


def _write_values_file(root: Path, name: str, text: str) -> str:
    write_files(root, {f"passed-{name}.yaml": text})
    return f"--values={root}/passed-{name}.yaml"


def _run_helm(root: Path, arguments: Sequence[str], parents: list[Document]) -> Rendering:
    command = ["helm", "template", "web", ".", f"--namespace={NAMESPACE}", *arguments]
    return _split_probe(_read_objects(root, _run_program(root, command, folder=CHART_FOLDER)), parents)


def _split_probe(
    documents: list[Document], parents: list[Document], state_values: Document | None = None
) -> Rendering:
    (probe,) = (document for document in documents if document["kind"] == "Probe")
    objects = [document for document in documents if document is not probe]
    return Rendering(objects, parents, json.loads(probe["json"]), state_values)


def _read_objects(root: Path, text: str) -> list[Document]:
    command = ["kubectl", "patch", "--local", "--filename=-", "--type=merge", "--patch={}", "--output=json"]
    output = _run_program(root, command, stdin=text)
    documents: list[Document] = json.loads("[" + output.replace("\n}\n{", "\n},\n{") + "]")
    return documents


def _run_program(root: Path, command: Sequence[str], *, folder: str = "", stdin: str = "") -> str:
    process = subprocess.run(
        command,
        input=stdin,
        cwd=root / folder,
        env={"PATH": os.environ["PATH"], "HOME": str(root), "HELMFILE_UPGRADE_NOTICE_DISABLED": "true"},
        capture_output=True,
        text=True,
        check=False,
    )
    if process.returncode:
        raise RefusedFilesError(f"{command[0]}: {process.stderr}")
    return process.stdout
