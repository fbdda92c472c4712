"""The product on a small recording of two namespaces, with a scripted model that notes what it is given."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
from langchain_core.messages import BaseMessage, ToolMessage

from evals.runner import answered
from evals.scripted import Says, ScriptedModel
from interlock.agent.intake.model import Question
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.small_cluster import SmallCluster, crashing
from tests.support.installation import copy_installation
from tests.support.investigating import investigate_first

PEOPLE_READ = """
@id("read") permit(principal, action == Interlock::Action::"read", resource);
@id("send") permit(principal, action == Interlock::Action::"send", resource);
"""


@dataclass
class Product:
    """A runtime. Its model makes the `calls`, then says `says`; `heard` are the messages and tools of its first and later calls."""

    runtime: Runtime = field(init=False)
    calls: tuple[tuple[str, dict[str, Any]], ...] = ()
    says: str = "Note: nothing."
    heard: list[tuple[Sequence[BaseMessage], frozenset[str]]] = field(default_factory=list)

    def script(self, messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
        self.heard.append((messages, tools))
        results = [str(each.content).split(" ")[0] for each in messages if isinstance(each, ToolMessage)]
        return (
            Says(calls=self.calls)
            if self.calls and tools and not results
            else Says(self.says.format(*results))
        )

    def ask(self, text: str, who: Principal | None = None, **more: Any) -> Any:
        self.heard.clear()
        return answered(self.runtime, Question(text, who or self.runtime.principal, **more))

    @property
    def told(self) -> str:
        """Everything that the model was given for the last question."""
        return "\n".join(str(each.text) for messages, _ in self.heard for each in messages)


@pytest.fixture(scope="session")
def two_namespaces(tmp_path_factory: pytest.TempPathFactory) -> Path:
    cluster = SmallCluster().workload("cart", "shop", 1, **crashing()).workload("ledger", "vault", 1)
    for name in ("shop", "vault"):
        cluster.add("Namespace", "namespaces", name, "", {})
    return cluster.node("node-a").write(tmp_path_factory.mktemp("team") / "cluster")


@pytest.fixture
def product(tmp_path: Path, two_namespaces: Path) -> Iterator[Callable[..., Product]]:
    """Opens it with these settings; `forbid` are Cedar rules beside one that lets everybody read and send."""
    with ExitStack() as stack:

        def opened(*, forbid: str = "", model: bool = True, **sections: Any) -> Product:
            if forbid:
                (tmp_path / "policy").mkdir()
                (tmp_path / "policy" / "policy.yaml").write_text(
                    "version: 1\nname: t\nsecond_signature: 'off'\n"
                )
                (tmp_path / "policy" / "main.cedar").write_text(f'{PEOPLE_READ}@id("no") {forbid};')
                sections["policy"] = {"bundle": str(tmp_path / "policy")}
            made = Product()
            made.runtime = stack.enter_context(
                open_runtime(
                    Settings({"knowledge": {"use_shipped_runbooks": False}, **sections}),
                    principal=Principal("local:ana"),
                    replay=two_namespaces,
                    state_dir=copy_installation(tmp_path / "state"),
                    cache_dir=tmp_path / "cache",
                    environment={},
                    model=(lambda: ScriptedModel(script=investigate_first(made.script))) if model else None,
                )
            )
            return made

        yield opened
