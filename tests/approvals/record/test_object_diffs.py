"""The YAML diff of one object on a card."""

import yaml
from hypothesis import given, seed
from hypothesis import strategies as st

from interlock.approvals.record.differences import ObjectDiff
from interlock.approvals.record.object_diffs import diff_yaml_lines, dump_yaml_lines


def build_pod(memory):
    container = {"args": list("abcd"), "name": "app", "resources": {"limits": {"memory": memory}}}
    return {"kind": "Pod", "spec": {"containers": [container], "a": 1, "x": 1, "y": 2, "z": 3}}


def test_a_changed_line_comes_with_its_neighbours_and_the_keys_above_it():
    assert diff_yaml_lines(dump_yaml_lines(build_pod("1Gi")), dump_yaml_lines(build_pod("2Gi"))) == (
        "  spec:",
        "  ...",
        "    containers:",
        "    - name: app",
        "  ...",
        "      resources:",
        "        limits:",
        "-         memory: 1Gi",
        "+         memory: 2Gi",
        "    x: 1",
        "    y: 2",
        "  ...",
    )


@seed(143)
@given(
    st.dictionaries(
        st.text(max_size=9), st.text(st.sampled_from("a: #-\n\r\t\x1b\x85\u2028\u202eé"), max_size=200)
    )
)
def test_a_value_is_shown_exactly_and_never_starts_a_line_of_the_card(data):
    lines = dump_yaml_lines({"data": data})
    assert yaml.safe_load("\n".join(lines) + "\n") == {"data": data}
    object_diff = ObjectDiff(subject="ConfigMap shop/a", operation="create", lines=diff_yaml_lines([], lines))
    _, *shown_lines = "\n".join(object_diff.format_lines()).splitlines()
    assert all(line.startswith("  +") and line.isprintable() and len(line) <= 78 for line in shown_lines)


def test_each_new_value_follows_its_old_one():
    old_lines, new_lines = (dump_yaml_lines({"data": {"a": value, "b": value}}) for value in ("x", "y"))
    assert diff_yaml_lines(old_lines, new_lines) == (
        "  data:",
        "-   a: x",
        "+   a: y",
        "-   b: x",
        "+   b: y",
    )
