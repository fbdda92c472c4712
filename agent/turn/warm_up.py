"""Loads the code that the first question needs, so that a service is warm before it accepts one."""

from __future__ import annotations

from contextlib import suppress
from importlib import import_module

from interlock.agent.llm.access import resolve_model_access
from interlock.agent.llm.models import open_chat_model
from interlock.agent.turn.services import TurnServices
from interlock.core.errors import InterlockError
from interlock.tools.analysis.diagnose.checks.registry import load_all_checks
from interlock.tools.registry import load_all_tools

_LAZY_MODULES_BY_LIBRARY = {
    "langchain_openai": ("openai.resources.chat",),
    "langchain_anthropic": ("anthropic.resources.messages",),
}
"""What a provider's client would import during its first request."""


def load_question_code(runtime: TurnServices) -> None:
    """Import the tools, the agent and the model's library. It sends no request."""
    load_all_tools()
    load_all_checks()
    runtime.redactor.clean_text("The redactor loads its rules on first use.")
    import_module("interlock.index.search")
    import_module("interlock.agent.turn.conversation")
    if not runtime.limits.model:
        import_module("interlock.agent.turn.fallback")
        return
    import_module("interlock.agent.turn.gather")
    import_module("interlock.agent.turn.investigate")
    import_module("interlock.agent.turn.model_tool_calls")
    import_module("interlock.agent.turn.record_context")
    import_module("interlock.agent.investigation.initial_context")
    with suppress(InterlockError, ImportError):  # The first question reports a model that cannot be opened.
        library = resolve_model_access(runtime.limits.model, runtime.limits, runtime.environment).module
        for module in (library, *_LAZY_MODULES_BY_LIBRARY.get(library, ())):
            import_module(module)
        if library in _LAZY_MODULES_BY_LIBRARY:  # Other libraries may ask a server for credentials.
            # Otherwise each of the first questions builds TLS contexts of its own.
            open_chat_model(runtime.limits.model, runtime.limits, runtime.environment)
