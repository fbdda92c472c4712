"""Log lines with secrets, in files, Loki and Elasticsearch."""

from __future__ import annotations

import json

from tests.fakes.elastic_server import Elastic
from tests.fakes.loki_server import Loki

POD = "web-5c9f7d8b64-p0x7k"


def list_log_entries(stage):
    """Return each entry with its age in minutes. One entry has several lines."""
    secrets = stage.secrets
    record = {"level": "error", "msg": "refund failed", "card": secrets.card, "password": secrets.password}
    dump = (
        f"INFO settings:\n  password: {secrets.password}\n  env:\n"
        f"    - name: DB_PASSWORD\n      value: {secrets.password}\n  pool: 5"
    )
    texts = [
        "INFO started",
        dump,
        f"ERROR {secrets.sentence}",
        f"ERROR {secrets.build_earlier_secrets().sentence}",
        f"ERROR {secrets.sentence}",
        json.dumps(record),
        f"WARN charge failed card={secrets.card} status=402",
        f"WARN charge failed card={secrets.other_card} status=402",
        f"ERROR connection refused by {secrets.database_url}",
        f"WARN clone failed with {secrets.token}",
        f"ERROR {secrets.bare_sentence}",
        "INFO served",
    ]
    return [(20 - position, text) for position, text in enumerate(texts)]


def format_pod_log(stage):
    return "".join(
        f"{stage.format_time(minutes)} {line}\n"
        for minutes, text in list_log_entries(stage)
        for line in text.splitlines()
    )


def plant_logs(stage):
    loki = build_loki(stage)
    sources = {
        "files": {"kind": "files", "paths": write_log_files(stage)},
        "loki": {"kind": "loki", "url": stage.serve_source("loki", loki)},
        "elastic": {
            "kind": "elasticsearch",
            "url": stage.serve_source("elastic", build_elasticsearch(stage)),
            "index": "logs",
        },
    }
    return {"logs": {"sources": sources}}


def write_log_files(stage):
    plain_lines = []
    json_lines = []
    for minutes, text in list_log_entries(stage):
        timestamp = stage.format_time(minutes)
        record = {"timestamp": timestamp, "message": text, "service": "web", **build_secret_fields(stage)}
        plain_lines.append(f"{timestamp} {text}\n")
        json_lines.append(json.dumps(record) + "\n")
    plain_file = stage.write_file("logs/web.log", "".join(plain_lines))
    json_file = stage.write_file("logs/web.jsonl", "".join(json_lines))
    return [str(plain_file), str(json_file)]


def build_secret_fields(stage):
    return {"card": stage.secrets.card, "password": stage.secrets.password}


def build_loki(stage):
    loki = Loki()
    labels = {"namespace": stage.namespace, "pod": POD, "service_name": "web", "app": "web"}
    for minutes, text in list_log_entries(stage):
        nanoseconds = int(stage.compute_time(minutes).timestamp()) * 10**9
        secret_labels = build_secret_fields(stage) if text.startswith("ERROR") else {}
        loki.push(nanoseconds, text, **labels, **secret_labels)
        if text.startswith("ERROR connection"):
            loki.push(
                nanoseconds + 1, text, namespace=stage.namespace, service_name=f"card-{stage.secrets.card}"
            )
    return loki


def build_elasticsearch(stage):
    elasticsearch = Elastic()
    fields = {"kubernetes.namespace": stage.namespace, "kubernetes.pod.name": POD, "service.name": "web"}
    for minutes, text in list_log_entries(stage):
        elasticsearch.add("logs", stage.format_time(minutes), text, **fields, **build_secret_fields(stage))
    return elasticsearch
