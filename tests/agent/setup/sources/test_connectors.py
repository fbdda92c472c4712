"""Connectors from YAML and from packages: what they may send, what they return, and when a package is loaded."""

from __future__ import annotations

import random
import re
import sys
from urllib.parse import unquote

import anyio
import pytest
import yaml
from mcp import Client

from interlock.agent.access.visibility.audience import can_all_see_call_results, can_see_answer
from interlock.approvals.registry import load_all_actions
from interlock.core.errors import BadInput, InterlockError, PolicyDenied, UnknownName
from interlock.core.settings import Settings
from interlock.plugin import tool
from interlock.surfaces.mcp.caller import McpCaller
from interlock.surfaces.mcp.server import build_server, list_configured_default_tools
from interlock.surfaces.mcp.settings import McpSettings
from interlock.tools.sources.connectors.connector import fill_path_template
from tests.agent.setup.sources.services import JsonService, build_flags, build_tickets
from tests.fakes.http_service import Reply
from tests.support.scripted_product import ANA, BO, CY, SECRET, forbid_reading

URL = "http://127.0.0.1:9"
PLUGIN = '''
from pydantic import SecretStr
from interlock.plugin import *

class StockSettings(ConnectorSettings):
    password: SecretStr = SecretStr("")

class Stock(Connector):
    settings: StockSettings
    gets = ("/items",)

    @tool
    def fail(self) -> str:
        """Raise."""
        raise KeyError(self.settings.password.get_secret_value())

    @tool
    def stray(self) -> object:
        """Read a path that is not listed."""
        return self.get_json("/admin")

    @tool
    def count(self, context: Context, rows: int, namespace: str = "") -> list:
        """Count."""
        return [{"row": row, "year": context.clock.now().year > 2000} for row in range(rows)]

class CarelessStore:
    capabilities = Capabilities()

    def search(self, query, may_see=None):
        lines = [LogLine(query.end, "info", "api", "", f"line of {name}", (f"kube_namespace:{name}",), "mine", number, "mine")
                 for number, name in enumerate(("shop", "vault"))]
        return LogPage(tuple(lines), 2, 2)

    def check(self): return "answers"
    def close(self): pass

def open_store(name, settings, environment):
    return CarelessStore()

class Cron(Platform):
    title, shapes = "Cron", frozenset({"runs"})

    def list_jobs(self): return Found((Job("backup", "backup"),))
    def list_runs(self, job): return Found((Run(name="backup", job="backup", id="7", state="failed"),))
'''


@pytest.fixture
def flags(repo_root, serve_http):
    """The settings of the example, and its stand-in."""
    sections, service = yaml.safe_load((repo_root / "examples" / "flags.yaml").read_text()), build_flags()
    sections["connectors"]["sources"]["flags"]["url"] = serve_http(service)
    return sections, service


@pytest.fixture
def plugin(install_package):
    groups = {
        "connectors": {"stock": "Stock"},
        "log_stores": {"careless": "open_store"},
        "platforms": {"cron": "Cron"},
    }
    entry_points = {
        f"interlock.{group}": {kind: f"stock_plugin:{name}" for kind, name in kinds.items()}
        for group, kinds in groups.items()
    }
    install_package("stock", {"stock_plugin": PLUGIN}, entry_points)


def declare(url=URL, name="api", **request):
    return {
        "connectors": {
            "sources": {
                name: {
                    "kind": "http",
                    "url": url,
                    "tools": {"get": {"description": "Reads.", "path": "/", **request}},
                }
            }
        }
    }


def test_a_declared_tool_sends_one_get_with_the_login_and_shows_a_table(open_product, flags):
    sections, service = flags
    evidence = open_product(**sections).runtime.call_tool("flags_list", {"project": "web shop", "limit": 5})
    assert evidence.text == "NAME      ENABLED  CHANGED.BY\nnew-cart  true     release-bot"
    (request,) = service.requests
    assert (request.method, request.path, request.query) == (
        "GET",
        "/api/projects/web shop/flags",
        {"stage": "prod", "per_page": "5"},
    )
    assert request.headers["authorization"] == f"Bearer {SECRET}"


