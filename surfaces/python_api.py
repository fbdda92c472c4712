"""The Python API of `import interlock` (docs/reference/python.md). It acts as the local user, like the command line.

Every call goes through the same policy, redaction and audit log as a question in chat. The API cannot approve
or execute changes.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.events import AnswerEvent
from interlock.agent.intake.model import Question
from interlock.agent.runtime import Runtime
from interlock.core.evidence.model import Evidence
from interlock.core.store.conversations import generate_conversation_id
from interlock.surfaces.cli.options import open_cli_runtime

if TYPE_CHECKING:
    from interlock.index.llama import IndexRetriever
    from interlock.index.search import Hit


class Client:
    """A connection to Interlock, returned by `connect`.

    Every method raises `InterlockError` if the request is refused or fails.
    """

    def __init__(self, runtime: Runtime) -> None:
        self._runtime = runtime
        self._conversation = ""

    def ask(self, question: str, *, cluster: str = "", follow_up: bool = False) -> Answer:
        """Answer a question. With `follow_up`, continue this client's last conversation."""
        if not (follow_up and self._conversation):
            self._conversation = generate_conversation_id()
        events = self._runtime.ask(
            Question(question, self._runtime.principal, self._conversation, cluster=cluster)
        )
        *_, last_event = events
        assert isinstance(last_event, AnswerEvent)
        return last_event.answer

    def call_tool(self, tool: str, /, **arguments: JsonValue) -> Evidence:
        """Call one of the tools of docs/reference/tools.md and return its redacted result."""
        return self._runtime.call_tool(tool, arguments)

    def search(self, query: str, k: int = 10) -> list[Hit]:
        """Return the `k` best pages, each with its best section, in the runbooks and code the user may read."""
        return self._runtime.search(query, k)

    def as_retriever(self, k: int = 10) -> IndexRetriever:
        """Return `search` as a llama-index retriever."""
        from interlock.index.llama import IndexRetriever

        return IndexRetriever(self, k)


@contextmanager
def connect(
    config: str | Path | None = None,
    *,
    replay: str | Path | None = None,
    knowledge: Sequence[str | Path] = (),
) -> Iterator[Client]:
    """Open Interlock for the duration of a `with` block.

    `config` is the settings file; by default it is located as the command line locates it. `replay` is a
    recording, or the name of a shipped recording, to read instead of the live systems. `knowledge` lists
    additional folders to search.
    """
    with open_cli_runtime(
        config=Path(config) if config else None,
        replay=str(replay) if replay else None,
        knowledge=tuple(map(Path, knowledge)),
    ) as runtime:
        yield Client(runtime)
