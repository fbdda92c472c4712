"""Calls a function in a new, confined process, which can only ask its parent for what the parent offers.

Threat: a file exploits a parser in a process that holds keys and credentials.
Mechanism: the parser runs in a child that has no network, no secret and no file but code. Each call gets a new
child. The parent checks every message against a size limit, and against a type that the parent chose.
Guarantee: an exploited child can give a false answer to this one call, and can call the parent's handlers.
So a handler must be safe with any arguments of its declared types.
"""

from __future__ import annotations

import inspect
import pkgutil
import socket
import threading
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager, suppress
from contextvars import ContextVar
from dataclasses import dataclass
from functools import wraps
from typing import Any, cast, get_type_hints

from interlock.core import errors
from interlock.core.cancellation import (
    BackgroundCall,
    Stop,
    Stopped,
    get_current_stop_signal,
    raise_if_stopped,
)
from interlock.core.context_variables import set_for_block
from interlock.core.errors import BadInput, InterlockError
from interlock.core.process.channel import MAX_MESSAGE_BYTES, BrokenChannel, Channel, parse_value
from interlock.core.process.confined_python import run_answering_process

Handler = Callable[..., object]
_RESULT = "result"
_ERROR = "error"
_MAX_ERROR_CHARS = 10_000
_CHILD_ERROR_TYPES = (BadInput, errors.Unreachable, errors.NotFound, errors.NotServed, errors.Forbidden)
_PARENT: ContextVar[tuple[Channel, threading.Lock] | None] = ContextVar("parent", default=None)
_CALLER: ContextVar[ConfinedCaller | None] = ContextVar("confined_caller", default=None)


@dataclass(frozen=True)
class ConfinedCaller:
    """The parent's side. `run_child` gets a socket's descriptor, and returns when the child has ended."""

    run_child: Callable[[int], None] = run_answering_process
    max_bytes: int = MAX_MESSAGE_BYTES
    failure_hint: str = "the files may be too large or malformed: `interlock manual concepts/trusted-core`"

    def call_function[T](
        self, name: str, result_type: type[T], handlers: Sequence[Handler] = (), /, **arguments: object
    ) -> T:
        """Call `MODULE:FUNCTION`, which only the child imports. It may call the handlers by their names.

        Raises the function's error as its base in `core.errors`, and BadInput if the child gives no valid answer.
        """
        parent_socket, child_socket = socket.socketpair()
        child = BackgroundCall(lambda: self._run_and_close_socket(child_socket))
        stream = parent_socket.makefile("rwb")
        try:
            channel = Channel(stream, stream, self.max_bytes)
            # After a stop the child may never start, so nothing else would end the wait for it.
            stop = get_current_stop_signal() or Stop()
            with stop.register_abort_callback(lambda: _wake_parent(child_socket)), self.confine_parsers():
                channel.send_message(name, arguments)
                result = _serve_child(channel, {handler.__name__: handler for handler in handlers})
            return cast(T, parse_value(result, result_type))
        except BrokenChannel as error:
            reason = str(error)
        finally:
            child.cancel()
            with parent_socket, suppress(OSError):
                stream.close()
            child.wait()
            child_socket.close()
        raise_if_stopped()
        with suppress(Stopped):
            reason = child.peek_result() or reason
        raise BadInput(f"the confined process gave no answer: {reason}", hint=self.failure_hint)

    def confine_parsers(self) -> AbstractContextManager[None]:
        """Give each call of a function with `mark_parser` its own child. Handlers always run in such a block."""
        return set_for_block(_CALLER, self)

    def _run_and_close_socket(self, child_socket: socket.socket) -> str:
        """Return the reason why the child failed, or ''."""
        with child_socket:
            try:
                self.run_child(child_socket.fileno())
            except InterlockError as error:
                return error.message
            finally:
                _wake_parent(child_socket)
        return ""


CONFINED_CALLER = ConfinedCaller()


