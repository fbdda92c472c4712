"""The sections of the initial context stay within their budget, and what does not fit is counted."""

import random
import re

from interlock.agent.investigation.sections import Line, Section, render_sections


def test_every_line_is_shown_or_counted_and_reservations_are_kept():
    for seed in range(200):
        rng = random.Random(seed)
        sections = [
            Section(
                f"s{index}",
                [Line("é" * rng.randrange(1, 150), ("E1",)) for _ in range(rng.randrange(30))],
                300,
            )
            for index in range(5)
        ]
        text = render_sections(sections, 3_000)
        omitted_count = sum(map(int, re.findall(r"(\d+) more lines? in E1", text)))
        assert len(text.encode()) <= 3_000
        assert text.count("\né") + omitted_count == sum(len(section.lines) for section in sections)
        assert all(f"{section.title}:\né" in text for section in sections if section.lines)
