"""Imports a model's libraries in a thread, while the first reads of a cold question wait for the network.

The thread pauses between modules while other threads compute, because the reads have deadlines. It imports none of
our modules, and ends at its next module when the program exits, as after Ctrl-C.
"""

from __future__ import annotations

import sys
import threading
import time
from collections.abc import Sequence
from contextlib import suppress
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType

_AGENT_MODULE = "langchain.agents"
_MODULES_BY_LIBRARY = {
    "langchain_openai": ("langchain_openai", "openai.resources.chat"),
    "langchain_anthropic": ("langchain_anthropic", "anthropic.resources.messages"),
}
"""The libraries of AWS and Google are left out, because readers use their login code too."""
_SHARED_MODULES = ("anyio", "httpx", "httpx2", "requests", "opentelemetry.sdk.trace", "opentelemetry.metrics")
"""Packages that both LangChain and the drivers of sources import. They are loaded before the thread starts.

Two threads that enter one package through different modules can each wait for the other's import lock.
"""
_PAUSE_SECONDS = 0.01
_MAX_IDLE_CPU_SECONDS = 0.001


class _Preloader:
    """The process's one preloading thread, and the import hook through which it pauses."""

    def __init__(self) -> None:
        self._thread: threading.Thread | None = None
        self._start_lock = threading.Lock()
        self._is_awaited = False
        self._other_cpu_seconds = 0.0

    def start(self, module_names: Sequence[str]) -> None:
        with self._start_lock:
            if self._thread or self._is_awaited or _AGENT_MODULE in sys.modules:
                return
            _import_available_modules(_SHARED_MODULES)
            sys.meta_path.insert(sys.meta_path.index(PathFinder), self)
            # A daemon thread would be killed inside a native library, which can abort the process.
            self._thread = threading.Thread(
                target=_import_available_modules, args=(module_names,), name="preload", daemon=False
            )
            self._thread.start()

    def finish(self) -> None:
        with self._start_lock:
            self._is_awaited = True
        # Ctrl-C during `join` would mark the running thread as ended, and the exit would not wait for it.
        while self._thread and self._thread.is_alive():
            time.sleep(_PAUSE_SECONDS)

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Give the thread's modules a loader that pauses. A finder holds the global import lock, and must not."""
        if threading.current_thread() is not self._thread:
            return None
        spec = PathFinder.find_spec(fullname, path, target)
        if spec and type(spec.loader) is SourceFileLoader:
            spec.loader = _PausingLoader(fullname, spec.loader.path)
        return spec

    def pause_until_idle(self) -> None:
        """Wait until no other thread computes. One that waits for this module uses no CPU, so it ends the pause."""
        if threading.current_thread() is not self._thread:
            return
        while threading.main_thread().is_alive():
            earlier_seconds = self._other_cpu_seconds
            self._other_cpu_seconds = time.process_time() - time.thread_time()
            if self._is_awaited or self._other_cpu_seconds - earlier_seconds < _MAX_IDLE_CPU_SECONDS:
                return
            time.sleep(_PAUSE_SECONDS)
        raise SystemExit


class _PausingLoader(SourceFileLoader):
    def create_module(self, spec: ModuleSpec) -> None:
        _PRELOADER.pause_until_idle()


_PRELOADER = _Preloader()


def start_preloading(library: str) -> None:
    """Start importing LangChain and a provider's library, unless LangChain is loaded."""
    _PRELOADER.start([_AGENT_MODULE, *list_library_modules(library)])


def finish_preloading() -> None:
    """Wait for the thread. Call this before importing a module that uses LangChain."""
    _PRELOADER.finish()


def list_library_modules(library: str) -> tuple[str, ...]:
    """Return the modules that a provider's library needs for a request, or none if it is not preloaded."""
    return _MODULES_BY_LIBRARY.get(library, ())


def _import_available_modules(module_names: Sequence[str]) -> None:
    for module_name in module_names:
        with suppress(Exception):  # the code that needs the module imports it again, and reports the error
            import_module(module_name)
