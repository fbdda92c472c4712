"""The proof `install-planner`: history, values, plans and drafts from Slack's stand-in, in pods that meet `restricted`.

The model is scripted: it makes one call for each question and quotes the result. So this proves the path alone.
"""

from __future__ import annotations

import json
import os
import re
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import click
import yaml
from pydantic import JsonValue

from evals.bench.report import Figure, report
from evals.install import browser, code_calls, one_pod, page, stand_ins
from evals.install.cloud import (
    AWS_URL,
    PRODUCTION_VARIABLES_FILE,
    REGISTRY_URL,
    STAGING_FILE,
    Cloud,
    open_cloud,
)
from evals.install.company import CHAT, TEAM, Company, open_company
from evals.install.lab import (
    NODE_IP,
    Lab,
    cache_option,
    conda_program,
    fact,
    measured,
    of_tests,
    open_lab,
    until,
)
from evals.install.sources import GIT_ORIGIN
from evals.install.team import APPROVER, REQUESTER
from evals.lab.cluster import report as report_progress
from evals.lab.gitops import READER, WRITER, GitOps, open_gitops
from evals.lab.programs import run, this_interlock
from evals.places import ROOT
from interlock.core.settings.load import resolve_cache_dir

_RELEASE = "9d8add9e"
_REASON = "Give the ledger room for the tax audit"
_HISTORY_QUESTION = "why did we change this? disk_gb in cloud/production/terraform.tfvars"
_SIZE_QUESTION = "how big is the production database?"
_PLAN_QUESTION = "plan staging"
_WASTEFUL_QUESTION = "plan wasteful"
_DRAFT_QUESTION = "rename the orders queue of staging to purchases"
_RENAMING = {"path": f"cloud/{STAGING_FILE}", "old": '= "orders"', "new": '= "purchases"'}
_CALLS: dict[str, tuple[str, dict[str, object]]] = {
    _HISTORY_QUESTION: ("iac_history", {"path": f"cloud/{PRODUCTION_VARIABLES_FILE}"}),
    _SIZE_QUESTION: ("iac_values", {"setting": "allocated_storage", "where": "cloud"}),
    _PLAN_QUESTION: ("terraform_plan", {"workspace": "staging"}),
    _WASTEFUL_QUESTION: ("terraform_plan", {"workspace": "wasteful"}),
    _DRAFT_QUESTION: (
        "iac_draft",
        {"title": "Rename the queue", "environments": ["staging"], "edits": [_RENAMING]},
    ),
}
_QUOTED_PATTERN = re.compile(rf"{_REASON}|\b500\b|aws_sqs_queue\.orders|the planner [^.;\n\"\\]*|memory")
_PLANNER = "app.kubernetes.io/component=planner"


@dataclass
class Thread:
    """One question in Slack's stand-in. `tool_results` are what the model got for it."""

    workspace: Any
    timestamp: str
    tool_results: list[str]

    def wait_for_message(self, text: str) -> dict[str, Any]:
        """Return Interlock's first message in the thread that shows the text."""

        def find_message() -> dict[str, Any]:
            replies = (reply for reply in self.workspace.messages if reply.get("thread_ts") == self.timestamp)
            return next((reply for reply in replies if text in _read_shown_text(reply)), {})

        return until(f"'{text}' in Slack", find_message, 400)

    def wait_for_answer(self) -> str:
        """Return the text of the model's answer, as Slack shows it."""
        return _read_shown_text(self.wait_for_message("Note: "))