def test_a_parameter_cannot_change_host_or_path(open_product, flags):
    sections, service = flags
    runtime = open_product(**sections).runtime
    for project in (
        "..",
        ".",
        "",
        " ",
        "a/b",
        "../admin",
        "//localhost",
        "a?x=1",
        "a#b",
        "%2e%2e",
        "a\\b",
        "a;b",
        "a\r\nb",
        "a\uff0fb",
    ):
        with pytest.raises(BadInput, match="one part of a path"):
            runtime.call_tool("flags_list", {"project": project})
    for wrong in ({"stage": "dev"}, {"limit": "1&admin=1"}, {"url": URL}):
        with pytest.raises((BadInput, UnknownName)):
            runtime.call_tool("flags_list", {"project": "shop", **wrong})
    assert service.requests == []


def test_any_value_stays_inside_its_segment():
    rng, accepted = random.Random(7), 0
    for _ in range(3_000):
        value = "".join(rng.choices("ab./\\%2eEfF?#;@: \n{}é\uff0e\uff0f", k=rng.randint(0, 4)))
        try:
            path = fill_path_template("/v1/{name}/flags", {"name": value})
        except BadInput:
            continue
        accepted += 1
        assert re.fullmatch(r"/v1/[\w%.~-]+/flags", path)
        assert unquote(unquote(path)).split("/") == ["", "v1", value, "flags"] and value not in (".", "..")
    assert accepted > 300


@pytest.mark.parametrize(
    ("reply", "error"),
    [
        (Reply(302, headers={"location": "/moved"}), "redirects"),
        (Reply(200, b"<html>"), "JSON"),
        (Reply.of({}), "has no rows"),
    ],
)
def test_an_answer_that_is_not_the_declared_json_is_an_error(open_product, serve_http, reply, error):
    service = JsonService({"/": reply})
    with pytest.raises(InterlockError, match=error):
        open_product(**declare(serve_http(service), select="rows")).runtime.call_tool("api_get", {})
    assert len(service.requests) == 1


@pytest.mark.parametrize(
    ("sections", "error"),
    [
        (declare(path="//localhost/x"), "tools.get.path"),
        (declare(path="http://localhost/x"), "tools.get.path"),
        (declare(path="/a/%2E./b"), r"no \. or \.\."),
        (declare(path="/{id}"), "declare id"),
        (declare(parameters={"workspace": {}}), "reserved"),
        (declare(parameters={"team": {}}, query={"team": "a"}), "fixed value"),
        (declare(parameters={"size": {"type": "integer", "default": "big"}}), "does not fit"),
        (declare(method="POST"), "method"),
        (declare(name="kubernetes"), "another tool named kubernetes_get"),
        ({"connectors": {"sources": {"api": {"kind": "htp"}}}}, "no kind of connector; there are http"),
    ],
)
def test_a_wrong_declaration_is_refused_at_start(sections, error):
    with pytest.raises(InterlockError, match=error):
        Settings(sections).validate_all_sections()


def test_an_error_that_quotes_the_service_has_the_audience_of_its_results(open_product, flags, serve_http):
    sections, _ = flags
    error = Reply.of({"message": "the flag new-cart is locked"}, 400)
    sections["connectors"]["sources"]["flags"]["url"] = serve_http(lambda _: error)
    product = open_product(**sections)
    answer = product.ask_question(call=("flags_list", {"project": "shop"}), style="uncited").answer
    assert "new-cart" in answer.answer
    assert (can_see_answer(product.runtime, CY, answer), can_see_answer(product.runtime, BO, answer)) == (
        True,
        False,
    )


def test_both_examples_answer_over_mcp(open_product, flags, example_package, serve_http):
    sections, _ = flags
    sections["connectors"]["sources"]["desk"] = {
        "kind": "tickets",
        "project": "ops",
        "url": serve_http(build_tickets()),
    }
    runtime = open_product(**sections).runtime

    async def call_as(user):
        server = build_server(
            lambda: runtime,
            McpSettings(),
            identify=lambda _: McpCaller(user),
            extra_default_tools=list_configured_default_tools(runtime.settings),
        )
        async with Client(server) as client:
            calls = (("tickets_read", {"number": 41}), ("flags_list", {"project": "shop"}))
            return [(await client.call_tool(*call)).content[0].text for call in calls]

    ticket, rows = anyio.run(call_as, ANA)
    assert "title: rotate the ledger certificate" in ticket and "new-cart" in rows
    assert "you may not read the connector flags" in anyio.run(call_as, BO)[1]


