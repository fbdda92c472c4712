"""Signs a model's reasoning, and checks it when it comes back, as the vendors document.

Anthropic ("Preserved thinking"): a block is bound to the tools, the system prompt and all earlier messages.
Blocks may be removed from the start, but not from the middle. A block of another model is ignored.
OpenAI and Google accept only the encrypted reasoning that they issued.
"""

from __future__ import annotations

import base64
import hashlib
import itertools
import json
from collections.abc import Iterator
from dataclasses import dataclass, field

from tests.fakes.model_billing import MARKER_KEYS, Json, list_prompt_parts

INVALID_SIGNATURE = "Invalid `signature` in `thinking` block"
CHANGED_PREFIX = f"{INVALID_SIGNATURE}. The block is bound to a different conversation."
_GEMINI_PLACEHOLDER = base64.b64encode(b"skip_thought_signature_validator").decode()
"""Google documents it for the calls of another model."""
_SERIAL_NUMBERS = itertools.count()


@dataclass(frozen=True)
class _Binding:
    model: str
    prefix_digest: str
    previous_signature: str


@dataclass
class Signer:
    """The signatures of one account."""

    _bindings: dict[str, _Binding] = field(default_factory=dict)

    def sign_reply(self, body: Json) -> str:
        """Return the signature for the reasoning of the reply to a request."""
        signature = base64.b64encode(b"signed%09d" % next(_SERIAL_NUMBERS)).decode()
        *_, (_, binding) = _iter_bindings(body)
        self._bindings[signature] = binding
        return signature

    def find_problem(self, body: Json) -> str:
        """Return the vendor's error for the first reasoning that it would refuse, or ''."""
        for part in list_prompt_parts(body):
            if part.get("type") == "reasoning" and part.get("encrypted_content") not in self._bindings:
                return "The encrypted content could not be verified. (invalid_encrypted_content)"
            if part.get("thoughtSignature") not in (None, _GEMINI_PLACEHOLDER, *self._bindings):
                return "Corrupted thought signature."
        *returned_blocks, _ = _iter_bindings(body)
        for signature, binding in returned_blocks:
            original = self._bindings.get(signature)
            if original is None:
                return INVALID_SIGNATURE
            has_gap = binding.previous_signature not in ("", original.previous_signature)
            is_changed = has_gap or binding.prefix_digest != original.prefix_digest
            if is_changed and binding.model == original.model:
                return CHANGED_PREFIX
        return ""


def _iter_bindings(body: Json) -> Iterator[tuple[str, _Binding]]:
    """Yield the signature of each thinking block with what precedes it, and then the same for the reply."""
    model = str(body.get("model"))
    prefix = hashlib.sha256()
    previous_signature = ""
    for part in list_prompt_parts({**body, "tool_choice": None}):
        signature = _read_claude_signature(part)
        if signature is not None:
            yield signature, _Binding(model, prefix.hexdigest(), previous_signature)
            previous_signature = signature
        content = {key: value for key, value in part.items() if key not in (*MARKER_KEYS, "thinking_blocks")}
        is_thinking_block = signature is not None and "role" not in part
        if content and content != {"role": "assistant"} and not is_thinking_block:
            prefix.update(json.dumps(content, sort_keys=True).encode())
    yield "", _Binding(model, prefix.hexdigest(), previous_signature)


def _read_claude_signature(part: Json) -> str | None:
    """Read Anthropic's, Bedrock's or LiteLLM's form."""
    if part.get("type") == "thinking":
        return part.get("signature", "")
    if "reasoningContent" in part:
        return part["reasoningContent"]["reasoningText"].get("signature", "")
    if part.get("thinking_blocks"):
        return part["thinking_blocks"][0].get("signature", "")
    return None
