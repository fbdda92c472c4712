"""Passwords in the arguments of clients: on a line, on several, and as the list that a container's command is."""

from __future__ import annotations

import json

import pytest

from interlock.core.redaction import Redactor
from interlock.core.redaction.model import JsonValue

PASSWORD = "sunshine"  # a word, so that nothing but its place gives it away
LINES = (
    "curl --user deploy:{} https://x/",
    "curl -sSfu 'deploy:{}' https://x/",
    "curl \\\n  --silent \\\n  --user deploy:{} \\\n  https://x/",
    "curl -U bob:{} -x proxy:8080 https://x/",
    'command: ["curl", "--user", "deploy:{}", "https://x/"]',
    "command:\n- curl\n- --user\n- deploy:{}\n",
    "wget --user=deploy --password={} https://x/",
    "mysql -uroot -p{} ledger",
    "mysqldump \\\n -u root \\\n -p{} ledger",
    "psql postgres://app:{}@db:5432/ledger",
    "redis-cli -h cache -a {} ping",
    "valkey-cli --pass {} ping",
    "docker login -u bob -p {} registry.test",
    "echo {} | helm registry login -u bob -p {} registry.test",
    "smbclient //srv/share -U bob%{}",
    "htpasswd -b /etc/htpasswd bob {}",
    "rabbitmqctl add_user bob {}",
    "vault login {}",
)
COMMANDS: tuple[JsonValue, ...] = (
    {"command": ["curl", "--user", f"deploy:{PASSWORD}", "https://x/"]},
    {"command": ["redis-cli"], "args": ["-a", PASSWORD, "ping"]},
    {"exec": {"command": ["mysqladmin", f"-p{PASSWORD}", "ping"]}},
    {"args": ["--db-password", "sunshine-42", "--verbose"]},
    {"args": ["--db-password=sunshine-42"]},
)
HARMLESS = (
    "docker run --user 1000:1000 -p 8080:80 nginx",
    "curl --user $NAME:$PASSWORD https://x/",
    "curl -u svc https://x/",
    "mysql -h db -u root -p ledger",
    "redis-cli -h cache ping",
    "the login page of docker is at https://hub.test/login",
)


@pytest.mark.parametrize("line", LINES)
def test_a_password_on_a_command_line_is_hidden(line: str) -> None:
    cleaned = Redactor().clean_text(line.replace("echo {}", "echo").format(PASSWORD))
    assert PASSWORD not in cleaned


@pytest.mark.parametrize("command", COMMANDS)
def test_a_password_among_the_words_of_a_containers_command_is_hidden(command: JsonValue) -> None:
    cleaned, counts = Redactor().clean_value(command)
    assert PASSWORD not in json.dumps(cleaned)
    assert counts == {"password": 1}


@pytest.mark.parametrize("line", HARMLESS)
def test_a_command_without_a_password_stays_as_it_is(line: str) -> None:
    assert Redactor().clean_text(line) == line


def test_the_name_beside_the_password_stays() -> None:
    assert (
        Redactor().clean_text("curl --user deploy:sunshine x") == "curl --user deploy:<secret:password#1> x"
    )
