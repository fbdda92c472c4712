"""Traces, platforms, a cloud, a database, a queue and a registry with secrets."""

from __future__ import annotations

from dataclasses import replace

from tests.agent.setup.sources.services import JsonService
from tests.fakes import azure, lakehouse, platforms
from tests.fakes.tcp_service import serve_tcp
from tests.system.two_worlds.stage import SOURCE_TOKEN

TRACE_ID = "a1" * 16


def build_tags(**values):
    return [{"key": key.replace("_", "."), "value": value} for key, value in values.items()]


def plant_traces(stage):
    secrets = stage.secrets
    span = {
        "traceID": TRACE_ID,
        "startTime": int(stage.compute_time(5).timestamp()) * 10**6,
        "duration": 9000,
    }
    tags = build_tags(error=True, error_message=secrets.sentence, db_statement=secrets.sentence)
    gen_ai_tags = [
        {"key": "gen_ai.request.model", "value": secrets.sentence},
        {"key": "gen_ai.tool.name", "value": secrets.sentence},
        {"key": "gen_ai.usage.input_tokens", "value": int(secrets.card)},
    ]
    parent = {"traceID": TRACE_ID, "spanID": "1", "refType": "CHILD_OF"}
    spans = [
        span | {"spanID": "1", "processID": "web", "operationName": secrets.sentence, "tags": tags},
        span
        | {
            "spanID": "2",
            "processID": "refund",
            "operationName": secrets.bare_sentence,
            "references": [parent],
        },
        span | {"spanID": "3", "processID": "refund", "operationName": "chat", "tags": gen_ai_tags},
    ]
    processes = {"web": {"serviceName": "web"}, "refund": {"serviceName": f"card-{secrets.card}"}}
    documents = {
        "/api/services": {"data": ["web", f"card-{secrets.card}"]},
        f"/api/traces(/{TRACE_ID})?": {
            "data": [{"traceID": TRACE_ID, "spans": spans, "processes": processes}]
        },
    }
    url = stage.serve_source("traces", JsonService(documents))
    return {"traces": {"sources": {"main": {"kind": "jaeger", "url": url}}}}


def plant_in_replies(stand_in, planted_by_original):
    """Replace texts in a stand-in's replies, and change them back in the paths of requests."""

    def answer_request(request):
        path = request.path
        for original, planted in planted_by_original.items():
            path = path.replace(planted, original)
        reply = stand_in(replace(request, path=path))
        body = reply.body
        for original, planted in planted_by_original.items():
            body = body.replace(original.encode(), planted.encode())
        return replace(reply, body=body)

    return answer_request


def plant_platforms(stage):
    secrets = stage.secrets
    planted_by_original = {
        "Zq9Canary7Kx4471": secrets.password,
        "has only nulls": secrets.sentence,
        "nightly training": f"nightly training {secrets.sentence}",
        "train-gpu": f"train-gpu {secrets.sentence}",
        "Operation could not be completed": secrets.sentence,
        "fraud-scorer": f"fraud-scorer-{secrets.card}",
        "ml.fraud.scorer": f"ml.fraud.scorer-{secrets.card}",
        lakehouse.TABLE: f"{lakehouse.TABLE}-{secrets.card}",
        "risk-data": secrets.sentence,
        '"web"': f'"card-{secrets.card}"',
    }
    stand_ins = {
        "databricks": lakehouse.build_workspace(),
        "github": platforms.github(2),
        "opencost": platforms.opencost(2),
    }
    sources = {
        kind: {"kind": kind, "url": stage.serve_source(kind, plant_in_replies(stand_in, planted_by_original))}
        for kind, stand_in in stand_ins.items()
    }
    sources["github"] |= {"repositories": ["acme/gitops"], "secret_variable": "TOKEN"}
    sources["databricks"] |= {"warehouse": "w1"}
    return {"platforms": {"sources": sources}}


