"""Looks up what a pydantic model expects at a place in its document."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Annotated, Any, Literal, Union, get_args, get_origin

from pydantic import BaseModel, BeforeValidator, JsonValue, TypeAdapter
from pydantic.fields import FieldInfo

from interlock.core.errors import BadInput
from interlock.core.own_files.file_format import KeyPath


def list_types(model: type[BaseModel], path: KeyPath) -> list[object]:
    """Return the types that the model accepts at the path. `object` is any value, and an unknown path has none."""
    types: list[object] = [model]
    for key in path:
        annotations = [_find_child_annotation(parent_type, key) for parent_type in types]
        types = [option for annotation in annotations for option in _iter_options(annotation)]
    return types


def find_field(model: type[BaseModel], path: KeyPath) -> FieldInfo | None:
    """Return the field at the path, or None for a name of the user's choice or an entry of a list."""
    fields = (_get_fields(parent_type).get(str(path[-1])) for parent_type in list_types(model, path[:-1]))
    return next(filter(None, fields), None)


def convert_value(model: type[BaseModel], path: KeyPath, value: object) -> object:
    """Return what the field's own conversion makes of the value. An invalid value stays as it is."""
    field = find_field(model, path)
    if field is None or not any(isinstance(rule, BeforeValidator) for rule in field.metadata):
        return value
    try:
        return TypeAdapter(field.rebuild_annotation()).validate_python(value)
    except ValueError, BadInput:
        return value


def _get_fields(annotation: object) -> Mapping[str, FieldInfo]:
    if isinstance(annotation, type) and issubclass(annotation, BaseModel):
        return annotation.model_fields
    return {}


def _find_child_annotation(parent_type: object, key: object) -> object:
    if parent_type is object:
        return object
    if field := _get_fields(parent_type).get(str(key)):
        return field.annotation
    item_types = [argument for argument in get_args(parent_type) if argument is not Ellipsis]
    return item_types[-1] if item_types else None


def _iter_options(annotation: object) -> Iterator[object]:
    origin = get_origin(annotation)
    if annotation is Any or annotation is JsonValue:
        yield object
    elif origin is Annotated:
        yield from _iter_options(get_args(annotation)[0])
    elif origin is Literal:
        yield from map(type, get_args(annotation))
    elif origin is Union:
        for option in get_args(annotation):
            yield from _iter_options(option)
    elif annotation is not None:
        yield annotation
