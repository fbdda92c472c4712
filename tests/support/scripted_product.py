"""A runtime with any settings, a Cedar policy, and a scripted model."""

from __future__ import annotations

import re
import tomllib
from contextlib import ExitStack
from dataclasses import dataclass, field

import pytest
from langchain_core.messages import ToolMessage

from evals.runner import answered
from evals.scripted import Says, ScriptedModel
from interlock.agent.intake.model import Question
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.core.store.conversations import generate_conversation_id
from tests.fakes.http_service import served
from tests.support.database.migrated import migrated
from tests.support.investigating import investigate_first

ANA, BO, CY = (
    Principal("local:ana", groups=("sre",)),
    Principal("local:bo"),
    Principal("local:cy", groups=("sre",)),
)
SECRET = "oyster-limpet-mussel"
PERMIT_ALL = """
@id("read") permit(principal, action == Interlock::Action::"read", resource);
@id("send") permit(principal, action == Interlock::Action::"send", resource);
"""


@dataclass
class Product:
    """Its model makes one call, then repeats the result. `style` says whether it cites it, or repeats its initial context."""

    runtime: Runtime = field(init=False)
    call: tuple | None = None
    style: str = "cited"
    offered: frozenset = frozenset()
    received: str = ""
    results: list = field(default_factory=list)

    def script(self, messages, tools):
        needs_context = self.style == "context" or not self.call
        return (investigate_first(self._reply) if needs_context else self._reply)(messages, tools)

    def _reply(self, messages, tools):
        self.received += "\n".join(str(message.text) for message in messages)
        self.offered |= tools
        results = [str(message.content) for message in messages if isinstance(message, ToolMessage)]
        self.results += results
        if self.call and tools and not results:
            return Says(calls=(self.call,))
        text = str(messages[-1].text) if self.style == "context" and not results else " ".join(results)
        words = " ".join(re.findall(r"[a-z0-9][\w.:/-]*", text)[:400])
        citation = results[0].split(" ")[0] if results and self.style == "cited" else ""
        return Says(f"It says {words} {citation}.")

    def ask_question(self, text="what does it say?", user=ANA, *, call=None, style="cited", **more):
        """Return the stored turn."""
        self.call, self.style, self.offered, self.received = call, style, frozenset(), ""
        conversation = more.pop("conversation", generate_conversation_id())
        answered(self.runtime, Question(text, user, conversation, **more))
        return self.runtime.conversations.find_latest_turn(conversation)


@pytest.fixture
def open_product(tmp_path):
    """`rules` are Cedar rules beside one that lets everybody read and send; other keywords are sections of the settings."""
    with ExitStack() as stack:

        def open_one(*rules, replay=None, has_model=True, **sections):
            if rules:
                folder = tmp_path / "policy"
                folder.mkdir(exist_ok=True)
                (folder / "policy.yaml").write_text("version: 1\nname: t\nsecond_signature: 'off'\n")
                named = "".join(f'@id("rule-{number}") {rule};\n' for number, rule in enumerate(rules))
                (folder / "main.cedar").write_text(PERMIT_ALL + named)
                sections["policy"] = {"bundle": str(folder)}
            product = Product()
            product.runtime = stack.enter_context(
                open_runtime(
                    Settings(
                        {"knowledge": {"use_shipped_runbooks": False}, "agent": {"repair": False}, **sections}
                    ),
                    principal=ANA,
                    replay=replay,
                    state_dir=migrated(tmp_path / "state"),
                    cache_dir=tmp_path / "cache",
                    environment={"TOKEN": SECRET, "FLAGS_TOKEN": SECRET},
                    model=(lambda: ScriptedModel(script=product.script)) if has_model else None,
                )
            )
            return product

        yield open_one


@pytest.fixture
def serve_http():
    """Starts a stand-in and returns its URL."""
    with ExitStack() as stack:
        yield lambda handler: stack.enter_context(served(handler))


@pytest.fixture
def install_package(tmp_path, monkeypatch):
    """Makes modules and entry points importable, as pip leaves them."""

    def install(name, modules, entry_points):
        site = tmp_path / f"site-{name}"
        (metadata := site / f"{name}-1.dist-info").mkdir(parents=True)
        (metadata / "METADATA").write_text(f"Metadata-Version: 2.1\nName: {name}\nVersion: 1\n")
        lines = (
            line
            for group, entries in entry_points.items()
            for line in (f"[{group}]", *(f"{kind} = {target}" for kind, target in entries.items()))
        )
        (metadata / "entry_points.txt").write_text("\n".join(lines))
        for module, code in modules.items():
            (site / f"{module}.py").write_text(code)
        monkeypatch.syspath_prepend(site)
        return site

    return install


@pytest.fixture
def example_package(install_package, repo_root):
    folder = repo_root / "examples" / "tickets"
    entry_points = tomllib.loads((folder / "pyproject.toml").read_text())["project"]["entry-points"]
    code = (folder / "interlock_tickets.py").read_text()
    return install_package("interlock_tickets", {"interlock_tickets": code}, entry_points)


def forbid_reading(user, condition):
    return f'forbid(principal == Interlock::Person::"{user.id}", action == Interlock::Action::"read", resource) when {{ {condition} }}'


def forbid_sending(purpose, condition):
    return f'forbid(principal, action == Interlock::Action::"send", resource) when {{ context.purpose == "{purpose}" && {condition} }}'
