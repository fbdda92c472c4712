"""An alert that another app posts: triaged where the channel wants that, and answered about when somebody asks under it."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from evals.prove.alerting import asked, free_port, program, until
from interlock.replay.replay_input import unpack_archive
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack
from tests.surfaces.slack.conftest import Served, Serving

pytestmark = pytest.mark.system
FIRING = {"title": "[FIRING:1] KubeJobFailed settlement (settlement-export-1795050000 warning)"}
CASES = (
    ("why is this firing?", "invoices", "No module named 'reportlab'"),
    ("triage this", "shipping", "it asks port 8080, and the container listens on 8000"),
    ("is it fixed?", "catalog", "api (catalog) asks for 100 of cpu"),
)


def test_posts_are_triaged_once_within_the_budget_and_only_where_wanted(
    slack: Slack, serving: Serving
) -> None:
    slack.add_channel("CELSE", "UANA", "U0BOT")
    slack.add_channel("CGUEST", slack.add_user("UTEMP", is_restricted=True), "U0BOT")
    slack.add_channel("CSHARED", "UANA", "U0BOT", is_ext_shared=True)
    channels = {name: {"triage_apps": ["*"]} for name in ("CGUEST", "CSHARED")}
    channels["COPS"] = {"triage_apps": ["B0HOOK", "B0BOT"]}
    with serving(slack={"channels": channels}, alerts={"triages_per_hour": 2}) as (service, runtime):
        served = Served(slack, service, runtime)
        slack.post("CELSE", attachments=[FIRING])
        slack.post("CSHARED", attachments=[FIRING])
        slack.post("COPS", attachments=[FIRING], bot_id="B0OTHER")
        slack.post("COPS", attachments=[FIRING], bot_id="B0BOT", user="U0BOT", subtype="")
        slack.post("COPS", attachments=[{"title": "[RESOLVED] KubeJobFailed settlement"}])
        slack.post("COPS", attachments=[{"title": "[FIRING:1] Watchdog (none)"}])
        served.settled()
        assert not [each for each in slack.messages if "thread_ts" in each]
        said = []
        for channel in ("COPS", "CGUEST", "COPS"):
            alert = slack.post(channel, attachments=[FIRING])
            slack.deliver(next(each for each in slack.messages if each["ts"] == alert), key=f"Again{alert}")
            served.settled()
            said += map(shown, slack.thread(channel, alert))
    triage, withheld, over = said
    assert "settlement-export" in triage.partition("\n")[0]
    assert withheld.startswith("Not everybody in this channel may see")
    assert over.startswith("Not triaged: 2 triages in the last hour")


@pytest.mark.matrix
def test_questions_under_a_post_of_a_real_alertmanager_are_about_its_alert_among_50000_accounts(
    slack: Slack, serving: Serving, tmp_path: Path, repo_root: Path
) -> None:
    unpack_archive(repo_root / "evals/lab/recordings/real-shop.tar.xz", tmp_path)
    for number in range(50_000):
        slack.add_user(f"U{number:06d}", deleted=number % 3 > 0)
    readers = [f"U{number:06d}" for number in range(0, 90, 3)]
    slack.channels["COPS"]["members"] += readers
    hook = {"api_url": f"http://127.0.0.1:{slack.port}/services/COPS", "channel": "#ops"}
    route = {"receiver": "slack", "group_by": ["alertname", "namespace"], "group_wait": "0s"}
    settings = {"route": route, "receivers": [{"name": "slack", "slack_configs": [hook]}]}
    (tmp_path / "alertmanager.yml").write_text(json.dumps(settings))
    address = f"127.0.0.1:{free_port()}"
    words = ["prometheus-alertmanager", "--config.file=alertmanager.yml", "--storage.path=data"]
    words += ["--cluster.listen-address=", f"--web.listen-address={address}"]
    with (
        program(words, tmp_path / "alertmanager.log"),
        serving(replay=tmp_path / "real-shop", slack={"channels": {"COPS": {}}}) as (service, runtime),
    ):
        until(lambda: asked(f"http://{address}/api/v2/status"))
        slack.until(lambda: ("users.info", {"user": readers[-1]}) in slack.calls)
        served = Served(slack, service, runtime)
        for question, namespace, cause in CASES:
            pod = json.loads((tmp_path / f"real-shop/cluster/{namespace}/pods.json").read_text())["items"][0]
            labels = {"alertname": "KubePodNotReady", "namespace": namespace, "pod": pod["metadata"]["name"]}
            labels |= {"job": "kube-state-metrics", "prometheus": "monitoring/k8s", "severity": "warning"}
            asked(f"http://{address}/api/v2/alerts", [{"labels": labels}])
            (post,) = slack.until(
                lambda name=namespace: [
                    m for m in slack.messages if f" {name} " in json.dumps(m.get("attachments"))
                ]
            )
            calls = len(slack.calls)
            answer = served.ask(question, thread=post["ts"])
            assert f"api ({namespace})" in answer
            assert cause in answer
            assert sum(method.startswith("users.") for method, _ in slack.calls[calls:]) <= 3
