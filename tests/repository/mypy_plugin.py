"""Reports `dataclasses.replace` on a pydantic model, which mypy takes for a dataclass. The call raises TypeError."""

from collections.abc import Callable

from mypy.plugin import FunctionContext, Plugin
from mypy.types import Instance, Type, flatten_nested_unions, get_proper_type


class ReplacePlugin(Plugin):
    def get_function_hook(self, fullname: str) -> Callable[[FunctionContext], Type] | None:
        return _reject_pydantic_model if fullname == "dataclasses.replace" else None


def _reject_pydantic_model(call: FunctionContext) -> Type:
    for copied_type in map(get_proper_type, flatten_nested_unions(call.arg_types[0])):
        if isinstance(copied_type, Instance) and copied_type.type.has_base("pydantic.main.BaseModel"):
            call.api.fail(
                f"{copied_type.type.name} is no dataclass; use model_copy(update=...)", call.context
            )
    return call.default_return_type


def plugin(version: str) -> type[Plugin]:
    return ReplacePlugin
