"""The composition root, which wires settings, store, clusters, backends, redactor, policy and models into one
`Runtime`.

Expensive components are opened on first use. A search, a tool call or the doctor does not load LangChain.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.access.backends.wiring import open_knowledge_base, open_store_or_placeholder
from interlock.agent.access.clusters.connections import open_clusters
from interlock.agent.access.clusters.history import ClusterHistories
from interlock.agent.access.source_contract.interface import SourceInterface
from interlock.agent.access.source_contract.registry import list_source_modules
from interlock.agent.answers.turns import Turn
from interlock.agent.health import Health
from interlock.agent.intake.alerts.alert import Alert, parse_alert, parse_alert_document
from interlock.agent.intake.model import Question
from interlock.agent.setup.composition.own_secrets import collect_own_secrets
from interlock.agent.setup.composition.services import Services
from interlock.core.audit.factory import open_audit_log
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, InterlockError, StoreFailed
from interlock.core.evidence.model import Evidence
from interlock.core.identity import Principal
from interlock.core.policy.active_policy import load_active_policy
from interlock.core.policy.halt import HaltedPolicy
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.core.store.conversations import generate_conversation_id
from interlock.core.store.marker_key import load_marker_key
from interlock.replay.manifest import Replay
from interlock.tools.knowledge.pages import summarize_file_warnings
from interlock.tools.registry import NOT_AUDITED_NOTICE

if TYPE_CHECKING:
    from langchain.agents.middleware import AgentMiddleware
    from langchain_core.language_models import BaseChatModel

    from interlock.agent.answers.events import TurnEvent
    from interlock.index.search import Hit
    from interlock.replay.demo.cluster import DemoCluster


@dataclass(frozen=True, eq=False, repr=False)
class Runtime(Services):
    """An open Interlock instance that can answer any number of questions.

    The data snapshot of a question lasts only as long as that question.
    """

    source_types: tuple[Callable[[Services], SourceInterface], ...] = field(
        default_factory=list_source_modules
    )

    def ask(self, question: Question | str, *, continued: bool = False) -> Iterator[TurnEvent]:
        """Answer a question. The last event is the `AnswerEvent`.

        If `question` is a string, it is asked as the runtime's own principal. `continued` continues the
        principal's last conversation.

        Raises BadInput if the question is empty or there is no conversation to continue. Raises Forbidden if
        the question names another principal's conversation. Raises InterlockError if the configured model
        cannot be opened.
        """
        full_question = Question(question, self.principal) if isinstance(question, str) else question
        return self._stream_answer_events(
            full_question, self._load_previous_turns(full_question, continued=continued)
        )

    def triage(
        self, alert: Alert | JsonValue | object, *, text: str = "", cluster: str = ""
    ) -> Iterator[TurnEvent]:
        """Diagnose an alert: what is broken, since when, and why. The last event is the `AnswerEvent`."""
        parsed_alert = (
            alert if isinstance(alert, Alert) else parse_alert_document(json.loads(json.dumps(alert)))
        )
        return self.ask(Question(text, self.principal, alert=parsed_alert, cluster=cluster))

    @property
    def has_language_model(self) -> bool:
        """Whether a language model answers, and not only the built-in one."""
        return bool(self.model or self.limits.model)

    def recorded_alert(self) -> Alert:
        """Return the alert that is stored in the replay. The demo's alert is resolved after its recovery.

        Raises BadInput if there is no replay, or if its alert is missing, unreadable or invalid.
        """
        replay = self.recording
        if replay is None or replay.alert is None:
            message = "this replay holds no alert" if replay else "no alert was given"
            raise BadInput(message, hint="name an alert file: interlock triage alert.json")
        try:
            alert = parse_alert(replay.alert.read_bytes())
        except OSError as error:
            raise BadInput(f"cannot read the alert {replay.alert}: {error.strerror}") from None
        if self.demo and self.demo.now() >= (resolved_at := self.demo.recording.fix.alert_resolved_at):
            return alert.copy_as_resolved(resolved_at)
        return alert

    def search(self, query: str, k: int = 10) -> list[Hit]:
        """Search runbooks and code, and return the `k` best pages.

        Raises BadInput if the query is empty.
        """
        return self.find(query, k)[0]

    def find(self, query: str, k: int = 10) -> tuple[list[Hit], tuple[str, ...]]:
        """Search runbooks and code, and record the search in the audit log.

        Return the `k` best pages, and messages about anything that could not be searched properly or audited.
        Raises BadInput if the query is empty.
        """
        if not query.strip():
            raise BadInput("the query is empty")
        visible_knowledge = self.knowledge.seen_by(self.policy, self.principal)
        hits, limits = visible_knowledge.find(self.redactor.clean_text(query), k)
        limits = (*limits, *summarize_file_warnings(visible_knowledge))
        digest = hashlib.sha256(query.encode()).hexdigest()
        audit_fields: dict[str, JsonValue] = {
            "principal": self.principal.id,
            "sha256": digest,
            "hits": len(hits),
        }
        if not self.audit.note("search", audit_fields):
            limits = (*limits, NOT_AUDITED_NOTICE)
        # Redact again: indexed text was redacted with the rules in force at indexing time, and file names
        # were never redacted.
        redact = self.redactor.clean_text
        redacted_hits = [
            replace(hit, path=redact(hit.path), title=redact(hit.title), text=redact(hit.text))
            for hit in hits
        ]
        return redacted_hits, tuple(map(redact, limits))

    def call_tool(
        self, name: str, args: Mapping[str, JsonValue], *, tell: Callable[[str], None] | None = None
    ) -> Evidence:
        """Call one tool as the runtime's principal. `tell` receives progress messages from a long call."""
        return self.calls(self.principal, "", tell=tell).call_tool(name, args)

    def doctor(self, *, ask_models: bool = False) -> list[Health]:
        """Run the health checks and return their findings.

        Nothing is sent to a language model unless `ask_models` is set.
        """
        from interlock.agent.setup.doctor.checks import run_health_checks

        return run_health_checks(self, ask_models=ask_models, is_demo=bool(self.demo))

    def continue_last(self, principal: Principal | None = None) -> list[Turn]:
        """Return the turns of the principal's last conversation, oldest first, or an empty list if there is
        none.
        """
        return self.conversations.list_latest_conversation_turns(principal or self.principal)

    @property
    def max_waiting_questions(self) -> int:
        """How many questions a surface admits beyond those that it works on. Without a model, none waits."""
        return self.limits.questions_waiting if self.model or self.limits.model else 0

    def _load_previous_turns(self, question: Question, *, continued: bool) -> list[Turn]:
        if question.conversation:
            return self._load_visible_turns(question)
        if not continued:
            return []
        turns = self.conversations.list_latest_conversation_turns(question.principal, max_turns=1)
        if not turns:
            raise BadInput("there is no conversation to continue", hint="ask without --continue first")
        return self.conversations.list_context_turns(turns[0].conversation, question.principal)

    def _load_visible_turns(self, question: Question) -> list[Turn]:
        """Load the turns of the question's conversation, or an empty list if the store fails.

        From a shared conversation, load only the turns that the requester may see.
        """
        from interlock.agent.intake.earlier_turns import select_earlier_turns

        try:
            turns = self.conversations.list_context_turns(
                question.conversation, question.principal, shared=question.shared
            )
        except StoreFailed:
            return []
        return select_earlier_turns(self, question, turns)

    def _stream_answer_events(
        self, question: Question, previous_turns: Sequence[Turn]
    ) -> Iterator[TurnEvent]:
        from interlock.agent.turn.conversation import answer_question

        conversation_id = question.conversation or (
            previous_turns[-1].conversation if previous_turns else generate_conversation_id()
        )
        try:
            yield from answer_question(self, question, previous_turns, conversation_id)
        except InterlockError as error:
            # Surfaces show errors unchanged, and an error may repeat text from the question.
            redact = self.redactor.clean_text
            error.message, error.hint = redact(error.message), redact(error.hint) if error.hint else None
            raise


