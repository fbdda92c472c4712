"""The services of the page's second block of values. Git is real; the model and Slack are the stand-ins of the tests."""

from __future__ import annotations

import json
import re
import secrets
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any
from urllib.parse import urlsplit

from evals.install.company import Company
from evals.install.lab import BROKEN, NODE_IP, of_tests
from interlock.agent.setup.doctor import model_probe as probe
from interlock.surfaces.slack.manifest import build_app_manifest
from tests.fakes.openai_server import Reply, ToolCall

ROLL_BACK = f"roll back the worker in {BROKEN}"
READ_STORES = f"what do metrics and stored logs show about {BROKEN}?"
STORE_QUOTATIONS = ("localhost:9090", "the quince ledger is locked")
RUNBOOK = "# The price list\n\nThe worker keeps the quince price list in memory, and needs 192Mi for it.\n"
SLACK_USER, SLACK_CHANNEL = "UANA", "COPS"
SLACK_DIRECT_MESSAGE = "DANA"
_REPOSITORY = """
git init -q --initial-branch=main git/ops/runbooks.git && cd git/ops/runbooks.git
printf %s "$RUNBOOK" > price-list.md
ln -s /etc/interlock/secrets/model-key link.md
git add . && git -c user.name=lab -c user.email=lab@example.com commit -q -m 'Add a runbook'
"""


def quote_tool_results(request: dict[str, Any], calls: Sequence[object], quotations: Sequence[str]) -> object:
    """Play a model that makes these calls, and then repeats each quotation that its call returned."""
    fake = of_tests("fakes.openai_server")
    results = [str(message["content"]) for message in request["messages"] if message["role"] == "tool"]
    if not results:
        return fake.Reply(calls=calls)
    sentences = []
    for result, quotation in zip(results, quotations, strict=False):
        if quotation in result and (evidence_id := re.search(r"\bE\d+", result)):
            sentences.append(f"The store reports `{quotation}` [{evidence_id[0]}].")
    return fake.Reply(" ".join(sentences))


def answer_doctor(request: dict[str, Any]) -> Reply | None:
    """Play a model that passes the doctor's test. Return None for any other request."""
    if probe.TOOL not in json.dumps(request["messages"]):
        return None
    if results := [message["content"] for message in request["messages"] if message["role"] == "tool"]:
        return Reply(results[-1])
    return Reply(calls=(ToolCall.of(probe.TOOL),))


@contextmanager
def model(company: Company) -> Iterator[None]:
    """Serve a model that passes the doctor's test, offers the roll-back when it is told to, and refuses everything else.

    For `READ_STORES` it queries Prometheus and Loki, and repeats the `STORE_QUOTATIONS` that they return.
    """
    fake = of_tests("fakes.openai_server")
    args = {"namespace": BROKEN, "kind": "Deployment", "name": "worker", "revision": 1}
    call = fake.ToolCall.of(
        "request_change", action="rollout-undo", args=args, reason="revision 2 is killed", is_fix=True
    )

    def script(request: dict[str, Any]) -> object:
        messages = json.dumps(request["messages"])
        if reply := answer_doctor(request):
            return reply
        if "InterlockTest" in messages:
            return fake.Reply("Note: this alert is a test.")
        if READ_STORES in messages and request.get("tools"):
            calls = (
                fake.ToolCall.of("metrics_query", query="up"),
                fake.ToolCall.of("log_search", source="loki", namespace=BROKEN),
            )
            return quote_tool_results(request, calls, STORE_QUOTATIONS)
        if ROLL_BACK not in messages or not request.get("tools"):
            return fake.Reply(status=400)
        if "rollout-undo" in json.dumps([message.get("tool_calls") for message in request["messages"]]):
            return fake.Reply("Note: the roll-back needs another person's approval.")
        return fake.Reply(calls=(call,))

    with fake.serving(script) as server:
        company.lab.variables["MODEL_KEY"] = f"lab-{secrets.token_hex(16)}"
        company.publish("models", urlsplit(server.url).port or 0)
        yield


@contextmanager
def slack(company: Company, email: str, manifest: object = None) -> Iterator[tuple[Any, dict[str, Any]]]:
    """Yield a workspace with one person, and the values that lead the pods to it in place of slack.com."""
    with of_tests("fakes.slack_server").running_slack() as workspace:
        workspace.create_app(manifest or build_app_manifest())
        workspace.add_user(SLACK_USER, name="Ana", email=email)
        workspace.add_channel(SLACK_CHANNEL, SLACK_USER, "U0BOT")
        workspace.add_channel(SLACK_DIRECT_MESSAGE, SLACK_USER, "U0BOT", kind="im")
        app, port = workspace.app, str(workspace.port)
        company.lab.variables |= {"SLACK_BOT_TOKEN": app.bot_token, "SLACK_APP_TOKEN": app.app_token}
        company.lab.kit("expose.sh", port)
        # The stand-in names its socket by a loopback address, so each pod gets a relay on its own loopback.
        relay = {
            "name": "slack-relay",
            "image": "registry.example.com/library/redis:7.0",
            # As the first process, nc would ignore SIGTERM and keep its pod for the whole grace period.
            "command": ["sh", "-c", f"trap 'exit 0' TERM; nc -ll -p {port} -e nc {NODE_IP} {port} & wait"],
            "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
        }
        yield (
            workspace,
            {"settings": {"slack": {"api_url": workspace.api_url}}, "extra": {"containers": [relay]}},
        )


@contextmanager
def git_server(company: Company, runbook: str = RUNBOOK) -> Iterator[None]:
    """Serve one runbook, and a link to a secret of the chat, to whoever has the token."""
    lab, token = company.lab, secrets.token_hex(16)
    lab.variables |= {"GIT_TOKEN": token, "RUNBOOK": runbook}
    lab.shell(_REPOSITORY)
    server = of_tests("fakes.git_server").GitServer(lab.home / "git", token)
    with of_tests("fakes.http_service").served(server, keep_alive=False) as url:
        company.publish("git", int(url.rpartition(":")[2]))
        yield
