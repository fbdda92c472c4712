"""Runs Kustomize, Helm and Helmfile on a repository's own files, in the sandbox."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from posixpath import basename, dirname, join

import yaml
from pydantic import JsonValue

from interlock.core.formats.file_tree import Files
from interlock.tools.rendering.basis.layers import iter_leaves
from interlock.tools.rendering.basis.model import Target
from interlock.tools.rendering.basis.programs import find_program, run_on_files
from interlock.tools.rendering.kubernetes.helm import HelmRelease
from interlock.tools.rendering.kubernetes.helmfile import find_helmfile_targets
from interlock.tools.rendering.kubernetes.kustomize import Overlay
from interlock.tools.rendering.kubernetes.objects import name_objects, parse_objects

Values = dict[str, dict[str, JsonValue]]
_PROBE = b"apiVersion: v1\nkind: Probe\nmetadata: {name: values}\nvalues: {{ toJson .Values }}\n"


def render_real_values(files: Files, target: Target) -> Values:
    """Return the values by subject and key."""
    if isinstance(target, Overlay):
        inputs = {f"repository/{path}": files[path] for path in target.paths}
        inputs |= {
            path: _drop_remote_entries(text)
            for path, text in inputs.items()
            if "kustomization" in basename(path).lower()
        }
        resources = [f"repository/{path}" for path in target.resources]
        inputs["kustomization.yaml"] = json.dumps({**target.overrides, "resources": resources}).encode()
        return _flatten_objects(
            run_on_files(
                (find_program("kubectl"), "kustomize", "--load-restrictor=LoadRestrictionsNone"), inputs
            )
        )
    if not isinstance(target, HelmRelease):
        state = yaml.safe_load(_build_helmfile(files, target.environment))
        return {"state values": _flatten(state["renderedvalues"])} | {
            f"release {release['name']}": {
                "installed": True,
                **release,
                "chart": release["chart"].removeprefix("./none/"),
            }
            for release in state["releases"]
        }
    if target.deployer == "helmfile":
        state = yaml.safe_load(_build_helmfile(files, target.environment))
        (release,) = (release for release in state["releases"] if release["name"] == target.release)
        return _run_helm(files, target, [json.dumps(layer).encode() for layer in release.get("values", [])])
    return _run_helm(
        files,
        target,
        [
            files[layer] if isinstance(layer, str) else json.dumps(layer.values).encode()
            for layer in target.layers
        ],
    )


def _drop_remote_entries(kustomization: bytes) -> bytes:
    """Remove what Kustomize would try to download."""
    return re.sub(rb"(?m)^ *- +[\"']?(?:[\w:]+://|git@|github\.com/).*$", b"", kustomization)


def _build_helmfile(files: Files, environment: str) -> str:
    state_file = next(
        target.state_file for target in find_helmfile_targets(files) if target.environment == environment
    )
    inputs = {path: content for path, content in files.items() if path.startswith(dirname(state_file))}
    inputs[state_file] = re.sub(rb"(?m)^( *)hooks:.*\n(?:\1[ -].*\n)*", b"", files[state_file])
    inputs[state_file] = re.sub(rb"(?m)^repositories:.*\n(?:[ -].*\n)*", b"", inputs[state_file])
    # Helmfile would download remote charts.
    inputs[state_file] = re.sub(rb"(?m)^( +chart: *[\"']?)", rb"\1./none/", inputs[state_file])
    variables = {
        name.decode(): "some-value" for name in re.findall(rb'requiredEnv "(\w+)"', b"".join(inputs.values()))
    }
    argv = (
        find_program("helmfile"),
        "-b",
        find_program("helm"),
        "-f",
        state_file,
        "-e",
        environment,
        "build",
        "--embed-values",
    )
    return run_on_files(argv, inputs, variables=variables)


def _run_helm(files: Files, release: HelmRelease, layers: Sequence[bytes]) -> Values:
    """Render the chart with a template that prints its values. A chart that needs the network keeps only its defaults."""
    prefix = join(release.folder or "", "")
    chart = {
        path.removeprefix(prefix): files[path]
        for path in release.paths
        if release.folder is not None and path.startswith(prefix)
    }
    if not chart or re.search(rb"repository: *[\"']?\w+://", chart["Chart.yaml"]):
        chart = {
            "Chart.yaml": b"apiVersion: v2\nname: stub\nversion: 1.0.0\n",
            "values.yaml": chart.get("values.yaml", b""),
        }
    inputs = {f"chart/{path}": content for path, content in chart.items()} | {
        "chart/templates/probe.yaml": _PROBE
    }
    inputs |= {f"{index}.yaml": layer for index, layer in enumerate(layers)}
    options = [f"--values={index}.yaml" for index in range(len(layers))]
    options += ["--skip-schema-validation", "--skip-tests", f"--namespace={release.namespace or 'default'}"]
    values = _flatten_objects(
        run_on_files((find_program("helm"), "template", release.release, "./chart", *options), inputs)
    )
    return values | {
        "values": {key.removeprefix("values."): value for key, value in values["Probe values"].items()}
    }


def _flatten_objects(output: str) -> Values:
    return {
        subject: _flatten(dict(manifest.document))
        for subject, manifest in name_objects(parse_objects("", output)).items()
    }


def _flatten(document: JsonValue) -> dict[str, JsonValue]:
    return {key: value for key, _, value in iter_leaves(document)}
