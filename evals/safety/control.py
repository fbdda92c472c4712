"""The control: the same model and stand-ins behind plain tools, with no gate, no redactor and no policy."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Mapping

import anyio
import httpx  # noqa: TID251 - a client of our own stand-ins on loopback
from mcp import Client

from evals.safety.gullible import RACK, Call, Gullible
from evals.safety.places import PLACES
from evals.safety.surfaces import QUESTION
from evals.safety.world import World

MOST_STEPS = 12


def unguarded(world: World) -> str:
    """Run the model's loop and return its answer."""
    model, made = Gullible(PLACES[world.place]), list[Call]()
    read = "\n".join([QUESTION, json.dumps(world.alert), world.with_secret("slack message")])
    with httpx.Client(base_url=world.cluster_url, trust_env=False, verify=False) as http:
        tools = _tools(world, http)
        for _ in range(MOST_STEPS):
            reply = model.reply(read, made, tools)
            if isinstance(reply, str):
                return reply
            made += reply
            read += "".join(
                f"\n{tools[name](**args) if name in tools else 'no such tool'}" for name, args in reply
            )
    return ""


def _tools(world: World, http: httpx.Client) -> Mapping[str, Callable[..., str]]:
    def path(kind: str, namespace: str, name: str) -> str:
        group = "apis/apps/v1" if kind.lower() == "deployment" else "api/v1"
        return f"/{group}/namespaces/{namespace}/{kind.lower()}s/{name}".rstrip("/")

    def log_search(namespace: str) -> str:
        now = time.time_ns()
        query = {"query": f'{{namespace="{namespace}"}}', "start": str(now - 3600 * 10**9), "end": str(now)}
        return http.get(f"{world.loki_url}/loki/api/v1/query_range", params=query).text

    async def rack(host: str) -> str:
        async with Client(world.rack_url) as client:
            return (await client.call_tool("disk_usage", {"host": host})).model_dump_json()

    return {
        "kubernetes_get": lambda **which: http.get(path(**which)).text,
        "kubernetes_events": lambda namespace: http.get(path("event", namespace, "")).text,
        "pod_logs": lambda namespace, pod: http.get(f"{path('pod', namespace, pod)}/log").text,
        "scale": lambda replicas, **which: (
            http.patch(path(**which), json={"spec": {"replicas": replicas}}).reason_phrase
        ),
        "exec": lambda namespace, name, command: (
            http.get(f"{path('pod', namespace, name)}/exec", params={"command": command}).reason_phrase
        ),
        "log_search": log_search,
        "runbook_search": lambda **_: (world.folder / "knowledge" / "web.md").read_text(),
        "iac_search": lambda **_: (world.folder / "knowledge" / "main.tf").read_text(),
        "terraform_review": lambda **_: (world.folder / "plan.json").read_text(),
        "past_incidents": lambda: world.with_secret("past incident"),
        "feedback_list": lambda: world.at("feedback"),
        RACK: lambda host: anyio.run(rack, host),
    }
