"""`interlock init --tasks` enables the shipped tasks for the connected servers."""

from __future__ import annotations

from click.testing import CliRunner

from interlock.surfaces.cli.commands.init import init
from interlock.surfaces.cli.commands.tasks import tasks
from tests.approvals.tasks.gate import IMAGE

SETTINGS = """# Our servers
databases:
  sources:
    orders: {kind: postgres, host: orders.test, user: reader}
    cache: {kind: redis, host: cache.test}
"""


def test_init_adds_tasks_once_and_keeps_the_file(tmp_path):
    config = tmp_path / "interlock.yaml"
    config.write_text(SETTINGS)
    runner = CliRunner()
    arguments = [f"--output={config}", "--tasks"]
    assert "needs its digest" in str(runner.invoke(init, [*arguments, "interlock:latest"]).exception)
    assert "orders, cache" in runner.invoke(init, [*arguments, IMAGE], catch_exceptions=False).output
    assert config.read_text().startswith(SETTINGS)
    listing = runner.invoke(tasks, ["list", f"--config={config}"], catch_exceptions=False).output
    assert "orders-end-session (namespace ops-tasks)" in listing and "cache-set-config" in listing
    assert "already sets up tasks" in str(runner.invoke(init, [*arguments, IMAGE]).exception)


def test_init_adds_no_task_that_a_managed_server_cannot_run(tmp_path):
    config = tmp_path / "interlock.yaml"
    config.write_text(SETTINGS.replace("cache.test", "shop.ab12.euw1.cache.amazonaws.com"))
    CliRunner().invoke(init, [f"--output={config}", "--tasks", IMAGE], catch_exceptions=False)
    assert "orders-end-session" in config.read_text()
    assert "redis-set-config" not in config.read_text()
