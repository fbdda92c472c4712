"""The workloads of a checkout, rendered without the product: by kubectl, by Helm, by PyYAML and by python-hcl2."""

from __future__ import annotations

import json
import re
import subprocess  # noqa: TID251 - runs the independent renderers
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal

import yaml

Json = Any
Flat = dict[tuple[str, ...], Json]
"""Every scalar of a rendering by kind, name and path."""
Form = Literal["manifest", "overlay", "chart", "values alone", "terraform"]
RELEASE, NAMESPACE = "shop", "default"
_KINDS = {
    "deployment": "Deployment",
    "stateful_set": "StatefulSet",
    "daemonset": "DaemonSet",
    "daemon_set": "DaemonSet",
    "horizontal_pod_autoscaler": "HorizontalPodAutoscaler",
}
_FIELD = re.compile(
    r"spec/(replicas|m(in|ax)Replicas|template/spec/containers/\[[^/]+\]/(image|resources/(limits|requests)/(cpu|memory)))"
)
_NAMES = {"container": "containers", "min_replicas": "minReplicas", "max_replicas": "maxReplicas"}


@dataclass(frozen=True)
class Environment:
    """A folder and how it is deployed. `values alone` is a chart of which the product sees the values and no template."""

    form: Form
    folder: str
    values: str = ""

    def __str__(self) -> str:
        return f"{self.folder or '.'} {self.values}".strip()


@dataclass(frozen=True)
class Checkout:
    """The files of a repository on disk. `hcl2` is the program hcl2tojson."""

    root: Path
    hcl2: Path

    def environments(self) -> Iterator[Environment]:
        """Every folder that could be deployed."""
        charts, overlays = self._folders("Chart.yaml"), self._folders("kustomization.y*ml")
        for folder in charts:
            if "/charts/" not in f"/{folder}".removeprefix("/charts/") or not any(
                folder.startswith(f"{each}/charts/") for each in charts
            ):
                for values in ["", *sorted(each.name for each in (self.root / folder).glob("values?*.yaml"))]:
                    yield Environment("chart", folder, values)
                yield Environment("values alone", folder)
        yield from (Environment("overlay", folder) for folder in overlays)
        for folder in self._folders("*.yaml", b"\nkind: Deployment"):
            if folder not in overlays and not any(f"{folder}/".startswith(f"{each}/") for each in charts):
                yield Environment("manifest", folder)
        yield from (
            Environment("terraform", folder)
            for folder in self._folders("*.tf", b'resource "kubernetes_deployment')
        )

    def render(self, environment: Environment) -> Flat:
        """Its scalars; none when it cannot be rendered."""
        folder = self.root / environment.folder
        try:
            if environment.form == "terraform":
                return self._terraform(folder)
            if environment.form == "manifest":
                texts = [each.read_text("utf-8-sig") for each in sorted(folder.glob("*.y*ml"))]
            elif environment.form == "overlay":
                texts = [_output("kubectl", "kustomize", folder)]
            else:
                values = [f"--values={folder / environment.values}"] if environment.values else []
                texts = [
                    _output(
                        "helm", "template", RELEASE, folder, "--namespace", NAMESPACE, "--skip-tests", *values
                    )
                ]
            objects = [
                each
                for text in texts
                for each in yaml.load_all(text, yaml.CSafeLoader)
                if isinstance(each, dict)
            ]
            return {
                key: value
                for each in objects
                for key, value in _scalars(each, (each["kind"], each["metadata"]["name"]))
            }
        except subprocess.CalledProcessError, yaml.YAMLError, KeyError, TypeError, ValueError:
            return {}

    def _terraform(self, folder: Path) -> Flat:
        """Every block as it is written, with `var.x` filled in; workloads under the names of their Kubernetes fields."""
        files = [
            *sorted(folder.glob("*.tf")),
            *folder.glob("terraform.tfvars"),
            *sorted(folder.glob("*.auto.tfvars")),
        ]
        lines = _output(
            self.hcl2, "--quiet", "--ndjson", "--strip-string-quotes", "--no-explicit-blocks", *files
        ).splitlines()
        parsed = [json.loads(line) for line in lines]
        variables = {
            name: body.get("default")
            for each in parsed
            for block in each.get("variable", ())
            for name, body in block.items()
        }
        variables |= {
            name: value
            for file, each in zip(files, parsed, strict=True)
            if file.suffix == ".tfvars"
            for name, value in each.items()
        }
        flat: Flat = {}
        for file, each in zip(files, parsed, strict=True):
            if file.suffix == ".tf":
                others = {
                    word: blocks for word, blocks in each.items() if word not in ("variable", "resource")
                }
                flat |= _scalars(_filled(others, variables), ("file", file.name))
                for block in each.get("resource", ()):
                    ((kind, named),) = block.items()
                    ((label, body),) = _filled(named, variables).items()
                    workload = _KINDS.get(re.sub(r"^kubernetes_|_v\d\w*$", "", kind))
                    name = str(body["metadata"][0].get("name")) if workload else label
                    flat |= _scalars(_as_kubernetes(body) if workload else body, (workload or kind, name))
        return flat

    def _folders(self, pattern: str, holding: bytes = b"") -> list[str]:
        files = [each for each in self.root.rglob(pattern) if each.is_file() and holding in each.read_bytes()]
        return sorted({"/".join(each.relative_to(self.root).parts[:-1]) for each in files})


def fields(flat: Flat) -> list[tuple[str, ...]]:
    """The places that set-resources, set-image, scale and hpa-limits change."""
    return [
        key
        for key, value in flat.items()
        if key[0] in _KINDS.values()
        and _FIELD.fullmatch("/".join(key[2:]))
        and value is not None
        and "${" not in "".join([key[1], str(value)])
    ]


def _output(*words: str | Path) -> str:
    return subprocess.run(words, capture_output=True, text=True, check=True, timeout=120).stdout


def _scalars(value: Json, path: tuple[str, ...]) -> Iterator[tuple[tuple[str, ...], Json]]:
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from _scalars(inner, (*path, str(key)))
    elif isinstance(value, list):
        for place, inner in enumerate(value):
            name = inner.get("name") if isinstance(inner, dict) and path[-1] == "containers" else place
            yield from _scalars(inner, (*path, f"[{name}]"))
    else:
        yield path, value


def _filled(value: Json, variables: Mapping[str, Json]) -> Json:
    if isinstance(value, dict):
        return {key: _filled(inner, variables) for key, inner in value.items()}
    if isinstance(value, list):
        return [_filled(inner, variables) for inner in value]
    if not isinstance(value, str):
        return value
    known = {name: each for name, each in variables.items() if isinstance(each, str | int | float)}
    if (whole := re.fullmatch(r"\$\{var\.([\w-]+)\}", value)) and whole[1] in known:
        return known[whole[1]]
    simple = re.sub(r"\$\{var\.([\w-]+)\}", lambda use: str(known.get(use[1], use[0])), value)
    return re.sub(r"\bvar\.([\w-]+)", lambda use: str(known.get(use[1], use[0])), simple)


def _as_kubernetes(value: Json, key: str = "") -> Json:
    if isinstance(value, list) and key != "container" and len(value) == 1:
        return _as_kubernetes(value[0])
    if isinstance(value, list):
        return [_as_kubernetes(each) for each in value]
    if isinstance(value, dict):
        return {_NAMES.get(name, name): _as_kubernetes(inner, name) for name, inner in value.items()}
    return int(value) if key.endswith("replicas") and str(value).isdecimal() else value
