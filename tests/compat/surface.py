"""Reads off the product what programs and people may rely on: every name that they can type, send or read.

`python tests/compat/surface.py` prints it as YAML. README.md says how `surface.yaml` was made with it.
"""

from __future__ import annotations

import json
import re
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from inspect import isfunction, signature
from pathlib import Path
from typing import Any, TypedDict

import anyio
import click
import yaml
from sqlalchemy import inspect

import interlock
from interlock import plugin
from interlock.agent.runtime import open_runtime
from interlock.approvals.registry import load_all_actions
from interlock.core.identity import Principal
from interlock.core.settings import SECTIONS, Settings, import_section_model
from interlock.core.settings.load import ENV_ALIASES, RESERVED_ENV_NAMES
from interlock.core.store import open_default_sqlite_store
from interlock.surfaces.cli.docgen import HEADER
from interlock.surfaces.cli.main import cli
from interlock.surfaces.mcp.server import build_server
from interlock.surfaces.mcp.settings import McpSettings
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from interlock.tools.registry import load_all_tools

ROOT = Path(interlock.__file__).resolve().parent.parent.parent
MOST_NESTED = 8
Schema = Mapping[str, Any]


class Named(TypedDict):
    """What a command, a route or a table has, and what nobody may leave out who uses it."""

    has: list[str]
    needs: list[str]


Surface = dict[str, dict[str, Named]]


def surface() -> Surface:
    """All of it, by kind and name."""
    with tempfile.TemporaryDirectory() as folder:
        app, server = _services(Path(folder))
        routes = dict(_routes(app))
        return {
            "commands": dict(_commands(cli, None, "interlock")),
            "exit codes": {code: _named([]) for code in _exit_codes()},
            "routes": routes,
            "mcp": dict(anyio.run(_mcp, server)),
            "tools": {name: _model(tool.args) for name, tool in load_all_tools().items()},
            "actions": {name: _model(action.args) for name, action in load_all_actions().items()},
            "settings": {name: _model(import_section_model(name)) for name in sorted(SECTIONS)},
            "environment": {name: _named([]) for name in _environment()},
            "json": dict(_documented()),
            "tables": dict(_tables(Path(folder))),
            "python": dict(_describe_python_names()),
        }


def _describe_python_names() -> Iterator[tuple[str, Named]]:
    """Yield the names that the manual lets a program use, each function with its arguments."""
    values = {f"interlock.plugin:{name}": getattr(plugin, name) for name in plugin.__all__}
    values |= {f"interlock:{name}": getattr(interlock, name) for name in ("connect", "InterlockError")}
    for name in ("ask", "call_tool", "search", "as_retriever"):
        values[f"interlock:Client.{name}"] = getattr(interlock.Client, name)
    for name, value in values.items():
        parameters = signature(value).parameters.values() if isfunction(value) else ()
        required_names = [parameter.name for parameter in parameters if parameter.default is parameter.empty]
        yield name, _named([parameter.name for parameter in parameters], required_names)


def _named(has: Sequence[str], needs: Sequence[str] = ()) -> Named:
    return {"has": sorted(set(has)), "needs": sorted(set(needs))}


def _commands(command: click.Command, parent: click.Context | None, name: str) -> Iterator[tuple[str, Named]]:
    context = click.Context(command, parent=parent, info_name=name)
    has: list[str] = []
    needs: list[str] = []
    places = 0
    for each in command.params:
        names = [*each.opts, *each.secondary_opts]
        if isinstance(each, click.Argument):
            places += 1
            names = [f"argument {places}{' and more' if each.nargs < 0 else ''}"]
        elif not getattr(each, "is_flag", False):
            names = [f"{option} VALUE" for option in names]
        has += names
        has += [f"{names[0]}={choice}" for choice in getattr(each.type, "choices", ())]
        needs += names[:1] if each.required else []
    yield context.command_path, _named(has, needs)
    if isinstance(command, click.Group):
        for below in command.list_commands(context):
            found = command.get_command(context, below)
            assert found is not None
            yield from _commands(found, context, below)


def _exit_codes() -> list[str]:
    said = HEADER.replace("\n", " ").partition("Exit codes: ")[2].rstrip(".")
    return [code.strip() for code in said.split(",")]


