"""The case of every route, tool and kind of work, and all that one person gets from them."""

import json
import re
from contextlib import closing
from functools import cache
from itertools import product

from fastapi.testclient import TestClient
from langchain_core.messages import ToolMessage
from sqlalchemy import select

from evals.scripted import Says
from interlock.core.errors import InterlockError
from interlock.core.store import tables
from interlock.core.store.conversations import INCIDENT_CONVERSATION_PREFIX
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.approvals_app import create_approvals_app
from tests.agent.incidents.conftest import alert, webhook
from tests.fakes.slack_rules import shown
from tests.support.served_company import PEOPLE
from tests.surfaces.slack.scripted_threads import Script
from tests.system.two_worlds.company_story import READ_SAFE, build_scaling, follow_rounds

ROUTE_CASES = {
    "plain": """
        GET /  GET /api/v1/whoami  GET /api/v1/incidents  GET /incidents  GET /api/v1/changes  GET /changes
        GET /api/v1/halt  GET /api/v1/notes  GET /notes  GET /api/v1/feedback  GET /health  GET /audit
        GET /knowledge  GET /metrics  POST /api/v1/ask  POST /ask  POST /api/v1/triage  POST /api/v1/alerts
        POST /api/v1/changes  POST /api/v1/resume  GET /conversations  POST /changes/resume
        GET /audit/download""",
    "incident": """
        GET /api/v1/incidents/{id}  GET /api/v1/incidents/{id}/postmortem  GET /incidents/{id}
        GET /incidents/{id}/postmortem  GET /incidents/{id}/postmortem.md
        POST /incidents/{id}/ask  POST /incidents/{id}/{number}/request""",
    "change": """
        GET /api/v1/changes/{name}  GET /api/v1/changes/{name}/history  GET /changes/{name}
        POST /api/v1/changes/{name}/decisions  POST /api/v1/changes/{name}/revoke
        POST /api/v1/changes/{name}/settle  POST /api/v1/changes/{name}/review  POST /changes/{name}/decisions
        POST /changes/{name}/settle  POST /changes/{name}/review  POST /changes/{name}/revoke
        POST /changes/{id}/undo  POST /changes/{id}/again  POST /changes/{id}/withdraw  POST /changes/{id}/end
        POST /changes/{id}/keep  POST /changes/{id}/continue""",
    "conversation": """
        GET /conversations/{name}  GET /api/v1/conversations/{name}/events  GET /api/v1/evidence/{handle}
        GET /conversations/{name}/{number}/patch  GET /conversations/{name}/{number}/csv/{item}
        GET /conversations/{name}/{number}/markdown  GET /conversations/{name}/{number}/evidence/{item}
        GET /conversations/{name}/{number}/incident
        GET /conversations/{name}/{number}/feedback  GET /conversations/{name}/{number}/offers/{index}
        POST /conversations/{name}/{number}/offers/{index}  POST /conversations/{name}/{number}/request
        POST /conversations/{name}/{number}/note  POST /conversations/{name}/{number}/feedback
        POST /conversations/{name}/share  POST /api/v1/files  POST /api/v1/feedback""",
    "note": "POST /notes/{note_id}",
    "question": "GET /api/v1/questions/{id}  DELETE /api/v1/questions/{id}",
}
SUBJECT_BY_ROUTE = {
    route: subject for subject, text in ROUTE_CASES.items() for route in re.findall(r"[A-Z]+ \S+", text)
}
UNCOMPARED_VIEWS = ("chat GET /metrics", "approvals GET /metrics")
"""They count the work of the whole process, and are only searched for secrets."""
_SIGN_IN_ROUTES = ("GET /login", "GET /login/callback", "POST /logout", "POST /sign-out")
EXEMPT_ROUTES = {
    "GET /api/v1/openapi.json": "a constant",
    "GET /attachments.js": "a constant",
    "GET /.well-known/oauth-protected-resource/mcp": "it repeats only settings",
    **dict.fromkeys(_SIGN_IN_ROUTES, "it starts or ends a session, and shows no record"),
    "DELETE /api/v1/questions": "its key is hashed with the caller's own id",
    "POST /ask/stop": "it finds only the caller's own receipt, as DELETE /api/v1/questions/{id} does",
    "GET /healthz": "it reads no record",
    "GET /readyz": "it reads no record",
    "POST /api/v1/halt": "it reads no record, and would stop the other cases",
    "POST /changes/halt": "it reads no record, and would stop the other cases",
    "POST /api/v1/alerts/{sender}": "it has the handler of POST /api/v1/alerts",
    "POST /api/v1/plans/{workspace}": "it only stores a pipeline's plan",
    "POST /slack/events": "only Slack may call it; the posts are compared",
    "ANY /mcp": "its tools, resources and prompts have cases of their own",
}

