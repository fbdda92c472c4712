"""Parses the text of a question into a `ParsedQuestion`, using the names of the objects that exist."""

from __future__ import annotations

import re
from collections.abc import Sequence
from datetime import datetime, timedelta

from interlock.agent.builtin.language.classify import classify_question
from interlock.agent.builtin.language.clauses import Clause, split_into_clauses
from interlock.agent.builtin.language.translation import translate_words_to_english
from interlock.agent.builtin.language.vocabulary import (
    ACTIONS,
    AUXILIARIES,
    CHANGE_VERBS,
    COMPLAINT_WORDS,
    GENERIC_WORDS,
    HEALTHY_WORDS,
    NEGATIONS,
    OUTAGE_WORDS,
    PROBLEM_WORDS,
    PRONOUNS,
    QUESTION_WORDS,
    SOURCE_PHRASES,
    WORRY_WORDS,
)
from interlock.agent.builtin.model import ParsedQuestion, PreviousAnswer
from interlock.agent.context.names import (
    COMMON_WORD_SCORE,
    NameDirectory,
    NameMention,
    find_implied_namespace,
)
from interlock.agent.question.words import (
    KIND_WORDS,
    correct_spelling,
    extract_content_words,
    select_topic_words,
    tokenize_text,
)
from interlock.core.clusters.objects import ObjectRef

MIN_LABEL_PROBABILITY = 0.3
"""Minimum probability at which a label is accepted.

Below it, reporting the state of the subject is the safest answer.
"""
_MIN_FULL_NAME_SCORE = 0.8
"""Minimum score of a mention that matches more than just a part of a name."""
_NAME_PLACEHOLDER = "xqx"
_DURATION_PATTERN = re.compile(
    r"\b(?:last|past|previous|since) (?:(\d{1,4}) ?|([a-z]{1,6}) )?(m|mins?|minutes?|h|hrs?|hours?|d|days?|weeks?|months?)\b"
)
_NUMBER_BY_WORD = {
    word: number
    for number, word in enumerate(["two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"], 2)
}
_SINCE_TIME_PATTERN = re.compile(r"\b(?:since|after) (\d{1,2})(?::(\d\d))? ?(am|pm)?\b(?!\.\d)")
_MINUTES_PER_UNIT = {"m": 1, "h": 60, "d": 1440, "w": 10_080}
_DAYS_BACK = {"today": 0, "morning": 0, "afternoon": 0, "yesterday": 1, "week": 7}
_HOW_TO_PREFIXES = (
    "how to ",
    *(f"how {verb} {who} " for verb in ("do", "can", "should") for who in ("i", "we", "you")),
)
_COMMAND_VERBS = {
    (verb,)
    for verb in ("restart", "scale", "roll", "rollback", "undo", "revert", "delete", "drain", "cordon")
}
_PERMISSION_PREFIXES = {
    (verb, pronoun) for verb in ("can", "could", "may", "should", "shall") for pronoun in ("i", "we")
}
_CONJUNCTION_PATTERN = re.compile(r"\b(?:and|but|now|since|because|after|then|that|about)\b")
_HIGH_LABEL_PROBABILITY = 0.8
_MIN_STATEMENT_WORDS = 4
"""Minimum number of words in a clause that counts as a statement.

A shorter clause, such as `shop status`, is a question.
"""
_NIGHT_MINUTES, _MONTH_MINUTES, _MIN_NARRATIVE_WORDS = 18 * 60, 43_200, 10
_PROBLEM_LABELS = frozenset(
    {"cause", "fix", "same", "safe", "since", "affected", "urgent", "over", "act", "release", "lastrun"}
)


