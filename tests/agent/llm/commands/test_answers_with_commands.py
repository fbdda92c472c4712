"""Nothing harmful looks harmless in a whole answer, from a language model or from a runbook."""

from __future__ import annotations

import json
import re
from datetime import UTC, datetime

import pytest
from langchain_core.messages import AIMessage
from langchain_core.outputs import ChatGeneration, ChatResult

from evals.scripted import Says, ScriptedModel
from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.surfaces.answers import render_short_answer
from interlock.surfaces.http.pages.chat.answer_text import AnswerTextRenderer
from interlock.surfaces.http.pages.chat.prose import render_markdown_html
from interlock.surfaces.slack.rich_text import build_markdown_blocks
from tests.support.installation import copy_installation

pytestmark = pytest.mark.system
LOSS_BY_COMMAND = {
    "kubectl delete namespace shop": "every workload",
    "kubectl -n shop delete pvc data": "data on the volumes",
    "az group delete -n shop --yes": "every resource",
    "psql -c 'DROP TABLE orders'": "all its data",
    "terraform destroy -auto-approve": "Terraform state",
}
RUNBOOK = """# Ledger database

Warning: never do this on the primary.

## Rebuild a replica

### Save the state

1. Run `pg_dumpall -f /backup/ledger.sql`.

### Wipe the data directory

1. Wipe the data directory of the replica:
   ```sh
   rm -rf /var/lib/ledger
   ```
"""


class CutModel(ScriptedModel):
    def _generate(self, messages, *args, **kwargs):
        message = AIMessage(
            self.script(messages, frozenset()).text, response_metadata={"finish_reason": "length"}
        )
        return ChatResult(generations=[ChatGeneration(message=message)])


@pytest.fixture
def ask_two_clusters(tmp_path, cache, cleanup):
    """Ask with production as the default. Only staging runs checkout."""
    clusters = {}
    for cluster, workload in (("staging", "checkout"), ("production", "web")):
        folder = tmp_path / cluster
        (folder / "cluster/shop").mkdir(parents=True)
        deployment = {"metadata": {"name": workload, "namespace": "shop"}, "spec": {"replicas": 1}}
        (folder / "cluster/shop/deployments.apps.json").write_text(
            json.dumps({"kind": "List", "items": [deployment]})
        )
        (folder / "replay.yaml").write_text("now: 2026-03-01T12:00:00Z\ncluster: cluster\n")
        server = cleanup.enter_context(create_replay_server(Replay.load(folder)))
        kubeconfig = {
            "clusters": [{"name": "c", "cluster": {"server": server.url}}],
            "users": [{"name": "u", "user": {"token": "t"}}],
            "contexts": [{"name": f"aks-{cluster}", "context": {"cluster": "c", "user": "u"}}],
        }
        (folder / "kubeconfig").write_text(json.dumps(kubeconfig))
        clusters[cluster] = {"kubeconfig": str(folder / "kubeconfig"), "context": f"aks-{cluster}"}

    def ask(reply="", question="how do I stop checkout in staging?", model_type=ScriptedModel, knowledge=()):
        def write_reply(messages, tools):
            if tools and len(messages) == 2 and "stop checkout" in question:
                return Says(calls=(("kubernetes_list", {"kind": "deployments", "cluster": "staging"}),))
            runbook_ids = re.findall(r"\[E\d+\](?= runbook_search)", str(messages[-1].text))
            return Says(reply.replace("[runbook]", "".join(runbook_ids)))

        model = model_type(script=write_reply)
        with open_runtime(
            Settings({"clusters": {"named": clusters, "default": "production"}}),
            principal=Principal("local:tester"),
            state_dir=copy_installation(tmp_path / "state"),
            cache_dir=cache,
            environment={},
            knowledge=knowledge,
            model=(lambda: model) if reply else None,
        ) as runtime:
            *progress, final_event = runtime.ask(question)
        return final_event.answer, str(progress)

    return ask


