"""Each provider receives the schema of each tool with the meaning that ours has."""

from __future__ import annotations

import json
from functools import cache

import pytest
from langchain.agents.middleware import wrap_model_call
from langchain_core.tools import StructuredTool

from interlock.agent.changes.offers.fix_tool import FixArgs
from interlock.agent.llm.schemas import decode_json_text, to_gemini_schema, to_portable_schema
from interlock.agent.turn.change_request import RequestArgs
from interlock.tools.registry import build_tool_schema, load_all_tools
from tests.fakes.model_protocols import Answer, nodes
from tests.fakes.model_providers import standing_in
from tests.support.model_settings import LIST, MODELS, build_agent_section

MAX_DATABRICKS_TOOLS = 32


@cache
def build_our_schemas():
    schemas = {name: build_tool_schema(tool) for name, tool in load_all_tools().items()}
    schemas |= {"offer_fix": FixArgs.model_json_schema(), "request_change": RequestArgs.model_json_schema()}
    return {name: to_portable_schema(schema) for name, schema in schemas.items()}


def read_wire_schemas(body):
    schemas = {}
    for node in nodes(body.get("tools") or body["toolConfig"]):
        if isinstance(node.get("name"), str):
            schema = node.get("parameters") or node.get("input_schema") or node.get("inputSchema", {})
            schemas[node["name"]] = schema.get("json", schema)
    return schemas


def describe_meaning(schema, path=""):
    """Map the path of each argument to its type, its required fields and its choices."""
    _, _, moved_keywords = schema.get("description", "").partition("Schema: ")
    schema = schema | json.loads(moved_keywords or "{}")
    kind = schema.get("type", "string").lower()  # Gemini takes text where any value is allowed.
    if kind == "string" and "JSON object" in schema.get("description", ""):
        kind = "object"
    meaning = {path: (kind, sorted(schema.get("required") or ()), schema.get("enum"))}
    children = dict(schema.get("properties") or {})
    children |= dict(enumerate(schema.get("anyOf") or schema.get("any_of") or ()))
    if "items" in schema:
        children["[]"] = schema["items"]
    for name, child in children.items():
        meaning |= describe_meaning(child, f"{path}.{name}")
    return meaning


@pytest.mark.system
@pytest.mark.parametrize("provider", MODELS)
def test_every_schema_on_the_wire_means_what_ours_does(opened, provider):
    our_schemas = build_our_schemas()
    tools = [
        StructuredTool(name=name, description=name, args_schema=schema)
        for name, schema in our_schemas.items()
    ]

    @wrap_model_call
    def offer_all_tools(request, handler):
        for start in range(0, len(tools), MAX_DATABRICKS_TOOLS):
            response = handler(request.override(tools=tools[start : start + MAX_DATABRICKS_TOOLS]))
        return response

    with standing_in(lambda _: Answer("Note: done.")) as server:
        list(
            opened(middleware=[offer_all_tools], **build_agent_section(provider, server.url)).ask(
                "which deployments are there?"
            )
        )
    assert server.refused == []
    wire_schemas = {}
    for request in server.requests:
        wire_schemas |= read_wire_schemas(request.body)
    assert wire_schemas.keys() == our_schemas.keys()
    for name, schema in our_schemas.items():
        # Gemini gets no schema for a tool without arguments.
        assert describe_meaning(wire_schemas[name] or {"type": "object"}) == describe_meaning(schema), name


def test_gemini_gets_text_for_a_free_form_object_and_a_default_for_each_optional_field():
    arguments = to_gemini_schema(to_portable_schema(FixArgs.model_json_schema()))["properties"]
    assert arguments["steps"]["items"]["properties"]["args"]["type"] == "string"
    symptom_fields = arguments["symptom"]["properties"]
    assert [name for name, field in symptom_fields.items() if "default" not in field] == ["title"]


@pytest.mark.parametrize(
    ("text", "decoded"),
    [('{"replicas": "[2]"}', {"replicas": "[2]"}), ("[2]", "[2]"), ("{broken", "{broken")],
)
def test_json_text_is_decoded_only_where_it_fits_the_schema(text, decoded):
    schema = to_portable_schema(FixArgs.model_json_schema())
    arguments = decode_json_text({"steps": [{"action": "scale", "args": text}], "reason": "{}"}, schema)
    assert arguments == {"steps": [{"action": "scale", "args": decoded}], "reason": "{}"}


@pytest.mark.system
def test_a_tool_runs_with_an_argument_that_came_as_json_text(opened):
    call = ("kubernetes_query", {**LIST[1], "where": json.dumps([])})
    with standing_in(
        lambda request: Answer("Note: done.") if request.results else Answer(call=call)
    ) as server:
        list(opened(**build_agent_section("openai", server.url)).ask("which deployments are there?"))
    assert server.requests[1].results[0].startswith("[E")