@dataclass
class Slack:
    """The workspace, with the results that the scripted model saw for each question."""

    workspace: Any
    results_by_question: dict[str, list[str]] = field(default_factory=dict)

    def ask_question(self, question: str) -> Thread:
        """Start a thread."""
        report_progress(f"asking: {question}")
        self.results_by_question[question] = []
        timestamp = self.workspace.say(stand_ins.SLACK_USER, stand_ins.SLACK_CHANNEL, f"<@U0BOT> {question}")
        return Thread(self.workspace, timestamp, self.results_by_question[question])

    def reply_by_script(self, request: dict[str, Any]) -> object:
        """Play the model."""
        fake = of_tests("fakes.openai_server")
        user_texts = [str(message["content"]) for message in request["messages"] if message["role"] == "user"]
        question = next((question for question in _CALLS if question in " ".join(user_texts)), "")
        if not question or not request.get("tools"):
            return fake.Reply(status=400)
        tool, arguments = _CALLS[question]
        results = [str(message["content"]) for message in request["messages"] if message["role"] == "tool"]
        if not results:
            return fake.Reply(calls=(fake.ToolCall.of(tool, **arguments),))
        self.results_by_question[question].append(results[-1])
        quotation = _QUOTED_PATTERN.search(results[-1])
        evidence_id = re.search(r"\bE\d+", results[-1])
        if not quotation or not evidence_id:
            return fake.Reply("Note: the call failed.")
        return fake.Reply(f"The result has `{quotation[0]}` [{evidence_id[0]}].\n\nNote: one call was made.")


@dataclass(frozen=True)
class Installation:
    """Everything that runs."""

    company: Company
    cloud: Cloud
    slack: Slack
    cloud_repository: GitOps
    calls_repository: GitOps


@click.command()
@cache_option
def main(cache: Path | None) -> int:
    """Upgrade a released installation to one with a planner, and use it. Needs root, buildah and debootstrap."""
    with open_installation(cache) as installation:
        figures = list(prove_planner(installation))
    report(figures)
    return int(not all(figure.holds for figure in figures))


def prove_planner(installation: Installation) -> Iterator[Figure]:
    """Ask the four questions, break the planner, and compare the pod with a laptop."""
    yield from check_questions(installation)
    yield from check_draft(installation)
    yield from check_separation(installation.company.lab)
    yield check_repository_health(installation.company)
    yield from compare_code_calls(installation)
    yield from check_failures(installation)
    yield from measure_image(installation.company.lab)


@contextmanager
def open_installation(cache: Path | None) -> Iterator[Installation]:
    """Install the released chart, and upgrade it with the planner's values that `init --team` writes."""
    with open_services(cache) as (installation, slack_values):
        install_released_chart(installation.company)
        upgrade_with_planner(installation, slack_values)
        yield installation


@contextmanager
def open_services(cache: Path | None) -> Iterator[tuple[Installation, dict[str, object]]]:
    """Start what the team has before it installs, and yield the values that lead to Slack's stand-in."""
    with open_lab(cache, loads_image=False) as lab:
        lab.load_image("--build-arg", "PROGRAMS=terragrunt")  # one of the compared calls plans a unit
        _install_laptop_programs(lab)
        with (
            open_company(lab) as company,
            open_cloud(company) as cloud,
            open_gitops(lab.cluster, "cloud", keep=True) as cloud_repository,
            open_gitops(lab.cluster, "infra", keep=True) as calls_repository,
            stand_ins.slack(company, f"{REQUESTER}@example.com") as (workspace, slack_values),
        ):
            slack = Slack(workspace)
            installation = Installation(company, cloud, slack, cloud_repository, calls_repository)
            company.publish("git", urlsplit(cloud_repository.url).port or 0)
            _commit_code(installation)
            with of_tests("fakes.openai_server").serving(slack.reply_by_script) as model:
                company.publish("models", urlsplit(model.url).port or 0)
                yield installation, slack_values


def _install_laptop_programs(lab: Lab) -> None:
    run(["bash", ROOT / "tests/conda-programs.sh"])
    folder = resolve_cache_dir(os.environ) / "conda/bin"
    programs = (
        folder / "tofu",
        folder / "terragrunt",
        conda_program("helmfile", "helmfile=1.5.2"),
        conda_program("kustomize", "kustomize=5.8.1"),
    )
    for program in programs:
        (lab.home / "bin" / program.name).symlink_to(program)


