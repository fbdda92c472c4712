"""Question set 1, with the computation of each answer."""

from collections.abc import Iterator
from statistics import mean, median

from evals.computing.cluster import INSTANCE_TYPE, TEAM, ZONE
from evals.computing.facts import (
    GIB,
    Facts,
    compute_duration,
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
    counts = group_values((pod.namespace, 1) for pod in facts.running)
    yield "Which 2 namespaces have the most Running pods, and how many each?", format_ranking(counts, top=2)

    gpus = group_values((pod.namespace, pod.gpus) for pod in facts.running if pod.gpus)
    yield "How many GPUs do running pods hold, per namespace? Skip those with none.", format_ranking(gpus)

    shares = group_values(
        (pod.node, 100 * pod.cores / facts.read_allocatable(pod.node, "cpu")) for pod in facts.running
    )
    yield (
        "Top 3 nodes by CPU requested as % of allocatable, the way kubectl describe node counts it, but with one decimal",
        format_ranking(shares, 1, 3),
    )

    teams = {
        item["metadata"]["name"]: item["metadata"]["labels"][TEAM]
        for item in facts.read_objects("namespaces")
    }
    memory = group_values((teams[pod.namespace], pod.memory) for pod in facts.running)
    yield (
        "How much memory does the scheduler reserve for running pods per team? The team is the pay.example.com/team label on the namespace. GiB, one decimal.",
        format_ranking(memory, 1),
    )

    restarts = group_values((pod.namespace, pod.restarts) for pod in facts.pods)
    yield (
        "top 3 namespaces by total container restarts, sidecars included, with the totals",
        format_ranking(restarts, top=3),
    )

    count = sum(
        any("memory" not in container["resources"]["limits"] for container in pod.spec["containers"])
        for pod in facts.running
    )
    yield (
        "How many running pods have at least one regular container (not init) without a memory limit?",
        str(count),
    )

    counts = group_values((event["reason"], event["count"]) for event in facts.warnings)
    yield (
        "How often did each Warning event reason occur across the cluster, repeats included?",
        format_ranking(counts),
    )

    used = {
        f"{pod.namespace}/{volume['persistentVolumeClaim']['claimName']}"
        for pod in facts.pods
        for volume in pod.spec.get("volumes", [])
    }
    sizes = [
        parse_quantity(claim["status"]["capacity"]["storage"])
        for claim in facts.claims
        if format_name(claim) not in used
    ]
    yield (
        "How many PVCs are not used by any pod, and how many whole GiB (rounded) is that in total?",
        f"{len(sizes)} PVCs; {sum(sizes) / GIB:.0f} GiB",
    )

    durations = group_values(
        (
            (job["metadata"]["namespace"], compute_duration(job))
            for job in facts.jobs
            if job["status"].get("succeeded")
        ),
        median,
    )
    yield (
        "Median run time of successful Jobs per namespace, in seconds? Average the middle two if the count is even.",
        format_ranking(durations, 1),
    )

    hours = group_values(
        (
            run["spec"]["model"],
            run["spec"]["workers"] * run["spec"]["gpusPerWorker"] * run["status"]["durationSeconds"] / 3600,
        )
        for run in facts.runs
        if run["status"]["phase"] == "Failed"
    )
    yield (
        "How many GPU hours did we burn on failed TrainingRuns, per model, over all namespaces? One decimal.",
        format_ranking(hours, 1),
    )

    deployments = facts.read_objects("deployments.apps")
    desired = sum(item["spec"]["replicas"] for item in deployments)
    ready = sum(item["status"]["readyReplicas"] for item in deployments)
    yield (
        "Across all Deployments, how many replicas do we want and how many are ready?",
        f"{desired} desired; {ready} ready",
    )

    shares = group_values(
        ((pod.namespace, facts.get_node_label(pod.node, ZONE) == "eu-west-1a") for pod in facts.running),
        compute_percentage,
    )
    yield (
        "If eu-west-1a goes down, which 2 namespaces lose the largest share of their running pods? Percent, one decimal.",
        format_ranking(shares, 1, 2),
    )


def build_log_cases(facts: Facts) -> Iterator[tuple[str, str]]:
    counts = group_values((str(line["status"]), 1) for line in facts.gateway if line["status"] >= 500)
    yield "How many 5xx did gateway in edge log in the last hour, by status code?", format_ranking(counts)

    counts = group_values((line["minute"], 1) for line in facts.gateway)
    yield (
        "What was the busiest minute (UTC) in the access logs of gateway in edge in the last hour, and how many requests?",
        format_ranking(counts, top=1),
    )

    seconds = group_values(
        ((line["path"], line["seconds"]) for line in facts.gateway if line["path"] != "/healthz"),
        compute_percentile,
    )
    yield (
        "p95 request time per path from the last hour of edge/gateway logs. It's the last field, in seconds. Nearest rank, drop query strings, skip /healthz.",
        format_ranking(seconds, 3),
    )

    latency = compute_percentile(
        (line["latency_ms"] for line in facts.scorer if "11:30" <= line["minute"] < "11:45"), 99
    )
    yield (
        "p99 latency (nearest rank) in the logs of scorer in namespace fraud, from 11:30 up to but not including 11:45 UTC?",
        f"{latency} ms",
    )

    shares = group_values(
        (
            (line["model"]["version"], line["decision"] == "block")
            for line in facts.scorer
            if "decision" in line
        ),
        compute_percentage,
    )
    yield (
        "Of the requests that got a decision in the fraud/scorer logs in the last hour, what % was blocked, per model version? Two decimals.",
        format_ranking(shares, 2),
    )

    amounts = group_values(
        (line["currency"], line["amount"]) for line in facts.checkout if line["level"] == "info"
    )
    yield (
        "How much money did checkout-api capture in the last hour according to its logs? Per currency, to the cent.",
        format_ranking(amounts, 2),
    )

    count = sum(line["ms"] > 800 for line in facts.checkout)
    yield (
        "How many payments took more than 800ms in the checkout-api logs of the last hour, failed ones too?",
        str(count),
    )

    scored = {line["request_id"] for line in facts.scorer}
    requested = {line["request_id"] for line in facts.checkout}
    yield (
        "How many request ids that checkout-api logged in the last hour never show up in the logs of scorer in namespace fraud?",
        str(len(requested - scored)),
    )

    shares = group_values(
        ((line["pod"], line["level"] == "error") for line in facts.staging), compute_percentage
    )
    yield (
        "Which fraud-staging scorer pod had the highest share of error lines in the last hour? Percent, two decimals.",
        format_ranking(shares, 2, 1),
    )


def build_metric_cases(facts: Facts) -> Iterator[tuple[str, str]]:
    samples = facts.read_samples("traffic", "inference")
    rates = group_values(
        ((service, value) for service, minute, value in samples if "10:00" <= minute <= "11:00"), mean
    )
    yield (
        "Average traffic of each service in inference from 10:00 to 11:00 UTC, both samples included? req/s, one decimal.",
        format_ranking(rates, 1),
    )

    samples = facts.read_samples("error-rate", "payouts")
    counts = group_values((service, value > 0.02) for service, minute, value in samples if minute >= "09:30")
    yield (
        "For how many one-minute samples since 09:30 UTC (inclusive) was the error rate metric above 2%, for each service in payouts?",
        format_ranking(counts),
    )

    samples = facts.read_samples("traffic", "features")
    rates = group_values((minute, value) for _, minute, value in samples)
    yield (
        "When in the last 3 hours did the combined traffic of all services in features peak, and at how many req/s (whole number)?",
        format_ranking(rates, top=1),
    )


def build_attachment_cases(facts: Facts) -> Iterator[tuple[str, str]]:
    counts = group_values(
        (change["module_address"], 1) for change in facts.changes if "delete" in change["actions"]
    )
    yield (
        "How many resources does this plan destroy per module, replacements included?",
        format_ranking(counts),
    )

    growth = sum(
        sign * change[side]["size"]
        for change in facts.changes
        for side, sign in (("before", -1), ("after", 1))
        if change[side] and change["type"] == "aws_ebs_volume"
    )
    yield "By how many GiB does total EBS volume size change with this plan, net?", f"{growth:+} GiB"

    cost = sum(
        sign * facts.prices[change[side]["instance_type"]]
        for change in facts.changes
        for side, sign in (("before", -1), ("after", 1))
        if change[side] and change["type"] == "aws_instance"
    )
    yield (
        "Using the price list, what does this plan do to our monthly EC2 instance bill? 730 hours, nearest dollar.",
        f"{cost * 730:+.0f} USD",
    )

    costs = group_values(
        (facts.get_node_label(node, ZONE), 24 * facts.prices[facts.get_node_label(node, INSTANCE_TYPE)])
        for node in facts.nodes
    )
    yield (
        "What do the cluster's nodes cost per day in each zone with this price list? To the cent.",
        format_ranking(costs, 2),
    )

    costs = group_values((facts.centres[namespace], amount) for namespace, amount in facts.spending.items())
    yield "Total October spend per cost centre in this sheet, to the cent please", format_ranking(costs, 2)

    counts = group_values((pod.namespace, 1) for pod in facts.running if pod.namespace not in facts.centres)
    yield (
        "Which namespaces have running pods but are missing from finance's sheet, and how many running pods each?",
        format_ranking(counts),
    )
