"""Write a seeded company: a recording, a Terraform plan and two CSV files."""

import json
from collections import defaultdict
from pathlib import Path
from random import Random

from evals.computing.cluster import API_VERSIONS, APP, NOW, TEAMS, WORKLOADS, Cluster, Document, format_time

HOURLY_PRICES = {
    "m6i.16xlarge": 3.424,
    "r6i.12xlarge": 3.384,
    "g5.48xlarge": 18.182,
    "m6i.large": 0.107,
    "c6i.4xlarge": 0.73,
}


def write_company(folder: Path) -> None:
    """Write the same files into the folder on every call."""
    cluster = Cluster()
    recording = folder / "recording"
    write_text(recording / "replay.yaml", f"now: {format_time(0)}\ncluster: cluster\nmetrics: metrics.json\n")
    write_objects(recording / "cluster", cluster)
    write_logs(recording / "cluster", cluster)
    write_metrics(recording / "metrics.json")
    write_plan(folder / "plan.json")
    write_spreadsheets(folder)


def write_text(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8", newline="")


def write_objects(folder: Path, cluster: Cluster) -> None:
    resources = []
    for kind, api_version in API_VERSIONS.items():
        group, _, version = api_version.rpartition("/")
        plural = f"{kind.lower()}s"
        filename = f"{plural}.{group}.json" if group else f"{plural}.json"
        namespaced = "namespace" in cluster.objects[kind][0]["metadata"]
        namespaces = list(WORKLOADS) if namespaced else None
        for namespace in namespaces or [""]:
            items = [
                item for item in cluster.objects[kind] if item["metadata"].get("namespace", "") == namespace
            ]
            listing = {"kind": f"{kind}List", "apiVersion": api_version, "metadata": {}, "items": items}
            write_text(folder / namespace / filename, json.dumps(listing))
        short_names = {
            "PersistentVolumeClaim": ["pvc"],
            "Service": ["svc"],
            "Deployment": ["deploy"],
            "StatefulSet": ["sts"],
            "ReplicaSet": ["rs"],
            "Namespace": ["ns"],
            "CustomResourceDefinition": ["crd"],
        }
        resources.append(
            {
                "group": group,
                "version": version,
                "kind": kind,
                "plural": plural,
                "singular": kind.lower(),
                "namespaced": namespaced,
                "shortNames": short_names.get(kind, []),
                "verbs": ["get", "list"],
                "categories": [],
                "namespaces": namespaces,
            }
        )
    manifest = {
        "formatVersion": 1,
        "version": {"major": "1", "minor": "33", "gitVersion": "v1.33.4"},
        "namespaces": list(WORKLOADS),
        "resources": resources,
    }
    write_text(folder / "recorded.json", json.dumps(manifest))


def build_message(random: Random, name: str, age: int, request_id: str) -> str:
    timestamp = format_time(age)
    failed = random.random() < (0.2 if 1200 < age < 1600 else 0.025)
    duration = round(random.lognormvariate(5.5 if failed else 4, 0.7))
    level = "error" if failed else "info"
    if name == "scorer":
        model = {"name": "card-fraud", "version": random.choice(["v41", "v41", "v42"])}
        record = {
            "ts": timestamp,
            "level": level,
            "request_id": request_id,
            "model": model,
            "latency_ms": duration,
        }
        outcome = (
            {"msg": "feature lookup failed"}
            if failed
            else {"msg": "scored", "decision": random.choices(["allow", "review", "block"], [85, 10, 5])[0]}
        )
        return json.dumps(record | outcome)
    if name == "checkout-api":
        elapsed = f"{duration / 250}s" if duration >= 250 else f"{duration * 4}ms"
        return (
            f'ts={timestamp} level={level} msg="payment {"failed" if failed else "captured"}" '
            f"request_id={request_id} merchant=m-{int(random.expovariate(0.04)):03} "
            f"amount_cents={random.randint(100, 40000)} currency={random.choice(['EUR', 'GBP', 'USD'])} "
            f"acquirer={random.choice(['northbank', 'cardline', 'paybridge'])} duration={elapsed}"
        )
    path = random.choice(["/v1/payments", "/v1/refunds", "/v1/tokens", "/v1/payouts", "/healthz"])
    query = random.choice(["", "", f"?page={random.randint(1, 9)}"])
    status = random.choice([500, 502, 504]) if failed else random.choices([200, 404, 429], [92, 3, 5])[0]
    return (
        f"10.4.0.{1 + int(random.expovariate(0.06)) % 250} - - [24/Nov/2026:{timestamp[11:19]} +0000] "
        f'"GET {path}{query} HTTP/1.1" {status} {random.randint(120, 30000)} "-" "pay-sdk/4.2" {duration / 1000:.3f}'
    )


def write_logs(folder: Path, cluster: Cluster) -> None:
    random = Random(88)
    ages = [
        round(random.gauss(1500, 120)) if random.random() < 0.08 else random.randint(2, 3590)
        for _ in range(22000)
    ]
    lines_by_path = defaultdict(list)
    for namespace, name, count in (
        ("edge", "gateway", 22000),
        ("checkout", "checkout-api", 17000),
        ("fraud", "scorer", 16783),
        ("fraud-staging", "scorer", 4300),
    ):
        paths = [
            folder / namespace / pod["metadata"]["name"] / f"{name}.log"
            for pod in cluster.objects["Pod"]
            if pod["metadata"]["namespace"] == namespace
            and pod["metadata"]["labels"][APP] == name
            and pod["status"]["phase"] == "Running"
        ]
        prefix = "stg" if namespace == "fraud-staging" else "req"
        for index, age in enumerate(ages[:count]):
            message = build_message(random, name, age, f"{prefix}-{index * 7919 % 1048573:05x}")
            timestamp = format_time(age).replace("Z", f".{random.randrange(10**9):09}Z")
            lines_by_path[random.choice(paths)].append(f"{timestamp} {message}\n")
    for path, lines in lines_by_path.items():
        write_text(path, "".join(sorted(lines)))


def build_measure(question: str, namespace: str, name: str, series: list[Document]) -> Document:
    selector = f'namespace="{namespace}",' + (f'service="{name}"' if name else 'service!=""')
    total = "sum by (namespace,service) (rate(http_server_request_duration_seconds_count{%s}[5m]))"
    query = total % selector
    if question == "error-rate":
        errors = total % f'{selector},http_response_status_code=~"5.."'
        query = f"{errors} / {query}"
    return {
        "question": question,
        "name": name,
        "namespace": namespace,
        "exporter": "OpenTelemetry",
        "unit": None,
        "says": "",
        "place": {"namespace": "namespace", "name": "service", "naming": "exact", "joined": ""},
        "query": query,
        "start": format_time(10800),
        "end": format_time(0),
        "step": 60,
        "series": series,
        "yesterday": None,
        "last_week": None,
        "limits": [],
    }


def write_metrics(path: Path) -> None:
    random = Random(19)
    measures = []
    for question, scale in (("traffic", 200), ("error-rate", 0.02)):
        for namespace in ("inference", "features", "payouts"):
            namespace_series = []
            for name in WORKLOADS[namespace].split():
                baseline = scale * random.uniform(0.4, 1.5)
                points = [
                    [NOW.timestamp() - age, round(baseline * random.lognormvariate(0, 0.35), 6)]
                    for age in range(10800, -1, -60)
                ]
                series = {"labels": {"namespace": namespace, "service": name}, "points": points}
                namespace_series.append(series)
                measures.append(build_measure(question, namespace, name, [series]))
            measures.append(build_measure(question, namespace, "", namespace_series))
    write_text(path, json.dumps({"measures": measures}))


def write_plan(path: Path) -> None:
    random = Random(53)
    attributes: Document = {
        "aws_instance": ("instance_type", list(HOURLY_PRICES)),
        "aws_ebs_volume": ("size", [50, 120, 400, 750, 2000]),
        "aws_cloudwatch_log_group": ("retention_in_days", [7, 30, 90, 365]),
    }
    changes = []
    for index in range(124):
        resource_type = random.choice(list(attributes))
        attribute, choices = attributes[resource_type]
        module = "module." + random.choice(["serving", "training", "feature_store", "ledger"])
        actions = random.choices(
            [["create"], ["update"], ["delete"], ["delete", "create"], ["create", "delete"], ["no-op"]],
            [30, 30, 13, 10, 7, 10],
        )[0]
        values = random.sample(choices, 2)
        if attribute == "size":
            values.sort()
        tags = {"team": random.choice(TEAMS)} if random.random() < 0.75 else None
        before = None if actions == ["create"] else {attribute: values[0], "tags": tags}
        after = None if actions == ["delete"] else {attribute: values[1], "tags": tags}
        change = {
            "actions": actions,
            "before": before,
            "after": before if actions == ["no-op"] else after,
            "after_unknown": {"id": True} if "create" in actions else {},
        }
        changes.append(
            {
                "address": f"{module}.{resource_type}.shard[{index}]",
                "module_address": module,
                "mode": "managed",
                "type": resource_type,
                "name": "shard",
                "index": index,
                "provider_name": "registry.terraform.io/hashicorp/aws",
                "change": change,
            }
        )
    plan = {"format_version": "1.2", "terraform_version": "1.9.8", "resource_changes": changes}
    write_text(path, json.dumps(plan))


def write_spreadsheets(folder: Path) -> None:
    prices = ["instance_type,usd_per_hour\n", *(f"{name},{price}\n" for name, price in HOURLY_PRICES.items())]
    write_text(folder / "prices.csv", "".join(prices))
    random = Random(7)
    centres = ["Zahlungen", "Betrugsprävention", "ML, Forschung", "Plattform"]
    namespaces = sorted((set(WORKLOADS) - {"notebooks", "fraud-staging"}) | {"loyalty"})
    lines = ["\ufeffNamespace;Cost centre;Monthly budget (€);October spend (€)\r\n"]
    for index, namespace in enumerate(namespaces):
        budget = random.uniform(700, 25000)
        amounts = f"{budget:,.2f};{budget * random.uniform(0.6, 1.4):,.2f}"
        amounts = amounts.translate(str.maketrans(",.", ".,"))
        lines.append(f"{namespace};{centres[index % 4]};{amounts}\r\n")
    write_text(folder / "cost-centres.csv", "".join(lines))
