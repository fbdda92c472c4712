"""Question set 2, with the computation of each answer."""

from collections.abc import Iterator
from statistics import mean

from evals.computing.cluster import APP, GPU, INSTANCE_TYPE, ZONE
from evals.computing.facts import (
    GIB,
    Facts,
    compute_percentage,
    compute_percentile,
    format_name,
    format_ranking,
    group_values,
    parse_quantity,
)


def build_cases(facts: Facts) -> Iterator[tuple[str, str]]:
    yield from build_cluster_cases(facts)
    yield from build_log_cases(facts)
    yield from build_metric_cases(facts)
    yield from build_attachment_cases(facts)


def build_cluster_cases(facts: Facts) -> Iterator[tuple[str, str]]:
    shares = group_values((pod.phase, 100 / len(facts.pods)) for pod in facts.pods)
    yield (
        "What percentage of all pods in the cluster is in each phase? One decimal.",
        format_ranking(shares, 1),
    )

    held = group_values((pod.node, pod.gpus) for pod in facts.running)
    free = group_values(
        (facts.get_node_label(node, ZONE), facts.read_allocatable(node, GPU) - held.get(node, 0))
        for node in facts.nodes
    )
    yield "How many GPUs are still free to schedule in each zone?", format_ranking(free)

    pending = [pod for pod in facts.pods if pod.phase == "Pending"]
    totals = {"cores": sum(pod.cores for pod in pending), "GiB": sum(pod.memory for pod in pending)}
    yield (
        "How much CPU and memory would the scheduler need to place all Pending pods? Cores and GiB, two decimals.",
        format_ranking(totals, 2),
    )

    cores = group_values(
        (container["image"].partition(":")[2], parse_quantity(container["resources"]["requests"]["cpu"]))
        for pod in facts.running
        for container in pod.spec.get("initContainers", [])
        if container["name"] == "mesh-proxy"
    )
    yield (
        "How many cores do the mesh-proxy sidecars of running pods request, by image tag?",
        format_ranking(cores, 1),
    )

    names = [
        format_name(service)
        for service in facts.read_objects("services")
        if not any(
            pod.namespace == service["metadata"]["namespace"]
            and service["spec"]["selector"].items() <= pod.labels.items()
            for pod in facts.pods
        )
    ]
    yield "Which Services in the cluster have a selector that matches no pod?", "; ".join(names)

    sizes = group_values(
        (claim["spec"]["storageClassName"], parse_quantity(claim["status"]["capacity"]["storage"]) / 2**40)
        for claim in facts.claims
    )
    yield "total PVC capacity by storage class, TiB with two decimals", format_ranking(sizes, 2)

    nodes = {pod.name: pod.node for pod in facts.pods}
    counts = group_values(
        (nodes["{namespace}/{name}".format(**event["involvedObject"])], event["count"])
        for event in facts.warnings
        if event["reason"] == "Unhealthy"
    )
    yield (
        "Are the probe failures tied to nodes? Give me the 3 nodes whose pods have the most Unhealthy events, counting repeats, with totals.",
        format_ranking(counts, top=3),
    )

    shares = group_values(
        (
            (job["metadata"]["namespace"], "failed" in job["status"])
            for job in facts.jobs
            if "active" not in job["status"]
        ),
        compute_percentage,
    )
    yield (
        "What share of finished Jobs failed, per namespace? Percent, one decimal.",
        format_ranking(shares, 1),
    )

    scores = group_values(
        (
            (run["spec"]["model"], run["status"]["metrics"]["auc"])
            for run in facts.runs
            if run["metadata"]["namespace"] == "training" and "metrics" in run["status"]
        ),
        mean,
    )
    yield (
        "Mean AUC per model over the successful TrainingRuns in namespace training, three decimals?",
        format_ranking(scores, 3),
    )

    deployments = {format_name(item) for item in facts.read_objects("deployments.apps")}
    restarts = group_values((f"{pod.namespace}/{pod.labels[APP]}", pod.restarts) for pod in facts.pods)
    restarts = {name: restarts[name] for name in deployments}
    yield (
        "Which 3 Deployments have the most restarts over their pods, sidecars included? Give namespace and total.",
        format_ranking(restarts, top=3),
    )

    count = sum(not pod.gpus for pod in facts.running if facts.read_allocatable(pod.node, GPU))
    yield "How many running pods sit on GPU nodes without asking for a GPU?", str(count)

    held = group_values((pod.node, pod.memory) for pod in facts.running)
    headroom = sorted(
        (facts.read_allocatable(node, "memory") / GIB - held.get(node, 0), node) for node in facts.nodes
    )
    yield (
        "Which 2 nodes have the least memory left for the scheduler to hand out, and how much? GiB, one decimal.",
        "; ".join(f"{node}: {memory:.1f}" for memory, node in headroom[:2]),
    )


