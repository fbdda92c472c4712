"""Runs the command line on a demo of its own."""

import json

import pytest

from tests.surfaces.cli.conftest import interlock

__all__ = ["interlock"]


@pytest.fixture
def request_change(interlock):
    """Request an action on a Deployment of the demo, and return the change."""

    def request(action, name, *more_arguments):
        arguments = ["kind=Deployment", "namespace=wisteria", f"name={name}", *more_arguments]
        options = [f"--arg={argument}" for argument in arguments]
        result = interlock("request", action, "--demo", "--reason=try", "--json", *options)
        assert result.code == 5, result.err
        return json.loads(result.out)

    return request


@pytest.fixture
def decide(interlock):
    def run_decision(verdict, change):
        return interlock(
            verdict, change["id"], "--demo", "--as=approver", f"--digest={change['digest']}", "--reason=read"
        )

    return run_decision
