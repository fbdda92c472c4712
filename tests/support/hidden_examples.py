"""The examples of all redaction rules, each with what must be hidden in it."""

from __future__ import annotations

import json
from functools import cache

from interlock.core.redaction import Redactor
from interlock.core.redaction.rule import FakeSecret
from interlock.core.redaction.rules import load_all_redaction_rules
from interlock.core.redaction.shapes import load_all_document_shapes
from interlock.core.text.untrusted import Untrusted
from tests.support.redaction_examples import fill_in_fake_secrets

TIME = "2026-12-01T10:00:00Z"
QUOTED_EXAMPLES = (
    ('{"msg":"dial","password":"', FakeSecret(14), '"}'),
    ('login client_secret="$!', FakeSecret(14), '" done'),
    ('password="two, words; ', FakeSecret(6), '"'),
    ('{"cvv": "7', FakeSecret(2, "3456789"), '"}'),
    (r'{"body":"{\"api_key\":\"', FakeSecret(20), r'\"}"}'),
    ('["run", "--token", "', FakeSecret(20), '"]'),
    ("kind: Secret\nstringData:\n  a: ", FakeSecret(12)),
)


@cache
def list_hidden_values(seed):
    """Return each example of a rule or a shape, with the ends of what is hidden in it."""
    examples = [*QUOTED_EXAMPLES, *(rule.example for rule in load_all_redaction_rules())]
    lines = [fill_in_fake_secrets(example, f"{seed} {number}") for number, example in enumerate(examples)]
    lines += [json.dumps(shape.example) for shape in load_all_document_shapes()]
    cases = []
    for line in lines:
        cleaned = Redactor().clean(Untrusted(line))
        public_text = f"{cleaned.text} {TIME} SSWS"  # a plain header hides the name of Okta's scheme too
        values = [line[span.start : span.end] for span in cleaned.spans]
        cases.append(
            (
                line,
                [
                    end
                    for value in values
                    for end in (value.split()[-1][:8], value[-8:])
                    if end not in public_text
                ],
            )
        )
    return cases
