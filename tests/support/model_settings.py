"""Each model provider's settings for the stand-in, and scripts for its answers."""

from __future__ import annotations

from typing import Any

from tests.fakes.model_protocols import Answer, Json
from tests.fakes.model_providers import Request

KEYED = {"key_variable": "MODEL_KEY"}
MODELS: dict[str, tuple[str, str, Json]] = {
    "anthropic": ("anthropic:claude-sonnet-5-6", "", KEYED),
    "openai": ("openai:gpt-5", "/v1", KEYED),
    "gateway": ("openai:claude-sonnet-5-6", "/claude/v1", KEYED),
    "responses": ("openai:gpt-5", "/v1", {**KEYED, "api": "responses", "effort": "low"}),
    "azure": ("azure_openai:chat", "", KEYED),
    "azure-classic": (
        "azure_openai:chat",
        "/openai/deployments/chat/chat/completions?api-version=2024-10-21",
        KEYED,
    ),
    "foundry": ("azure_ai:claude-sonnet-5-6", "/anthropic", KEYED),
    "databricks": ("databricks:llama", "", {**KEYED, "max_output_tokens": 500}),
    "bedrock": ("bedrock_converse:eu.anthropic.claude-sonnet-4-6", "", {"region": "eu-west-1"}),
    "ollama": ("ollama:qwen3", "", {}),
    "gemini": ("google_genai:gemini-3-pro-preview", "", KEYED),
    "vertex": ("google_vertexai:gemini-3-pro-preview", "", {**KEYED, "project": "shop"}),
}
LIST = ("kubernetes_list", {"kind": "deployments"})


def build_agent_section(provider: str, url: str, **more: Any) -> Json:
    name, path, entry = MODELS[provider]
    return {"model": name, "models": {name: {"url": url + path, **entry, **more}}}


def list_then_answer(request: Request) -> Answer:
    if not request.results:
        return Answer(call=LIST)
    row = next(line for line in request.results[0].split("\n") if "cart-api" in line)
    return Answer(f"{row} [{request.results[0][1:].partition(']')[0]}]")


def repeat_test_word(request: Request) -> Answer:
    return Answer(request.results[0]) if request.results else Answer(call=("read_test_word", {}))
