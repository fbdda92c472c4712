"""Finds credentials in the arguments of known clients, such as `curl --user a:b`, `mysql -pX` and `docker
login -p X`.

Threat: a password appears on a command line in a script, a pod's `args` or a log.

Mechanism: the command's arguments are checked against a table of clients and their credential options.

Guarantee: the value of such an option is always hidden, even if it is short or looks harmless. References
such as `$PASSWORD` stay visible.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import cache
from typing import NamedTuple

from interlock.core.redaction import guards
from interlock.core.redaction.secret_values import should_redact_value

# The closing quote is missing where the whole word starts with a quote, as in `"$USER":"$PASSWORD"`.
_QUOTED_VARIABLE_PATTERN = re.compile(
    r'\\*"\$(?:[A-Z][A-Z0-9_]*|[a-z][a-z_]*|\{[A-Za-z_]\w*\}|\(cat [\w./-]+\))(?:\\*")?'
)


class CredentialOptions(NamedTuple):
    """The options of a program that hold credentials.

    The value of `attached_option` is part of the same argument, as in `-pX`.
    """

    program_names: str
    password: str = ""
    user_and_password: str = ""
    attached_option: str = ""
    subcommand: str = ""
    """The arguments that must follow the program's name, such as `login`."""
    position: int = 0
    """The 1-based position of the positional argument after `subcommand` that is a credential, or 0 for none.
    """

    @property
    def required_text(self) -> str:
        """A text that the arguments must contain to hold a credential."""
        if self.subcommand or self.position:
            return self.subcommand.partition(" ")[0]
        return "-"


class CredentialSpan(NamedTuple):
    """The range of characters in one argument that is a credential."""

    argument_index: int
    start: int
    end: int


CLIENTS = (
    CredentialOptions("curl", "--pass --proxy-pass --oauth2-bearer", "-u --user -U --proxy-user"),
    CredentialOptions("http https httpie xh", "", "-a --auth"),
    CredentialOptions("ab", "", "-A -P"),
    CredentialOptions("hey", "", "-a"),
    CredentialOptions("wget", "--password --http-password --ftp-password --proxy-password --http-passwd"),
    CredentialOptions("mysql mysqldump mysqladmin mysqlimport mysqlshow mysqlcheck mysqlslap mysqlbinlog mysql_upgrade mariadb"
           " mariadb-dump mariadb-admin mariadb-import", "--password", attached_option="-p"),
    CredentialOptions("redis-cli valkey-cli keydb-cli", "-a --pass"),
    CredentialOptions("docker podman nerdctl buildah skopeo oras az", "-p --password", subcommand="login"),
    CredentialOptions("helm", "-p --password", subcommand="registry login"),
    CredentialOptions("crane", "-p --password", subcommand="auth login"),
    CredentialOptions("sshpass", "-p"),
    CredentialOptions("mongo mongosh mongodump mongorestore mongoexport mongoimport mongostat mongotop", "-p --password"),
    CredentialOptions("ldapsearch ldapmodify ldapadd ldapdelete ldapwhoami ldappasswd", "-w"),
    CredentialOptions("sqlcmd bcp mosquitto_pub mosquitto_sub ipmitool", "-P --pw"),
    CredentialOptions("rabbitmqadmin cqlsh clickhouse-client influx", "-p --password"),
    CredentialOptions("rabbitmqctl", subcommand="add_user", position=2),
    CredentialOptions("rabbitmqctl", subcommand="change_password", position=2),
    CredentialOptions("vault", subcommand="login", position=1),
    CredentialOptions("smbclient", "", "-U --user"),
    CredentialOptions("htpasswd", position=3),
    CredentialOptions("mc", subcommand="alias set", position=4),
    CredentialOptions("aws", subcommand="configure set aws_secret_access_key", position=1),
)  # fmt: skip
CLIENT_NAMES = tuple(
    sorted({name for client in CLIENTS for name in client.program_names.split()}, key=len, reverse=True)
)


