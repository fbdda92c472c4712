"""The snippet of `init --team` in seeded routing trees, judged by the real amtool."""

import random
import shutil
import subprocess

import pytest
import yaml

from interlock.surfaces.cli.discovery.alerts import read_alertmanager_snippet
from tests.support.lanes import missing

pytestmark = pytest.mark.system
LABELS = {"severity": ("critical", "warning"), "team": ("shop", "data")}
RECEIVERS = ("default", "pager", "mail", "chat")


def draw_routes(generator, depth):
    routes = []
    for _ in range(generator.randint(0, 3) if depth else 0):
        label = generator.choice(list(LABELS))
        route = {
            "matchers": [f'{label}="{generator.choice(LABELS[label])}"'],
            "continue": generator.random() < 0.4,
            "routes": draw_routes(generator, depth - 1),
        }
        if generator.random() < 0.8:
            route["receiver"] = generator.choice(RECEIVERS)
        routes.append(route)
    return routes


def list_receivers(configuration, labels, folder):
    amtool = shutil.which("amtool") or missing("no amtool: install prometheus-alertmanager")
    file = folder / "alertmanager.yml"
    file.write_text(yaml.safe_dump(configuration))
    command = [amtool, "config", "routes", "test", f"--config.file={file}", *labels]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip().split(",")


@pytest.mark.parametrize("seed", range(12))
def test_every_alert_reaches_interlock_and_exactly_its_old_receivers(seed, tmp_path):
    generator = random.Random(seed)
    old_routes = draw_routes(generator, depth=2)
    old_receivers = [{"name": name} for name in RECEIVERS]
    before = {"route": {"receiver": "default", "routes": old_routes}, "receivers": old_receivers}
    snippet = yaml.safe_load(read_alertmanager_snippet())
    snippet["route"]["routes"][-1]["routes"] = old_routes
    after = {"route": before["route"] | snippet["route"], "receivers": old_receivers + snippet["receivers"]}
    drawn_labels = [f"{label}={generator.choice(values)}" for label, values in LABELS.items()]
    for labels in (["team=nobody"], drawn_labels[:1], drawn_labels):
        expected_receivers = ["interlock", *list_receivers(before, labels, tmp_path)]
        assert list_receivers(after, labels, tmp_path) == expected_receivers
