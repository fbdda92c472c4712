"""Makes Ctrl-C stop the threads of a question too."""

from __future__ import annotations

import math
import signal
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

from interlock.core.cancellation import Stop, use_stop_signal

_REPEAT_SECONDS = 1.0
"""A wrapper may forward the terminal's signal again. A second error would break the clean-up of the first."""


@contextmanager
def stop_work_on_interrupt() -> Iterator[None]:
    """Cancel the block's work as soon as Ctrl-C arrives.

    Catching KeyboardInterrupt would be too late: LangGraph holds it back until the model has answered.
    """
    stop = Stop()
    interrupted_at = -math.inf

    def handle_interrupt(*_: object) -> None:
        nonlocal interrupted_at
        if time.monotonic() - interrupted_at < _REPEAT_SECONDS:
            return
        interrupted_at = time.monotonic()
        threading.Thread(target=stop.set, daemon=True).start()  # the interrupted code may hold its lock
        raise KeyboardInterrupt

    is_main_thread = threading.current_thread() is threading.main_thread()
    can_handle = is_main_thread and signal.getsignal(signal.SIGINT) is signal.default_int_handler
    if can_handle:
        signal.signal(signal.SIGINT, handle_interrupt)
    try:
        with use_stop_signal(stop):
            yield
    except KeyboardInterrupt:
        stop.set()
        raise
    finally:
        if can_handle:
            signal.signal(signal.SIGINT, signal.default_int_handler)