class CommandState(NamedTuple):
    """How far the command of a client was read. The credentials in the rest depend on nothing else."""

    client: CredentialOptions
    subcommand_count: int = 0
    """The number of words of the subcommand that have matched."""
    positional_count: int = 0

    @property
    def is_finished(self) -> bool:
        """Whether no further argument can be a credential."""
        return 0 < self.client.position <= self.positional_count

    def read_argument(self, argv: Sequence[str], index: int) -> tuple[CommandState, list[CredentialSpan]]:
        """Return the state after an argument, and the credentials that it shows in itself or the next one."""
        argument = argv[index]
        subcommand = self.client.subcommand.split()
        if self.subcommand_count < len(subcommand):
            if argument == subcommand[self.subcommand_count]:
                return CommandState(self.client, self.subcommand_count + 1), []
            return CommandState(self.client, int(argument == subcommand[0])), []
        if argument.startswith("-"):
            return self, list(_find_option_credentials(self.client, argv, index))
        if not self.client.position:
            return self, []
        state = self._replace(positional_count=self.positional_count + 1)
        return state, list(_iter_credential_span(argv, index, 0)) if state.is_finished else []


@cache
def _index_clients_by_name() -> dict[str, list[CredentialOptions]]:
    return {
        name: [client for client in CLIENTS if name in client.program_names.split()] for name in CLIENT_NAMES
    }


def list_start_states(program: str) -> list[CommandState]:
    """Return a state for each client that a program may be. The program may have a directory."""
    name = program.rpartition("/")[2].removesuffix(".exe")
    return [CommandState(client) for client in _index_clients_by_name().get(name, ())]


def find_client_credential_spans(argv: Sequence[str]) -> Iterator[CredentialSpan]:
    """Yield the credentials in the command line of a known client. The first argument is the program."""
    for start_state in list_start_states(argv[0] if argv else ""):
        state = start_state
        for index in range(1, len(argv)):
            state, credentials = state.read_argument(argv, index)
            yield from credentials
            if state.is_finished:
                break


def find_secret_option_values(argv: Sequence[str]) -> Iterator[CredentialSpan]:
    """Yield the values of options whose name marks them as secret, for any program."""
    for index, argument in enumerate(argv):
        name, equals, value = argument.partition("=")
        if not name.startswith("-"):
            continue
        if equals and should_redact_value(name.lstrip("-"), value):
            yield CredentialSpan(index, len(name) + 1, len(argument))
        next_argument = argv[index + 1] if not equals and index + 1 < len(argv) else ""
        if (
            next_argument
            and not next_argument.startswith("-")
            and should_redact_value(name.lstrip("-"), next_argument)
        ):
            yield CredentialSpan(index + 1, 0, len(next_argument))


def _find_option_credentials(
    client: CredentialOptions, argv: Sequence[str], index: int
) -> Iterator[CredentialSpan]:
    argument = argv[index]
    for options, has_username in ((client.password, False), (client.user_and_password, True)):
        for option in options.split():
            value_offset = _find_option_value_offset(
                argument, option, is_last_argument=index + 1 == len(argv)
            )
            if value_offset is not None:
                value_index, start = (index + 1, 0) if value_offset < 0 else (index, value_offset)
                yield from _iter_credential_span(argv, value_index, start, has_username=has_username)
    if (
        client.attached_option
        and argument.startswith(client.attached_option)
        and len(argument) > len(client.attached_option)
    ):
        yield from _iter_credential_span(argv, index, len(client.attached_option))


def _find_option_value_offset(argument: str, option: str, *, is_last_argument: bool) -> int | None:
    """Return the offset at which the option's value starts in `argument`.

    Return -1 if the value is the next argument, and None if `argument` is not this option or no value
    follows.
    """
    if argument == option:
        return None if is_last_argument else -1
    if option.startswith("--"):
        return len(option) + 1 if argument.startswith(f"{option}=") else None
    if argument.startswith(option):
        return len(option) + (argument[2] == "=")
    # Short options without values can be combined in front of one that has a value, as in `-sSu a:b`.
    is_combined_option = (
        argument.startswith("-")
        and argument[1:].isalpha()
        and 2 < len(argument) < 8
        and argument.endswith(option[1])
    )
    return -1 if is_combined_option and not is_last_argument else None


def _iter_credential_span(
    argv: Sequence[str], index: int, start: int, *, has_username: bool = False
) -> Iterator[CredentialSpan]:
    argument = argv[index]
    if has_username:
        # Samba writes user%password.
        separator_index = min(
            (position for separator in ":%" if (position := argument.find(separator, start)) >= 0), default=-1
        )
        if separator_index < 0:
            return
        start = separator_index + 1
    value = argument[start:]
    if value and not guards.is_placeholder(value) and not _is_quoted_variable(value):
        yield CredentialSpan(index, start, len(argument))


def _is_quoted_variable(value: str) -> bool:
    """A shell expands `-p"$NAME"`. Between single quotes, or beside other text, it may be the password itself."""
    return bool(_QUOTED_VARIABLE_PATTERN.fullmatch(value))
