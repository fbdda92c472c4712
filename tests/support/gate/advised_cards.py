"""Requests one change among 300 unrelated objects, and returns its Slack message with a model's advice."""

import atexit
import os
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from datetime import timedelta
from functools import partial
from itertools import product

from evals.runner import ASKER, opened
from interlock.agent.changes.advice.proposals import advise_on_proposal
from interlock.core.clock import format_stored_time
from interlock.core.settings import Settings
from tests.fakes.forges import REPOSITORY
from tests.support.gate.slack_cards import open_cluster, request_draft_cards, request_object_cards
from tests.support.git_files import commit_files, run_git

SUBJECTS = (
    "voucher", "giftcard", "survey", "careers", "newsletter", "referral", "cashback", "branding", "glossary", "webinar",
    "helpdesk", "roadmap", "canteen", "parking", "badge",
)  # fmt: skip
ROLES = ("api", "worker", "scorer", "exporter", "gateway")
NAMESPACE = "shop"
FREE_CLUSTERS = []
SERVER_THREAD = ThreadPoolExecutor(1)
START_LOCK = threading.Lock()
SERVICE_MANIFESTS = """\
apiVersion: v1
kind: ConfigMap
metadata: {name: NAME, namespace: SPACE}
data: {DATABASE_HOST: SUBJECT.db.example.com, KAFKA_TOPIC: SUBJECT.events, TIMEOUT_SECONDS: "30", POOL_SIZE: "10"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, namespace: SPACE}
spec:
  replicas: 2
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec:
      containers:
        - name: main
          image: registry.example.com/apps/NAME:2.4.1
          ports: [{name: http, containerPort: 8080}]
          env: [{name: API_URL, value: "http://SUBJECT-api"}]
          envFrom: [{configMapRef: {name: NAME}}]
          resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 512Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: NAME, namespace: SPACE}
spec: {selector: {app: NAME}, ports: [{name: http, port: 80, targetPort: http}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: NAME-report, namespace: SPACE}
spec:
  schedule: "15 3 * * *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
            - {name: report, image: "registry.example.com/apps/NAME:2.4.1", envFrom: [{configMapRef: {name: NAME}}]}
"""


def build_unrelated_files():
    files = {}
    for subject, role in product(SUBJECTS, ROLES):
        text = SERVICE_MANIFESTS.replace("NAME", f"{subject}-{role}").replace("SUBJECT", subject)
        files[f"services/{subject}-{role}.yaml"] = text.replace("SPACE", NAMESPACE)
    return files


@contextmanager
def borrow_busy_cluster():
    """Yield an API server with only the unrelated objects. It stays for later cases, unless this one fails."""
    if FREE_CLUSTERS:
        cluster = FREE_CLUSTERS.pop()
    else:
        stack = ExitStack()
        atexit.register(stack.close)
        # A server ends with the thread that started it.
        cluster = SERVER_THREAD.submit(stack.enter_context, open_cluster()).result()
        cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}})
        cluster.apply("---\n".join(build_unrelated_files().values()))
    yield cluster
    FREE_CLUSTERS.append(cluster)


def request_advised_card(case, side, agent, scratch):
    environment = {"PATH": os.environ["PATH"]}
    sections = {"agent": agent}
    repositories = []
    with ExitStack() as stack:
        with START_LOCK:  # one server and one migration at a time
            if "files" in case:
                files = build_unrelated_files() | case["files"]
                repositories.append(scratch / "deploy")
                commit_files(repositories[0], files)
                run_git(repositories[0], "remote", "add", "origin", f"http://git.example/{REPOSITORY}.git")
                request_cards = partial(request_draft_cards, case | {"files": files})
            else:
                cluster = stack.enter_context(borrow_busy_cluster())
                sections["clusters"] = {"named": {"prod": {"kubeconfig": str(cluster.kubeconfig)}}}
                request_cards = partial(request_object_cards, case, cluster)
            runtime = stack.enter_context(
                opened(scratch, knowledge=repositories, environment=environment, settings=Settings(sections))
            )

        def advise_on_change(change):
            expires_at = format_stored_time(
                runtime.clock.now() + timedelta(hours=1)
            )  # the gate has its own clock
            return advise_on_proposal(runtime, ASKER, change, replace(change.card, expires_at=expires_at))

        return request_cards(sides=[side], advise_on_change=advise_on_change)[side]
