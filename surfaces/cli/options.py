"""Defines the options that several commands share, and opens the runtime from them."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass, replace
from functools import partial, wraps
from pathlib import Path
from typing import TYPE_CHECKING

import click

import interlock
from interlock.core.errors import BadInput
from interlock.core.identity import local_principal
from interlock.surfaces.demo.wording import RECORDING_NOTICE

if TYPE_CHECKING:
    from click.shell_completion import CompletionItem
    from pydantic import JsonValue

    from interlock.agent.runtime import Runtime
    from interlock.core.settings import Settings

_COMMANDS_WITH_OWN_NOTICE = ("ask", "approve", "deny")
_SHIPPED_REPLAYS_DIR = Path(interlock.__file__).parent / "replay" / "incidents"


def is_interactive_terminal() -> bool:
    """Return whether standard input and standard output are both a terminal."""
    return all(stream is not None and stream.isatty() for stream in (sys.stdin, sys.stdout))


def add_replay_option[**P, R](command: Callable[P, R]) -> Callable[P, R]:
    """Add the `--replay DIR` option to a command."""
    return click.option(
        "--replay",
        metavar="DIR",
        help="Use a recorded cluster and its time, such as `demo`. `interlock replay list` lists the shipped ones.",
        shell_complete=_complete_replay_name,
    )(command)


def _complete_replay_name(
    context: click.Context, parameter: click.Parameter, prefix: str
) -> list[CompletionItem]:
    from click.shell_completion import CompletionItem

    names = [CompletionItem(path.name) for path in list_shipped_replays() if path.name.startswith(prefix)]
    return names or [CompletionItem(prefix, type="file")]


def list_shipped_replays() -> list[Path]:
    """Return the folders of the recordings that ship with Interlock, sorted by name."""
    return sorted(path.parent for path in _SHIPPED_REPLAYS_DIR.glob("*/replay.yaml"))


def add_config_option[**P, R](command: Callable[P, R]) -> Callable[P, R]:
    """Add the `--config FILE` option to a command."""
    return click.option(
        "--config",
        type=click.Path(path_type=Path),
        metavar="FILE",
        help="Settings file (default: interlock.yaml).",
    )(command)


def add_json_option[**P, R](command: Callable[P, R]) -> Callable[P, R]:
    """Add the `--json` flag to a command."""
    return click.option(
        "--json",
        "as_json",
        is_flag=True,
        help="Print JSON as documented in `interlock manual reference/json`.",
    )(command)


def add_answer_options[R](command: Callable[..., R]) -> Callable[..., R]:
    """Add the options of a command that prints an answer: its sources, its model and its layout."""
    chart_help = "Draw the answer's chart as text (default: only on a terminal)."
    full_help = "Print the whole answer: timeline, what was ruled out, runbook, code, evidence, limits."
    decorated = click.option("--chart/--no-chart", default=None, help=chart_help)(add_json_option(command))
    decorated = click.option("--full", is_flag=True, help=full_help)(decorated)
    decorated = add_source_and_demo_options(add_model_option(decorated))
    return add_cluster_option(decorated)


@dataclass(frozen=True)
class RuntimeOptions:
    """The command-line options that select the settings file and the data sources of a command.

    `demo_role` is the role in which the user acts in the demo, and '' outside it.
    """

    config: Path | None
    replay: str | None
    cluster_url: str | None
    knowledge: tuple[Path, ...]
    demo_role: str = ""
    model: str = ""

    def open_runtime(self, flags: Mapping[str, JsonValue] | None = None) -> AbstractContextManager[Runtime]:
        """Open the runtime for these options. `flags` are settings that override all others."""
        if self.model and self.demo_role:
            from interlock.surfaces.demo.model_access import load_model_access

            flags = {**(flags or {}), "agent": load_model_access(self.model)}
        elif self.model:
            flags = {**(flags or {}), "agent": {"model": self.model}}
        if self.demo_role and self.replay:
            return _open_replay_as_demo(self.replay, flags or {})
        if self.demo_role:
            from interlock.surfaces.demo.runtime import open_demo_runtime

            return open_demo_runtime(flags, role=self.demo_role)
        return open_cli_runtime(
            config=self.config,
            replay=self.replay,
            cluster_url=self.cluster_url,
            knowledge=self.knowledge,
            flags=flags,
        )

    def add_current_clone(self) -> RuntimeOptions:
        """Return options that read the current clone, if no option and no settings choose the sources."""
        from interlock.core.settings import load_settings
        from interlock.surfaces.cli.local_discovery import find_project_clone

        if self.config or self.knowledge or self.replay or self.demo_role:
            return self
        settings = load_settings(None)
        if settings.sources or settings.withheld.file or settings.get_raw_value("knowledge"):
            return self
        clone = find_project_clone(Path.cwd())
        return replace(self, knowledge=(clone,)) if clone else self

    def open_runtime_without_policy(self) -> AbstractContextManager[Runtime]:
        """Open the runtime without the configured policy bundle, for checks that no policy governs."""
        return open_cli_runtime(config=self.config, replay=self.replay, flags={"policy": {"bundle": None}})


def add_data_source_options[R](command: Callable[..., R]) -> Callable[..., R]:
    """Add `--replay`, `--cluster-url`, `--knowledge` and `--config` to a command, which receives them
    together as `source`.
    """

    @wraps(command)
    def call_with_runtime_options(
        *args: object,
        config: Path | None,
        replay: str | None,
        cluster_url: str | None,
        knowledge: tuple[Path, ...],
        demo_role: str = "",
        model: str = "",
        **other_options: object,
    ) -> R:
        source = RuntimeOptions(config, replay, cluster_url, knowledge, demo_role=demo_role, model=model)
        return command(*args, source=source, **other_options)

    decorated: Callable[..., R] = add_replay_option(call_with_runtime_options)
    decorated = click.option(
        "--cluster-url",
        metavar="URL",
        help="URL of a cluster API that needs no credentials, such as kubectl proxy.",
    )(decorated)
    decorated = click.option(
        "--knowledge",
        multiple=True,
        type=click.Path(path_type=Path),
        metavar="DIR",
        help="An additional folder of runbooks or infrastructure code to search (repeatable).",
    )(decorated)
    return add_config_option(decorated)


def add_demo_flags[R](command: Callable[..., R]) -> Callable[..., R]:
    """Add `--demo` and `--reset-demo` to a command, which receives `demo`."""

    @wraps(command)
    def call_after_reset(*args: object, demo: bool, reset_demo: bool, **other_options: object) -> R:
        if (demo or reset_demo) and any(map(other_options.get, ("config", "cluster_url", "knowledge"))):
            raise BadInput(
                "--demo reads only a recording", hint="leave out --config, --cluster-url and --knowledge"
            )
        if reset_demo:
            from interlock.surfaces.demo.folder import DemoFolder

            DemoFolder.from_environment(os.environ).reset()
        return command(*args, demo=demo or reset_demo, **other_options)

    decorated = click.option("--reset-demo", is_flag=True, help="Like --demo, but start the demo anew.")(
        call_after_reset
    )
    help_text = "Use the demo: a recorded incident with its own state. Of your settings, it uses only the address and login of --model."
    return click.option("--demo", is_flag=True, help=help_text)(decorated)


def add_source_and_demo_options[R](command: Callable[..., R]) -> Callable[..., R]:
    """Add the options of `add_data_source_options` and the demo's flags. The command receives `source`."""
    with_source = add_data_source_options(command)

    @wraps(with_source)
    def call_with_demo_role(*args: object, demo: bool, **other_options: object) -> R:
        role = other_options.pop("demo_role", None)
        if role and not demo:
            raise BadInput("--as is a role of the demo", hint="add --demo, or sign in with --token-file FILE")
        if demo and click.get_current_context().command.name not in _COMMANDS_WITH_OWN_NOTICE:
            click.echo(RECORDING_NOTICE, err=True)
        return with_source(*args, demo_role=(role or "requester") if demo else "", **other_options)

    return add_demo_flags(call_with_demo_role)


