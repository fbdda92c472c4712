"""Has a model judge whether a reply in a thread is meant for Interlock.

Threat: a remark between colleagues shapes a change that its author then approves.
Mechanism: the remark goes into one call without tools, before any turn. Only yes or no leaves that call.
"""

from __future__ import annotations

from collections.abc import Sequence

from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.access.visibility.thread_answers import load_thread_answers
from interlock.agent.answers.markers import wrap_in_evidence_markers
from interlock.agent.intake.model import Question
from interlock.agent.llm.model_choice import list_configured_models
from interlock.agent.llm.single_call import SingleCall
from interlock.agent.spend import Spend
from interlock.agent.turn.services import TurnServices
from interlock.core.text.wording import shorten_with_ellipsis

ADDRESSEE_PROMPT = """\
You are Interlock, an assistant in a chat thread of people who run Kubernetes services. You can read their systems, draft \
edits, and request or withdraw changes. They also talk to each other. Is the newest message meant for you? Write one word.
ANSWER: it asks for a fact, an explanation or an action that you can give, corrects or cancels what you were asked, or \
replies to your question. It may be a fragment, in any language. A call to stop counts even if it also names a colleague. \
So does a report of what fixed the fault, which you offer to remember.
SILENT: any other message that speaks to a colleague or replies to one, says what its author does or thinks, or only thanks, agrees or jokes.
"""
_MAX_TEXT_LENGTH = 4_000


def is_meant_for_interlock(runtime: TurnServices, reply: Question, earlier_messages: Sequence[str]) -> bool:
    """Return the model's judgement. Raises InterlockError if no model gives one."""
    last_turns = load_thread_answers(runtime, reply.conversation, reply.principal).turns[-1:]
    origin_tracker = OriginTracker(runtime, reply.cluster or runtime.clusters.default)
    origin_tracker.add_turn_origins(last_turns)
    texts_by_title = {
        "Your last answer": [turn.answer.answer for turn in last_turns],
        "The messages before, oldest first": earlier_messages,
        "The newest message": [reply.text],
    }
    blocks = []
    for title, texts in texts_by_title.items():
        lines = [shorten_with_ellipsis(runtime.redactor.clean_text(text), _MAX_TEXT_LENGTH) for text in texts]
        blocks.append(wrap_in_evidence_markers(title, "\n".join(lines)))
    spend = Spend(runtime.limits)
    call = SingleCall(runtime, reply.principal, reply.conversation, spend, origin_tracker.get_origins())
    models = list_configured_models(runtime, runtime.limits.model)
    judgement = call.ask_models(models, ADDRESSEE_PROMPT, "\n\n".join(blocks))
    return judgement.lstrip(" \n*`\"'").upper().startswith("ANSWER")
