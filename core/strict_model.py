"""Provides the base classes of our Pydantic models, and adapters for other types. Both are built on first use."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Any, cast

from pydantic import BaseModel, ConfigDict, TypeAdapter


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
