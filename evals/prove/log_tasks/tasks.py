"""Ten on-call tasks, each one tool call. The right answers are computed from the generated lines."""

from __future__ import annotations

import statistics
from collections import Counter
from datetime import datetime, timedelta

from pydantic import BaseModel, JsonValue

from evals.prove.log_tasks.company import DAY_SECONDS, NAMESPACE_BY_WORKLOAD, Company

_TIMEOUT = "upstream timed out"


class Task(BaseModel):
    """A call, with the right number of lines or the right rows. The result's text must show each of `phrases`."""

    name: str
    tool: str = "log_search"
    arguments: dict[str, str]
    answer: JsonValue = None
    phrases: tuple[str, ...] = ()


def build_tasks(seed: int, line_count: int, end: datetime) -> list[Task]:
    """Return the ten tasks. The first seven need text from many hours ago."""
    company = Company(seed)
    searches = {
        "a request 20 hours ago": (
            company.failed_request.request_id,
            ("Charge failed", "payment unavailable", " 502 "),
        ),
        "an order 14 hours ago": (company.lost_order.order_id, ("order placed", "cannot create a label")),
        "a customer's day": (company.regular_customer.customer_id, ("login succeeded", "Charged")),
        "any deadlock today": ("deadlock detected", ("[4127]",)),
        "any OutOfMemoryError today": ("OutOfMemoryError", ("payment-api",)),
        "an IP address's requests": (company.scanner.address, ("/admin/",)),
    }
    texts = [_TIMEOUT, *(text for text, _ in searches.values())]
    facts = _Facts(company, line_count, texts)
    day = _format_window(end, 24, 0)
    tasks = [
        Task(name=name, arguments={"text": text, **day}, answer=facts.count_by_text[text], phrases=phrases)
        for name, (text, phrases) in searches.items()
    ]
    in_day = _format_condition(end, 24)
    p95 = statistics.quantiles(facts.recent_durations, n=20, method="inclusive")[-1]
    return [
        *tasks,
        _build_query_task(
            "count today's timeouts",
            f"SELECT count(*) FROM logs WHERE namespace = 'ingress' AND {in_day} AND message LIKE '%{_TIMEOUT}%'",
            [[facts.count_by_text[_TIMEOUT]]],
        ),
        _build_query_task(
            "today's errors by container",
            f"SELECT container, count(*) FROM logs WHERE namespace = 'shop' AND level = 'error' AND {in_day} GROUP BY 1 ORDER BY 1",
            [[workload, count] for workload, count in sorted(facts.shop_errors.items())],
        ),
        _build_query_task(
            "p95 over two hours",
            "SELECT round(quantile_cont(duration_ms, 0.95), 2) FROM logs "
            f"WHERE namespace = 'shop' AND workload = 'checkout' AND {_format_condition(end, 2)}",
            [[round(p95, 2)]],
        ),
        Task(
            name="errors six hours ago",
            arguments={
                "namespace": "shop",
                "workload": "checkout",
                "level": "error",
                **_format_window(end, 7, 5),
            },
            answer=facts.outage_error_count,
            phrases=("payment unavailable",),
        ),
    ]


def build_comparisons(end: datetime) -> list[Task]:
    """Return searches that an index of whole words would miss. They are only compared with the other installation."""
    window = _format_window(end, 0.05, 0)
    filters = {
        "parts of words": {"text": "ogin succee"},
        "another case": {"text": "ORDER PLACED"},
        "a short text": {"text": "cus_0"},
        "a regex": {"regex": r"sku=\d{2}\b"},
    }
    return [Task(name=name, arguments=arguments | window) for name, arguments in filters.items()]


class _Facts:
    """What one pass over the day counts."""

    def __init__(self, company: Company, line_count: int, texts: list[str]) -> None:
        self.count_by_text: Counter[str] = Counter()
        self.shop_errors: Counter[str] = Counter()
        self.recent_durations: list[int] = []
        self.outage_error_count = 0
        for second, line in company.generate_day(line_count):
            whole_line = f"{line.message} {line.fields}"
            for text in texts:
                if text in whole_line:
                    self.count_by_text[text] += 1
            if line.level == "error" and NAMESPACE_BY_WORKLOAD[line.workload] == "shop":
                self.shop_errors[line.workload] += 1
            if line.workload != "checkout" or not line.fields:
                continue
            hours_ago = (DAY_SECONDS - second) / 3600
            if hours_ago <= 2:
                self.recent_durations.append(int(line.fields["duration_ms"]))
            if line.level == "error" and 5 < hours_ago <= 7:
                self.outage_error_count += 1


def _build_query_task(name: str, query: str, rows: JsonValue) -> Task:
    return Task(name=name, tool="sql_query", arguments={"query": query}, answer=rows)


def _format_window(end: datetime, from_hours_ago: float, to_hours_ago: float) -> dict[str, str]:
    return {
        "start": f"{end - timedelta(hours=from_hours_ago):%Y-%m-%dT%H:%M:%SZ}",
        "end": f"{end - timedelta(hours=to_hours_ago):%Y-%m-%dT%H:%M:%SZ}",
    }


def _format_condition(end: datetime, hours: float) -> str:
    window = _format_window(end, hours, 0)
    return f"ts >= '{window['start']}' AND ts < '{window['end']}'"