def add_demo_role_option[**P, R](command: Callable[P, R]) -> Callable[P, R]:
    """Add `--as ROLE` to a command that has `add_source_and_demo_options`."""
    return click.option(
        "--as",
        "demo_role",
        type=click.Choice(["requester", "approver"]),
        help="With --demo: the role in which you act (default: requester).",
    )(command)


def add_model_option[**P, R](command: Callable[P, R]) -> Callable[P, R]:
    """Add `--model` to a command that receives `source`."""
    return click.option(
        "--model",
        default="",
        metavar="PROVIDER:NAME",
        help="The language model to use (default: agent.model).",
    )(command)


def add_cluster_option[**P, R](command: Callable[P, R]) -> Callable[P, R]:
    """Add the `--cluster` option to a command."""
    return click.option(
        "--cluster",
        default="",
        metavar="NAME",
        help="The configured cluster to use (default: the one named in the question, or clusters.default).",
    )(command)


def add_token_file_option[**P, R](command: Callable[P, R]) -> Callable[P, R]:
    """Add the `--token-file` option to a command."""
    return click.option(
        "--token-file",
        metavar="FILE",
        help="A file with an OIDC ID token from a fresh login; `-` reads it from standard input.",
    )(command)


def add_decision_options[R](command: Callable[..., R]) -> Callable[..., R]:
    """Add `--token-file`, `--digest`, `--reason`, `--json` and the options for sources and the demo."""
    with_source = add_source_and_demo_options(add_demo_role_option(add_json_option(command)))
    with_digest = click.option(
        "--digest", metavar="HEX", help="Identify the proposal by 12 or more characters of its digest."
    )(with_source)
    with_reason = click.option("--reason", default="", help="Your reason; it is written to the audit log.")(
        with_digest
    )
    return add_token_file_option(with_reason)


