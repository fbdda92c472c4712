"""Opens Interlock without a language model, connected to what a suggested question is about.

Each `open_*` function takes a `Setup` and returns a function from a question to its answer.
"""

import os
import re
from contextlib import ExitStack, closing
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

import boto3
import pytest

from evals.team.notes import ask_and_confirm
from interlock.agent.runtime import open_runtime
from interlock.core.clock import FixedClock
from interlock.core.identity import local_principal
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from interlock.surfaces.cli.options import open_replay_folder
from interlock.surfaces.demo.runtime import open_demo_runtime
from interlock.tools.iac.terraform.plan.document import read_plan_file
from interlock.tools.iac.terraform.review.assemble import review_plan
from interlock.tools.iac.terraform.review.posted_plans import PlanOrigin, PostedPlan, store_posted_plan
from tests.fakes import azure, platforms
from tests.fakes.aws_account import REGION, AwsAccount
from tests.fakes.aws_signature import KEYS
from tests.fakes.http_service import served
from tests.fakes.memory_kube import MemoryKube
from tests.fakes.slack_server import running_slack
from tests.fakes.small_cluster import HOUR, SmallCluster, crashing, pod_name
from tests.repository.manual.pages import ROOT
from tests.support.database.migrated import migrated
from tests.surfaces.slack.conftest import Served, furnished, served_at
from tests.tools.analysis.diagnose.dump import NOW
from tests.tools.iac.terraform.runs import terraform
from tests.tools.iac.terraform.servers import moto
from tests.tools.sources.cloud.incidents import DELETE_RULE, FIREWALL_RULE
from tests.tools.sources.logs.conftest import minutes_ago
from tests.tools.sources.logs.seeded_stores import Written
from tests.tools.sources.metrics import history
from tests.tools.sources.metrics.conftest import needed
from tests.tools.sources.platforms import incidents
from tests.tools.sources.platforms.conftest import ENVIRONMENT

SOLO_APPROVALS = {"approvals": {"enabled": True, "solo": True}}
FORGE_SETTINGS = {"repositories": ["acme/gitops"], "secret_variable": "TOKEN"}
LOG_STORE_SECRETS = {"LOKI_TOKEN": "loki-secret-7f3a", "DATADOG_KEYS": "api:app", **KEYS}
EXAMPLE_WATCH_ID = "w1f0c9a5"
EXAMPLE_NOTE_ID = "note_1f0c9a52b7e4"
FAILOVER_RUNBOOK = "# Fail over the database\n\n1. Promote the standby with `pg_ctl promote`.\n"
CATALOG = (
    "apiVersion: backstage.io/v1alpha1\nkind: Component\n"
    "metadata: {name: checkout}\nspec: {owner: payments-team}\n"
)


@dataclass(frozen=True)
class Setup:
    """Holds the files and servers of one test. All tests share `cache_folder`, and so one search index."""

    folder: Path
    cache_folder: Path
    cleanup: ExitStack

    def open_runtime(self, settings, *, secrets=ENVIRONMENT, **options):
        runtime_context = open_runtime(
            Settings(settings),
            principal=local_principal(),
            state_dir=migrated(self.folder / "state"),
            cache_dir=self.cache_folder,
            environment={**secrets, "KUBECONFIG": str(self.folder / "absent")},
            **options,
        )
        return self.cleanup.enter_context(runtime_context)

    def open_runtime_on_cluster(self, settings, replay_folder, now):
        """Serve the recording as a live cluster, because a replay reads no other source."""
        server = self.cleanup.enter_context(create_replay_server(Replay.load(replay_folder)))
        runtime = self.open_runtime(settings, cluster_url=server.url)
        return self.cleanup.enter_context(closing(replace(runtime, clock=FixedClock(now))))

    def serve_http(self, handler):
        return self.cleanup.enter_context(served(handler))

    def set_variables(self, **variables):
        """Set variables of this process until the test ends."""
        environment = self.cleanup.enter_context(pytest.MonkeyPatch.context())
        for name, value in variables.items():
            environment.setenv(name, value)

    def write_file(self, name, text):
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        return path


def ask_runtime(runtime, question, *, continued=False):
    """Return the short answer, which every surface shows first, and its tables and steps."""
    answer = list(runtime.ask(question, continued=continued))[-1].answer.model_dump(mode="json")
    rows = [" | ".join(row) for part in answer["parts"] for row in part.get("rows", ())]
    steps = [step for part in answer["parts"] for step in part.get("steps", ())]
    return "\n".join([answer["brief"], *rows, *steps])


def open_recording_runtime(setup, name):
    if name == "--demo":
        environment = {
            "INTERLOCK_STATE_DIR": str(setup.folder / "state"),
            "INTERLOCK_CACHE_DIR": str(setup.cache_folder),
        }
        return setup.cleanup.enter_context(open_demo_runtime(environment=environment))
    replay = setup.cleanup.enter_context(open_replay_folder(name))
    return setup.open_runtime(SOLO_APPROVALS, replay=replay)


