"""A later change overwrites an earlier one only if both write one field."""

from __future__ import annotations

from typing import Any

import pytest

from interlock.agent.changes.follow_up.written_fields import list_written_fields
from interlock.core.formats.json_view import JsonView

Request = tuple[str, dict[str, Any]]
SET_IMAGE = ("set-image", {"container": "web", "image": "web:1"})


def build_container_patch(**fields: Any) -> Request:
    pod_spec = {"containers": [{"name": "web", **fields}]}
    return "patch-object", {"fields": {"spec": {"template": {"spec": pod_spec}}}}


def build_variable_patch(name: str) -> Request:
    return build_container_patch(env=[{"name": name, "value": "1"}])


def build_text_patch(old: str, new: str) -> Request:
    return "patch-object", {"replace_text": [{"field": "data.app.conf", "old": old, "new": new}]}


@pytest.mark.parametrize(
    ("earlier", "later", "is_overwritten"),
    [
        (build_variable_patch("POOL"), build_variable_patch("POOL_TIMEOUT"), False),
        (build_variable_patch("POOL"), build_variable_patch("POOL"), True),
        (build_variable_patch("POOL"), SET_IMAGE, False),
        (build_container_patch(image="web:2"), SET_IMAGE, True),
        (SET_IMAGE, ("rollout-undo", {}), True),
        (("scale", {"replicas": 3}), ("rollout-undo", {}), False),
        (("label", {"labels": {"app": "1"}}), ("label", {"labels": {"app.kubernetes.io/name": "1"}}), False),
        (SET_IMAGE, ("delete-object", {}), True),
        (("label", {"labels": {"a": "1"}}), ("label", {"labels": {"b": None}}), False),
        (build_text_patch("pool=2", "pool=20"), build_text_patch("wait=1", "wait=5"), False),
        (build_text_patch("pool=2", "pool=20"), build_text_patch("pool=20", "pool=40"), True),
    ],
)
def test_only_a_write_of_the_same_field_overwrites(
    earlier: Request, later: Request, is_overwritten: bool
) -> None:
    (earlier_field,) = list_written_fields(earlier[0], JsonView(earlier[1]))
    (later_field,) = list_written_fields(later[0], JsonView(later[1]))
    assert later_field.overwrites_field(earlier_field) is is_overwritten