def load_cli_settings(config: Path | None, flags: Mapping[str, JsonValue] | None = None) -> Settings:
    """Load the settings. If a file next to the settings file is ignored, report it on standard error."""
    from interlock.core.settings import load_settings

    settings = load_settings(config, flags=flags)
    for note in settings.notes:
        click.echo(f"note: {note}", err=True)
    return settings


@contextmanager
def open_cli_runtime(
    *,
    config: Path | None = None,
    replay: str | None = None,
    cluster_url: str | None = None,
    knowledge: tuple[Path, ...] = (),
    flags: Mapping[str, JsonValue] | None = None,
    settings: Settings | None = None,
) -> Iterator[Runtime]:
    """Open the runtime that these command-line options describe. `settings` replaces `config` and `flags`."""
    from interlock.agent.runtime import open_runtime
    from interlock.core.settings.load import resolve_cache_dir
    from interlock.surfaces.cli.state_folder import open_state

    for folder in knowledge:
        if not folder.is_dir():
            raise BadInput(f"--knowledge {folder} is not a folder")
    with (
        open_replay_folder(replay) if replay else nullcontext() as replay_dir,
        open_state(settings or load_cli_settings(config, flags)) as (runtime_settings, state_dir),
        open_runtime(
            runtime_settings,
            principal=local_principal(),
            replay=replay_dir,
            cluster_url=cluster_url,
            knowledge=knowledge,
            state_dir=state_dir,
            cache_dir=resolve_cache_dir(os.environ),
            environment=os.environ,
        ) as runtime,
    ):
        runtime.channel_members.has_member = partial(_check_first_membership, runtime)
        yield runtime


def _check_first_membership(runtime: Runtime, channel: str, person_id: str) -> bool:
    """Load Slack's client only when a command meets the words of a private channel."""
    if not runtime.settings.get_raw_value("slack"):
        return False
    from interlock.surfaces.slack.audience import ChannelAudience

    runtime.channel_members.has_member = ChannelAudience(runtime).has_member
    return runtime.channel_members.has_member(channel, person_id)


@contextmanager
def _open_replay_as_demo(replay: str, flags: Mapping[str, JsonValue]) -> Iterator[Runtime]:
    """Open another recording in a temporary state folder. Its proposals can be requested, but never run."""
    from tempfile import TemporaryDirectory

    from interlock.agent.runtime import open_runtime
    from interlock.core.settings import Settings
    from interlock.core.settings.load import resolve_cache_dir

    with (
        TemporaryDirectory(prefix="interlock-demo-") as state_dir,
        open_replay_folder(replay) as replay_dir,
        open_runtime(
            Settings({**flags, "approvals": {"enabled": True, "solo": True}}),
            principal=local_principal(),
            replay=replay_dir,
            state_dir=Path(state_dir),
            cache_dir=resolve_cache_dir(os.environ),
            environment=os.environ if "agent" in flags else {},
        ) as runtime,
    ):
        yield runtime


@contextmanager
def open_replay_folder(name_or_path: str) -> Iterator[Path]:
    """Yield the path of the replay in a folder, an archive or a file. An archive is unpacked temporarily.

    A name without a slash may refer to a shipped replay.

    Raises BadInput, with a list of the shipped replays, if the replay does not exist.
    """
    from interlock.replay.replay_input import open_replay_path

    candidates = (
        [Path(name_or_path), _SHIPPED_REPLAYS_DIR / name_or_path]
        if "/" not in name_or_path
        else [Path(name_or_path)]
    )
    replay_path = next((candidate for candidate in candidates if candidate.is_dir()), candidates[0])
    if replay_path.exists():
        with open_replay_path(replay_path) as folder:
            yield folder
        return
    shipped_names = [path.name for path in list_shipped_replays()]
    raise BadInput(
        f"there is no replay {name_or_path}", hint=f"shipped replays: {', '.join(shipped_names) or 'none'}"
    )
