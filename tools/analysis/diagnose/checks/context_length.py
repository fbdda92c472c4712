"""Requests that a language model refuses because they are longer than its context.

Detects: the refusals of OpenAI-compatible servers (vLLM, llama.cpp), Anthropic and Gemini for a prompt with too many tokens.
Source: vLLM docs, `--max-model-len`; llama.cpp server docs, `--ctx-size`; Anthropic docs, "Errors".
Severity: critical
Fix: raise the context length of the model server, or send shorter prompts.
Example: Error code: 400 - {'message': "This model's maximum context length is 4096 tokens. However, you requested 6508 tokens"}
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.findings.log_check import build_log_pattern_check
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"maximum context length is \d{1,9} tokens|prompt is too long: \d{1,9} tokens > \d{1,9} maximum|exceeds the available context size \(\d{1,9} tokens\)"
    r"|longer than the maximum model length of \d{1,9}|exceeds the maximum number of tokens allowed \(\d{1,9}\)|\bcontext_length_exceeded\b",
    ignore_case=True,
)


CHECK = build_log_pattern_check(
    "context_length",
    "configuration_error",
    PATTERN,
    "has requests that are longer than the context of the model",
    "raise the context length of the model server, or send shorter prompts",
    symptom=Symptom.REQUEST_ERRORS,
    remedy=RemedyKind.FIX_CONFIG,
)