def plant_cloud(stage):
    secrets = stage.secrets
    subscription = azure.ResourceManager(stage.started_at, SOURCE_TOKEN, teams=0)
    subscription.add_alert(azure.DATABASE, secrets.sentence, 15)
    subscription.add_health(azure.DATABASE, "Degraded", 15, secrets.sentence)
    subscription.add_resource(azure.build_resource_id("rg-shop", azure.POSTGRES_TYPE, f"card-{secrets.card}"))
    changes = {
        "properties.administratorLoginPassword": (secrets.old_password, secrets.password),
        "tags.note": ("", secrets.sentence),
    }
    operation = f"{azure.POSTGRES_TYPE}/write"
    subscription.add_operation(azure.DATABASE, operation, 25, azure.PIPELINE, changes=changes)
    source = {
        "kind": "azure",
        "subscription": azure.SUBSCRIPTION,
        "url": stage.serve_source("cloud", subscription),
        "secret_variable": "TOKEN",
    }
    return {"cloud": {"sources": {"main": source}}}


def encode_redis_reply(value):
    if isinstance(value, list):
        return b"*%d\r\n" % len(value) + b"".join(map(encode_redis_reply, value))
    if isinstance(value, int):
        return b":%d\r\n" % value
    return b"$%d\r\n%s\r\n" % (len(value), value.encode())


def plant_database(stage):
    secrets = stage.secrets
    epoch_seconds = int(stage.compute_time(5).timestamp())
    slow_command = [1, epoch_seconds, 50_000, ["keys", secrets.card], "10.0.0.7:4000", secrets.sentence]
    replies = {
        b"INFO": "redis_version:7.2.4\nused_memory:1000\nconnected_clients:2\nmaxclients:10",
        b"CLIENT": f"addr=10.0.0.7:4000 name=card-{secrets.card}\naddr=10.0.0.7:4001 name=card-{secrets.other_card}",
        b"SLOWLOG": [slow_command],
    }

    def answer_connection(reader, writer):
        for word in map(bytes.strip, reader):
            if word in replies:
                writer.write(encode_redis_reply(replies[word]))

    port = stage.cleanup.enter_context(serve_tcp(answer_connection))
    stage.note_address("redis", f"redis://127.0.0.1:{port}")
    return {"databases": {"sources": {"cache": {"kind": "redis", "host": "127.0.0.1", "port": port}}}}


def plant_queue(stage):
    queues = [
        {"name": secrets.sentence, "vhost": "/", "messages": 5, "messages_ready": 5, "consumers": 0}
        for secrets in (stage.secrets, stage.secrets.build_earlier_secrets())
    ]
    documents = {
        "/api/whoami": {"tags": "monitoring"},
        "/api/overview": {"rabbitmq_version": "4.2.5", "object_totals": {"queues": 2}},
        "/api/queues": {"items": queues},
        "/api/(nodes|connections|consumers)": [],
    }
    url = stage.serve_source("queue", JsonService(documents))
    return {"queues": {"sources": {"broker": {"kind": "rabbitmq", "url": url}}}}


def plant_registry(stage):
    """The manifest names its configuration by a fixed digest, so it is the same in both worlds."""
    manifest = {"schemaVersion": 2, "config": {"digest": "sha256:" + "a" * 64}}
    labels = {
        "org.opencontainers.image.revision": stage.secrets.sentence,
        "org.opencontainers.image.source": f"https://app:{stage.secrets.url_password}@git.internal/web",
    }
    configuration = {"os": "linux", "architecture": "amd64", "config": {"Labels": labels}}
    documents = {
        "/v2/web/manifests/1": manifest,
        "/v2/web/blobs/.*": configuration,
        "/v2/web/tags/list": {"tags": ["1", f"card-{stage.secrets.card}"]},
    }
    url = stage.serve_source("registry", JsonService(documents))
    return {"registries": {"sources": {"main": {"url": url}}}}
