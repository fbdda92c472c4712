"""Starts the `interlock` program. It imports nothing beforehand, so that Ctrl-C is clean from the first moment."""

import sys

EXIT_INTERRUPTED = 130


def launch_program() -> None:
    """Import the command line and run it."""
    try:
        from interlock.surfaces.cli.main import main

        main()
    except (KeyboardInterrupt, Exception) as error:
        if not is_caused_by_interrupt(error):
            raise
        sys.stderr.write("error: interrupted\n")
        sys.exit(EXIT_INTERRUPTED)


def is_caused_by_interrupt(error: BaseException) -> bool:
    """Return whether Ctrl-C led to the error. Python and native libraries wrap it while they import a module."""
    cause: BaseException | None = error
    while cause is not None and not isinstance(cause, KeyboardInterrupt):
        cause = cause.__context__
    return cause is not None
