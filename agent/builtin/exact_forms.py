"""Detects exact questions, which ask for a list, a count or a field, and answers them with a query plan from
`exact/`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from itertools import pairwise

from interlock.agent.builtin.exact.answer import answer_exact_question
from interlock.agent.builtin.exact.comparisons import plan_restart_count_query
from interlock.agent.builtin.exact.lexicon import KINDS, PROBES, RESOURCES, normalize_spellings
from interlock.agent.builtin.exact.normalize_text import expand_abbreviations
from interlock.agent.builtin.exact.plans import CHANGES, FACTS, QUERY, USES, Plan, plan
from interlock.agent.builtin.exact.problem_words import is_list_or_count_question, is_troubleshooting_question
from interlock.agent.builtin.exact.semantic_match import SemanticMatcher
from interlock.agent.builtin.language.classify import classify_question
from interlock.agent.builtin.model import ParsedQuestion, Reply, build_cannot_tell_reply
from interlock.agent.context.reader import Reader
from interlock.agent.question.words import FUNCTION_WORDS, parse_word_set, tokenize_text
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.tool import ToolCall

_EXACT_WORDS = frozenset({*KINDS, *RESOURCES, *PROBES}) | parse_word_set("""
    restarts restarted restart image quota endpoints rollout label labels replicas schedule cordoned evicted pending
    oomkilled crashloopbackoff ran old age
""")
_JUDGEMENT_LABELS = parse_word_set(
    "cause safe who before urgent release logs same fix act over affected since reload usage"
)
"""Labels of questions that no list or field can answer, even if their wording resembles an exact question."""
_NON_LIST_LABELS = parse_word_set("safe urgent logs fix act")
"""The subset of `_JUDGEMENT_LABELS` that rules out an exact answer to a list or count question.

