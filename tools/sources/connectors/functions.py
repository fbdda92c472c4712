"""The `@tool` decorator, which derives a tool's name, description and arguments from a typed method."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, get_type_hints

from interlock.tools.tool import Args, Context

_TOOL_MARKER_ATTRIBUTE = "__interlock_tool__"
_RESERVED_ARGUMENTS = ("source", "workspace")


@dataclass(frozen=True)
class ToolFunction:
    """One tool of a connector.

    `fields` are its arguments, in the form that pydantic's `create_model` takes. `call` receives the
    connector, the validated arguments and the context.
    """

    name: str
    description: str
    fields: Mapping[str, tuple[Any, Any]]
    call: Callable[[Any, dict[str, Any], Context], object]


def tool[FunctionT: Callable[..., object]](function: FunctionT) -> FunctionT:
    """Mark a method of a `Connector` as a tool. It remains an ordinary method.

    The model reads the docstring as the tool's description. Each parameter needs a type, and a parameter of
    type `Context` is filled in automatically. The method returns rows (a list of mappings, dataclasses or
    models), other JSON, or text.

    Raises TypeError if the method is async, has no docstring or takes `*args` or `**kwargs`, or if a
    parameter has no type or has a reserved name.
    """
    if not inspect.getdoc(function) or inspect.iscoroutinefunction(function):
        raise TypeError(f"the tool {function.__name__} must be a plain function with a docstring")
    for parameter in _list_method_parameters(function):
        if parameter.annotation is parameter.empty or parameter.kind in (
            parameter.VAR_POSITIONAL,
            parameter.VAR_KEYWORD,
        ):
            raise TypeError(
                f"the parameter {parameter.name} of the tool {function.__name__} needs a name and a type"
            )
        if is_reserved_argument(parameter.name):
            raise TypeError(
                f"the parameter {parameter.name} of the tool {function.__name__} has a reserved name"
            )
    setattr(function, _TOOL_MARKER_ATTRIBUTE, True)
    return function


def is_reserved_argument(name: str) -> bool:
    """Return whether Interlock or pydantic reserves this argument name."""
    return name in _RESERVED_ARGUMENTS or name.startswith(("_", "model_")) or hasattr(Args, name)


def list_tool_functions(connector_class: type) -> list[ToolFunction]:
    """List the methods of a class that are decorated with `@tool`."""
    methods = inspect.getmembers(connector_class, inspect.isfunction)
    return [
        _convert_method_to_tool_function(method)
        for _, method in methods
        if getattr(method, _TOOL_MARKER_ATTRIBUTE, False)
    ]


def _list_method_parameters(method: Callable[..., object]) -> list[inspect.Parameter]:
    return list(inspect.signature(method).parameters.values())[1:]


def _convert_method_to_tool_function(method: Callable[..., object]) -> ToolFunction:
    types = get_type_hints(method, include_extras=True)
    context_parameter_names = [
        parameter.name for parameter in _list_method_parameters(method) if types[parameter.name] is Context
    ]
    fields = {
        parameter.name: (
            types[parameter.name],
            ... if parameter.default is parameter.empty else parameter.default,
        )
        for parameter in _list_method_parameters(method)
        if parameter.name not in context_parameter_names
    }

    def call_method(connector: object, arguments: dict[str, Any], context: Context) -> object:
        return method(connector, **arguments, **dict.fromkeys(context_parameter_names, context))

    return ToolFunction(
        method.__name__, " ".join((inspect.getdoc(method) or "").split()), fields, call_method
    )
