"""A line of the card's diff gets the field's usual name, and no value passes for the arrow or for another type."""

import pytest

from interlock.approvals.record.earlier_rows import parse_diff_lines
from interlock.surfaces.change_differences import word_difference


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (
            'spec.template.spec.containers[a].resources.limits.memory: "128Mi" -> "512Mi"',
            "memory limit 128Mi → 512Mi",
        ),
        ('spec.template.spec.containers[a].image: "r/a:2" -> "r/a:1"', "image 2 → 1"),
        ("spec.replicas: 3 -> 1", "replicas 3 → 1"),
        ("spec.paused: (nothing) -> true", "paused (not set) → true"),
        ('metadata.labels.a: "1 -> 2" -> "3"', 'labels.a "1 -> 2" → 3'),
        ('spec.port: "1" -> 1', 'port "1" → 1'),
    ],
)
def test_a_difference_reads_as_people_say_it(line, expected):
    [difference] = parse_diff_lines([line])
    assert str(word_difference(difference)) == expected