It applies whenever the question asks for no field of a named object.
"""
_EXACT_CANDIDATE_LABELS = parse_word_set(
    "exact count where version setting state schedule lastrun changed scaling amount crashed topic"
)
_MIN_LABEL_PROBABILITY = 0.6


def answer_by_template(text: str, reader: Reader) -> Reply | None:
    """Answer a question that parses completely as an exact (list, count or field) question.

    Return None if it does not parse, asks for a judgement, or would get a misleading answer. Object names are
    not loaded beforehand.
    """
    query_plan = plan_restart_count_query(text) or plan(text)
    if query_plan is None or query_plan.why:
        return None
    label, probability = classify_question(text.replace(query_plan.name, "it") if query_plan.name else text)[
        0
    ]
    words, asks_for_fields = set(tokenize_text(text)), query_plan.use.tool == FACTS
    if (
        label in (_JUDGEMENT_LABELS if asks_for_fields else _NON_LIST_LABELS)
        and probability >= _MIN_LABEL_PROBABILITY
        and "image before" not in query_plan.wanted
    ):
        return None
    if (query_plan.use.args.get("only_count") and words & {"per", "each", "by"}) or (
        asks_for_fields and "who" in words
    ):
        return None
    # During a rollout, the workload object names a version that is not serving yet.
    if "version" in words and reader.calls.run_cached_call(query_plan.use).data.get_bool("rolling_out"):
        return None
    return (
        None
        if _has_misidentified_name(query_plan, reader)
        else answer_exact_question(reader.calls, _narrow_plan_to_namespace(query_plan, text, reader))
    )


def _narrow_plan_to_namespace(query_plan: Plan, text: str, reader: Reader) -> Plan:
    """Restrict a list query to the namespace that follows `in`.

    This is needed if the namespace's name is also a word of the grammar.
    """
    words_after_in = (
        word.strip("?.,!") for previous_word, word in pairwise(text.split()) if previous_word.lower() == "in"
    )
    candidate_names = [
        word for word in words_after_in if word.islower() and word not in FUNCTION_WORDS and word != "total"
    ]
    if query_plan.use.tool != QUERY or query_plan.namespace or not candidate_names:
        return query_plan
    namespace = next(
        (word for word in candidate_names if ObjectRef("Namespace", "", word) in reader.names.objects), ""
    )
    tool_call = ToolCall(QUERY, {**query_plan.use.args, "namespace": namespace})
    return replace(query_plan, use=tool_call, namespace=namespace) if namespace else query_plan


def answer_by_semantic_match(
    question: ParsedQuestion, reader: Reader, load_matcher: Callable[[], SemanticMatcher | None]
) -> Reply | None:
    """Answer a question that is a paraphrase of an exact (list, count or field) question, or return None.

    For an unclear list question, suggest the possible interpretations.
    """
    text = question.text
    words = set(tokenize_text(normalize_spellings(expand_abbreviations(text.lower()))))
    asks_about_kinds = not (question.subjects or question.partial_matches) and any(
        KINDS.get(word, "namespaces") != "namespaces" for word in words
    )
    asks_for_fields = (
        asks_about_kinds
        and not words.isdisjoint({*RESOURCES, *PROBES})
        and question.label in ("cause", "setting")
    )
    is_neutral_question = question.label in ("state", "count") and not (
        question.yes_no_words or question.mentions_problem
    )
    looks_like_list = is_list_or_count_question(text) or (
        (is_neutral_question or asks_for_fields) and not is_troubleshooting_question(text)
    )
    wants_list = question.label == "exact" or (
        asks_about_kinds and looks_like_list and not question.is_follow_up
    )
    may_be_exact = question.label in _EXACT_CANDIDATE_LABELS or (
        question.label == "cause" and not question.subjects
    )
    if not wants_list and not (
        may_be_exact
        and words & _EXACT_WORDS
        and not is_troubleshooting_question(text)
        and not question.is_follow_up
    ):
        return None
    matcher = load_matcher()
    semantic_match = (
        matcher.match_question(text, reader.names.distinctively_named_objects) if matcher else None
    )
    query_plan = (
        plan(semantic_match.canonical_question)
        if semantic_match and semantic_match.canonical_question
        else None
    )
    if (
        query_plan
        and not _has_misidentified_name(query_plan, reader)
        and (reply := answer_exact_question(reader.calls, query_plan))
    ):
        return reply
    if not wants_list or question.label in (_JUDGEMENT_LABELS - {"cause"}) | {
        "gpus",
        "monitors",
        "events",
        "code",
        "runbook",
        "changed",
    }:
        return None
    if question.label in ("state", "cause") and is_troubleshooting_question(
        text.lower().replace("which", "").replace("what", "")
    ):
        return None
    interpretations = (
        matcher.suggest_similar_questions(text, reader.names.distinctively_named_objects) if matcher else []
    )
    if question.subjects and not interpretations:
        return None
    suggestion = (
        f"Do you mean: {' or: '.join(interpretations)}"
        if interpretations
        else "Ask, for example: which pods are not ready?"
    )
    return build_cannot_tell_reply(f"I do not understand every word of that. {suggestion}")


def _has_misidentified_name(query_plan: Plan, reader: Reader) -> bool:
    """Return whether a query plan mistook an ordinary word, or part of a name, for a name."""
    if query_plan.use.tool in (CHANGES, USES):
        return False
    call = reader.calls.run_cached_call(query_plan.use)
    if call.data.get_int("count") or call.data.get_int("found"):
        return False
    if query_plan.name:
        mentions = reader.names.find_object_mentions(query_plan.name)
        return bool(mentions) and not mentions[0].is_exact and "-" not in query_plan.name
    if query_plan.namespace in ("production", "prod", "live", "cluster"):
        return bool(call.error)
    where_argument = query_plan.use.args.get("where")
    conditions = (
        [condition for condition in where_argument if isinstance(condition, dict)]
        if isinstance(where_argument, list)
        else []
    )
    return any(
        condition.get("attribute") == "image" and str(condition.get("value")).isalpha()
        for condition in conditions
    )
