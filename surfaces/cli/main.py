"""The `interlock` command.

It finds subcommands through entry points, prints errors without a traceback and sets the exit code.

Exit codes: 0 done, 1 error, 2 bad usage, 3 refused by policy, 4 backend unreachable, 5 needs a decision, 130
Ctrl-C.
"""

from __future__ import annotations

import gc
import io
import os
import platform
import sys
from importlib.metadata import EntryPoint, PackageNotFoundError, distribution, entry_points
from itertools import pairwise

import click

from interlock import __version__
from interlock.core.errors import InterlockError, NotFound, NotServed, find_similar_names
from interlock.core.extensions.extras import build_missing_extra_error
from interlock.core.variables import find_trimmed_variables
from interlock.surfaces.cli.command_groups import summarize_command, write_command_groups
from interlock.surfaces.cli.options import is_interactive_terminal
from interlock.surfaces.cli.startup.tuning import tune_process
from interlock.surfaces.demo.wording import add_demo_option

ENTRY_POINT_GROUP = "interlock.commands"
EXIT_INTERRUPTED = 130
_CHAT_VALUE_OPTIONS = frozenset(
    {"--model", "--replay", "--config", "--cluster", "--cluster-url", "--knowledge"}
)
_CHAT_OPTIONS = _CHAT_VALUE_OPTIONS | {"--demo", "--reset-demo", "--continue"}
_QUESTION_WORDS = frozenset(
    {"why", "what", "which", "when", "where", "who", "how", "is", "are", "does", "did"}
)
_WINDOWS_MESSAGE = "this command does not run on Windows itself, only in WSL"
_WINDOWS_HINT = (
    "run `wsl --install`, and install Interlock there\n"
    "for an IDE on Windows, then run in WSL: interlock mcp install --wsl --client CLIENT"
)


class EntryPointCommands(click.Group):
    """A click group that loads its commands from entry points."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        """Return the sorted command names."""
        return sorted(_find_command_entry_points())

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Import and return a command, or return None if there is no such command."""
        entry_point = _find_command_entry_points().get(cmd_name)
        if entry_point is None:
            return None
        command = entry_point.load()
        assert isinstance(command, click.Command)
        if isinstance(command, click.Group):
            for subcommand in command.commands.values():
                subcommand.short_help = summarize_command(subcommand)
        return command

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List the common commands in groups."""
        write_command_groups(ctx, formatter, lists_all=False)

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List the commands before the options."""
        self.format_commands(ctx, formatter)
        click.Command.format_options(self, ctx, formatter)

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments as those of `chat` if they name no command and a person is at the terminal."""
        if not ctx.resilient_parsing and self._is_chat_without_command(args) and is_interactive_terminal():
            args = ["chat", *args]
        return super().parse_args(ctx, args)

    def _is_chat_without_command(self, args: list[str]) -> bool:
        if not args:
            return True
        if args[0].partition("=")[0] not in _CHAT_OPTIONS:
            return False
        # An option's value may be the name of a command, as in `--replay demo`.
        other_words = (word for previous, word in pairwise(args) if previous not in _CHAT_VALUE_OPTIONS)
        return _find_command_entry_points().keys().isdisjoint(other_words)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Resolve a command as click does, and suggest similar names if it does not exist."""
        try:
            return super().resolve_command(ctx, args)
        except click.UsageError as error:
            if not args or args[0].startswith("-"):
                raise
            raise click.UsageError(f"No such command {args[0]!r}. {_suggest_command(args)}", ctx) from error


def _suggest_command(args: list[str]) -> str:
    """Suggest `ask` for arguments that look like a question, or else similar commands."""
    words = " ".join(args).lower().split()
    if len(words) > 1 and (words[0] in _QUESTION_WORDS or words[-1].endswith("?")):
        return "To ask a question: interlock ask 'QUESTION'"
    if similar_names := find_similar_names(args[0], _find_command_entry_points()):
        return f"Did you mean {' or '.join(similar_names)}?"
    return "`interlock help --all` lists all commands."


@click.command(
    cls=EntryPointCommands,
    context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 100},
    epilog="\b\nExamples:\n"
    "  interlock demo                        try it on a recorded incident\n"
    "  interlock ask 'what is broken?'\n"
    "  kubectl logs web-0 | interlock ask 'why does it crash?'\n\n"
    "\b\nLearn more:\n"
    "  interlock help --all                  list all commands\n"
    "  interlock help COMMAND                options and examples of a command\n"
    "  interlock manual                      read the manual\n"
    "  interlock completion --help           set up shell completion",
)
@click.version_option(__version__, "-V", "--version", prog_name="interlock")
def cli() -> None:
    """It can look at everything and move nothing without a signature.

    Run `interlock` without a command to ask why something is broken.
    """