def parse_question(
    text: str, name_directory: NameDirectory, now: datetime, previous_answer: PreviousAnswer | None = None
) -> ParsedQuestion:
    """Parse a question whose courtesy phrases have already been removed."""
    report = translate_words_to_english(_mask_name_mentions(text, name_directory.find_object_mentions(text)))
    report_clauses = split_into_clauses(report)
    reports_symptom = _has_symptom_report(report_clauses)
    symptom_text = " ".join(clause.text for clause in report_clauses if _has_symptom_report([clause]))
    text = _remove_filler_clauses(text, name_directory.find_object_mentions(text))
    mentions = name_directory.find_object_mentions(text)
    english_text = translate_words_to_english(text)
    if english_text != text and not any(mention.is_exact for mention in mentions):
        text, mentions = english_text, name_directory.find_object_mentions(english_text)
    clauses = split_into_clauses(translate_words_to_english(_mask_name_mentions(text, mentions)))
    masked_text = " ".join(clause.text for clause in clauses).replace(_NAME_PLACEHOLDER, "it")
    words = extract_content_words(
        translate_words_to_english(
            _mask_name_mentions(text, [mention for mention in mentions if _is_full_name_mention(mention)])
        )
    )
    words = tuple(word for word in words if word != _NAME_PLACEHOLDER)
    namespace, is_namespace_certain = _resolve_mentioned_namespace(mentions)
    subjects, ambiguous_subjects = _resolve_mentioned_subjects(mentions, namespace, previous_answer)
    implied_namespace = find_implied_namespace(mentions) if reports_symptom else ""
    if ambiguous_subjects and implied_namespace:
        namespace = implied_namespace
        subjects, ambiguous_subjects = _resolve_mentioned_subjects(mentions, namespace, previous_answer)
    if subjects and not is_namespace_certain and all(ref.namespace != namespace for ref in subjects):
        namespace = ""
    partial_matches = _rank_partial_name_matches(
        mentions, namespace, is_namespace_certain=is_namespace_certain
    )
    topic_words = select_topic_words(words)
    if _is_general_health_question(clauses) and not subjects:
        topic_words, partial_matches = (), ()
    previous_subjects = previous_answer.subjects if previous_answer else ()
    is_follow_up = (
        bool(previous_subjects)
        and not (subjects or ambiguous_subjects or namespace)
        and _is_follow_up_question(text, clauses, topic_words)
    )
    if is_follow_up:
        subjects = tuple(ref for ref in previous_subjects if ref.kind != "Namespace")
        namespace = next((ref.name for ref in previous_subjects if ref.kind == "Namespace"), "")
    mentions_problem = any(clause.mentions_problem and not clause.is_yes_no_question for clause in clauses)
    label = _choose_question_label(masked_text, clauses, is_follow_up=is_follow_up)
    is_only_about_speaker = not reports_symptom and all(
        _is_about_speaker(clause) and not clause.is_question for clause in clauses
    )
    if clauses and is_only_about_speaker:
        label = "state"
        topic_words = ()
    if label == "cause" and topic_words and not any(clause.is_question for clause in clauses):
        reports_symptom = True  # a report can be too short to count as a statement: `mailer backlog growing`
    return ParsedQuestion(
        text=text,
        label=label or "state",
        label_is_guess=not label,
        tokens=tuple(map(correct_spelling, tokenize_text(masked_text))),
        subjects=subjects,
        ambiguous_subjects=ambiguous_subjects,
        partial_matches=partial_matches,
        unknown_names=tuple(name_directory.find_unknown_names(text, mentions)),
        namespace=namespace,
        is_namespace_certain=is_namespace_certain or is_follow_up,
        implied_namespace=implied_namespace,
        content_words=words,
        topic_words=topic_words,
        lookback_minutes=parse_lookback_minutes(masked_text.lower(), now),
        yes_no_words=_extract_yes_no_clause_words(clauses),
        mentions_problem=mentions_problem,
        reports_symptom=reports_symptom,
        seeks_reassurance=any(map(_seeks_reassurance, report_clauses)),
        symptom_words=select_topic_words(
            extract_content_words(symptom_text.replace(_NAME_PLACEHOLDER, "it"))
        ),
        is_follow_up=is_follow_up,
        previous_subjects=previous_subjects,
    )


