"""The Socket Mode subprocess logs in to the database as the service does."""

from urllib.parse import urlsplit

import pytest

from interlock.surfaces.slack.socket_listener import ListenerTask, SocketListener


@pytest.mark.system
def test_the_listener_gets_the_variables_of_the_database_login(slack, postgres_url, monkeypatch, tmp_path):
    # With this file, the SDK asks no metadata service even if the variables are lost.
    (tmp_path / ".aws").mkdir()
    (tmp_path / ".aws/credentials").write_text("[default]\naws_access_key_id=NODE\naws_secret_access_key=x\n")
    database = urlsplit(postgres_url).path
    variables = {"HOME": str(tmp_path), "AWS_REGION": "eu-west-1", "PGDATABASE": database.lstrip("/")}
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    url = f"{postgres_url.removesuffix(database)}?sslmode=disable&login=aws"
    task = ListenerTask(app_token=slack.app.app_token, api_url=slack.api_url, bot="U0BOT", store=url)
    listener = SocketListener(task, lambda: None)
    listener.start()
    try:
        assert slack.until(lambda: slack.app.sockets)
    finally:
        listener.shut_down()