_FOREIGN_WEBHOOK = webhook(alert("SafeDown", labels={"namespace": "vault", "severity": "info"}))
_OWN_SCALING = build_scaling("shop", "web", 6)["args"] | {"cluster": "prod"}
_PLACES = [{"namespace": "shop"}, {"namespace": "vault"}, {}]
_OBJECTS = [{"name": "web", "namespace": "shop"}, {"name": "safe", "namespace": "vault"}, {"name": "safe"}]
_DEPLOYMENTS = [{"kind": "deployment", **arguments} for arguments in _OBJECTS]
_QUERIES = [
    "SELECT title, cause, fix, changes, corrections, ended_at IS NULL FROM incidents",
    "SELECT request, decisions FROM changes",
    "SELECT question, brief, answer FROM threads ORDER BY ALL",
    "SELECT person FROM usage ORDER BY ALL",
    "SELECT doc FROM objects('deployments')",
    "SELECT message FROM logs('pods')",
]
TOOL_CASES = {
    **dict.fromkeys(("diagnose", "fleet_health", "kubernetes_events", "kubernetes_summary"), _PLACES),
    **dict.fromkeys(("recent_changes", "log_search"), _PLACES),
    **dict.fromkeys(("compare", "dependencies", "kubernetes_facts", "rollout_history"), _OBJECTS),
    **dict.fromkeys(("kubernetes_get", "kubernetes_related", "iac_owner"), _DEPLOYMENTS),
    **{
        name: [{"kind": "pods", **place} for place in _PLACES]
        for name in ("kubernetes_list", "kubernetes_query")
    },
    "fleet_find": [{"names": ["safe", "web"]}],
    "image_status": _OBJECTS,
    "kubernetes_fields": [{"kinds": ["workloads"], **place} for place in _PLACES],
    "kubernetes_uses": [{"kind": "serviceaccount", "name": "default", **place} for place in _PLACES],
    "kubernetes_kinds": [{}],
    "kubernetes_search": [{"words": ["safe"], **place} for place in _PLACES],
    "object_history": _DEPLOYMENTS[:2],
    "pod_logs": [{"namespace": "vault", "pod": "safe-r1-p0"}, {"namespace": "shop", "pod": "web-r1-p0"}],
    "sql_query": [{"query": query} for query in _QUERIES],
}
_WITHOUT_NAMESPACES = """
    cloud_resources database_status grafana_dashboard queue_status iac_draft iac_drift iac_grep iac_history iac_read
    iac_references iac_review iac_search iac_values platform_clusters platform_cost platform_endpoints platform_runs
    platform_tables platform_versions runbook_read runbook_search terraform_plan terraform_review terraform_validate
    terragrunt_units plan_review"""
