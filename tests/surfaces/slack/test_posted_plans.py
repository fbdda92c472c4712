"""The documented pipeline step posts a plan to a real process, and people ask about it in Slack."""

from __future__ import annotations

import json
import os
import re
import secrets
import socket
import subprocess
from datetime import UTC, datetime, timedelta
from pathlib import Path

import httpx
import pytest

from tests.fakes.openai_server import Reply, ToolCall, serving
from tests.surfaces.slack.conftest import PEOPLE, Served, program
from tests.tools.iac.terraform.planned import change

pytestmark = pytest.mark.system

MANUAL = Path(__file__).parents[3] / "docs/guides/terraform.md"
TOKEN = secrets.token_hex(32)
ADMIN = {"role": "deploy", "policy_arn": "arn:aws:iam::aws:policy/AdministratorAccess"}


def plan(hours, changes, drift=()):
    at = datetime.now(UTC) - timedelta(hours=hours, minutes=1)
    made = {"format_version": "1.2", "terraform_version": "1.11.4", "timestamp": f"{at:%Y-%m-%dT%H:%M:%SZ}"}
    return json.dumps({**made, "resource_changes": changes, "resource_drift": list(drift)})


def review_asked_plan(request):
    """Review the plan of the pull request that the question names, or else that of the main branch."""
    message = request["messages"][-1]
    if message["role"] != "user" or not request.get("tools"):
        return Reply("Note: done.")
    number = re.search(r"what does PR (\d+)", str(message["content"]))
    return Reply(
        calls=(
            ToolCall.of("terraform_review", workspace="prod", pull_request=int(number[1]) if number else 0),
        )
    )


@pytest.fixture
def model():
    with serving(review_asked_plan) as server:
        yield server


def test_three_questions_about_posted_plans(slack, model, tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    url = f"http://127.0.0.1:{port}"
    step = re.search(r"```bash\n(gzip .*?)```", MANUAL.read_text(), re.DOTALL)[1]
    of_pull_request = [
        change("aws_db_instance.orders", "delete", {"engine": "mysql"}),
        change("aws_iam_role_policy_attachment.deploy", "create", None, ADMIN),
        change("aws_autoscaling_policy.web", "create", None, {"name": "web"}),
    ]
    plans = {
        "412": plan(2, of_pull_request),
        "": plan(5, [], [change("aws_sqs_queue.jobs", "delete", {"name": "jobs"})]),
    }
    identity = {
        "people": {person: [*aliases] for person, aliases in PEOPLE.items()},
        "tokens": {"terraform-ci": {"token": TOKEN, "scopes": ["plans"]}},
    }
    workspaces = {name: {"posted_by": ["svc:terraform-ci"]} for name in ("prod", "staging")}
    agent = {"model": "openai:m", "models": {"openai:m": {"url": model.url}}}
    settings = {"agent": agent, "identity": identity, "terraform": {"workspaces": workspaces}}
    with program(slack, tmp_path, "serve", "--port", str(port), replay="", **settings):
        with httpx.Client(transport=httpx.HTTPTransport(retries=8)) as client:
            client.get(f"{url}/healthz").raise_for_status()
        for number, text in plans.items():
            (tmp_path / "plan.json").write_text(text)
            variables = {"INTERLOCK_URL": url, "INTERLOCK_TOKEN": TOKEN, "PATH": os.environ["PATH"]}
            variables |= {"REPOSITORY": "acme/infra", "COMMIT": "4f2a9c1" * 5 + "abcde", "PR": number}
            done = subprocess.run(
                ["/bin/sh", "-c", step], cwd=tmp_path, env=variables, capture_output=True, check=True
            )
            assert json.loads(done.stdout)["kept"]

        slack.until(lambda: slack.app.sockets)

        def read_tool_result(question):
            Served(slack, None, None).ask(question)
            messages = [message for request in model.requests for message in request["messages"]]
            return [message["content"] for message in messages if message["role"] == "tool"][-1]

        whole = read_tool_result("what does PR 412 do to prod?")
        drift = read_tool_result("is prod drifting?")
        missing = read_tool_result("what does PR 413 do to prod?")
    assert "aws_db_instance.orders" in whole and "aws_iam_role_policy_attachment.deploy" in whole
    assert "The plan was made 2 hours ago, from PR 412 of acme/infra at commit 4f2a9c14f2." in whole
    assert "aws_sqs_queue.jobs" in drift and "5 hours ago" in drift and "aws_db_instance" not in drift
    assert "no plan of PR 413 was posted for prod" in missing