def main(arguments: list[str] | None = None) -> None:
    """Run the command line and exit."""
    command = next(iter(sys.argv[1:] if arguments is None else arguments), "")
    tune_process(command)
    exit_code = run_cli(arguments)
    gc.freeze()  # otherwise Python scans every object of every module several more times at exit
    sys.exit(exit_code)


def run_cli(arguments: list[str] | None = None) -> int:
    """Run the command line and return the exit code."""
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            # A Latin-1 terminal cannot show an arrow. Print it as \\u2192, so that the answer is not lost.
            stream.reconfigure(errors="backslashreplace")
    try:
        os.environ.update(find_trimmed_variables(os.environ))
        _set_key_and_ca_variables()
        command_result = cli.main(arguments, prog_name="interlock", standalone_mode=False)
    except InterlockError as error:
        return _print_error_with_hint(error.message, _adapt_hint(error, arguments), error.exit_code)
    except (ImportError, AttributeError) as error:
        explanation = _explain_missing_code(error)
        if explanation is None:
            raise
        return _print_error_with_hint(explanation.message, explanation.hint, explanation.exit_code)
    except click.ClickException as error:
        error.show()
        return 2 if isinstance(error, click.UsageError) else 1
    except click.Abort, KeyboardInterrupt:
        return _print_error_with_hint("interrupted", None, EXIT_INTERRUPTED)
    except BrokenPipeError:
        # The reader (`| head`) closed the pipe. Without this, Python reports the error again when it flushes
        # at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 0
    return command_result if isinstance(command_result, int) else 0


def _adapt_hint(error: InterlockError, arguments: list[str] | None) -> str | None:
    """Return the hint, with `--demo` if the failed command used the demo or may have meant it."""

    words = sys.argv[1:] if arguments is None else arguments
    if not {"--demo", "--reset-demo"}.isdisjoint(words):
        return error.hint and add_demo_option(error.hint)
    if isinstance(error, NotFound | NotServed) and any(word.startswith("chg-") for word in words):
        from interlock.surfaces.demo.folder import DemoFolder

        if DemoFolder.from_environment(os.environ).state_dir.exists():
            return "\notherwise: ".join(filter(None, ("for a change of the demo, add --demo", error.hint)))
    return error.hint


def _explain_missing_code(error: ImportError | AttributeError) -> InterlockError | None:
    """Return the error to show if an extra is missing, or a part of Python's library that Windows lacks."""
    module_name = error.name if isinstance(error, ImportError) else getattr(error.obj, "__name__", "")
    if platform.system() == "Windows" and module_name in sys.stdlib_module_names:
        return InterlockError(_WINDOWS_MESSAGE, hint=_WINDOWS_HINT)
    return build_missing_extra_error(error) if isinstance(error, ImportError) else None


def _set_key_and_ca_variables() -> None:
    """Set the environment variables that libraries read for model API keys and a company's certificate
    authority.

    The values come from the variables that name files.
    """
    if any(name.endswith("_API_KEY_FILE") for name in os.environ):
        from interlock.core.settings.references import read_api_keys_from_files

        os.environ.update(read_api_keys_from_files(os.environ))
    if os.environ.get("INTERLOCK_CA_FILE"):
        from interlock.core.http.ca_trust import build_ca_bundle_env_vars
        from interlock.core.settings.load import resolve_cache_dir

        os.environ.update(build_ca_bundle_env_vars(os.environ, resolve_cache_dir(os.environ)))


def _print_error_with_hint(message: str, hint: str | None, exit_code: int) -> int:
    from interlock.core.text.invisible_chars import escape_control_chars

    for line in [*f"error: {message}".split("\n"), *(f"hint: {hint}".split("\n") if hint else [])]:
        click.echo(escape_control_chars(line), err=True)
    return exit_code


def _find_command_entry_points() -> dict[str, EntryPoint]:
    # Try Interlock's distribution first. Scanning all installed distributions takes longer than the rest of
    # --help.
    try:
        command_entry_points = distribution("interlock").entry_points.select(group=ENTRY_POINT_GROUP)
    except PackageNotFoundError:
        command_entry_points = entry_points(group=ENTRY_POINT_GROUP)
    return {entry_point.name: entry_point for entry_point in command_entry_points}
