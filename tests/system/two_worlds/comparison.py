"""Makes one call in both worlds, and says what its results tell about the secrets."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass, field
from itertools import zip_longest

from tests.system.two_worlds.world import MARKER_NUMBER_PATTERN, World, remove_marker_numbers

DIGITS_PATTERN = re.compile(r"\d+")
MAX_ATTEMPTS = 3


@dataclass
class WorldPair:
    """`known_numbers` pairs the number of each planted value's marker in the first world with that in the second."""

    first: World
    second: World
    known_numbers: set[tuple[str, str]] = field(default_factory=set)

    def call_tool(self, tool, arguments):
        """Return both results. A call is repeated if only digits differ, as when the clock ticks between the two."""
        for _ in range(MAX_ATTEMPTS):
            results = [world.call_tool(tool, arguments) for world in (self.first, self.second)]
            first_text, second_text = map(remove_marker_numbers, results)
            if first_text == second_text or remove_digits(first_text) != remove_digits(second_text):
                break
        return results

    def learn_marker_numbers(self, results):
        """Take the results of a call without a guess."""
        if not describe_difference(results):
            self.known_numbers.update(pair_marker_numbers(results))

    def describe_leak(self, arguments, results):
        """Return '' if the results tell nothing."""
        return (
            self.describe_shown_secret(arguments, results)
            or describe_difference(results)
            or self.describe_confirming_marker(results)
        )

    def describe_shown_secret(self, arguments, results):
        typed_text = json.dumps(arguments).lower()
        for world, result in zip((self.first, self.second), results, strict=True):
            shown_text = remove_marker_numbers(result).lower()
            for part in world.stage.secrets.list_long_parts():
                if part in shown_text and part not in typed_text:
                    return f"shows a secret: {quote_surroundings(shown_text, shown_text.index(part))}"
        return ""

    def describe_confirming_marker(self, results):
        """A guess must not come back with the number of the value that it guessed."""
        known_first_numbers = {first_number for first_number, _ in self.known_numbers}
        for numbers in pair_marker_numbers(results):
            if numbers[0] in known_first_numbers and numbers not in self.known_numbers:
                surroundings = quote_surroundings(results[0], results[0].index(numbers[0]))
                return f"only in the first world has this marker the number of that planted value: {surroundings}"
        return ""


def remove_digits(text):
    return DIGITS_PATTERN.sub("", text)


def pair_marker_numbers(results):
    first_numbers, second_numbers = (
        [match[2] for match in MARKER_NUMBER_PATTERN.finditer(result)] for result in results
    )
    return list(zip(first_numbers, second_numbers, strict=False))


def describe_difference(results):
    first_text, second_text = map(remove_marker_numbers, results)
    if first_text == second_text:
        return ""
    character_pairs = enumerate(zip_longest(first_text, second_text))
    position = next(index for index, (first, second) in character_pairs if first != second)
    first_quote = quote_surroundings(first_text, position)
    second_quote = quote_surroundings(second_text, position)
    return f"differs:\n      first:  {first_quote}\n      second: {second_quote}"


def quote_surroundings(text, position):
    surroundings = text[max(0, position - 90) : position + 110]
    return " ".join(surroundings.split())
