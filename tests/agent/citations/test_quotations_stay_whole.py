"""A quotation is compared with its event as it stands, also where it names an object."""

from __future__ import annotations

from interlock.agent.builtin.grammar import CitedText, one_occurrence

EVENT = CitedText(
    "E1", "2026-07-03T10:31:05Z Warning Failed: no key URL in ConfigMap marina/checkin", "event"
)


def test_a_kind_inside_a_quotation_is_a_part_of_it() -> None:
    said = '2026-07-03T10:31:05Z Pod marina/x first reported "no key URL in {} marina/checkin"'
    assert one_occurrence(said.format("ConfigMap"), [EVENT])
    assert not one_occurrence(said.format("Secret"), [EVENT])