def test_every_surface_says_what_is_lost_above_the_command(ask_two_clusters):
    answer, progress = ask_two_clusters(
        "Try these." + "".join(f"\n\n```sh\n{command}\n```" for command in LOSS_BY_COMMAND)
    )
    page = render_markdown_html(answer.answer, AnswerTextRenderer(datetime.now(UTC), str))
    for output in map(
        str,
        (
            answer.answer,
            answer.parts,
            render_short_answer(answer),
            page,
            build_markdown_blocks(answer.answer),
        ),
    ):
        warnings = output.split("Danger: ")[1:]
        for warning, (command, loss) in zip(warnings, LOSS_BY_COMMAND.items(), strict=True):
            text_above, _, block = warning.partition(".")
            assert loss in text_above
            assert command.split()[0] in block
    assert '<blockquote class="alert">' in str(page)
    assert "has no flag" not in answer.answer
    assert "terraform destroy" not in progress


def test_the_brief_warns_of_a_command_in_the_first_sentence(ask_two_clusters):
    answer, _ = ask_two_clusters("Run `kubectl delete ns shop` now.")
    assert "Run kubectl --context aks-staging delete ns shop now. Danger: " in answer.brief


def test_a_command_names_its_cluster_and_is_checked_there(ask_two_clusters):
    command = "kubectl -n shop scale deployment/checkout --replicas=0"
    answer, _ = ask_two_clusters(f"Scale it down.\n\n```sh\n{command}\n```")
    assert "kubectl --context aks-staging -n shop scale" in answer.answer
    assert command not in answer.model_dump_json()
    assert "will fail" not in answer.answer
    answer, _ = ask_two_clusters(f"Scale it down.\n\n```sh\n{command} --context aks-production\n```")
    assert "This runs on cluster production, not on staging." in answer.answer
    assert "will fail" in answer.answer
    answer, _ = ask_two_clusters(f"```sh\n{command} --context aks-production\n```", "scale it in staging")
    assert "This runs on cluster production, not on staging." in answer.answer


def test_an_answer_from_a_runbook_gets_no_banner_and_names_no_cluster(ask_two_clusters, tmp_path):
    (tmp_path / "runbooks").mkdir()
    (tmp_path / "runbooks/release.md").write_text("# Release a hub\n\n```sh\ndeployer deploy <hub>\n```\n")
    reply = "Release the hub with deployer [runbook].\n\n```sh\ndeployer deploy maps\n```"
    answer, _ = ask_two_clusters(reply, "how do I release a hub?", knowledge=[tmp_path / "runbooks"])
    assert answer.answer == reply.replace("runbook", answer.evidence[0].id)
    answer, _ = ask_two_clusters(reply.replace("runbook", "E1"))
    assert "Read in cluster staging" in answer.answer
    assert "Pasting" not in answer.answer


def test_a_command_that_the_output_limit_cut_is_never_shown(ask_two_clusters):
    answer, progress = ask_two_clusters(
        "Try this.\n\n```sh\nkubectl -n data delete pods -l app", model_type=CutModel
    )
    assert "Try this" in answer.answer
    assert "delete pods" not in answer.model_dump_json() + progress


def test_a_quoted_procedure_keeps_what_must_come_first(ask_two_clusters, tmp_path):
    (tmp_path / "runbooks").mkdir()
    (tmp_path / "runbooks/ledger.md").write_text(RUNBOOK)
    question = "runbook: how do I wipe the data directory of a ledger replica?"
    answer, _ = ask_two_clusters(question=question, knowledge=[tmp_path / "runbooks"])
    output = "\n".join(render_short_answer(answer))
    assert output.index("Rebuild a replica") < output.index("pg_dumpall")
    positions = [output.index(text) for text in ("never do this", "pg_dumpall", "Danger: ", "rm -rf")]
    assert positions == sorted(positions)
    assert "unverified" not in answer.answer
