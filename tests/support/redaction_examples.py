"""Writes out the examples of the redaction rules, with generated secrets."""

from __future__ import annotations

import random

from interlock.core.redaction.rule import Example, Rule


def fill_in_fake_secrets(parts: Example, seed: str) -> str:
    """Join the parts of an example, generating each fake secret from the seed."""
    generator = random.Random(seed)
    return "".join(
        part
        if isinstance(part, str)
        else "".join(generator.choice(part.alphabet) for _ in range(part.length))
        for part in parts
    )


def render_rule_example(rule: Rule) -> str:
    """Return the rule's example with its fake secrets filled in. The result is the same on every call."""
    return fill_in_fake_secrets(rule.example, rule.id)