@contextmanager
def open_runtime(
    settings: Settings,
    *,
    principal: Principal,
    replay: Path | None = None,
    cluster_url: str | None = None,
    knowledge: Sequence[Path] = (),
    state_dir: Path,
    cache_dir: Path,
    environment: Mapping[str, str],
    model: Callable[[], BaseChatModel] | None = None,
    middleware: Sequence[AgentMiddleware] = (),
    demo: DemoCluster | None = None,
) -> Iterator[Runtime]:
    """Open a `Runtime`, and close it when the context ends.

    `principal` is the user for questions that name none. `replay` is a replay folder that then supplies all
    data, including the time. `cluster_url` is the address of a cluster API, used without credentials.
    `knowledge` lists additional folders to search. `demo` is the demo's cluster, which supplies the time.

    `state_dir` holds Interlock's database if the settings name none. `cache_dir` holds the indexes between
    runs. `environment` supplies the model keys and $KUBECONFIG. `model` creates a chat model that replaces
    the configured one, for evals. `middleware` wraps every model call of a question, outside policy and audit.

    Raises BadInput if the replay, the URL, a folder or the policy bundle is invalid. Raises Refused if the
    policy bundle widens permissions without a second signature.
    """
    loaded_replay = Replay.load(replay) if replay else None
    own_secrets = collect_own_secrets(settings, environment)
    store, store_problem = open_store_or_placeholder(settings, state_dir)
    audit = open_audit_log(settings, store, SystemClock(), state_dir)
    try:
        redactor = Redactor(own_secrets=own_secrets, marker_key=load_marker_key(store))
        authority = load_active_policy(settings, store, audit, SystemClock(), _list_action_names)
        policy = HaltedPolicy(authority.policy, store)
        histories = ClusterHistories(settings, store, policy, environment, loaded_replay, cluster_url)
        with open_clusters(settings, loaded_replay, cluster_url, environment, policy, histories) as clusters:
            runtime = Runtime(
                settings=settings,
                principal=principal,
                environment=environment,
                replay=loaded_replay,
                store=store,
                store_problem=store_problem,
                audit=audit,
                state_dir=state_dir,
                clusters=clusters,
                redactor=redactor,
                policy=policy,
                budgets=authority.budgets,
                clock=demo or (loaded_replay.clock if loaded_replay else SystemClock()),
                knowledge=open_knowledge_base(
                    settings,
                    loaded_replay,
                    knowledge,
                    redactor,
                    cache_dir,
                    environment,
                    authority.build_embedding_permission_check(principal),
                    store,
                    audit,
                ),
                cache_dir=cache_dir,
                model=model,
                middleware=middleware,
                demo=demo,
            )
            with closing(runtime):
                yield runtime
    finally:
        store.close()


def _list_action_names() -> Collection[str]:
    from interlock.approvals.registry import load_all_actions

    return load_all_actions()