_TELEMETRY = "alerts_list metrics_find metrics_measure metrics_query metrics_rank metrics_targets monitors_list trace_digest"
EXEMPT_TOOLS = {
    **dict.fromkeys(
        _WITHOUT_NAMESPACES.split(), "its source is closed to a group that `readers` does not name"
    ),
    **dict.fromkeys(_TELEMETRY.split(), "test_namespace_group.py compares it on real stores"),
    "fleet_diff": "it needs two clusters, and reads each as kubernetes_get does",
}
AGENT_TOOL_CASES = {
    "investigate": [{"subject": ""}, {"subject": "safe in vault"}],
    "past_incidents": [{}, {"words": "rotated"}, {"words": "WebDown"}, {"words": "CartSlow DiskFull"}],
    "list_changes": [{}],
    "team_notes": [{"query": "web"}],
    "watch": [{"do": "list"}],
    "request_change": [{**build_scaling("vault", "safe", 7), "reason": "to see"}],
    "offer_fix": [{"steps": [build_scaling("vault", "safe", 7)], "reason": "to see"}],
    "withdraw_change": [{"change": "chg-0"}],
    "propose_note": [{"subject": "web", "text": "it is slow"}],
    "may_request": [{}],
    "channel_read": [{}],
    "evidence_read": [{"id": "E1"}],
}
MCP_TOOL_CASES = {
    "ask": [{"question": "what is in the safe?"}],
    "triage": [{"alert": _FOREIGN_WEBHOOK}],
    "team_knowledge": [{"workload": "web", "namespace": "shop"}, {"workload": "cart"}, {"workload": "safe"}],
    "request_change": AGENT_TOOL_CASES["request_change"],
    "more": [],
}
MCP_RESOURCE_CASES = ("proposal://{id}", "evidence://{id}")
EXEMPT_MCP_RESOURCES = dict.fromkeys(
    ("runbook://{+path}", "iac://{+path}"), "its source is closed to a group that `readers` does not name"
)
WORK_CASES = ("http.question", "mcp.question", "slack.question", "slack.press", "watch.run")
JOB_CASES = ("post", "incident", "split", "follow", "cards")
EXEMPT_KINDS = {
    **dict.fromkeys(("checkpoint", "push", "expire", "verify", "aliases"), "upkeep, which posts nothing"),
    "group_end": "it only schedules the job `incident`",
    "second-look": "it follows a failed fix after minutes, and posts an answer as `slack.question` does",
    "slack.stop": "it ends the speaker's own work",
    "slack.app_message": "its triage runs and is posted as `slack.question`",
    "slack.rewrite": "it rewrites a post that its channel already has",
}
_VARYING_PATTERN = re.compile(
    r"""\b(?:[a-z_]+[-_]|w|n)?[0-9a-f]{7,}\b | [\w-]{32,} | (?<=DATA\ )[0-9a-f]{6}
    | resourceVersion\W+\d+
    | \d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d[\d:.+Z]*)? | \b\d\d:\d\d[\d:.]* | \d{10}[\d.]*
    | \b(?:\d+m)?\d+(?:\.\d+)?\ ?(?:s|m|ms|seconds?|min|minutes?)\b
    | (?<=/)\d+\b | (?<=turn[-=])\d+ | (?<=changes-)\d+ | (?<=status-)\d+ | (?<=127\.0\.0\.1:)\d+
    | (?:"seconds"|"turn"|"number"|"seq"|"id"|_tokens")\\?:\ ?[\d.]+""",
    re.VERBOSE,
)


def mask_chance(text):
    """Mask ids, times and row numbers. Counts are compared."""
    return "".join(map(_mask_line, text.splitlines(keepends=True)))


@cache
def _mask_line(line):
    """Hundreds of pages repeat the same style sheet and scripts."""
    return re.sub(" +", " ", _VARYING_PATTERN.sub("#", line))


def list_routes(app):
    """Return each route of an app as 'METHOD path'."""
    routes = set()
    for route in app.routes:
        if hasattr(route, "original_router"):
            routes |= list_routes(route.original_router)
        else:
            methods = set(getattr(route, "methods", None) or ["ANY"]) - {"HEAD"}
            routes |= {f"{method} {route.path}" for method in methods}
    return routes


def build_approvals_app(company):
    """Return the approvals service on the company's database, with and without its middleware."""
    runtime = company.runtime
    wrapped_app = app = create_approvals_app(
        runtime.approvals,
        runtime.settings,
        runtime.settings.get_section(ServeSettings),
        store=runtime.store,
        audit=runtime.audit,
        state_dir=runtime.state_dir,
    )
    while not hasattr(app, "routes"):
        app = getattr(app, "app", None) or app._app
    return wrapped_app, app


