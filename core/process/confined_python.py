"""Starts Interlock's own code in a sandbox that shows only Python, its packages and that code.

The process inherits one socket and no variable. Where it cannot be confined, it runs without a sandbox, and
`find_confinement_problem` gives the reason.
"""

from __future__ import annotations

import signal
import sys
import sysconfig
from pathlib import Path

import pydantic

from interlock.core.errors import Forbidden, InterlockError
from interlock.core.process.launch import Finished
from interlock.core.process.run import describe_confinement, run, sandbox_problem
from interlock.core.process.sandbox import Sandbox, describe_inherited_memory_limit

MAX_SECONDS = 900.0
"""It includes the time in which the process waits for downloads, renderers and plans."""
_MAX_ADDRESS_BYTES = 8_000_000_000
_MAX_USED_BYTES = 2_000_000_000
# The folder above the package is not readable, so it cannot be in `sys.path`.
_LOAD_PACKAGE_SCRIPT = """
import gc, importlib.util, os, sys
gc.set_threshold(50_000)  # imports create many objects, and hardly any garbage
os.environ["PYDANTIC_DISABLE_PLUGINS"] = "1"  # the search for them reads a file of every installed package
os.environ["OPENBLAS_NUM_THREADS"] = "1"  # libraries import NumPy, whose threads each reserve memory
sys.path += sys.argv[2:]
spec = importlib.util.spec_from_file_location("interlock", sys.argv[1] + "/__init__.py")
sys.modules["interlock"] = importlib.util.module_from_spec(spec)
spec.loader.exec_module(sys.modules["interlock"])
"""
ANSWER_SCRIPT = "from interlock.core.process.confined_calls import answer_call; answer_call({descriptor})"
_PROBE_SCRIPT = "import ssl, sqlite3, re2"
_CANNOT_START_CODES = (1, 126, 127, -signal.SIGABRT)
_WORKING_CONFINEMENTS: set[str] = set()
_PACKAGE_FOLDER = Path(__file__).absolute().parents[2]


def run_answering_process(descriptor: int, seconds: float = MAX_SECONDS) -> None:
    """Run a process that answers one call on this socket. Raises InterlockError if it fails or passes a limit."""
    sandbox = None
    if problem := find_confinement_problem():
        import logging  # each child imports this module, and logs nothing

        logging.getLogger(__name__).warning("files are parsed without a sandbox: %s", problem)
    else:
        sandbox = build_python_sandbox()
    raise_if_failed(run_python(ANSWER_SCRIPT.format(descriptor=descriptor), sandbox, (descriptor,), seconds))


def raise_if_failed(finished: Finished) -> None:
    if finished.code:
        # The rest of the line can quote a file.
        last_line = finished.err.decode(errors="replace").strip().rpartition("\n")[2]
        error_name = last_line.partition(":")[0]
        hint = describe_inherited_memory_limit()
        if error_name.isidentifier() and error_name.endswith("Error"):
            raise InterlockError(f"it ended with a {error_name[:60]}", hint=hint)
        raise InterlockError(f"it ended with code {finished.code}", hint=hint)


def find_confinement_problem() -> str:
    """Return the reason why the process runs without a sandbox here, or '' if it gets one."""
    if problem := sandbox_problem(only_reads=True):
        return problem
    confinement = describe_confinement()
    if confinement in _WORKING_CONFINEMENTS:
        return ""
    # Root's sandbox cannot read a private installation, and some builds of Python load libraries from anywhere.
    try:
        finished = run_python(_PROBE_SCRIPT, build_python_sandbox())
    except Forbidden as error:
        return error.format_with_hint()
    if finished.code in _CANNOT_START_CODES:
        problem = f"this installation of Python does not start under {confinement}"
        return "; ".join(filter(None, [problem, describe_inherited_memory_limit()]))
    _WORKING_CONFINEMENTS.add(confinement)
    return ""


def build_python_sandbox() -> Sandbox:
    """Show no checkout and no prefix as a whole, because settings and keys can be there too."""
    # In a checkout, the package consists of links.
    linked_folders = [path.resolve() for path in _PACKAGE_FOLDER.iterdir() if path.is_symlink()]
    python_folders = [Path(sys.base_prefix, "lib").resolve(), Path(sysconfig.get_path("stdlib")).resolve()]
    folders = [*python_folders, *_list_dependency_folders(), _PACKAGE_FOLDER.resolve(), *linked_folders]
    return Sandbox(
        read_only=tuple(filter(Path.exists, folders)),
        memory=_MAX_ADDRESS_BYTES,
        used_memory=_MAX_USED_BYTES,
        only_reads=True,
    )


def is_visible_in_sandbox(path: Path) -> bool:
    folders = (Path("/usr"), *build_python_sandbox().read_only)
    return any(map(path.resolve().is_relative_to, folders))


def run_python(
    script: str, sandbox: Sandbox | None, descriptors: tuple[int, ...] = (), seconds: float = MAX_SECONDS
) -> Finished:
    """Run a script that can import Interlock and its dependencies."""
    python = Path(getattr(sys, "_base_executable", sys.executable)).resolve()
    folders = [_PACKAGE_FOLDER.resolve(), *_list_dependency_folders()]
    argv = [str(python), "-ISBc", _LOAD_PACKAGE_SCRIPT + script, *map(str, folders)]
    return run(argv, sandbox=sandbox, descriptors=descriptors, seconds=seconds)


def _list_dependency_folders() -> list[Path]:
    folders = [Path(entry) for entry in sys.path if entry.endswith(("site-packages", "dist-packages"))]
    folders.append(Path(pydantic.__file__).parents[1])  # `pip install --target` can use any folder
    return list(dict.fromkeys(folder.resolve() for folder in folders))
