"""Lists the environment variables that a coding agent must pass to Interlock. Most clients withhold them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from pydantic import JsonValue

from interlock.agent.llm.access import PROVIDERS

_SESSION_VARIABLES = ("KUBECONFIG", "AWS_PROFILE")
"""People set these per shell, so they are passed even if they are not set now."""
_DEMO_FOLDER_VARIABLES = {"INTERLOCK_STATE_DIR", "INTERLOCK_CACHE_DIR", "XDG_STATE_HOME", "XDG_CACHE_HOME"}
_NAME_PATTERN = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
_MACHINE_VARIABLE_PATTERN = re.compile(
    r"(INTERLOCK|AWS|AZURE|CLOUDSDK)_\w+|GOOGLE_(APPLICATION_CREDENTIALS|CLOUD_\w+)|XDG_(CONFIG|STATE|CACHE)_HOME"
    r"|SSL_CERT_(FILE|DIR)|SSH_AUTH_SOCK|OLLAMA_HOST|(?i:(https?|no)_proxy)"
)
_VARIABLE_SETTING_PATTERN = re.compile(
    r".*(_variable|\.from_env|\.header_variables\..+|\.network\.credentials)|\.knowledge\.sources\.secrets\..+"
)


def list_needed_variables(raw_settings: JsonValue, environment: Mapping[str, str]) -> list[str]:
    """Return the names that the settings use, their models' keys, and this machine's cloud and proxy variables."""
    names = {*_SESSION_VARIABLES, *filter(_MACHINE_VARIABLE_PATTERN.fullmatch, environment)}
    for setting, text in _iter_texts(raw_settings, ""):
        provider = PROVIDERS.get(text.partition(":")[0])
        if _VARIABLE_SETTING_PATTERN.fullmatch(setting):
            names.add(text)
        elif provider and setting.startswith(".agent."):
            names.add(provider.key_variable)
            names.update(environment.keys() & {*provider.url_variables, f"{provider.key_variable}_FILE"})
    return sorted(filter(_NAME_PATTERN.fullmatch, names - {"INTERLOCK_TOKEN"}))


def list_demo_variables(model: str, environment: Mapping[str, str]) -> list[str]:
    """Return the names that locate the demo's folder and, with a model, those that may reach it."""
    if not model:
        return sorted(environment.keys() & _DEMO_FOLDER_VARIABLES)
    names = list_needed_variables({"agent": {"model": model}}, environment)
    return [name for name in names if name != "KUBECONFIG"]


def _iter_texts(value: JsonValue, setting: str) -> Iterator[tuple[str, str]]:
    if isinstance(value, str):
        yield setting, value
    elif isinstance(value, list):
        for child in value:
            yield from _iter_texts(child, setting)
    elif isinstance(value, dict):
        for key, child in value.items():
            yield from _iter_texts(child, f"{setting}.{key}")
