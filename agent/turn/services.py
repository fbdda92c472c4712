"""Names what answering a question needs of the runtime."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Protocol

from interlock.agent.access.source_contract.source import SourceServices
from interlock.agent.llm.model_choice import ModelServices
from interlock.tools.tool import Tool

if TYPE_CHECKING:
    from interlock.agent.investigation.sharing.cache import SharedCalls


class TurnServices(SourceServices, ModelServices, Protocol):
    """The sources, their extra tools and the models."""

    @property
    def remote(self) -> Mapping[str, Tool[Any]]: ...
    @property
    def shared_calls(self) -> SharedCalls: ...
