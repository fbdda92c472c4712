"""A root with a database, and plans that keep or replace it."""

import json

from tests.fakes.plan_pipelines import CREATED_AT
from tests.tools.terraform.planned import change

CODE = 'resource "aws_db_instance" "orders" {\n  tags = { team = "%s" }\n}\n'
STATE_VALUE = "value-of-the-state"


def build_plan(action, **fields):
    entry = change("aws_db_instance.orders", action, {"note": STATE_VALUE}, {"note": "new"})
    plan = {"format_version": "1.2", "timestamp": CREATED_AT, "resource_changes": [entry], **fields}
    return json.dumps(plan).encode()


HARMLESS_PLAN = build_plan("update")
HARMFUL_PLAN = build_plan("replace")
