"""`store migrate --admin` on a real PostgreSQL that checks passwords and is set up as Azure sets up its own."""

import os
import secrets
import subprocess
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory

import psycopg
import pytest
from sqlalchemy import URL

from interlock.core.errors import BadInput, StoreFailed
from interlock.core.store import connect_to_database, open_store
from interlock.core.store.creation import create_database
from interlock.core.store.roles import Role
from tests.support.database.postgres import NotHere, running
from tests.support.lanes import missing
from tests.support.preloaded.program import find_preloaded_program

pytestmark = [pytest.mark.system, pytest.mark.xdist_group("database-creation")]
ADMIN = Role("dbadmin", "'0123' #admin")
OWNER_PASSWORD = "p@ss:/%s 'owner"


@pytest.fixture(scope="module")
def server():
    with TemporaryDirectory(prefix="interlock-pg-") as folder:
        try:
            with running(Path(folder)) as server:
                configure_like_azure(server)
                yield server
        except NotHere as error:
            missing(str(error))


def configure_like_azure(server):
    server.execute("CREATE ROLE azure_pg_admin")
    quoted_password = ADMIN.password.replace("'", "''")
    server.execute(
        f"CREATE ROLE dbadmin LOGIN CREATEDB CREATEROLE PASSWORD '{quoted_password}' IN ROLE azure_pg_admin"
    )
    with psycopg.connect(
        host="127.0.0.1", port=server.port, user="interlock", dbname="template1"
    ) as template:
        template.execute("ALTER SCHEMA public OWNER TO azure_pg_admin")
    server.execute("ALTER SYSTEM SET log_statement = 'all'")
    rules = "host all interlock 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n"
    (server.data / "pg_hba.conf").write_text(rules)
    server.kill()
    server.start()


@pytest.fixture
def owner_url(server):
    name = f"owner_{secrets.token_hex(4)}"
    return URL.create("postgresql+psycopg", name, OWNER_PASSWORD, "127.0.0.1", server.port, name)


def run_migration(owner_url, state_dir, **variables):
    address = f"127.0.0.1:{owner_url.port}/{owner_url.database}"
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": str(state_dir),
        "INTERLOCK_STORE__URL": f"postgresql://{owner_url.username}@{address}",
        "INTERLOCK_STORE__PASSWORD": owner_url.password,
        "INTERLOCK_STORE__CHAT_URL": f"postgresql://{owner_url.username}_chat:made-up@{address}",
        "INTERLOCK_STORE__APPROVALS_URL": f"postgresql://{owner_url.username}_approvals:made-up@{address}",
    }
    command = [find_preloaded_program(), "store", "migrate", "--roles", "--admin=dbadmin"]
    return subprocess.run(
        command,
        env=environment | variables,
        cwd=state_dir,
        input="",
        capture_output=True,
        text=True,
        check=False,
    )


def test_one_command_leads_from_an_empty_server_to_the_roles(server, owner_url, tmp_path):
    installation = run_migration(owner_url, tmp_path, POSTGRES_ADMIN_PASSWORD=ADMIN.password)
    assert installation.returncode == 0, installation.stderr
    assert (
        f"created the role {owner_url.username} and the database {owner_url.database}" in installation.stdout
    )
    chat_url = owner_url.set(username=f"{owner_url.username}_chat", password="made-up")
    with closing(connect_to_database(chat_url)) as store, store.read() as connection:
        assert connection.exec_driver_sql("SELECT count(*) FROM audit").scalar() == 0
    assert "p@ss" not in (server.data / "log.txt").read_text()

    upgrade = run_migration(owner_url, tmp_path)
    assert upgrade.returncode == 0, upgrade.stderr
    assert "POSTGRES_ADMIN_PASSWORD is not set" in upgrade.stdout


def test_a_second_run_creates_nothing(owner_url):
    assert len(create_database(owner_url, ADMIN)) == 2
    assert create_database(owner_url, ADMIN) == []


def test_an_interrupted_run_is_finished(server, owner_url):
    create_database(owner_url, ADMIN)
    server.execute(f"DROP DATABASE {owner_url.database}")
    assert create_database(owner_url, ADMIN) == [f"the database {owner_url.database}"]


def test_names_stay_names(owner_url):
    odd_url = owner_url.set(username='Ops "bot" 100%s', database='a"; DROP DATABASE postgres; --:x%')
    create_database(odd_url, ADMIN)
    with (
        closing(open_store(odd_url.render_as_string(hide_password=False))) as store,
        store.read() as connection,
    ):
        names = connection.exec_driver_sql("SELECT current_user, current_database()").one()
    assert names == (odd_url.username, odd_url.database)


def test_a_role_of_somebody_else_keeps_its_password_and_gets_no_database(server, owner_url):
    server.execute(f"CREATE ROLE {owner_url.username} LOGIN PASSWORD 'monitoring'")
    with pytest.raises(BadInput, match="its password is not replaced"):
        create_database(owner_url, ADMIN)
    with pytest.raises(StoreFailed, match="does not exist"):
        connect_to_database(owner_url.set(password="monitoring"))


def test_a_database_of_somebody_else_is_refused_before_any_change(server, owner_url):
    server.execute(f"CREATE DATABASE {owner_url.database}")
    with pytest.raises(BadInput, match="belongs to interlock"):
        create_database(owner_url, ADMIN)
    with pytest.raises(psycopg.errors.UndefinedObject):
        server.execute(f"DROP ROLE {owner_url.username}")


def test_a_login_without_the_rights_is_told_which_it_needs(server, owner_url):
    server.execute("CREATE ROLE half_admin LOGIN CREATEROLE PASSWORD 'made-up'")
    with pytest.raises(BadInput) as refusal:
        create_database(owner_url, Role("half_admin", "made-up"))
    assert "CREATEDB" in refusal.value.hint


def test_a_mistyped_password_names_the_administrator(owner_url):
    with pytest.raises(BadInput, match="refuses the password of dbadmin"):
        create_database(owner_url, Role("dbadmin", "mistyped"), wait_seconds=3600)


def test_an_owner_without_a_password_is_refused(owner_url):
    with pytest.raises(BadInput, match="needs a password"):
        create_database(owner_url.set(password=""), ADMIN)


@pytest.mark.parametrize("is_existing", [False, True], ids=["new", "existing"])
def test_the_administrator_does_not_keep_the_rights_of_the_owner(server, owner_url, is_existing):
    create_database(owner_url, ADMIN)
    with psycopg.connect(
        host="127.0.0.1",
        port=server.port,
        user=ADMIN.name,
        password=ADMIN.password,
        dbname="postgres",
        autocommit=True,
    ) as admin:
        if is_existing:
            admin.execute(f"GRANT {owner_url.username} TO CURRENT_USER")
            create_database(owner_url, ADMIN)
        assert admin.execute("SELECT pg_has_role(%s, 'USAGE')", [owner_url.username]).fetchone() == (False,)
