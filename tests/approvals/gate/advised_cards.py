"""Requests one change among 300 unrelated objects, and returns its Slack message with a model's advice."""

import os
import threading
from contextlib import ExitStack
from dataclasses import replace
from datetime import timedelta
from functools import partial
from itertools import product

import yaml

from evals.runner import ASKER, opened
from interlock.agent.advice.proposals import advise_on_proposal
from interlock.core.clock import format_stored_time
from interlock.core.settings import Settings
from tests.approvals.gate.slack_cards import open_cluster, request_draft_cards, request_object_cards
from tests.support.git_files import commit_files

SUBJECTS = (
    "voucher", "giftcard", "survey", "careers", "newsletter", "referral", "cashback", "branding", "glossary", "webinar",
    "helpdesk", "roadmap", "canteen", "parking", "badge",
)  # fmt: skip
ROLES = ("api", "worker", "scorer", "exporter", "gateway")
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


def build_unrelated_files(namespace):
    files = {}
    for subject, role in product(SUBJECTS, ROLES):
        text = SERVICE_MANIFESTS.replace("NAME", f"{subject}-{role}").replace("SUBJECT", subject)
        files[f"services/{subject}-{role}.yaml"] = text.replace("SPACE", namespace)
    return files


def request_advised_card(case, side, agent, scratch):
    environment = {"PATH": os.environ["PATH"]}
    sections = {"agent": agent}
    repositories = []
    with ExitStack() as stack:
        with START_LOCK:  # one server and one migration at a time
            if "files" in case:
                files = build_unrelated_files("shop") | case["files"]
                repositories.append(scratch / "deploy")
                commit_files(repositories[0], files)
                request_cards = partial(request_draft_cards, case | {"files": files})
            else:
                cluster = stack.enter_context(open_cluster())
                sections["clusters"] = {"named": {"prod": {"kubeconfig": str(cluster.kubeconfig)}}}
                namespaces = filter(None, (item["metadata"].get("namespace") for item in case["objects"]))
                texts = build_unrelated_files(next(namespaces, "shop")).values()
                objects = [*yaml.safe_load_all("---\n".join(texts)), *case["objects"]]
                request_cards = partial(request_object_cards, case | {"objects": objects}, cluster)
            runtime = stack.enter_context(
                opened(scratch, knowledge=repositories, environment=environment, settings=Settings(sections))
            )

        def advise_on_change(change):
            expires_at = format_stored_time(
                runtime.clock.now() + timedelta(hours=1)
            )  # the gate has its own clock
            return advise_on_proposal(runtime, ASKER, change, replace(change.card, expires_at=expires_at))

        return request_cards(sides=[side], advise_on_change=advise_on_change)[side]