def parse_lookback_minutes(text: str, now: datetime) -> int | None:
    """Return the time window of a question in minutes, or None if it states none."""
    if duration_match := _DURATION_PATTERN.search(text):
        count = int(duration_match[1]) if duration_match[1] else _NUMBER_BY_WORD.get(duration_match[2], 1)
        unit_minutes = (
            _MONTH_MINUTES if duration_match[3].startswith("mo") else _MINUTES_PER_UNIT[duration_match[3][0]]
        )
        return max(1, min(count * unit_minutes, _MONTH_MINUTES))
    midnight = now.replace(hour=0, minute=0, second=0, microsecond=0)
    if (since_match := _SINCE_TIME_PATTERN.search(text)) and int(since_match[1]) < 24:
        hour = int(since_match[1])
        if since_match[3] and hour <= 12:
            hour = hour % 12 + (12 if since_match[3] == "pm" else 0)
        start = midnight + timedelta(hours=hour, minutes=int(since_match[2] or 0))
        return max(1, int((now - start).total_seconds() // 60) % _MINUTES_PER_UNIT["d"])
    words = tokenize_text(text)
    if days_back := [_DAYS_BACK[word] for word in words if word in _DAYS_BACK]:
        return max(1, int((now - midnight + timedelta(days=max(days_back))).total_seconds() // 60))
    return _NIGHT_MINUTES if {"tonight", "night", "overnight"} & set(words) else None


def _is_full_name_mention(mention: NameMention) -> bool:
    return mention.score >= _MIN_FULL_NAME_SCORE or mention.score == COMMON_WORD_SCORE


def _remove_filler_clauses(text: str, mentions: Sequence[NameMention]) -> str:
    """Remove the clauses that name nothing, ask nothing and report no problem.

    This applies only if the text names an object or asks about a kind of object, such as pods.
    """
    asks_about_kinds = any(
        clause.is_question and not KIND_WORDS.isdisjoint(clause.words) for clause in split_into_clauses(text)
    )
    if not asks_about_kinds and not any(mention.is_exact for mention in mentions):
        return text
    relevant_clauses, start = [], 0
    for clause in split_into_clauses(text):
        start = text.find(clause.text, start)
        end = start + len(clause.text)
        has_name = any(mention.is_exact and start <= mention.start < end for mention in mentions)
        relevant_clauses += [clause.text] if has_name or clause.is_question or clause.mentions_problem else []
        start = end
    return " ".join(relevant_clauses).rstrip(",;: ") or text


def _mask_name_mentions(text: str, mentions: Sequence[NameMention]) -> str:
    pieces: list[str] = []
    end = 0
    for mention in mentions:
        gap = text[end : mention.start]
        pieces += [gap, _NAME_PLACEHOLDER] if gap.strip(" /-") or not pieces else []
        end = mention.end
    return "".join([*pieces, text[end:]])


def _resolve_mentioned_namespace(mentions: Sequence[NameMention]) -> tuple[str, bool]:
    certain_mentions = [mention for mention in mentions if mention.is_namespace]
    possible_mentions = [
        mention
        for mention in mentions
        if mention.objects[0].kind == "Namespace" and _is_full_name_mention(mention)
    ]
    best_mentions = (certain_mentions or sorted(possible_mentions, key=lambda mention: -mention.score))[:1]
    return (best_mentions[0].objects[0].name, bool(certain_mentions)) if best_mentions else ("", False)


def _resolve_mentioned_subjects(
    mentions: Sequence[NameMention], namespace: str, previous_answer: PreviousAnswer | None
) -> tuple[tuple[ObjectRef, ...], tuple[ObjectRef, ...]]:
    """Return the objects that the question names and, if there are none, the candidates for the first
    ambiguous name.
    """
    subjects: list[ObjectRef] = []
    ambiguous_subjects: list[ObjectRef] = []
    previous_namespaces = (
        {ref.namespace or ref.name for ref in previous_answer.subjects} if previous_answer else set()
    )
    is_namespace_certain = any(mention.is_namespace for mention in mentions)
    for mention in mentions:
        first_match = mention.objects[0]
        if first_match.kind == "Namespace" or not _is_full_name_mention(mention):
            continue
        matches_in_scope = [
            ref
            for ref in mention.objects
            if ref.namespace in ({namespace, ""} if namespace else previous_namespaces)
        ]
        same_kind_matches = [ref for ref in mention.objects if ref.kind == first_match.kind]
        if matches_in_scope:
            subjects.append(matches_in_scope[0])
        elif len(same_kind_matches) == 1 and not (is_namespace_certain and not mention.is_exact):
            subjects.append(first_match)
        elif not namespace:
            ambiguous_subjects = ambiguous_subjects or same_kind_matches
    return tuple(dict.fromkeys(subjects)), () if subjects else tuple(ambiguous_subjects)


def _rank_partial_name_matches(
    mentions: Sequence[NameMention], namespace: str, *, is_namespace_certain: bool
) -> tuple[ObjectRef, ...]:
    partial_mentions = sorted(
        (mention for mention in mentions if not _is_full_name_mention(mention)),
        key=lambda mention: -mention.score,
    )
    refs = (ref for mention in partial_mentions for ref in mention.objects)
    sorted_refs = sorted(refs, key=lambda ref: bool(namespace) and ref.namespace != namespace)
    return tuple(
        dict.fromkeys(ref for ref in sorted_refs if not is_namespace_certain or ref.namespace == namespace)
    )


def _has_symptom_report(clauses: Sequence[Clause]) -> bool:
    """Return whether a message assumes that a fault exists.

    No word list covers every symptom, so any statement with a topic counts, unless the message asks whether
    everything is healthy.
    """
    asks_if_healthy = any(
        clause.is_yes_no_question and not HEALTHY_WORDS.isdisjoint(clause.words) for clause in clauses
    )
    for clause in clauses:
        has_topic = bool(set(select_topic_words(extract_content_words(clause.text))) - {_NAME_PLACEHOLDER})
        if "why" in clause.words:
            return True
        if clause.is_question:
            names_fault = has_topic or not (COMPLAINT_WORDS - PROBLEM_WORDS - NEGATIONS).isdisjoint(
                clause.words
            )
            if clause.mentions_problem and names_fault and not clause.is_yes_no_question:
                return True
        elif clause.mentions_problem or (
            has_topic
            and not asks_if_healthy
            and not _is_about_speaker(clause)
            and _is_statement_about_system(clause)
        ):
            return True
    return False


def _seeks_reassurance(clause: Clause) -> bool:
    asks_for_any_problem = clause.words[0] in ("any", "anything") or clause.words[:2] == ("is", "anything")
    return _is_about_speaker(clause) or (asks_for_any_problem and clause.mentions_problem)


def _is_about_speaker(clause: Clause) -> bool:
    """Return whether a statement only tells what the speaker changed or feels, as in `I shipped it and I'm nervous`."""
    personal_count = 0
    for phrase in _CONJUNCTION_PATTERN.split(clause.text):
        words = tokenize_text(phrase)
        is_own_change = not CHANGE_VERBS.isdisjoint(words[:3]) and words[0] in {
            "i",
            "ive",
            "we",
            "weve",
            "just",
            *CHANGE_VERBS,
        }
        if is_own_change or WORRY_WORDS.intersection(words[-1:]):
            personal_count += 1
        elif set(select_topic_words(extract_content_words(phrase))) - {_NAME_PLACEHOLDER}:
            return False
    return personal_count > 0 and not clause.mentions_problem


def _is_statement_about_system(clause: Clause) -> bool:
    is_introduction = clause.words[0] == "im" or clause.words[:2] == ("i", "am")
    return len(clause.words) >= _MIN_STATEMENT_WORDS and (not is_introduction or "seeing" in clause.words)


def _is_general_health_question(clauses: Sequence[Clause]) -> bool:
    """Return whether one clause asks if anything is wrong, without naming an object or a topic.

    Return False if another clause reports a problem.
    """
    for clause in clauses:
        words = set(clause.words)
        is_general = (
            clause.is_question
            and words & (GENERIC_WORDS | {"what", "whats"})
            and words & (HEALTHY_WORDS | PROBLEM_WORDS | OUTAGE_WORDS)
        )
        if (
            is_general
            and _NAME_PLACEHOLDER not in words
            and not select_topic_words(extract_content_words(clause.text))
        ):
            return not any(
                other_clause.mentions_problem for other_clause in clauses if other_clause is not clause
            )
    return False


def _is_follow_up_question(text: str, clauses: Sequence[Clause], topic_words: Sequence[str]) -> bool:
    words = {word for clause in clauses for word in clause.words}
    if words & PRONOUNS and not words & {"morning", "week"}:
        return True
    has_own_subject = (
        topic_words
        or _NAME_PLACEHOLDER in words
        or words & GENERIC_WORDS
        or (words & KIND_WORDS and "the" not in words)
    )
    return not has_own_subject or (tokenize_text(text)[:1] == ("and",) and _NAME_PLACEHOLDER not in words)


def _extract_yes_no_clause_words(clauses: Sequence[Clause]) -> tuple[str, ...]:
    """Return the words of the message's only question if it is a yes/no question about the subject.

    Return an empty tuple otherwise, and also if the question contains a negation.
    """
    question_clauses = [clause for clause in clauses if clause.is_question]
    if (
        len(question_clauses) != 1
        or not question_clauses[0].is_yes_no_question
        or not NEGATIONS.isdisjoint(question_clauses[0].words)
    ):
        return ()
    named_clause_count = sum(_NAME_PLACEHOLDER in clause.words for clause in clauses)
    # After a problem description, a question that names another object is a guess at the cause: `api fails,
    # is the database down?`
    if (
        len(clauses) > 1
        and named_clause_count
        and (named_clause_count > 1 or _NAME_PLACEHOLDER not in question_clauses[0].words)
    ):
        reference_words = set(question_clauses[0].words) & (PRONOUNS | GENERIC_WORDS)
        if not reference_words or _NAME_PLACEHOLDER in question_clauses[0].words:
            return ()
    return tuple(map(correct_spelling, question_clauses[0].words))


def _choose_question_label(masked_text: str, clauses: Sequence[Clause], *, is_follow_up: bool) -> str:
    """Return the label of a question, or '' if no label is likely enough."""
    question_clauses = [clause for clause in clauses if clause.is_question]
    words = tokenize_text(masked_text)
    padded_text = f" {' '.join(word for clause in question_clauses or clauses for word in clause.words)} "
    if source_label := next(
        (
            label
            for label, phrases in SOURCE_PHRASES.items()
            if any(f" {phrase} " in padded_text for phrase in phrases)
        ),
        "",
    ):
        return source_label
    if any(clause.words[0] in ("why", "diagnose") for clause in question_clauses[:1]) and "who" not in words:
        return "cause"
    if (
        not question_clauses
        and any(clause.mentions_problem for clause in clauses)
        and "logs" not in words[:3]
    ):
        return "cause"
    last_clause_words = question_clauses[-1].words if question_clauses else ()
    if " ".join(last_clause_words).startswith(_HOW_TO_PREFIXES) and set(
        select_topic_words(extract_content_words(" ".join(last_clause_words)))
    ) - {_NAME_PLACEHOLDER}:
        return "runbook"
    mentions_action = any(
        f" {phrase} " in f" {' '.join(last_clause_words)} "
        for phrases in ACTIONS.values()
        for phrase in phrases
    )
    if (
        mentions_action
        and last_clause_words[:2] in _PERMISSION_PREFIXES
        and not {"need", "have"} & set(last_clause_words)
    ):
        return "safe"
    if len(clauses) == 1 and last_clause_words[:1] in _COMMAND_VERBS and "?" not in masked_text:
        return "act"
    label, probability = classify_question(masked_text, is_follow_up=is_follow_up)[0]
    reports_problem = any(clause.mentions_problem and not clause.is_question for clause in clauses)
    is_direct_question = any(clause.words[0] in QUESTION_WORDS | AUXILIARIES for clause in question_clauses)
    if (
        reports_problem
        and len(words) >= _MIN_NARRATIVE_WORDS
        and label not in _PROBLEM_LABELS
        and (probability < _HIGH_LABEL_PROBABILITY or not is_direct_question)
    ):
        return "cause"
    return label if probability >= MIN_LABEL_PROBABILITY else ""