def _commit_code(installation: Installation) -> None:
    files = installation.cloud.build_code_files()
    repository = installation.cloud_repository
    repository.commit(files, "Describe the account")
    repository.commit({PRODUCTION_VARIABLES_FILE: "disk_gb = 250\n"}, _REASON)
    repository.commit({STAGING_FILE: files[STAGING_FILE].replace("= 5", "= 10")}, "Delay orders longer")
    for subject, commit_files in code_calls.COMMITS.items():
        installation.calls_repository.commit(commit_files, subject)


def install_released_chart(company: Company) -> None:
    """Run the install page with the chart of the last release, whose Secret has no key for a planner."""
    company.make_database()
    lab = company.lab
    lab.shell(f"mkdir -p released; git -C {ROOT} archive {_RELEASE} deploy/chart | tar -xC released")
    values = yaml.safe_load(page.block(TEAM, "yaml")) | {"replicas": 1}
    del values["changes"]  # The released chart refuses newer switches.
    (lab.home / "values.yaml").write_text(yaml.safe_dump(values), encoding="utf-8")
    report_progress("installing the released chart")
    lab.shell(page.block(TEAM).replace("deploy/chart", "released/deploy/chart"))
    report_progress("upgrading with the same values")
    lab.shell("helm upgrade interlock deploy/chart -n interlock -f values.yaml --wait")


def upgrade_with_planner(installation: Installation, slack_values: dict[str, object]) -> None:
    """Store the team's secrets and its policy, and switch the planner on."""
    company = installation.company
    lab = company.lab
    lab.variables |= {
        "READ_TOKEN": installation.cloud_repository.token(READER),
        "WRITE_TOKEN": installation.cloud_repository.token(WRITER),
    }
    values = yaml.safe_load((lab.home / "values.yaml").read_text(encoding="utf-8"))
    new_values = _build_values(installation) | slack_values
    new_values["approvals"] |= values["approvals"]
    new_values["access"] |= values["access"]
    values |= new_values
    (lab.home / "planner.yaml").write_text(json.dumps(values), encoding="utf-8")
    report_progress("switching the planner on")
    lab.shell(
        'create() { kubectl -n interlock create "$@" --dry-run=client -o yaml | kubectl apply -f -; }\n'
        'create secret generic aws --from-literal=id="$AWS_ACCESS_KEY_ID" --from-literal=key="$AWS_SECRET_ACCESS_KEY"\n'
        'create secret generic services --from-literal=model-key=lab-model-key --from-literal=git-token="$READ_TOKEN" '
        '--from-literal=gitea-write-token="$WRITE_TOKEN" --from-literal=slack-bot-token="$SLACK_BOT_TOKEN" '
        '--from-literal=slack-app-token="$SLACK_APP_TOKEN"\n'
        "helm upgrade interlock deploy/chart -n interlock -f planner.yaml --wait --timeout=10m"
    )
    company.wait_for_ingress()
    company.client().sign_in(CHAT, REQUESTER)
    until("Slack's socket", lambda: installation.slack.workspace.app.sockets)


def _build_values(installation: Installation) -> dict[str, Any]:
    repository = installation.cloud_repository.repository
    forge = {"kind": "gitea", "url": GIT_ORIGIN, "repositories": [repository], "secret": "services"}
    clones = {
        name: {"url": f"{GIT_ORIGIN}/lab/{name}.git", "secret": "services"} for name in ("cloud", "infra")
    }
    return {
        "model": {"name": "openai:ops-gpt", "url": "https://models.example.com/v1", "secret": "services"},
        "slack": {"secret": "services"},
        "access": {"connect": ["sre"]},
        "knowledge": {"git": clones},
        "approvals": {
            "forges": {"gitea": forge | {"editable": [{"repository": repository, "paths": ["staging"]}]}}
        },
        "planner": _build_planner_values(installation),
    }


