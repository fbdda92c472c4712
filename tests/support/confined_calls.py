"""Answers confined calls in a thread. It uses the real socket and messages, and spares the start of Python."""

from contextlib import suppress
from contextvars import Context

from interlock.core.process.channel import BrokenChannel
from interlock.core.process.confined_calls import ConfinedCaller, answer_call


def _answer_without_context(descriptor):
    with suppress(BrokenChannel):  # the parent has refused a message
        Context().run(answer_call, descriptor)


THREAD_CALLER = ConfinedCaller(_answer_without_context)
