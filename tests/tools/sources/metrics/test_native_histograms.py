"""A real Prometheus with native histograms gives the same answers as with classic ones."""

from __future__ import annotations

import struct
from urllib.request import Request, urlopen

import pytest

from evals.prove.alerting import asked, free_port, program, until
from interlock.core.errors import PolicyDenied
from tests.tools.sources.metrics.conftest import needed
from tests.tools.sources.metrics.history import NOW

pytestmark = pytest.mark.system
REQUESTS = "http_server_request_duration_seconds"
PASSWORD = "Zk3vTq9xWm2rLp7d"


def encode_varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + encode_varint(number >> 7)


def encode_field(number, value):
    """Encode one field of a protocol buffer. The numbers are those of Prometheus' prompb/types.proto."""
    if isinstance(value, float):
        return encode_varint(number << 3 | 1) + struct.pack("<d", value)
    if isinstance(value, int):
        return encode_varint(number << 3) + encode_varint(value)
    return encode_varint(number << 3 | 2) + encode_varint(len(value)) + value


def encode_histogram_sample(count, milliseconds):
    """All observations lie between 2 and 4."""
    span = encode_field(1, 4) + encode_field(2, 1)
    fields = {1: count, 3: count * 3.0, 6: 0, 11: span, 12: encode_varint(2 * count), 15: milliseconds}
    return encode_field(4, b"".join(map(encode_field, fields, fields.values(), strict=True)))


def encode_float_sample(count, milliseconds):
    return encode_field(2, encode_field(1, float(count)) + encode_field(2, milliseconds))


def encode_series(name, encode_sample, service, status="200", silent_minutes=0, **labels):
    """One request a second, for half an hour."""
    labels |= {"__name__": name, "namespace": "shop", "service": service, "http_response_status_code": status}
    parts = [
        encode_field(1, encode_field(1, label.encode()) + encode_field(2, value.encode()))
        for label, value in sorted(labels.items())
    ]
    start = int(NOW.timestamp()) - 1_800
    for second in range(0, 1_801 - 60 * silent_minutes, 30):
        parts.append(encode_sample(1_000 + second, (start + second) * 1_000))
    return encode_field(1, b"".join(parts))


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory):
    needed("prometheus")
    all_series = [
        encode_series(REQUESTS, encode_histogram_sample, "cart"),
        encode_series(REQUESTS, encode_histogram_sample, "cart", "500"),
        encode_series(REQUESTS, encode_histogram_sample, "both"),
        encode_series(f"{REQUESTS}_count", encode_float_sample, "both"),
        encode_series(f"{REQUESTS}_count", encode_float_sample, "web"),
        encode_series(f"{REQUESTS}_count", encode_float_sample, "gone", silent_minutes=15),
        encode_series("http_requests_total", encode_float_sample, "legacy"),
        encode_series("login_seconds", encode_histogram_sample, "cart", password=PASSWORD),
        encode_series("logins_total", encode_float_sample, "cart", password=PASSWORD),
    ]
    body = b"".join(all_series)
    snappy_literal = encode_varint(len(body)) + b"\xfc" + struct.pack("<I", len(body) - 1) + body
    home = tmp_path_factory.mktemp("native")
    (home / "prometheus.yml").write_text("{}")
    address = f"127.0.0.1:{free_port()}"
    command = [
        "prometheus",
        f"--web.listen-address={address}",
        f"--config.file={home / 'prometheus.yml'}",
        f"--storage.tsdb.path={home / 'data'}",
        "--web.enable-remote-write-receiver",
        "--enable-feature=native-histograms",
    ]
    url = f"http://{address}"
    with program(command, home / "log"):
        until(lambda: (asked(f"{url}/api/v1/labels") or {}).get("status") == "success")
        headers = {"Content-Encoding": "snappy", "Content-Type": "application/x-protobuf"}
        urlopen(Request(f"{url}/api/v1/write", snappy_literal, headers), timeout=60).close()
        yield url


@pytest.mark.parametrize(
    ("question", "values"),
    [
        ("error-rate", {"cart": 0.5, "both": 0, "web": 0}),
        ("traffic", {"cart": 2, "both": 1, "web": 1}),
        ("latency", {"cart": 3.9, "both": 3.9}),
    ],
)
def test_the_usual_questions_read_both_forms_and_count_none_twice(ask, question, values):
    evidence = ask().call_tool("metrics_measure", {"question": question, "namespace": "shop"})
    latest_values = {row["labels"]["service"]: row["points"][-1][1] for row in evidence.data["series"]}
    assert latest_values == pytest.approx(values, rel=0.02)
    assert any("gone (until" in limit for limit in evidence.limits) == (question != "latency")
    assert any("the application" in limit for limit in evidence.limits) == (question != "latency")


@pytest.mark.parametrize("minutes", [0, 10])
def test_a_query_gives_the_count_of_a_histogram_and_says_so(ask, minutes):
    query = f'sum(rate({REQUESTS}{{service="cart"}}[5m]))'
    evidence = ask().call_tool("metrics_query", {"query": query, "minutes": minutes})
    assert [row["last"] for row in evidence.data["series"]] == ["2"]
    assert any("native histogram" in limit for limit in evidence.limits)


def test_an_infinite_series_is_named_without_its_secret(ask):
    evidence = ask().call_tool("metrics_query", {"query": "logins_total / 0"})
    assert list(evidence.data["valueless_series"]) == ["+Inf"]
    assert PASSWORD not in f"{evidence.text} {evidence.data}"


def test_no_matcher_tests_the_secret_label_of_a_histogram(ask):
    with pytest.raises(PolicyDenied):
        ask().call_tool("metrics_query", {"query": 'login_seconds{password=~"Z.*"}'})
