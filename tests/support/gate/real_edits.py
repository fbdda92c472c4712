"""Requests and makes edits on a real API server."""

POD_SPEC = {"containers": [{"name": "app", "image": "app:1"}], "restartPolicy": "Never"}


def request_edit(gate, verb, kind, name, **args):
    return gate.ask(f"{verb}-object", gate.stage.named(kind=kind, name=name, **args))


def make_edit(gate, verb, kind, name, **args):
    change = gate.done(request_edit(gate, verb, kind, name, **args))
    assert change.state == "SUCCEEDED", (change.note, change.outcome)
    return change
