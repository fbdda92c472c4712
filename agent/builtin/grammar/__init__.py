"""Checks whether the cited evidence supports a claim.

Threat: a fluent sentence cites evidence that exists, but has a wrong number, a swapped name or a reversed
negation.

Mechanism: every number, name, quoted span and fact-bearing word of a clause must appear in one record of the
cited text, with the same sign, role and order.

Guarantee: a claim that cannot be matched is not verified. The check uses rules only, and no model. A true
sentence stays unverified if it uses words that the evidence does not use.
"""

from interlock.agent.builtin.grammar.check import check_claim
from interlock.agent.builtin.grammar.facts import Facts, extract_facts
from interlock.agent.builtin.grammar.model import CitationResult, CitedText, SourceKind
from interlock.agent.builtin.grammar.occurrence import one_occurrence

__all__ = [
    "CitationResult",
    "CitedText",
    "Facts",
    "SourceKind",
    "check_claim",
    "extract_facts",
    "one_occurrence",
]
