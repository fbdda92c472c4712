"""Compares numbers across units and rounding, and recalculates the numbers that a model calculated.

A model may show its calculation as `[= 6 * 6]`. Otherwise a number is recalculated from the other values in
the answer, as a sum, difference, product, ratio, percentage or time difference. Operands never come from the
whole evidence, because there some pair of numbers would give any result.
"""

from __future__ import annotations

import ast
import operator
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import permutations
from typing import NamedTuple

from interlock.agent.answers.citations.quantities import (
    QUANTITY_PATTERN,
    convert_number_words_to_digits,
    parse_readings,
)
from interlock.agent.answers.citations.values import (
    CLOCK_PATTERN,
    Value,
    extract_checkable_values,
    format_time_of_day,
)

CALCULATION_PATTERN = re.compile(r" ?\[= ?((?:[\d\s.:+*/×÷−()-]|now){1,200})\]")
UNIT_FACTORS = frozenset(
    {1, 24, 60, 100, 1000, 1024, 1440, 3600, 86_400, 604_800, 10**6, 10**9, 2**20, 2**30}
)
"""Unit conversion factors. As operands, they need no evidence."""
_APPROXIMATION_TOLERANCE = 0.1
_MAX_OPERANDS = 24
_DAY_SECONDS = 86_400
_DIGITS_PATTERN = re.compile(r"(?<![\d.])\d{1,18}(?:\.\d{1,12})?(?![\d.]*\d)")
_GROUPED_DIGITS_PATTERN = re.compile(r"(?<![\d.,])\d{1,3}(?:,\d{3}){1,5}(?:\.\d+)?(?!\d)")
_FIELD_NAME_PATTERN = re.compile(r" [A-Za-z]{1,12}=")
"""Matches a log field name, so that `ms` in `status=401 ms=12` is not read as a unit."""
_DISPLAYED_NUMBER_PATTERN = re.compile(r"[\d,]+(?:\.(\d+))?")
_IMPLIED_UNIT_FACTORS = {"s": (1.0, 1e-3), "%": (1.0, 100.0), "bytes": (1.0,), "cpu": (1.0,), "count": (1.0,)}
"""Factors to try for a number without a unit, because logs put the unit in the key or omit it.

For example, `duration_ms=4213` supports `4.2 s`, and `ratio=0.15` supports `15 %`.
"""
_OPERATORS: dict[type[ast.operator], Callable[[float, float], float]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.Div: operator.truediv,
}


class Amount(NamedTuple):
    """A size in the base unit of its family (`s`, `bytes`, `cpu`, `%`), or a plain number (`count`)."""

    family: str
    size: float
    error: float = 0.0
    """The maximum error of the size.

    For example, it is one minute for the difference between two times without seconds.
    """


def extract_amounts(text: str) -> frozenset[Amount]:
    """Return the numbers in a text. Digits inside a name or a key count as plain numbers."""
    text = convert_number_words_to_digits(_FIELD_NAME_PATTERN.sub(" ; ", text))
    amounts = {
        Amount("count", float(digits.replace(",", ""))) for digits in _GROUPED_DIGITS_PATTERN.findall(text)
    }
    quantity_matches: dict[str, re.Match[str]] = {}

    def take_quantity(match: re.Match[str]) -> str:
        if not (match["unit"] or match["span"]):
            return match[0]
        quantity_matches[match[0]] = match
        return " "

    plain_text = QUANTITY_PATTERN.sub(take_quantity, text)
    amounts.update(Amount("count", float(digits)) for digits in set(_DIGITS_PATTERN.findall(plain_text)))
    for quantity, match in quantity_matches.items():
        amounts.update(_convert_to_amounts(Value("number", quantity, parse_readings(match))))
        amounts.update(Amount("digits", float(digits)) for digits in _DIGITS_PATTERN.findall(quantity))
    return frozenset(amounts)


def matches_any_amount(value: Value, amounts: Collection[Amount]) -> bool:
    """Return whether a stated number equals one of the amounts, to the precision that the statement shows."""
    number_match = _DISPLAYED_NUMBER_PATTERN.match(value.text)
    if number_match is None or value.kind != "number":
        return False
    number = float(number_match[0].replace(",", ""))
    half_digit = 0.5 * 10.0 ** -len(number_match[1] or "")
    tolerance = max(half_digit, number * _APPROXIMATION_TOLERANCE) if value.is_approximate else half_digit
    for stated_amount in _convert_to_amounts(value):
        unit = stated_amount.size / number if number else 1.0
        if any(character.isdigit() for character in value.text[number_match.end() :]):
            unit = 1.0  # A compound duration such as `2m30s` is exact to the second.
        factors_by_family: dict[str, tuple[float, ...]] = {
            stated_amount.family: (1.0,),
            "count": (unit, *_IMPLIED_UNIT_FACTORS[stated_amount.family]),
        }
        if stated_amount.family == "count":
            factors_by_family.update(
                digits=(1.0,), bytes=(1.0,)
            )  # `100K` is read as bytes, but may count anything.
        if any(
            abs(amount.size * factor - stated_amount.size) <= tolerance * unit + amount.error
            for amount in amounts
            for factor in factors_by_family.get(amount.family, ())
        ):
            return True
    return False