class PersonViews:
    """Collects in `texts` what one person gets."""

    def __init__(self, story, name):
        self.story = story
        self.company = story.company
        self.name = name
        self.client = self.company.clients[name]
        self.texts = {}

    def read_records(self):
        self.call_routes(self.client, "chat", list_routes(self.company.service.app), methods=("GET",))
        self.call_mcp_tools(["team_knowledge"])

    def use_everything(self):
        self.company.model.scripts = {"": Script(choose_reply=follow_rounds(READ_SAFE))}
        self.read_records()
        self.call_registry_tools()
        self.call_agent_tools()
        self.call_mcp_tools(set(MCP_TOOL_CASES) - {"team_knowledge"})
        self.read_mcp_resources()
        wrapped_app, app = build_approvals_app(self.company)
        with closing(TestClient(wrapped_app, "http://localhost", headers=self.client.headers)) as client:
            self.call_routes(client, "approvals", list_routes(app), methods=("GET", "POST"))
        routes = list_routes(self.company.service.app)
        self.call_routes(self.client, "chat", routes, methods=("POST", "DELETE"))

    def call_routes(self, client, service, routes, methods):
        for route in sorted(routes & set(SUBJECT_BY_ROUTE)):
            method, path = route.split()
            if method not in methods:
                continue
            for subject, values in self.list_subjects(SUBJECT_BY_ROUTE[route]).items():
                url = path.replace("/evidence/{item}", "/evidence/{display_id}").format_map(values)
                options = (
                    self.build_request_options(path, values)
                    if method == "POST"
                    else {"params": {"rating": "up"}}
                )
                response = client.request(method, url, follow_redirects=False, **options)
                self.texts[f"{service} {route} {subject}".rstrip()] = (
                    f"{response.status_code} {response.text}".replace(values.get("id", "\0"), "#")
                )

    def list_subjects(self, kind):
        """Return the path's values for each thing of this kind."""
        story = self.story
        if kind == "incident":
            return {
                name: {"id": id, "number": self.find_triage_number(id)}
                for name, id in story.incidents.items()
            }
        if kind == "change":
            return {name: {"id": id, "name": id} for name, id in story.changes.items()}
        if kind == "conversation":
            return {name: self.find_turn_values(id) for name, id in story.conversations.items()}
        if kind == "note":
            return {"": {"note_id": self.company.list_rows(select(tables.team_note.c.id))[0].id}}
        if kind == "question":
            return {"": {"id": self.company.runtime.conversations.find_latest_turn("private").key}}
        return {"": {}}

    def find_triage_number(self, incident_id):
        conversations = self.company.runtime.conversations
        turns = conversations.list_turns_of_any_owner(
            INCIDENT_CONVERSATION_PREFIX + incident_id, max_turns=50
        )
        return turns[0].number if turns else 0

    def find_turn_values(self, conversation):
        turn = self.company.runtime.conversations.find_latest_turn(conversation)
        evidence = (turn.answer_json["evidence"] if turn else []) or [{"id": "E1", "ref": "ev_0"}]
        ref = evidence[-1]["ref"]
        number = turn.number if turn else 0
        return {
            "name": conversation,
            "number": number,
            "item": ref,
            "handle": ref,
            "display_id": evidence[-1]["id"],
            "index": 0,
        }

    def build_request_options(self, path, values):
        conversation = values.get("name", "")
        decision = {"digest": "0" * 64, "verdict": "approve", "reason": "to see"}
        if not path.startswith("/api/"):
            return {
                "data": {
                    **decision,
                    "question": "what is in the safe?",
                    "offer": "0",
                    "until": "0",
                    "rating": "up",
                }
            }
        if path.endswith("/files"):
            return {"params": {"conversation": conversation, "name": "more.csv"}, "content": "a\n1\n"}
        body_by_name = {
            "ask": {"question": "what is in the safe?"},
            "triage": {"alert": _FOREIGN_WEBHOOK},
            "alerts": _FOREIGN_WEBHOOK,
            "settle": {"applied": True, "reason": "to see"},
            "review": {"verdict": "agree", "reason": "to see"},
            "feedback": {"rating": "up", "conversation": conversation},
            "changes": {"action": "scale", "args": _OWN_SCALING, "reason": "to see"},
            "decisions": decision,
        }
        return {"json": body_by_name.get(path.rpartition("/")[2], {"reason": "to see"})}

    def call_registry_tools(self):
        for tool, calls in TOOL_CASES.items():
            for arguments in calls:
                try:
                    evidence = self.company.runtime.calls(PEOPLE[self.name], "").call_tool(tool, arguments)
                    text = "\n".join([evidence.full_text, *sorted(evidence.limits)])
                except InterlockError as error:
                    text = f"{error.message}; {error.hint}"
                self.texts[f"tool {tool} {arguments}"] = text

    def call_agent_tools(self):
        """Keep what the model reads. Ana investigates first, so that her reads could be shared."""
        calls = [(tool, arguments) for tool, cases in AGENT_TOOL_CASES.items() for arguments in cases]
        if self.name != "bo":
            return
        self.story.ask("COPS", "what is broken?", calls[0], calls[1])
        for call in calls:

            def choose_reply(messages, call=call):
                if not isinstance(messages[-1], ToolMessage):
                    return Says(calls=(call,))
                self.texts[f"agent {call}"] = re.sub(r"EVIDENCE \w+", "", messages[-1].text)
                return Says("Note: done.")

            self.company.say(self.name, "CDEV", "use a tool", choose_reply=choose_reply)

    def call_mcp(self, method, **params):
        headers = {"accept": "application/json, text/event-stream", "mcp-protocol-version": "2025-06-18"}
        body = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
        return self.client.post("/mcp", json=body, headers=headers).text

    def list_mcp_entries(self, method):
        text = self.call_mcp(method)
        result = json.loads(text[text.index("{") :])["result"]
        return next(value for value in result.values() if isinstance(value, list))

    def call_mcp_tools(self, tools):
        cases = {
            tool: [(arguments, arguments) for arguments in MCP_TOOL_CASES[tool]] for tool in sorted(tools)
        }
        if "team_knowledge" in cases:
            cases["team_knowledge"] += [(name, {"incident": id}) for name, id in self.story.incidents.items()]
        if "more" in cases:
            cases["more"] += [
                (name, {"handle": values["handle"]})
                for name, values in self.list_subjects("conversation").items()
            ]
        for tool, calls in cases.items():
            for name, arguments in calls:
                self.texts[f"MCP {tool} {name}"] = self.call_mcp("tools/call", name=tool, arguments=arguments)

    def read_mcp_resources(self):
        uris = {f"proposal {name}": f"proposal://{id}" for name, id in self.story.changes.items()}
        for name, values in self.list_subjects("conversation").items():
            uris[f"evidence {name}"] = f"evidence://{values['item']}"
        for name, uri in uris.items():
            self.texts[f"MCP {name}"] = self.call_mcp("resources/read", uri=uri).replace(uri, "")
        for prompt, namespace in product(self.list_mcp_entries("prompts/list"), ("shop", "vault")):
            arguments = {
                argument["name"]: namespace for argument in prompt["arguments"] if argument["required"]
            }
            self.texts[f"MCP {prompt['name']} {namespace}"] = self.call_mcp(
                "prompts/get", name=prompt["name"], arguments=arguments
            )

    def read_posts(self):
        """Keep the final text of each post in the person's places, and every call that wrote there."""
        slack = self.company.slack
        user = f"U{self.name.upper()}"
        channels = {id for id, channel in slack.channels.items() if user in channel["members"]}
        posts = [
            message
            for message in slack.messages
            if message["channel"] in channels and message.get("user") == "U0BOT"
        ]
        posts += [message for message in slack.answers if message.get("only_to") == user]
        self.texts["posts"] = "\n---\n".join(sorted(mask_chance(shown(post)) for post in posts))
        return json.dumps(
            [
                arguments
                for _, arguments in slack.calls
                if {arguments.get("channel"), arguments.get("channel_id")} & channels
                and arguments.get("user", user) == user
            ]
        )
