"""The demo's question, and the state of its story."""

import json

QUESTION = "why are all payments in wisteria declined?"


def has_recovered(interlock):
    newest_lines = interlock(
        "logs", "--demo", "arcades-api", "-n", "wisteria", "--grep=outcome", "--limit=10"
    )
    assert newest_lines.code == 0, newest_lines.err
    return '"outcome":"approved"' in newest_lines.out


def list_changes(interlock):
    return json.loads(interlock("proposals", "--demo", "--json").out)["changes"]
