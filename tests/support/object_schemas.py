"""Derives the bundled schemas of Kubernetes' own kinds from the `kubernetes` package.

After an upgrade of that package, run `python -m tests.support.object_schemas`.
"""

import json
import re
from importlib.util import find_spec
from pathlib import Path

from interlock.core.assessment.validity.built_in import SCHEMA_FILE

_CREATION_PATTERN = re.compile(
    r"def create_\w+\(.*?'200': \"(\w+)\".*?resource_path='/apis?/((?:[\w.]+/)?v\d\w*)/([^']*)'", re.DOTALL
)
_PREFIX_PATTERN = re.compile(r"^[A-Za-z]*?V\d+(?:(?:alpha|beta)\d+)?")
_SCALAR_TYPES = {
    "str": "str",
    "bytes": "str",
    "datetime": "str",
    "int": "int",
    "float": "float",
    "bool": "bool",
}
# The models call a quantity `str`, and both free content and a number-or-name `object`.
_QUANTITY_FIELDS = {
    "allocatable", "averageValue", "capacity", "default", "defaultRequest", "divisor", "hard", "limits", "max",
    "maxLimitRequestRatio", "min", "overhead", "podFixed", "requests", "sizeLimit", "step", "validValues",
    "maximumVolumeSize",
}  # fmt: skip
_QUANTITY_VALUE_TYPES = re.compile(r"MetricTarget|Counter$|Capacity|DeviceRequest|HPAScalingRules")
_INT_OR_STRING_FIELDS = {"maxSurge", "maxUnavailable", "minAvailable", "port", "targetPort"}
_OPEN_TYPES = ("V1JSONSchemaProps",)


def build_schemas():
    kinds = _map_kinds()
    types = {}
    pending_names = [name for names in kinds.values() for name in names.values()]
    while pending_names:
        name = pending_names.pop()
        if name not in types:
            types[name] = _map_fields(name)
            pending_names += re.findall(r"[A-Z]\w+", " ".join(types[name].values()))
    return {"kinds": kinds, "types": types}


def format_schemas(schemas):
    """Write one line for each version and type, so that an upgrade gives a readable diff."""
    sections = []
    for section, entries in schemas.items():
        lines = [f'"{name}":{json.dumps(entries[name], separators=(",", ":"))}' for name in sorted(entries)]
        sections.append(f'"{section}":{{\n' + ",\n".join(lines) + "\n}")
    return "{" + ",\n".join(sections) + "}\n"


def _map_kinds():
    """Take stable versions only. The fields of the others come and go."""
    kinds = {}
    folder = Path(find_spec("kubernetes").origin).parent / "client" / "api"
    for path in sorted(folder.glob("*_v[0-9]_api.py")):
        for type_name, api_version, resource in _CREATION_PATTERN.findall(path.read_text()):
            if "{name}" not in resource:
                kinds.setdefault(api_version, {})[_PREFIX_PATTERN.sub("", type_name)] = type_name
    return kinds


def _map_fields(type_name):
    from kubernetes.client import models

    model = getattr(models, type_name)
    fields = {model.attribute_map[name]: text for name, text in model.openapi_types.items()}
    if "kind" in fields:
        fields = {name: "any" if name == "status" else text for name, text in fields.items()}
    return {name: _convert_type(type_name, name, text) for name, text in fields.items()}


def _convert_type(owner, field, text):
    if field == "requests" and text.lower() == "list[str]":
        return "[str]"
    if match := re.fullmatch(r"(?i:list)\[(.*)\]", text):
        return f"[{_convert_type(owner, field, match[1])}]"
    if match := re.fullmatch(r"(?i:dict)[\[(]str, (.*)[\])]", text):
        return f"{{{_convert_type(owner, field, match[1])}}}"
    is_quantity_value = field in ("value", "tolerance") and _QUANTITY_VALUE_TYPES.search(owner)
    if text == "str" and (field in _QUANTITY_FIELDS or is_quantity_value):
        return "quantity"
    if text == "object" and field in _INT_OR_STRING_FIELDS:
        return "int-or-str"
    if text in ("object", "any", *_OPEN_TYPES):
        return "any"
    return _SCALAR_TYPES.get(text, text)


if __name__ == "__main__":
    SCHEMA_FILE.write_text(format_schemas(build_schemas()))