def derive_amounts(values: Sequence[Value]) -> set[Amount]:
    """Return the amounts that one arithmetic step can produce from these values.

    These are sums, differences, products, ratios and percentage changes of pairs, and the total of each unit
    family. Only the last `_MAX_OPERANDS` operands are used.
    """
    operands = [amount for value in values for amount in _convert_to_amounts(value)][-_MAX_OPERANDS:]
    derived_amounts = {
        amount for left, right in permutations(operands, 2) for amount in _combine_amounts(left, right)
    }
    for family in {operand.family for operand in operands}:
        derived_amounts.add(
            Amount(family, sum(operand.size for operand in operands if operand.family == family))
        )
    return derived_amounts


def derive_durations(clocks: Iterable[str]) -> set[Amount]:
    """Return the duration between each pair of times of day, including durations across midnight.

    Only the last `_MAX_OPERANDS` distinct times are used.
    """
    durations = set()
    for earlier, later in permutations(list(dict.fromkeys(clocks))[-_MAX_OPERANDS:], 2):
        seconds = (
            _count_seconds_since_midnight(later) - _count_seconds_since_midnight(earlier)
        ) % _DAY_SECONDS
        has_seconds = earlier.count(":") == later.count(":") == 2
        durations.add(Amount("s", seconds, 1.0 if has_seconds else 60.0))
    return durations


def evaluate_calculation(expression: str, now: str) -> tuple[Amount, list[Value]] | None:
    """Evaluate a model's calculation, and return the result and the operands that need evidence.

    `now` is the time of day that replaces the word `now`. Return None if the expression is not valid
    arithmetic or has no operand that needs evidence.
    """
    expression = expression.translate(str.maketrans("×÷−", "*/-"))
    separated_operands = re.sub(r"[-+*/()]", " ; ", expression)
    operands = [
        value
        for value in extract_checkable_values(separated_operands)
        if value.kind == "clock" or (value.kind == "number" and float(value.text) not in UNIT_FACTORS)
    ]
    expression_in_seconds = CLOCK_PATTERN.sub(
        lambda match: str(_count_seconds_since_midnight(format_time_of_day(match))),
        expression.replace("now", now).replace("-", " - ").replace("+", " + "),
    )
    with suppress(SyntaxError, ValueError, ArithmeticError, RecursionError):
        tree = ast.parse(" ".join(expression_in_seconds.split()), mode="eval").body
        if isinstance(tree, ast.BinOp) and operands:
            result = _evaluate_arithmetic_node(tree)
            if ":" in expression and isinstance(tree.op, ast.Sub):
                return Amount("s", result % _DAY_SECONDS, 1.0), operands
            return Amount("count", abs(result)), operands
    return None


def _evaluate_arithmetic_node(node: ast.expr) -> float:
    if isinstance(node, ast.Constant) and isinstance(node.value, int | float):
        return float(node.value)
    if isinstance(node, ast.BinOp) and type(node.op) in _OPERATORS:
        return _OPERATORS[type(node.op)](
            _evaluate_arithmetic_node(node.left), _evaluate_arithmetic_node(node.right)
        )
    raise ValueError("not arithmetic")


def _combine_amounts(left: Amount, right: Amount) -> Iterator[Amount]:
    if left.family == right.family:
        yield Amount(left.family, left.size + right.size)
        yield Amount(left.family, abs(left.size - right.size))
        if right.size:
            yield Amount("count", left.size / right.size)
            yield Amount("%", 100 * abs(left.size - right.size) / right.size)
    if right.family == "count":
        yield Amount(left.family, left.size * right.size)
        if right.size:
            yield Amount(left.family, left.size / right.size)


def _convert_to_amounts(value: Value) -> list[Amount]:
    return [
        Amount(reading.unit, abs(float(reading.size)))
        for reading in value.readings
        if abs(reading.size) < 10**30
    ]


def _count_seconds_since_midnight(clock: str) -> int:
    hours, minutes, seconds = map(int, [*clock.split(":"), "0"][:3])
    return hours * 3600 + minutes * 60 + seconds
