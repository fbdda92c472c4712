"""A command loads only the code that it uses, and loading less changes no result."""

import sqlite3
import subprocess
import sys
from contextlib import closing

import pytest
from alembic.command import downgrade
from alembic.config import Config

from evals.bench.homes import prepare_home
from evals.places import ROOT
from interlock.core.store import MIGRATIONS_DIR, open_default_sqlite_store
from interlock.core.store.tables import HEAD_REVISION
from tests.support.team_systems import serve_team_systems

pytestmark = pytest.mark.system

ARGUMENTS_BY_COMMAND = {
    "logs": ["logs", "checkout-api", "--replay", "demo"],
    "search": ["search", "pod crash looping"],
    "values": ["values", "replicas"],
    "review": ["review", "--demo"],
    "proposals": ["proposals"],
    "demo": ["ask", "--demo", "why are all payments in wisteria declined?"],
}
RUN_AND_LIST_MODULES = """
import atexit, pathlib, sys
from interlock.surfaces.cli import main
def write_module_names():
    pathlib.Path("modules").write_text(" ".join(name for name, module in sys.modules.items() if module))
atexit.register(write_module_names)
sys.exit(getattr(main, sys.argv.pop(1))())
"""
NEVER_USED_MODULES = {"alembic", "chromadb", "fastapi", "langchain_core", "mcp", "openai"}
SOURCE_MODULES = {
    f"interlock.agent.setup.sources.{name}"
    for name in ("databases", "grafana", "metrics", "platforms", "queues", "registries", "team", "traces")
}
UNUSED_MODULES_BY_COMMAND = {
    "logs": {*SOURCE_MODULES, "numpy", "interlock.tools.analysis.changes.timeline"},
    "search": {
        *SOURCE_MODULES,
        "interlock.tools.sources.cloud.model",
        "interlock.approvals.client.change_client",
    },
    "values": {
        *SOURCE_MODULES,
        "interlock.agent.setup.sources.logs",
        "interlock.approvals.client.change_client",
    },
    "review": {"sqlalchemy", "httpx", "numpy", "interlock.agent.runtime"},
    "proposals": {*SOURCE_MODULES, "numpy", "interlock.agent.setup.sources.logs"},
    "demo": {"interlock.agent.turn.investigate"},
}


@pytest.fixture
def run_command(tmp_path):
    """Run a command with a team's settings, and return the process and the names of its modules."""
    with serve_team_systems() as (_, settings):
        settings["knowledge"]["use_shipped_runbooks"] = False
        environment = prepare_home(tmp_path / "home", ROOT, settings)

        def run_in_home(name, entry_point="main"):
            command = [sys.executable, "-c", RUN_AND_LIST_MODULES, entry_point, *ARGUMENTS_BY_COMMAND[name]]
            process = subprocess.run(
                command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True, check=False
            )
            return process, set((tmp_path / "modules").read_text().split())

        yield run_in_home


def execute_sql(database, statement):
    with closing(sqlite3.connect(database, isolation_level=None)) as connection:
        return connection.execute(statement).fetchall()


@pytest.mark.parametrize("name", ARGUMENTS_BY_COMMAND)
def test_a_command_loads_no_code_that_it_does_not_use_and_prints_the_same_as_an_untuned_one(
    run_command, name
):
    process, loaded_modules = run_command(name)
    assert process.returncode == 0, process.stderr
    assert loaded_modules & (NEVER_USED_MODULES | UNUSED_MODULES_BY_COMMAND[name]) == set()
    if name in ("logs", "review"):
        plain_process, _ = run_command(name, entry_point="run_cli")
        assert process.stdout
        assert process.stdout == plain_process.stdout


def test_only_an_old_database_is_migrated_and_a_newer_one_is_refused(run_command, tmp_path):
    database = tmp_path / "home/state/interlock.db"
    first_process, _ = run_command("proposals")
    process, loaded_modules = run_command("proposals")
    assert (process.stdout, "alembic" in loaded_modules) == (first_process.stdout, False)

    with closing(open_default_sqlite_store(database.parent)) as store, store.write() as connection:
        config = Config(attributes={"connection": connection})
        config.set_main_option("script_location", str(MIGRATIONS_DIR))
        downgrade(config, "-1")
    process, loaded_modules = run_command("proposals")
    assert (process.stdout, "alembic" in loaded_modules) == (first_process.stdout, True)
    assert execute_sql(database, "SELECT version_num FROM alembic_version") == [(HEAD_REVISION,)]

    execute_sql(database, "UPDATE alembic_version SET version_num = 'r9999'")
    process, _ = run_command("proposals")
    assert process.returncode != 0
    assert "a schema this version does not know" in process.stderr
