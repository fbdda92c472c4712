"""Starts and ends the `interlock` program.

It imports almost nothing beforehand, so that Ctrl-C is clean while the command line loads.
"""

import atexit
import os
import sys

_EXIT_INTERRUPTED = 130


def launch_program() -> None:
    """Import the command line, run it and exit."""
    exit_code: object = None

    def exit_without_teardown() -> None:
        """Skip Python's teardown. It kills the threads of abandoned reads, which can abort the process."""
        if isinstance(exit_code, int):
            for stream in filter(None, (sys.stdout, sys.stderr)):
                stream.flush()
            os._exit(exit_code)

    atexit.register(exit_without_teardown)  # the first handler runs last
    try:
        _run_command_line()
    except SystemExit as request:
        exit_code = request.code
        raise


def _run_command_line() -> None:
    try:
        from interlock.surfaces.cli.main import main

        main()
    except (KeyboardInterrupt, Exception) as error:
        if not is_caused_by_interrupt(error):
            raise
        sys.stderr.write("error: interrupted\n")
        sys.exit(_EXIT_INTERRUPTED)


def is_caused_by_interrupt(error: BaseException) -> bool:
    """Return whether Ctrl-C led to the error. Python and native libraries wrap it while they import a module."""
    cause: BaseException | None = error
    while cause is not None and not isinstance(cause, KeyboardInterrupt):
        cause = cause.__context__
    return cause is not None