def _build_planner_values(installation: Installation) -> dict[str, Any]:
    """Return what `init --team` finds, with what it leaves to a person: the identity and the network."""
    lab = installation.company.lab
    _clone_as_on_a_laptop(lab, installation.cloud_repository)
    options = (
        "--image interlock --postgres postgresql://interlock@db/interlock --issuer https://id.example.com"
    )
    lab.shell(
        f"{this_interlock()} init --team ops.example.com {options} --approvers sre --namespace interlock "
        "--workspaces cloud --force --output found/values.yaml"
    )
    planner: dict[str, Any] = yaml.safe_load((lab.home / "found/values.yaml").read_text(encoding="utf-8"))[
        "planner"
    ]
    workspaces = planner["workspaces"]
    del workspaces["production"]  # it was never applied
    workspaces["wasteful"]["environment"] = {"TF_VAR_size": "1000"}
    workspaces["staging"]["backend"]["ca_file"] = "/etc/interlock/ca/ca.crt"
    workspaces["staging"]["environment"] = {"AWS_ENDPOINT_URL": AWS_URL}
    workspaces["staging"]["network"] = {
        "hosts": [urlsplit(AWS_URL).hostname],
        "refs": ["origin/main"],
        "private_ranges": [f"{NODE_IP}/32"],
        "aws_profile": "",
    }
    for name, paths in code_calls.WORKSPACES.items():
        if "path" in paths:
            workspaces[name] = {"repository": "infra", "root": paths["path"], **paths}
    # The lab has no workload identity, so the planner gets keys.
    variables = [
        {"name": "AWS_ACCESS_KEY_ID", "valueFrom": {"secretKeyRef": {"name": "aws", "key": "id"}}},
        {"name": "AWS_SECRET_ACCESS_KEY", "valueFrom": {"secretKeyRef": {"name": "aws", "key": "key"}}},
        {"name": "AWS_ENDPOINT_URL", "value": AWS_URL},
    ]
    return planner | {"registry": REGISTRY_URL, "extra": {"env": variables}}


def _clone_as_on_a_laptop(lab: Lab, repository: GitOps) -> Path:
    folder = lab.home / repository.repository.partition("/")[2]
    if not folder.exists():
        repository.clone_repository(folder)
        run(["git", "-C", folder, "remote", "set-url", "origin", f"{GIT_ORIGIN}/{repository.repository}.git"])
    return folder


def check_questions(installation: Installation) -> Iterator[Figure]:
    """Each answer quotes what only its tool can know."""
    slack = installation.slack
    answer = slack.ask_question(_HISTORY_QUESTION).wait_for_answer()
    yield fact("why did we change this?", _REASON in answer, answer)
    thread = slack.ask_question(_SIZE_QUESTION)
    is_computed = "has 500" in thread.wait_for_answer() and "production: 500" in thread.tool_results[0]
    yield fact("how big is the database?", is_computed, thread.tool_results[0][:400])
    log = installation.cloud.request_log
    request_count = log.read_text(encoding="utf-8").count("POST / ")
    start_time = time.monotonic()
    thread = slack.ask_question(_PLAN_QUESTION)
    answer = thread.wait_for_answer()
    has_refreshed = log.read_text(encoding="utf-8").count("POST / ") > request_count
    is_update = "aws_sqs_queue.orders" in answer and "5 -> 10" in thread.tool_results[0]
    yield fact("plan staging", is_update and has_refreshed, thread.tool_results[0][:600])
    yield measured("from the question to its plan", time.monotonic() - start_time, "s")


