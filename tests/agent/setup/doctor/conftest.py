"""The command line, called in this process."""

from tests.support.command_line import interlock  # noqa: F401
