"""Lists the models that `/model` offers, and tests one before the conversation switches to it.

The settings stay as they are, so the chosen model gets its address and key by the same rules as a fallback.
The policy is checked again at every later call.

The test makes two short calls. The budgets, the fallbacks and the checking model stay, and `/model built-in`
switches to no language model.
"""

from __future__ import annotations

from contextlib import suppress

from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.llm.access import PROVIDERS
from interlock.agent.llm.models import validate_model_configuration
from interlock.agent.runtime import Runtime
from interlock.agent.settings import BUILT_IN_MODEL, AgentSettings
from interlock.core.errors import BadInput, StoreFailed, find_similar_names


def list_model_names(settings: AgentSettings) -> list[str]:
    """List the models that the settings name, and then the built-in one."""
    names = [settings.model, *settings.fallbacks, settings.check_model, *settings.models, BUILT_IN_MODEL]
    return list(dict.fromkeys(filter(None, names)))


def describe_model_completions(settings: AgentSettings) -> dict[str, str]:
    """Map each model name and provider prefix to its description."""
    descriptions = dict.fromkeys(list_model_names(settings), "in your settings")
    descriptions[BUILT_IN_MODEL] = "no language model"
    return descriptions | {f"{provider}:": "add the model's name" for provider in PROVIDERS}


def validate_model_name(runtime: Runtime, name: str) -> None:
    """Raise BadInput if the name is malformed, or if the model lacks a key, address or price. Nothing is sent."""
    if len(name.split()) > 1:
        raise BadInput("a model's name has no spaces", hint="type /model PROVIDER:NAME on a line of its own")
    if ":" not in name and (similar_names := find_similar_names(name, list_model_names(runtime.limits))):
        raise BadInput(f"{name!r} is not a model name", hint=f"try /model {similar_names[0]}")
    validate_model_configuration(name, runtime.limits, runtime.environment)


def require_working_model(runtime: Runtime, name: str, *, conversation: str, cluster: str) -> None:
    """Raise BadInput unless the model may receive this conversation and passes the doctor's test.

    Only the provider knows whether a name exists. The test sends none of the conversation.
    """
    from interlock.agent.setup.doctor.model_probe import check_model_health

    origin_tracker = OriginTracker(runtime, cluster or runtime.clusters.default)
    with suppress(StoreFailed):  # a question then gets no earlier turns either
        origin_tracker.add_turn_origins(
            runtime.conversations.list_context_turns(conversation, runtime.principal)
        )
    health = check_model_health(runtime, name, conversation=conversation, origins=origin_tracker.get_origins)
    if health.state != "ok":
        raise BadInput(health.detail, hint=health.hint or "choose another model; /model lists them")