def mark_parser[**P, T](function: Callable[P, T]) -> Callable[P, T]:
    """Mark a pure function that parses outside data, for `confine_parsers`."""

    @wraps(function)
    def call_parser(*args: P.args, **kwargs: P.kwargs) -> T:
        caller = _CALLER.get()
        if caller is None:
            return function(*args, **kwargs)
        arguments = inspect.signature(function).bind(*args, **kwargs).arguments
        result_type: type[T] = get_type_hints(function)["return"]
        return caller.call_function(f"{function.__module__}:{function.__name__}", result_type, **arguments)

    return call_parser


def delegate_to_parent[**P, T](function: Callable[P, T]) -> Callable[P, T]:
    """Mark a function that needs the machine. A child calls its parent's handler of the same name instead."""

    @wraps(function)
    def call_here_or_in_parent(*args: P.args, **kwargs: P.kwargs) -> T:
        if _PARENT.get() is None:
            return function(*args, **kwargs)
        arguments = inspect.signature(function).bind(*args, **kwargs).arguments
        result_type: type[T] = get_type_hints(function)["return"]
        return ask_parent(function.__name__, result_type, **arguments)

    return call_here_or_in_parent


def ask_parent[T](name: str, result_type: type[T], /, **arguments: object) -> T:
    """Call a handler from the child, and raise its error. The parent answers one call at a time."""
    parent = _PARENT.get()
    assert parent, "only a confined process has a parent"
    channel, lock = parent
    with lock:
        channel.send_message(name, arguments)
        kind, value = channel.receive_message()
    if kind == _RESULT:
        return cast(T, parse_value(value, result_type))
    type_name, attributes = parse_value(value, tuple[str, dict[str, str | None]])
    error = Exception.__new__(pkgutil.resolve_name(type_name), attributes["message"])
    vars(error).update(attributes)
    raise error


def answer_call(descriptor: int) -> None:
    """Be the child: run the function that the parent names on this socket."""
    with open(descriptor, "rb", closefd=False) as reader, open(descriptor, "wb", closefd=False) as writer:
        channel = Channel(reader, writer)
        name, arguments = channel.receive_message()
        try:
            with set_for_block(_PARENT, (channel, threading.Lock())):
                result = _call_with_typed_arguments(pkgutil.resolve_name(name), arguments)
        except InterlockError as error:
            type_names = [base.__name__ for base in type(error).__mro__]
            channel.send_message(_ERROR, (type_names, error.message, error.hint or ""))
        else:
            channel.send_message(_RESULT, result)


def _wake_parent(child_socket: socket.socket) -> None:
    """End the parent's reads and writes, even if a copy of the socket is left."""
    with suppress(OSError):
        child_socket.shutdown(socket.SHUT_RDWR)


def _serve_child(channel: Channel, handlers: Mapping[str, Handler]) -> object:
    while True:
        kind, value = channel.receive_message()
        if kind == _RESULT:
            return value
        if kind == _ERROR:
            raise _parse_child_error(value)
        if kind not in handlers:
            raise BrokenChannel("it asked for something that is not offered")
        try:
            channel.send_message(_RESULT, _call_with_typed_arguments(handlers[kind], value))
        except InterlockError as error:
            attributes = {name: text for name, text in vars(error).items() if isinstance(text, str | None)}
            channel.send_message(_ERROR, (f"{type(error).__module__}:{type(error).__name__}", attributes))


def _parse_child_error(value: object) -> InterlockError:
    type_names, message, hint = parse_value(value, tuple[list[str], str, str])
    error_type = next((base for base in _CHILD_ERROR_TYPES if base.__name__ in type_names), InterlockError)
    return error_type(message[:_MAX_ERROR_CHARS], hint=hint[:_MAX_ERROR_CHARS] or None)


def _call_with_typed_arguments(function: Handler, value: object) -> object:
    arguments = parse_value(value, dict[str, Any])
    try:
        inspect.signature(function).bind(**arguments)
    except TypeError:
        raise BrokenChannel("its message has the wrong arguments") from None
    types = get_type_hints(function, include_extras=True)
    return function(**{name: parse_value(argument, types[name]) for name, argument in arguments.items()})