def _services(folder: Path) -> tuple[Any, Any]:
    """The app with everything on that adds a route, and the MCP server with every tool."""
    provider = {"issuer": "http://127.0.0.1:1", "audience": "interlock", "client_id": "interlock"}
    with open_runtime(
        Settings({"identity": {"oidc": provider}}),
        principal=Principal("local:tester"),
        replay=Path(interlock.__file__).parent / "replay" / "incidents" / "demo",
        state_dir=folder,
        cache_dir=folder,
        environment={},
    ) as runtime:
        app = create_app(runtime, ServeSettings(public_url="http://localhost")).app
        settings = McpSettings(toolsets=("all",))
        server = build_server(
            lambda: runtime, settings, identify=lambda _: _nobody(), change_client=lambda: None
        )
    return app, server


def _nobody() -> Any:
    raise AssertionError("nobody calls")


def _routes(app: Any) -> Iterator[tuple[str, Named]]:
    document = app.openapi()
    for path, methods in _paths(app.routes):
        for method in methods:
            said = document["paths"].get(path, {}).get(method.lower(), {})
            asked = (
                said.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})
            )
            has, needs = _fields(asked, document)
            for each in said.get("parameters", ()):
                name = f"{each['in']} {each['name']}"
                has += [name, *(f"{name} {below}" for below in _fields(each["schema"], document)[0])]
                needs += [name] if each["required"] else []
            yield f"{method} {path}", _named(has, needs)


def _paths(routes: Sequence[Any]) -> Iterator[tuple[str, list[str]]]:
    for route in routes:
        included = getattr(route, "original_router", None)
        if included is not None:
            yield from _paths(included.routes)
        else:
            yield route.path, sorted(set(route.methods or ["POST"]) - {"HEAD"})


async def _mcp(server: Any) -> list[tuple[str, Named]]:
    found = [(f"tool {tool.name}", _schema(tool.input_schema)) for tool in await server.list_tools()]
    for prompt in await server.list_prompts():
        arguments = prompt.arguments or []
        needs = [each.name for each in arguments if each.required]
        found.append((f"prompt {prompt.name}", _named([each.name for each in arguments], needs)))
    templates = await server.list_resource_templates()
    return found + [(f"resource {each.uri_template}", _named([])) for each in templates]


def _model(model: Any) -> Named:
    return _schema(model.model_json_schema())


def _schema(schema: Schema) -> Named:
    return _named(*_fields(schema, schema))


def _fields(
    schema: Schema, document: Schema, above: str = "", nested: int = 0
) -> tuple[list[str], list[str]]:
    """The paths of all fields and values of a JSON schema, and of those that are required."""
    has = [f"{above}={value}" for value in schema.get("enum", ())]
    needs: list[str] = []
    if nested > MOST_NESTED:
        return has, needs
    below: list[tuple[str, Schema]] = []
    if "$ref" in schema:
        held: Any = document
        for step in schema["$ref"].removeprefix("#/").split("/"):
            held = held[step]
        below.append((above, held))
    below += [(above, each) for word in ("anyOf", "oneOf", "allOf") for each in schema.get(word, ())]
    below += [(f"{above}[]", each) for each in schema.get("prefixItems", ())]
    for word, step in (("items", "[]"), ("additionalProperties", ".NAME")):
        if isinstance(schema.get(word), Mapping):
            below.append((f"{above}{step}", schema[word]))
    for name, each in schema.get("properties", {}).items():
        path = f"{above}.{name}".lstrip(".")
        has.append(path)
        needs += [path] if name in schema.get("required", ()) else []
        below.append((path, each))
    for path, each in below:
        more = _fields(each, document, path, nested + 1)
        has += more[0]
        needs += more[1]
    return has, needs


def _environment() -> Iterator[str]:
    yield from {*ENV_ALIASES, *RESERVED_ENV_NAMES}
    for name in SECTIONS:
        yield from (f"INTERLOCK_{name}__{key}".upper() for key in import_section_model(name).model_fields)


def _documented() -> Iterator[tuple[str, Named]]:
    """What `--json` prints: other tests hold the answers to this page."""
    page = (ROOT / "docs/reference/json.md").read_text()
    for name, text in re.findall(r"```json schema=(\S+)\n(.*?)```", page, re.DOTALL):
        yield name, _named(_schema(json.loads(text))["has"])


def _tables(folder: Path) -> Iterator[tuple[str, Named]]:
    store = open_default_sqlite_store(folder / "tables")
    found = inspect(store.engine)
    for table in found.get_table_names():
        yield table, _named([column["name"] for column in found.get_columns(table)])
    store.close()


if __name__ == "__main__":
    yaml.safe_dump(surface(), sys.stdout, sort_keys=True, width=118, default_flow_style=None)