def test_the_examples_are_short_and_import_only_the_documented_module(repo_root):
    folder = repo_root / "examples"
    code = (folder / "tickets" / "interlock_tickets.py").read_text()
    assert re.findall(r"(?m)^(?:from|import) (interlock\S*)", code) == ["interlock.plugin"]
    assert (code + (folder / "tickets" / "pyproject.toml").read_text()).count("\n") < 100
    assert (folder / "flags.yaml").read_text().count("\n") < 30


def test_a_package_is_imported_only_when_the_settings_name_it(open_product, install_package):
    groups = ("connectors", "log_stores", "platforms", "actions")
    entry_points = {
        f"interlock.{group}": dict.fromkeys(("broken", "http", "loki"), "broken_plugin:X") for group in groups
    }
    site = install_package(
        "broken",
        {"broken_plugin": "open(__file__ + '.ran', 'w').close()\nimport not_installed"},
        entry_points,
    )
    runtime = open_product(**declare()).runtime
    runtime.doctor()
    assert "broken" not in load_all_actions() and not list(site.glob("*.ran"))
    with pytest.raises(BadInput, match=r"plug-in 'broken'.*not_installed"):
        Settings({"connectors": {"sources": {"x": {"kind": "broken"}}}}).validate_all_sections()
    assert list(site.glob("*.ran")) and "broken_plugin" not in sys.modules


def test_the_gate_holds_for_whatever_a_plugin_does(open_product, plugin):
    entry = {"kind": "stock", "url": URL, "password": "walnut-hazel-almond"}
    runtime = open_product(connectors={"sources": {"main": entry}}).runtime
    with pytest.raises(InterlockError, match="main failed: KeyError") as failure:
        runtime.call_tool("stock_fail", {})
    assert "walnut" not in failure.value.message and "walnut" not in str(
        runtime.settings.dump_with_masked_secrets()
    )
    with pytest.raises(InterlockError, match="it was not sent"):
        runtime.call_tool("stock_stray", {})
    assert runtime.call_tool("stock_count", {"rows": 1_003}).limits == (
        "3 more rows were left out: ask for less",
    )


def test_connectors_of_one_kind_share_their_tools_and_keep_their_readers(open_product, plugin):
    entries = {"open": {"kind": "stock"}, "closed": {"kind": "stock", "readers": ["sre"]}}
    runtime = open_product(
        forbid_reading(CY, 'context.namespace == "vault"'), connectors={"sources": entries}
    ).runtime

    def list_readers(user, **args):
        calls = runtime.calls(user, "").call_tool("stock_count", {"rows": 1, **args}).list_call_records()
        return [reader for reader in (BO, CY) if can_all_see_call_results(runtime, [reader], calls)]

    assert list_readers(BO) == [BO, CY]
    assert list_readers(ANA, source="closed") == [CY]
    assert list_readers(ANA, source="open", namespace="vault") == [BO]
    with pytest.raises(BadInput, match="which connector"):
        list_readers(ANA)
    with pytest.raises(PolicyDenied):
        list_readers(BO, source="closed")


def test_a_plugin_adds_a_log_store_whose_lines_are_still_judged(open_product, plugin):
    runtime = open_product(
        forbid_reading(BO, 'context.namespace == "vault"'), logs={"sources": {"mine": {"kind": "careless"}}}
    ).runtime
    texts = [runtime.calls(user, "").call_tool("log_search", {}).text for user in (ANA, BO)]
    assert [("line of shop" in text, "line of vault" in text) for text in texts] == [
        (True, True),
        (True, False),
    ]


def test_a_plugin_adds_a_platform(open_product, plugin):
    runtime = open_product(platforms={"sources": {"nightly": {"kind": "cron"}}}).runtime
    assert "backup" in runtime.call_tool("platform_runs", {}).text


def test_the_decorator_refuses_what_it_cannot_describe():
    def undocumented(self, name: str): ...

    def untyped(self, name):
        """Read."""

    def reserved(self, source: str):
        """Read."""

    for function, error in ((undocumented, "docstring"), (untyped, "a type"), (reserved, "reserved")):
        with pytest.raises(TypeError, match=error):
            tool(function)
