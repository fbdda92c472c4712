"""Defines the error hierarchy.

Errors are raised where the problem is known. Surfaces show them without a traceback.

InterlockError (exit 1): something failed; the message says what and what to do next. Its subclasses are:
- BadInput (exit 2): the caller's input, file or settings are invalid.
- UnknownName (a BadInput, exit 2): a name does not exist; similar names are suggested.
- PolicyDenied (exit 3): the policy denies the operation; the error names the rule.
- Unauthenticated (exit 1): the credentials prove no identity, or are not recent enough.
- Unreachable (exit 4): a backend did not respond.
- NeedsDecision (exit 5): a person must decide before the work can continue.
- NotFound (exit 1): the backend responded that the object does not exist.
- NotServed (exit 1): the backend does not serve this kind at all, which differs from an empty list.
- Forbidden (exit 1): the backend denies this principal access.
- LoginRejected (a Forbidden, exit 1): the backend rejects Interlock's credentials.
- StoreFailed (exit 1): our own storage could not be written; reads continue, changes do not.
- StoreAway (a StoreFailed, exit 1): the database server is not responding; a retry may succeed.
- ChatAway (an Unreachable, exit 4): the chat service is not responding, or has not finished a look-up.

The last two are also an Outage: accepted work waits for their end, and uses up no attempt.
"""

from __future__ import annotations

import difflib
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager


class InterlockError(Exception):
    """The base of all errors that can be explained to the user.

    `hint` is the next step and is shown on its own line.
    """

    exit_code = 1
    proves_absence = False
    """Whether a cluster gave a complete answer that the object, namespace or kind does not exist."""
    clear_cache: Callable[[], None] | None = None
    """If that answer came from a cache, this lets the next attempt ask the cluster."""

    def __init__(self, message: str, *, hint: str | None = None) -> None:
        super().__init__(message)
        self.message = message
        self.hint = hint

    def format_with_hint(self) -> str:
        """Return the message, with the hint after it in parentheses."""
        return f"{self.message} ({self.hint})" if self.hint else self.message


class BadInput(InterlockError):
    """The caller's input, file or settings are invalid."""

    exit_code = 2


class UnknownName(BadInput):
    """A name does not exist.

    The hint suggests similar names. If there are none, it is `fallback_hint`, which says where all names are
    listed.
    """

    def __init__(
        self, noun: str, name: str, known_names: Iterable[str], *, fallback_hint: str | None = None
    ) -> None:
        similar_names = find_similar_names(name, known_names)
        hint = (
            "did you mean " + " or ".join(repr(similar_name) for similar_name in similar_names) + "?"
            if similar_names
            else fallback_hint
        )
        super().__init__(f"unknown {noun} {name!r}", hint=hint)
        self.similar_names = similar_names


class PolicyDenied(InterlockError):
    """The policy denies the operation. `rule` names the rule that denied it."""

    exit_code = 3

    def __init__(self, message: str, *, rule: str, hint: str | None = None) -> None:
        super().__init__(f"{message} (rule: {rule})", hint=hint)
        self.plain_message = message
        self.rule = rule


class Unauthenticated(InterlockError):
    """The presented credentials do not prove an identity.

    The message is safe to show and never contains the token.
    """


class Unreachable(InterlockError):
    """A backend did not respond, or its response did not follow its protocol."""

    exit_code = 4


class NeedsDecision(InterlockError):
    """A person must make a decision before the work can continue."""

    exit_code = 5


class NotFound(InterlockError):
    """The backend responded that the object does not exist."""


class NotServed(InterlockError):
    """The backend does not serve this kind of resource at all, so nothing is known about it."""


class Forbidden(InterlockError):
    """The backend denies this principal access."""


class LoginRejected(Forbidden):
    """The backend rejects Interlock's credentials, which says nothing about a principal's rights."""


class StoreFailed(InterlockError):
    """Interlock's own storage could not be written or read."""


class Outage(InterlockError):
    """A service that all work needs is away. The queue tries the work again after `retry_seconds`."""

    retry_seconds = 5


class StoreAway(StoreFailed, Outage):
    """Interlock's own database server is not responding at the moment."""


class ChatAway(Unreachable, Outage):
    """The chat service gave no verdict: it is down, asks for a pause, or has not finished a look-up."""


@contextmanager
def suppress_read_errors() -> Iterator[None]:
    """Suppress each InterlockError except StoreFailed, after which the work must be tried again."""
    try:
        yield
    except StoreFailed:
        raise
    except InterlockError:
        pass


def find_similar_names(name: str, known_names: Iterable[str], *, limit: int = 3) -> list[str]:
    """Return up to `limit` known names that are similar to `name`, best match first."""
    return difflib.get_close_matches(name, list(known_names), n=limit, cutoff=0.6)
