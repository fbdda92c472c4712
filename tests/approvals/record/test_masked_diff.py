"""A card's differences hold exactly what the redacted text of the diff shows, and keep their parts apart."""

from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.approvals.record.differences import format_difference_lines
from interlock.approvals.record.masked_diff import list_card_differences, mask_secrets_in_diff
from interlock.core.clusters.object_diff import diff_objects
from interlock.core.redaction import Redactor

REDACTOR = Redactor()
PASSWORD = "plum-Tree-4471x"
SECRET_TEXT = f"postgres://shop:{PASSWORD}@db/shop"
VALUES = st.lists(st.sampled_from(["a", " -> ", ": ", '"', "\u202e", "\n", f" {SECRET_TEXT} "]), max_size=3)
DATA = st.dictionaries(st.sampled_from(["mode", "url", "a: b", "DB_PASSWORD"]), VALUES.map("".join))


@given(DATA, DATA)
@settings(max_examples=60)
def test_the_differences_render_as_the_redacted_text_and_no_field_holds_a_secret(before, after):
    diff = diff_objects({"data": before}, {"data": after})
    differences = list_card_differences(diff, REDACTOR)
    text = REDACTOR.clean(mask_secrets_in_diff(diff, REDACTOR).render_text()).text
    assert format_difference_lines(differences) == tuple(text.splitlines())
    assert PASSWORD not in repr(differences)


def test_a_value_that_looks_like_a_line_stays_one_value_beside_a_redacted_one():
    diff = diff_objects({"data": {"url": "a: 1 -> 2"}}, {"data": {"url": SECRET_TEXT}})
    [difference] = list_card_differences(diff, REDACTOR)
    assert (difference.kind, difference.path, difference.old) == ("field", "data.url", '"a: 1 -> 2"')
    assert difference.new.startswith('"<secret:')