def open_recording(setup, *, name):
    return partial(ask_runtime, open_recording_runtime(setup, name))


def write_shop_cluster(setup):
    """Write a recording with the objects that the guides name. The rollout of `web` is stuck."""
    cluster = SmallCluster().node("node-a").node("node-3")
    earlier_container = {"image": "registry.test/web:0.9"}
    cluster.workload("web", "shop", 2, age=HOUR, before=earlier_container, broken=1, **crashing())
    cluster.workload("ledger-api", "shop", 2, restarts=[1, 5])
    cluster.workload("checkout", "shop", 1)
    cluster.workload("checkout-api", "shop", 1)
    error_lines = [(age, "ERROR payment failed") for age in (30, 20, 10)]
    cluster.log("shop", pod_name("checkout-api"), *error_lines)
    cluster.workload("storefront", "prod", 1, **crashing("Error"))
    cluster.cron_job("export", "shop", "30 2 * * *", ran=11.5 * HOUR, succeeded=11 * HOUR)
    cluster.run("export", "shop", 11.5 * HOUR, "Complete", "INFO exported 4120 entries")
    cluster.add("Job", "jobs", "import", "shop", {"spec": {"completions": 1}, "status": {"active": 1}})
    return cluster.write(setup.folder / "cluster")


def open_shop(setup):
    setup.write_file("knowledge/database-failover.md", FAILOVER_RUNBOOK)
    setup.write_file("knowledge/catalog-info.yaml", CATALOG)
    knowledge = [setup.folder / "knowledge"]
    runtime = setup.open_runtime(SOLO_APPROVALS, replay=write_shop_cluster(setup), knowledge=knowledge)
    return partial(ask_runtime, runtime)


def open_slack(setup):
    workspace = furnished(setup.cleanup.enter_context(running_slack()))
    service_context = served_at(
        workspace, setup.folder / "state", setup.cache_folder, replay=write_shop_cluster(setup)
    )
    service, runtime = setup.cleanup.enter_context(service_context)
    chat = Served(workspace, service, runtime)
    watch_ids = [EXAMPLE_WATCH_ID]

    def ask_in_slack(question, *, continued=False):
        """Start a new thread. The newest watch stands for the one in the manual."""
        assert not continued
        answer = chat.ask(question.replace(EXAMPLE_WATCH_ID, watch_ids[-1]))
        watch_ids.extend(re.findall(r"\bw[0-9a-f]{7}\b", answer))
        return answer

    return ask_in_slack


def open_notes(setup):
    runtime = setup.open_runtime({}, replay=write_shop_cluster(setup))
    note_ids = []

    def ask_for_full_answer(question):
        return list(runtime.ask(question))[-1].answer.answer

    def ask_about_notes(question, *, continued=False):
        """Confirm a change, and then list the notes about the subjects that the manual names.

        The first note stands for the one in the manual.
        """
        assert not continued
        if question.startswith("list "):
            return ask_for_full_answer(question)
        if note_ids:
            question = question.replace(EXAMPLE_NOTE_ID, note_ids[0])
        note_ids.append(ask_and_confirm(runtime, local_principal(), question))
        return "\n".join(ask_for_full_answer(f"list notes about {name}") for name in ("ledger", "releases"))

    return ask_about_notes


def open_two_clusters(setup):
    clusters = {}
    for name, version in (("prod", "2.11.0"), ("staging", "2.12.0")):
        container = {"image": f"registry.test/checkout:{version}"}
        cluster = SmallCluster().workload("checkout", "shop", 1, container=container)
        clusters[name] = {"url": setup.cleanup.enter_context(MemoryKube(cluster)).url}
    return partial(ask_runtime, setup.open_runtime({"clusters": {"named": clusters, "default": "prod"}}))


def open_prometheus(setup):
    needed("prometheus")
    (setup.folder / "prometheus").mkdir()
    url = setup.cleanup.enter_context(history.serving(setup.folder / "prometheus"))
    replay_folder = SmallCluster().workload("checkout-api", "shop", 3).write(setup.folder / "cluster")
    settings = {"metrics": {"sources": {"prod": {"url": url}}}}
    return partial(ask_runtime, setup.open_runtime_on_cluster(settings, replay_folder, history.NOW))


def open_log_source(setup, source):
    runtime = setup.open_runtime({"logs": {"sources": {"prod": source}}}, secrets=LOG_STORE_SECRETS)
    return partial(ask_runtime, runtime)


def open_empty_log_store(setup, *, create_store):
    """Write the error line that the filled stores have."""
    store = create_store(setup.serve_http)
    store.write([Written(minutes_ago(20), "ERROR Connection REFUSED by db", level="error")])
    return open_log_source(setup, store.settings)


def open_filled_log_store(setup, *, create_store):
    setup.set_variables(AWS_EC2_METADATA_DISABLED="true", **KEYS)
    store = create_store()
    return open_log_source(setup, {**store.settings, "url": setup.serve_http(store.server)})