def check_draft(installation: Installation) -> Iterator[Figure]:
    """The chat's preview and the card, which the approvals service computes again, both show the replacement."""
    thread = installation.slack.ask_question(_DRAFT_QUESTION)
    message = thread.wait_for_message("Review: ")
    yield fact("the draft shows a replacement", "would be replaced" in thread.tool_results[0])
    buttons = (
        button for block in message["blocks"] if block["type"] == "actions" for button in block["elements"]
    )
    url = next(button["url"] for button in buttons if "/offers/" in button.get("url", ""))
    with browser.chromium(*installation.company.browser_arguments()) as chromium:
        browser.confirm_offer(chromium.tab(), url, REQUESTER)
    card = _read_shown_text(thread.wait_for_message("edits 1 file"))
    yield fact("its card shows the replacement", "aws_sqs_queue.orders" in card and "replace" in card, card)


def check_separation(lab: Lab) -> Iterator[Figure]:
    """Look at the variables and mounted files of both pods."""
    listing = "env; find /etc/interlock /var/run/secrets -type f -exec cat {} + 2> /dev/null || true"
    planner_text = lab.kubectl(
        "exec", "deployment/interlock-planner", "--", "sh", "-c", f"ls -R /var/run/; {listing}"
    )
    chat_text = lab.kubectl("exec", "interlock-chat-0", "--", "sh", "-c", listing)
    names = ("READ_TOKEN", "WRITE_TOKEN", "SLACK_BOT_TOKEN", "OIDC_CLIENT_SECRET", "POSTGRES_PASSWORD")
    foreign_texts = [*(lab.variables[name] for name in names), "serviceaccount", "postgresql:"]
    cloud_key = lab.variables["AWS_SECRET_ACCESS_KEY"]
    yield fact("the planner has no other secret", not any(text in planner_text for text in foreign_texts))
    yield fact(
        "only the planner has the cloud's key", cloud_key in planner_text and cloud_key not in chat_text
    )
    level = lab.get("namespace/interlock").get_text(
        "metadata", "labels", "pod-security.kubernetes.io/enforce"
    )
    confinement = lab.kubectl(
        *("exec", "interlock-chat-0", "--", "python", "-c"),
        "from interlock.core.process import describe_confinement; print(describe_confinement())",
    )
    yield fact(
        "restricted, and under Landlock", level == "restricted" and "Landlock" in confinement, confinement
    )


def check_repository_health(company: Company) -> Figure:
    """The health page names all four abilities for both repositories."""
    client = company.client()
    client.sign_in(CHAT, APPROVER)

    def read_finished_page() -> str:
        page_text = client.send(f"{CHAT}/health").text
        return "" if "the trial has not ended yet" in page_text else page_text

    text = until("the trial plans", read_finished_page, 400)
    findings = "\n".join(re.findall(r"<strong>repository</strong>: ([^\n]{0,600})", text))
    counts = [
        text.count(ability)
        for ability in ("values work", "history works", "previews work", "plans are ready")
    ]
    return fact("the health page says what works", counts == [2] * 4, findings)


def compare_code_calls(installation: Installation) -> Iterator[Figure]:
    """Run the one list of calls in the chat's pod and on this machine."""
    lab = installation.company.lab
    clone = str(_clone_as_on_a_laptop(lab, installation.calls_repository))
    laptop_environment = {"PATH": f"{lab.home / 'bin'}:/usr/bin:/bin", "HOME": str(lab.home)}
    laptop_output = run(
        [sys.executable, "-c", code_calls.CALLER_SCRIPT],
        stdin=code_calls.build_job(clone, {"binary": "tofu"}),
        environment=laptop_environment,
    )
    planner: JsonValue = {
        "url": "http://interlock-planner:8080",
        "secret_file": "/etc/interlock/secrets/planner-key",
    }
    pod_output = lab.kubectl(
        *("exec", "-i", "interlock-chat-0", "--"),
        *("env", "-u", "KUBERNETES_SERVICE_HOST"),  # the laptop has no cluster either
        *("python", "-c", code_calls.CALLER_SCRIPT),
        stdin=code_calls.build_job("/knowledge/infra", {"binary": "tofu", "planner": planner}),
    )
    laptop_results = code_calls.parse_results(laptop_output, clone)
    pod_results = code_calls.parse_results(pod_output, "/knowledge/infra")
    wrong_calls = code_calls.list_wrong_calls(pod_results)
    differences = [
        f"{call}: {pod_results[call]!r} and {text!r}"
        for call, text in laptop_results.items()
        if text != pod_results[call]
    ]
    yield fact("every call is right in the pod", not wrong_calls, str(wrong_calls or ""))
    yield fact("pod and laptop agree", not differences, "\n".join(differences))


