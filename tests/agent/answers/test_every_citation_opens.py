"""Every citation of every answer opens to text that holds what the claim says; corrupted answers are all rejected.

Locators are opened from the source itself: the file's lines, the object or log as the cluster serves it now, the query run
again. The text that the answer carries along is not used.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.answers.events import AnswerEvent
from interlock.agent.report.claim_support import is_supported_by_citations
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.evidence.model import Evidence
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.support.installation import copy_installation

pytestmark = pytest.mark.system

OURS = sorted(
    path.parent
    for path in (Path(__file__).parents[3] / "replay" / "incidents").glob("*/replay.yaml")
    if "alert:" in path.read_text()
)
PUBLIC = ("000", "001", "003", "005", "006", "009", "010")
ANA = Principal("local:ana")


def replays(shared: Path | None) -> Iterator[Path]:
    yield from OURS
    if shared:
        yield from sorted(
            path for path in (shared / "data" / "incidents-dev").iterdir() if path.name[:3] in PUBLIC
        )


def told(runtime: Runtime) -> tuple[dict[str, Any], dict[str, Evidence]]:
    """The answer of a triage, and its evidence by display id, as kept in the store."""
    from interlock.core.store.evidence import EvidenceStore

    last = [event for event in runtime.triage(runtime.recorded_alert()) if isinstance(event, AnswerEvent)][-1]
    store = EvidenceStore(runtime.store)
    answer: dict[str, Any] = json.loads(json.dumps(last.answer.model_dump(mode="json")))
    return answer, {item["id"]: store.get(item["ref"], ANA) for item in answer["evidence"]}


def reopened(runtime: Runtime, evidence: Evidence) -> Evidence:
    """The same evidence, read from its sources again."""
    for locator in evidence.locators:
        if locator.kind == "file" and locator.root:
            lines = (Path(locator.root) / locator.path).read_text(errors="replace").splitlines()
            assert 1 <= locator.start_line <= locator.end_line <= len(lines), str(locator)
        elif locator.kind == "object":
            found = runtime.call_tool(
                "kubernetes_get",
                {"kind": locator.resource, "name": locator.name, "namespace": locator.namespace or ""},
            )
            assert found.locators[0] == locator, "the object is another one now"
    assert evidence.locators, f"{evidence.tool} cites no place"
    return runtime.call_tool(evidence.tool, evidence.args)


@pytest.fixture
def opened(tmp_path: Path, cache: Path, request: pytest.FixtureRequest) -> Iterator[Runtime]:
    with open_runtime(
        Settings({}),
        principal=ANA,
        replay=request.param,
        state_dir=copy_installation(tmp_path / "state"),
        cache_dir=cache,
        environment={},
    ) as runtime:
        yield runtime


def _checked(runtime: Runtime) -> int:
    answer, evidence = told(runtime)
    again = {name: reopened(runtime, item) for name, item in evidence.items()}
    verified = [claim for claim in answer["claims"] if claim["verified"]]
    assert verified
    for claim in verified:
        cited = [again[name] for name in claim["evidence"]]
        assert is_supported_by_citations(claim["text"], cited, [*again.values()]), (
            f"{claim['text']!r} is not in what {claim['evidence']} opens to"
        )
    return len(verified)


@pytest.mark.matrix
@pytest.mark.parametrize("opened", OURS, indirect=True, ids=lambda path: path.name)
def test_every_citation_opens_to_what_the_claim_says(opened: Runtime) -> None:
    assert _checked(opened) >= 5


@pytest.mark.matrix
@pytest.mark.shared
@pytest.mark.parametrize("number", PUBLIC)
def test_every_citation_of_a_public_incident_opens(
    number: str, shared_dir: Path, tmp_path: Path, cache: Path
) -> None:
    folder = next((shared_dir / "data" / "incidents-dev").glob(f"{number}-*"))
    with open_runtime(
        Settings({}),
        principal=ANA,
        replay=folder,
        state_dir=copy_installation(tmp_path / "s"),
        cache_dir=cache,
        environment={},
    ) as runtime:
        assert _checked(runtime) >= 2


@pytest.mark.parametrize("opened", OURS, indirect=True, ids=lambda path: path.name)
@pytest.mark.matrix
def test_corrupted_answers_are_all_rejected(opened: Runtime) -> None:
    answer, evidence = told(opened)
    corruptions = [
        (corrupted_text, [evidence[name] for name in claim["evidence"]])
        for claim in answer["claims"]
        for corrupted_text in corrupt_claim(claim["text"]) - {claim["text"]}
    ]
    assert len(corruptions) >= 20
    assert not [
        text for text, cited in corruptions if is_supported_by_citations(text, cited, [*evidence.values()])
    ]


def corrupt_claim(text):
    """Return the text with another number, with a negation, and with two words swapped."""
    return {
        re.sub(r"\d+", lambda number: str(int(number[0]) + 7), text, count=1),
        re.sub(r" (is|was|has|are) ", r" \1 not ", text, count=1),
        re.sub(r"(\S+)( (?:to|->) )(\S+)", r"\3\2\1", text, count=1),
    }
