"""A seeded day of a web shop's logs: seven workloads that write JSON, logfmt, access logs, plain text and stack traces."""

from __future__ import annotations

import random
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

DAY_SECONDS = 86_400
NAMESPACE_BY_WORKLOAD = {
    "ingress-nginx": "ingress",
    "checkout": "shop",
    "catalog": "shop",
    "auth": "accounts",
    "payment-api": "payments",
    "ledger-db": "payments",
    "shipping-worker": "fulfilment",
}
_JAVA_FRAMES = "\n\tat com.acme.pay.Gateway.charge(Gateway.java:88)\n\tat java.base/java.lang.Thread.run(Thread.java:1583)"
_TRACEBACK = (
    '\nTraceback (most recent call last):\n  File "/app/labels.py", line 41, in create_label\n'
    "    carrier = CARRIERS[country]\nKeyError: 'XK'"
)


class Line(NamedTuple):
    """A log record. Only a workload that writes JSON has `fields`."""

    workload: str
    level: str
    message: str
    fields: dict[str, str | int] | None = None


@dataclass(frozen=True)
class Visit:
    """The ids that the lines of one request share."""

    request_id: str
    order_id: str
    customer_id: str
    address: str


class Company:
    """Writes the day. The tasks ask about the four visits that are its attributes."""

    def __init__(self, seed: int) -> None:
        self._random = random.Random(seed)
        self.failed_request = self._draw_visit()
        self.lost_order = self._draw_visit()
        self.regular_customer = self._draw_visit(customer_id=f"cus_{self._random.getrandbits(48):012x}")
        self.scanner = self._draw_visit(address=f"203.0.113.{self._random.randrange(100, 250)}")

    def generate_day(self, line_count: int) -> Iterator[tuple[float, Line]]:
        """Yield evenly spaced lines, each with its second of the day. The last request is written whole."""
        incidents = self._plan_incidents()
        written_count = 0
        spacing = (DAY_SECONDS - 60) / line_count
        while written_count < line_count:
            hours_ago = (DAY_SECONDS - written_count * spacing) / 3600
            if incidents and incidents[-1][0] >= hours_ago:
                _, lines = incidents.pop()
            else:
                lines = self._write_traffic()
            for line in lines:
                written_count += 1
                yield written_count * spacing, line

    def _plan_incidents(self) -> list[tuple[float, list[Line]]]:
        """Return the rare lines with their age in hours, newest first."""
        no_label = (
            f"[ERROR] shipping.labels: cannot create a label for {self.lost_order.order_id}{_TRACEBACK}"
        )
        no_memory = (
            "ERROR 1 --- [scheduling-1] c.a.pay.Settlement : Settlement run aborted\n"
            f"java.lang.OutOfMemoryError: Java heap space{_JAVA_FRAMES}"
        )
        timeout = (
            "[error] 31#31: *9041 upstream timed out (110: Operation timed out) while reading response header"
        )
        incidents = [
            (20.0, self._write_failed_purchase(self.failed_request)),
            (14.0, self._write_purchase(self.lost_order)),
            (13.5, [Line("shipping-worker", "error", no_label)]),
            (11.0, [Line("payment-api", "error", no_memory)]),
        ]
        for hours_ago in (22.0, 9.0, 0.2):
            visit = self._draw_visit(customer_id=self.regular_customer.customer_id)
            incidents.append((hours_ago, [*self._write_login(visit), *self._write_purchase(visit)]))
        for hours_ago in (17.0, 16.9, 4.0):
            incidents.append((hours_ago, [Line("ledger-db", "error", "[4127] ERROR:  deadlock detected")]))
        for number in range(25):
            visit = self._draw_visit(address=self.scanner.address)
            incidents.append(
                (18 + number / 100, [self._write_access(visit, f"GET /admin/{number}.php", 404)])
            )
        for number in range(140):
            incidents.append((7 + number / 200, [Line("ingress-nginx", "error", timeout)]))
        for number in range(30):
            incidents.append((6 + number / 200, self._write_failed_purchase(self._draw_visit())))
        return sorted(incidents, key=lambda incident: incident[0])

    def _draw_visit(self, customer_id: str = "", address: str = "") -> Visit:
        customer_number = self._random.randrange(50_000)
        return Visit(
            request_id=str(uuid.UUID(int=self._random.getrandbits(128), version=4)),
            order_id=f"ORD-{self._random.randrange(10**8, 10**9)}",
            customer_id=customer_id or f"cus_{customer_number * 5_629_499_533:012x}",
            address=address or f"198.51.100.{customer_number % 250}",
        )

    def _write_traffic(self) -> list[Line]:
        visit = self._draw_visit()
        share = self._random.random()
        if share < 0.001:
            return self._write_failed_purchase(visit)
        if share < 0.002:
            return [Line("catalog", "error", 'level=error msg="price lookup failed" err="context canceled"')]
        if share < 0.02:
            return [Line("catalog", "warn", 'level=warn msg="stale cache entry" cache=prices')]
        if share < 0.12:
            return self._write_purchase(visit)
        if share < 0.2:
            return self._write_login(visit)
        if share < 0.6:
            return [
                Line("catalog", "debug", f'level=debug msg="cache hit" sku={self._random.randrange(9000)}')
            ]
        sku = self._random.randrange(9000)
        message = f'level=info msg="product served" sku={sku} request_id={visit.request_id}'
        return [Line("catalog", "info", message), self._write_access(visit, f"GET /products/{sku}", 200)]

    def _write_login(self, visit: Visit) -> list[Line]:
        email = f"user{self._random.randrange(50_000)}@example.com"
        login = Line("auth", "info", "login succeeded", {"customer_id": visit.customer_id, "email": email})
        return [login, self._write_access(visit, "POST /login", 200)]

    def _write_purchase(self, visit: Visit) -> list[Line]:
        charge = f"Charged {visit.customer_id} for order {visit.order_id}."
        return [
            Line("payment-api", "info", f"INFO 1 --- [{visit.request_id}] c.a.pay.Charges : {charge}"),
            self._write_checkout(visit, "info", "order placed"),
            self._write_access(visit, "POST /orders", 201),
            Line("shipping-worker", "info", f"[INFO] shipping.queue: queued order={visit.order_id}"),
        ]

    def _write_failed_purchase(self, visit: Visit) -> list[Line]:
        failure = f"Charge failed\njava.net.SocketTimeoutException: Read timed out{_JAVA_FRAMES}"
        return [
            Line("payment-api", "error", f"ERROR 1 --- [{visit.request_id}] c.a.pay.Charges : {failure}"),
            self._write_checkout(visit, "error", "payment unavailable"),
            self._write_access(visit, "POST /orders", 502),
        ]

    def _write_checkout(self, visit: Visit, level: str, message: str) -> Line:
        fields: dict[str, str | int] = {
            "request_id": visit.request_id,
            "order_id": visit.order_id,
            "customer_id": visit.customer_id,
            "duration_ms": round(self._random.lognormvariate(5, 0.6)),
        }
        return Line("checkout", level, message, fields)

    def _write_access(self, visit: Visit, request: str, status: int) -> Line:
        size = self._random.randrange(200, 9000)
        message = f'{visit.address} - - [TIME] "{request} HTTP/1.1" {status} {size} "-" "Mozilla/5.0" {visit.request_id}'
        return Line("ingress-nginx", "error" if status >= 500 else "info", message)
