"""Provides the base classes of our Pydantic models, and adapters for other types. Both are built on first use."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import cache
from types import NoneType
from typing import Any, cast, get_args, get_origin

from pydantic import BaseModel, ConfigDict, JsonValue, TypeAdapter


class LazyModel(BaseModel):
    """A model whose validator is built on first use, because a command uses few of the models that it imports."""

    model_config = ConfigDict(defer_build=True)

    @classmethod
    def __pydantic_init_subclass__(cls, **kwargs: object) -> None:
        # Until its first use, a model would show the signature of its parent, which lacks its own fields.
        if "__signature__" not in vars(cls):
            type.__setattr__(cls, "__signature__", None)


class StrictModel(LazyModel):
    """An immutable model that rejects unknown fields."""

    model_config = ConfigDict(extra="forbid", frozen=True)


def drop_null_options(model: type[BaseModel], args: Mapping[str, JsonValue]) -> dict[str, JsonValue]:
    """Leave out each optional argument that is `null`, unless its type has `None`, whose meaning it then keeps."""
    given_args = dict(args)
    for name, field in model.model_fields.items():
        key = field.alias or name
        if args.get(key) is not None:
            given_args[key] = _drop_inner_null_options(field.annotation, args[key])
        elif not field.is_required() and NoneType not in get_args(field.annotation):
            given_args.pop(key, None)
    return given_args


def _drop_inner_null_options(annotation: object, value: JsonValue) -> JsonValue:
    """Follow an optional model or a list of models. A `null` in a free object, such as a patch, has a meaning."""
    if isinstance(annotation, type) and issubclass(annotation, BaseModel) and isinstance(value, dict):
        return drop_null_options(annotation, value)
    inner_types = [inner for inner in get_args(annotation) if inner not in (NoneType, ...)]
    if len(inner_types) != 1:
        return value
    if isinstance(value, list) and get_origin(annotation) in (list, tuple):
        return [_drop_inner_null_options(inner_types[0], element) for element in value]
    return _drop_inner_null_options(inner_types[0], value)


class _DeferredAdapter:
    def __init__(self, value_type: object) -> None:
        self._load_adapter: Callable[[], TypeAdapter[Any]] = cache(
            lambda: TypeAdapter(cast("Any", value_type))
        )

    def __getattr__(self, name: str) -> object:
        return getattr(self._load_adapter(), name)


def defer_type_adapter(value_type: object) -> TypeAdapter[Any]:
    """Return an adapter that is built on first use. Pydantic refuses `defer_build` for a dataclass's adapter."""
    return cast("TypeAdapter[Any]", _DeferredAdapter(value_type))