def open_log_file(setup):
    line = f"{minutes_ago(5):%Y-%m-%dT%H:%M:%SZ} [error] 7#7: connect() failed (111: Connection refused)\n"
    source = {"kind": "files", "paths": [str(setup.write_file("nginx/error.log", line))]}
    return partial(ask_runtime, setup.open_runtime({"logs": {"sources": {"nginx": source}}}))


def open_platform(setup, *, kind, create_fake=None, **source_settings):
    fake = create_fake() if create_fake else getattr(platforms, kind)(2)
    source = {"kind": kind, "url": setup.serve_http(fake), **source_settings}
    return partial(ask_runtime, setup.open_runtime({"platforms": {"sources": {kind: source}}}))


def open_gitops(setup):
    """Connect Argo CD and GitHub. Pull request 412 cut the memory limit of `scoring`."""
    commit = {"path": "apps/scoring/deployment.yaml", "commit": {"message": "Tune"}}
    old_commit = {**commit, "sha": "a" * 40, "pull": 400, "patch": "+    memory: 512Mi"}
    new_commit = {**commit, "sha": "b" * 40, "pull": 412, "patch": "+    memory: 64Mi"}
    commits = {old_commit["sha"]: [old_commit], new_commit["sha"]: [new_commit, old_commit]}
    source = {"kind": "github", "url": setup.serve_http(platforms.github(2, commits)), **FORGE_SETTINGS}
    syncs = [(old_commit["sha"], 72 * HOUR), (new_commit["sha"], 20)]
    replay_folder = incidents.synced(setup.folder / "cluster", syncs)
    settings = {"platforms": {"sources": {"github": source}}}
    return partial(ask_runtime, setup.open_runtime_on_cluster(settings, replay_folder, NOW))


def open_terraform_workspace(setup):
    program_folder = Path(terraform()).parent
    setup.set_variables(PATH=f"{program_folder}:{os.environ['PATH']}")
    code_file = setup.write_file("staging/main.tf", 'resource "terraform_data" "queue" {}\n')
    workspaces = {"staging": {"path": str(code_file.parent)}}
    return partial(ask_runtime, setup.open_runtime({"terraform": {"workspaces": workspaces}}))


def open_posted_plan(setup):
    runtime = setup.open_runtime({"terraform": {"workspaces": {"prod": {"posted_by": ["svc:ci"]}}}})
    review = review_plan(read_plan_file(ROOT / "tests/tools/iac/terraform/plans/shop/plan.json"), None)
    now = datetime.now(UTC)
    origin = PlanOrigin(repository="acme/infra", pull_request=412)
    with runtime.store.write() as connection:
        store_posted_plan(connection, "prod", PostedPlan(origin=origin, planned_at=now, review=review), now)
    return partial(ask_runtime, runtime)


def open_cloud_account(setup, source):
    replay_folder = SmallCluster().workload("web", "shop").write(setup.folder / "cluster")
    settings = {"cloud": {"sources": {"prod": source}}}
    return partial(ask_runtime, setup.open_runtime_on_cluster(settings, replay_folder, datetime.now(UTC)))


def open_azure(setup):
    subscription = azure.ResourceManager(datetime.now(UTC), ENVIRONMENT["TOKEN"])
    subscription.add_operation(FIREWALL_RULE, DELETE_RULE, 20, azure.MARA)
    url = setup.serve_http(subscription)
    source = {"kind": "azure", "subscription": azure.SUBSCRIPTION, "url": url, "secret_variable": "TOKEN"}
    return open_cloud_account(setup, source)


def open_aws(setup):
    moto_url = setup.cleanup.enter_context(moto(setup.folder / "moto.log"))
    keys = setup.write_file(
        "keys", "[shop]\naws_access_key_id = AKIAMADEUP\naws_secret_access_key = made-up\n"
    )
    setup.set_variables(
        AWS_EC2_METADATA_DISABLED="true",
        AWS_SHARED_CREDENTIALS_FILE=str(keys),
        AWS_CONFIG_FILE=str(setup.folder / "absent"),
        AWS_ENDPOINT_URL_STS=moto_url,
        no_proxy="127.0.0.1",
    )
    session = boto3.Session(profile_name="shop", region_name=REGION)
    ec2 = session.client("ec2", endpoint_url=moto_url)
    group_id = ec2.create_security_group(GroupName="orders", Description="orders")["GroupId"]
    session.client("rds", endpoint_url=moto_url).create_db_instance(
        DBInstanceIdentifier="orders-db",
        DBInstanceClass="db.m6g.large",
        Engine="postgres",
        VpcSecurityGroupIds=[group_id],
    )
    account = AwsAccount(datetime.now(UTC), moto_url)
    account.add_call("ec2:RevokeSecurityGroupIngress", [group_id], 20, user="mara")
    source = {"kind": "aws", "region": REGION, "profile": "shop", "url": setup.serve_http(account)}
    return open_cloud_account(setup, source)