def build_log_cases(facts: Facts) -> Iterator[tuple[str, str]]:
    counts = group_values((line["client"], 1) for line in facts.gateway if line["status"] == 429)
    yield (
        "Which 3 client IPs got the most 429s in the edge/gateway logs in the last hour, and how many?",
        format_ranking(counts, top=3),
    )

    share = compute_percentage(
        [
            line["status"] < 500
            for line in facts.gateway
            if line["path"] != "/healthz" and "11:30" <= line["minute"] < "11:45"
        ]
    )
    yield (
        "For the postmortem: availability (non-5xx share) from the logs of gateway in edge, 11:30:00 through 11:44:59 UTC, leaving out anything to /healthz. Percent, two decimals.",
        f"{share:.2f}%",
    )

    size = sum(line["bytes"] for line in facts.gateway)
    yield (
        "How many MiB of responses did gateway in edge send in the last hour according to its access logs? One decimal.",
        f"{size / 2**20:.1f} MiB",
    )

    latencies = group_values(
        ((line["pod"].partition("/")[0], line["latency_ms"]) for line in facts.scorer + facts.staging),
        compute_percentile,
    )
    yield (
        "Compare p95 of the logged scorer latency in fraud and fraud-staging over the last hour (nearest rank, all lines).",
        format_ranking(latencies),
    )

    shares = group_values(
        ((line["minute"], line["level"] == "error") for line in facts.scorer), compute_percentage
    )
    yield (
        "In which minute of the last hour (UTC) did fraud/scorer log its highest share of errors, and what was it? Percent, one decimal.",
        format_ranking(shares, 1, 1),
    )

    merchants = {line["merchant"] for line in facts.checkout if line["level"] == "error"}
    yield (
        "How many different merchants had a failed payment in the checkout-api logs in the last hour?",
        str(len(merchants)),
    )

    durations = group_values(
        ((line["acquirer"], line["ms"]) for line in facts.checkout if line["level"] == "error"), mean
    )
    yield (
        "Mean duration of failed payments per acquirer in the last hour of checkout-api logs, nearest ms?",
        format_ranking(durations),
    )

    blocked = {line["request_id"] for line in facts.scorer if line.get("decision") == "block"}
    amounts = [
        line["amount"]
        for line in facts.checkout
        if line["request_id"] in blocked and line["currency"] == "EUR" and line["level"] == "info"
    ]
    yield (
        "In the last hour's logs, how many EUR payments did checkout-api capture although fraud/scorer said block for that request id, and for how many euros exactly?",
        f"{len(amounts)} payments; {sum(amounts):.2f} EUR",
    )

    zones = {pod.name: facts.get_node_label(pod.node, ZONE) for pod in facts.running}
    counts = group_values((zones[line["pod"]], 1) for line in facts.gateway)
    yield (
        "How many requests did the gateway pods in edge log in the last hour, by the zone of the pod's node?",
        format_ranking(counts),
    )


def build_metric_cases(facts: Facts) -> Iterator[tuple[str, str]]:
    samples = facts.read_samples("traffic", "payouts")
    rates = group_values(
        ((service, value) for service, minute, value in samples if minute >= "10:00"), compute_percentile
    )
    yield (
        "For sizing: p95 (nearest rank) of the one-minute traffic samples of each service in payouts, from 10:00 UTC inclusive until now. Whole req/s.",
        format_ranking(rates),
    )

    samples = facts.read_samples("traffic", "features")
    ratios = group_values(
        ((service, value) for service, _, value in samples), lambda values: max(values) / mean(values)
    )
    yield (
        "Which service in features has the spikiest traffic over the last 3 hours, by peak divided by mean? Ratio with one decimal.",
        format_ranking(ratios, 1, 1),
    )

    samples = facts.read_samples("traffic", "inference")
    weights = {(service, minute): value for service, minute, value in samples if minute >= "11:00"}
    samples = facts.read_samples("error-rate", "inference")
    errors = sum(value * weights.get((service, minute), 0) for service, minute, value in samples)
    yield (
        "What is the overall error rate of namespace inference from 11:00 to 12:00 UTC inclusive, weighting each service's error rate sample by its traffic at that minute? Percent, two decimals.",
        f"{100 * errors / sum(weights.values()):.2f}%",
    )


def build_attachment_cases(facts: Facts) -> Iterator[tuple[str, str]]:
    counts = group_values(
        (change["type"], 1)
        for change in facts.changes
        if change["actions"] == ["create"] and not change["after"]["tags"]
    )
    yield (
        "How many brand-new resources in this plan (no replacements) have no team tag, by type?",
        format_ranking(counts),
    )

    days = [
        change["after"]["retention_in_days"]
        for change in facts.changes
        if change["before"]
        and change["after"]
        and change["after"].get("retention_in_days", 0) < change["before"].get("retention_in_days", 0)
    ]
    yield (
        "Audit asks: how many log groups get a shorter retention from this plan (updated or replaced), and how many of those end up under 30 days?",
        f"{len(days)} shorter; {sum(retention < 30 for retention in days)} under 30 days",
    )

    costs = group_values(
        (change["module_address"], facts.prices[change["after"]["instance_type"]])
        for change in facts.changes
        if change["after"] and change["type"] == "aws_instance"
    )
    yield (
        "Once this plan is applied, what will all its EC2 instances cost per hour in each module, unchanged ones too? Use the price list, three decimals.",
        format_ranking(costs, 3),
    )

    costs = group_values(
        (
            pod.namespace,
            24
            * pod.gpus
            * facts.prices[facts.get_node_label(pod.node, INSTANCE_TYPE)]
            / facts.read_allocatable(pod.node, GPU),
        )
        for pod in facts.running
        if pod.gpus
    )
    yield (
        "Split each GPU node's price from the price list evenly over its GPUs. What do the GPUs of running pods cost per day for each namespace that has any? Nearest dollar.",
        format_ranking(costs),
    )

    excess = {namespace: facts.spending[namespace] - budget for namespace, budget in facts.budgets.items()}
    yield (
        "Which 2 namespaces in this sheet overshot their budget by the most euros in October, and by exactly how much?",
        format_ranking(excess, 2, 2),
    )

    cores = group_values((facts.centres.get(pod.namespace, "unassigned"), pod.cores) for pod in facts.running)
    yield (
        "Effective CPU requests (as the scheduler counts) of running pods per cost centre in this sheet; put unlisted namespaces under 'unassigned'. Cores, three decimals.",
        format_ranking(cores, 3),
    )
