"""For every optional argument, `null` equals leaving it out."""

from __future__ import annotations

from functools import partial

from interlock.approvals.registry import load_all_actions
from interlock.core.errors import InterlockError
from interlock.tools.registry import load_all_tools, validate_tool_arguments

SAMPLES = {"string": "web", "integer": 1, "number": 1, "boolean": True, "array": ["web"], "object": {}}


def parse_or_refuse(parse_args, args):
    try:
        return parse_args(args).model_dump()
    except InterlockError as error:
        return error.message


def test_null_equals_leaving_out_for_every_tool_and_action():
    parsers = [
        (tool.args, partial(validate_tool_arguments, name, tool.args))
        for name, tool in load_all_tools().items()
    ]
    parsers += [(action.args, action.parse_args) for action in load_all_actions().values()]
    accepted_count = 0
    for model, parse_args in parsers:
        schema = model.model_json_schema()
        properties = schema.get("properties", {})
        args = {
            name: properties[name].get("enum", [SAMPLES.get(properties[name].get("type"))])[0]
            for name in schema.get("required", ())
        }
        outcome = parse_or_refuse(parse_args, args)
        accepted_count += isinstance(outcome, dict)
        for name in properties.keys() - args.keys():
            if (model.__name__, name) == ("LogSearchArgs", "since_minutes"):
                continue  # documented as "of all time"
            assert parse_or_refuse(parse_args, {**args, name: None}) == outcome, (model, name)
    assert accepted_count > len(parsers) / 2


def test_null_equals_leaving_out_in_a_list_of_objects_too():
    parse_args = partial(validate_tool_arguments, "iac_draft", load_all_tools()["iac_draft"].args)
    edit = {"path": "a.tf", "old": "1", "new": "2"}
    assert parse_args({"title": "t", "edits": [edit | {"line": None}]}) == parse_args(
        {"title": "t", "edits": [edit]}
    )