def check_failures(installation: Installation) -> Iterator[Figure]:
    """Let a plan outgrow its share and then the pod's limit, and kill the planner in the middle of a plan."""
    lab = installation.company.lab
    slack = installation.slack
    restart_count = _count_chat_restarts(lab)
    write_count = installation.cloud.count_state_writes()
    yield _ask_beside_plan(
        slack, slack.ask_question(_WASTEFUL_QUESTION), "a plan outgrows its share", "memory"
    )

    thread = slack.ask_question(_PLAN_QUESTION)
    process_names = (
        "exec",
        "deployment/interlock-planner",
        "--",
        "sh",
        "-c",
        "cat /proc/[0-9]*/comm || true",
    )
    until("the provider", lambda: "terraform-provi" in lab.kubectl(*process_names))
    [pod] = lab.get("pods", "--selector", _PLANNER).get_children("items")
    container_id = (
        pod.get_children("status", "containerStatuses")[0].get_text("containerID").rpartition("/")[2]
    )
    lab.kit("in.sh", "ctr", "-n", "k8s.io", "tasks", "kill", "--signal", "SIGKILL", container_id)
    yield _ask_beside_plan(slack, thread, "the planner is killed", "the planner")

    _limit_planner_memory(lab, "1Gi")
    yield _ask_beside_plan(slack, slack.ask_question(_WASTEFUL_QUESTION), "the pod's memory ends", "memory")
    _limit_planner_memory(lab, "3Gi")
    yield fact("the next plan works", "aws_sqs_queue" in slack.ask_question(_PLAN_QUESTION).wait_for_answer())
    yield fact("no state or lock was written", 0 < write_count == installation.cloud.count_state_writes())
    yield fact("the chat did not restart", _count_chat_restarts(lab) == restart_count)


def _count_chat_restarts(lab: Lab) -> int:
    statuses = lab.get("pod/interlock-chat-0").get_children("status", "containerStatuses")
    return sum(status.get_int("restartCount") or 0 for status in statuses)


def _ask_beside_plan(slack: Slack, plan_thread: Thread, name: str, expected_text: str) -> Figure:
    other_answer = slack.ask_question(_HISTORY_QUESTION).wait_for_answer()
    error = until("the plan's error", lambda: plan_thread.tool_results, 400)[0]
    plan_thread.wait_for_answer()
    return fact(name, expected_text in error and _REASON in other_answer, f"{name}: {error[:400]}")


def _limit_planner_memory(lab: Lab, limit: str) -> None:
    lab.kubectl(
        "set", "resources", "deployment/interlock-planner", "-c", "planner", f"--limits=memory={limit}"
    )
    lab.kubectl("rollout", "status", "deployment/interlock-planner", "--timeout=400s")
    until("one planner", lambda: len(lab.get("pods", "--selector", _PLANNER).get_children("items")) == 1)


def measure_image(lab: Lab) -> Iterator[Figure]:
    """Measure the image, and the programs in it. The default image lacks Terragrunt."""
    yield from one_pod.sizes(lab)
    listing = lab.kubectl(
        "exec", "interlock-chat-0", "--", "sh", "-c", "cd /usr/local/bin; stat -c '%n %s' *"
    )
    for name, size in map(str.split, listing.splitlines()):
        yield measured(f"of it, {name}", int(size) / 1e6, "MB")


def _read_shown_text(message: dict[str, Any]) -> str:
    return str(of_tests("fakes.slack_rules").shown(message))
