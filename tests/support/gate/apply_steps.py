"""Builds the steps of an apply, and opens their places."""

from interlock.approvals.edit_settings import EditSettings
from tests.approvals.tasks.gate import build_step

CONFIG = ("configmaps", "shop", "settings")

TOKEN = "ghp_" + "a1B2c3D4e5" * 3 + "a1B2c3"


def open_places(gate, *places):
    gate.settings = gate.settings.model_copy(update={"edits": EditSettings(open=list(places))})


def build_creation(name, kind="ConfigMap", namespace="shop", **fields):
    return build_step("create-object", namespace, kind=kind, name=name, fields=fields or {"data": {"a": "b"}})
