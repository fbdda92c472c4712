"""Google Cloud Logging as a log store. `test_other_stores.py` asks it the questions that all stores answer."""

from __future__ import annotations

import random
from contextlib import suppress

import pytest
import re2

from interlock.core.errors import BadInput, Forbidden, PolicyDenied, Unreachable
from interlock.tools.sources.logs import cloud_logging_filters as filters
from interlock.tools.sources.logs.levels import build_level_prefilter_regex
from interlock.tools.sources.logs.multiline import TRACE_ROW_FILTER_REGEX
from tests.fakes.cloud_logging import PROJECT, CloudLogging, FilterParser
from tests.support.scripted_product import SECRET, open_product  # noqa: F401  a fixture
from tests.tools.sources.logs.conftest import minutes_ago

HIDE_BANK = (
    'forbid(principal, action, resource) when { context has namespace && context.namespace == "bank" }'
)


@pytest.fixture
def google():
    return CloudLogging(SECRET)


@pytest.fixture
def open_search(google, serve, open_product):  # noqa: F811
    def open_store(*rules, **settings):
        source = {"kind": "cloudlogging", "index": PROJECT, "url": serve(google), "secret_variable": "TOKEN"}
        logs = {"sources": {"gke": source | settings}}
        runtime = open_product(
            *rules, logs=logs, redaction={"unredacted_search": {"logs:gke": ["*"]}}
        ).runtime
        return lambda **args: runtime.call_tool("log_search", args)

    return open_store


def add_busy_lines(google, count):
    for number in range(count):
        google.add_container_line(
            minutes_ago(5), f"team{number % 40}", f"web-{number % 7}", f"served {number}"
        )


def list_messages(evidence):
    return evidence.data["text"].split("\n") if evidence.data["lines"] else []


def test_an_empty_page_with_a_token_is_not_the_end(google, open_search):
    google.scan_size = 100
    add_busy_lines(google, 450)
    google.add_container_line(minutes_ago(30), "shop", "api-1", "disk full")
    search = open_search()
    evidence = search(text="disk full")
    assert list_messages(evidence) == ["disk full"]
    assert len(google.requests) == 5
    assert not evidence.limits
    assert not search(text="no such line").limits


@pytest.mark.parametrize(
    "args", [{"text": "disk"}, {"count_by": "pod"}, {"group_by": ["pod"]}, {"patterns": True}]
)
def test_a_search_or_count_that_runs_out_of_pages_says_so(google, open_search, args):
    google.scan_size = 10
    add_busy_lines(google, 150)
    google.add_container_line(minutes_ago(30), "shop", "api-1", "disk full")
    assert open_search()(**args).text.startswith("incomplete: the search of gke stopped after the newest")


def test_the_rate_limit_keeps_the_lines_that_were_read(google, open_search):
    google.scan_size = 10
    google.allowed_requests = 2
    add_busy_lines(google, 50)
    search = open_search()
    evidence = search()
    assert len(list_messages(evidence)) == 20
    assert "stopped after the newest 20 entries: gke is busy (HTTP 429)" in evidence.text
    with pytest.raises(Unreachable, match="Read requests"):
        search()


def test_each_kind_of_payload_becomes_a_line(google, open_search):
    google.add_container_line(
        minutes_ago(5), "shop", "api-1", {"msg": "charge failed", "error": "no route", "order": "A17"}
    )
    google.add_container_line(minutes_ago(4), "shop", "api-1", {"queue": "mail"})
    audit = {
        "@type": "type.googleapis.com/google.cloud.audit.AuditLog",
        "methodName": "v1.compute.instances.insert",
        "status": {"code": 8, "message": "QUOTA_EXCEEDED"},
    }
    google.add_entry(minutes_ago(3), "gce_instance", {}, protoPayload=audit, severity="ERROR")
    request = {"requestMethod": "GET", "requestUrl": "https://shop.example/cart", "status": 503}
    google.add_entry(minutes_ago(2), "cloud_run_revision", {"service_name": "cart"}, httpRequest=request)
    search = open_search()
    charge, queue, insert, cart = list_messages(search())
    assert charge == 'charge failed error="no route"'
    assert "mail" in queue
    assert insert == "v1.compute.instances.insert QUOTA_EXCEEDED"
    assert cart == "GET https://shop.example/cart 503"
    assert list_messages(search(service="cart")) == [cart]
    assert list_messages(search(labels={"container": "app", "labels.k8s-pod/app": "api"})) == [charge, queue]
    for args in ({"text": "order=A17"}, {"labels": {"order": "A17"}}):
        assert "charge failed" in search(**args).text


def test_the_level_of_a_line_comes_before_that_of_its_stream(google, open_search):
    add_busy_lines(google, 300)
    for payload, severity in (
        ("ERROR on stdout", "INFO"),
        ("plain on stderr", "ERROR"),
        ({"message": "numbered", "level": 50}, "INFO"),
        ("INFO stated as critical", "CRITICAL"),
        ("INFO on stderr", "ERROR"),
        ({"message": "no error here", "level": "info"}, "ERROR"),
    ):
        google.add_container_line(minutes_ago(30), "shop", "api-1", payload, severity)
    evidence = open_search()(level="error")
    assert set(list_messages(evidence)) == {
        "ERROR on stdout",
        "plain on stderr",
        "numbered",
        "INFO stated as critical",
    }
    assert evidence.data["scanned"] == 6


def test_every_known_level_field_marks_an_error(google, open_search):
    add_busy_lines(google, 50)
    level_fields = [
        {"log.level": "error"}, {"log": {"level": "ERROR"}}, {"severity_text": "ERROR"}, {"@level": "error"},
        {"@l": "Fatal"}, {"s": "E"}, {"LogLevel": "Critical"}, {"levelno": 40}, {"status": 503},
    ]  # fmt: skip
    for number, fields in enumerate(level_fields):
        google.add_container_line(minutes_ago(30), "shop", "api-1", {"message": f"case {number}", **fields})
    google.add_container_line(
        minutes_ago(30), "shop", "api-1", {"message": "twin", "s": "I", "errors": "no error"}
    )
    search = open_search()
    for level in ("error", "warn"):
        assert sorted(list_messages(search(level=level))) == [f"case {number}" for number in range(9)]


def test_the_text_does_not_lower_the_severity_of_a_json_line(google, open_search):
    message = "gateway answered POST /charge 200 without a body"
    google.add_container_line(minutes_ago(5), "shop", "api-1", {"message": message}, "ERROR")
    assert list_messages(open_search()(level="error")) == [message]


def test_a_text_is_found_in_the_trace_and_the_request_of_an_entry(google, open_search):
    google.add_entry(
        minutes_ago(5), "cloud_run_revision", {"service_name": "cart"}, textPayload="declined",
        trace=f"projects/{PROJECT}/traces/4bf92f35", httpRequest={"requestUrl": "/api/refund"},
    )  # fmt: skip
    search = open_search()
    for text, line_count in (("4bf92f35", 1), ("/api/refund", 1), ("/api/pay", 0)):
        assert len(list_messages(search(text=text))) == line_count


@pytest.mark.parametrize("label", ["job_name", "function_name", "module_id", "job_id"])
def test_a_job_or_function_is_a_workload(google, open_search, label):
    for name in ("nightly", "hourly"):
        google.add_entry(minutes_ago(5), "cloud_run_job", {label: name}, textPayload=f"{name} ended")
    assert list_messages(open_search()(workload="nightly")) == ["nightly ended"]


def test_a_line_of_composer_is_found_by_its_dag_and_its_environment(google, open_search):
    add_busy_lines(google, 20)
    google.add_entry(
        minutes_ago(5), "cloud_composer_environment", {"environment_name": "etl"}, textPayload="Task failed",
        labels={"workflow": "fraud_training", "task-id": "fit_model"},
    )  # fmt: skip
    search = open_search()
    for args in ({"text": "fit_model"}, {"workload": "fraud_training"}, {"workload": "etl"}):
        [message] = list_messages(search(**args))
        assert message.startswith("Task failed")
    assert not list_messages(search(text="gke-prod-pool"))


def test_the_namespace_policy_holds_also_for_a_native_query(google, open_search):
    google.add_container_line(minutes_ago(5), "shop", "api-1", "order paid")
    google.add_container_line(
        minutes_ago(4), "bank", "vault-1", {"message": "salary paid", "namespace": "shop"}
    )
    google.add_entry(
        minutes_ago(3), "gce_instance", {}, jsonPayload={"message": "rent paid", "namespace": "shop"}
    )
    search = open_search(HIDE_BANK)
    query = 'resource.labels.namespace_name="bank" OR "paid"'
    assert list_messages(search()) == ["order paid"]
    assert list_messages(search(query=query, namespace="shop")) == ["order paid"]
    with pytest.raises(BadInput, match="a query needs one"):
        search(query=query)
    with pytest.raises(PolicyDenied):
        search(query=query, namespace="bank")


def test_a_native_query_stays_within_the_labels_of_the_source(google, open_search):
    google.add_container_line(minutes_ago(5), "shop", "api-1", 'order "a)" paid')
    google.add_container_line(minutes_ago(4), "shop", "api-1", "test paid", cluster="staging")
    search = open_search(labels={"cluster_name": "prod"})
    assert list_messages(search(query=r'textPayload:"\"a)\"" OR "paid"')) == ['order "a)" paid']
    for query in ('"a") OR ("paid"', '"paid" -- note', '"paid', "'paid'", r'"a\\"'):
        with pytest.raises(BadInput, match="no whole filter"):
            search(query=query)
    with pytest.raises(BadInput, match="refuses the filter"):
        search(query='colour="red"')
    with pytest.raises(BadInput, match="at most 20000 characters"):
        search(labels={f"label{number}": "x" * 150 for number in range(50)})


def test_errors_name_the_role_and_the_setting(open_search):
    with pytest.raises(Forbidden) as refusal:
        open_search(index="another-project")()
    assert "roles/logging.viewer" in refusal.value.hint
    with pytest.raises(BadInput, match=r"logs\.sources\.gke\.index must name"):
        open_search(index="")()


def test_no_value_or_filter_changes_the_other_conditions():
    generator = random.Random(7)
    pieces = ['"', "(", ")", " OR ", " AND ", "NOT ", "--", "\n", "\\", "paid", '"paid"', " ", "é", "."]
    parsed_count = 0
    for _ in range(3000):
        text = "".join(generator.choices(pieces, k=generator.randint(1, 6)))
        with suppress(BadInput):
            test_entry = FilterParser(filters.build_comparison(f"labels.{text}", text)).parse_filter()
            assert test_entry({"labels": {text: text}})
            assert not test_entry({"labels": {text: f"{text}x"}})
        for condition in filters.list_text_conditions(text):
            assert FilterParser(condition).parse_filter()({"textPayload": text})
        with suppress(BadInput, ValueError, IndexError):
            test_entry = FilterParser(
                f'trace="a" AND {filters.enclose_user_filter(text)} AND insertId="b"'
            ).parse_filter()
            assert not test_entry({"trace": "a", "textPayload": "paid"})
            assert not test_entry({"insertId": "b", "textPayload": "paid"})
            parsed_count += 1
    assert parsed_count > 100


@pytest.mark.parametrize("level", ["warn", "error", "critical"])
def test_the_level_pattern_loses_no_line_with_its_escapes(level):
    regex = f"(?i){build_level_prefilter_regex(level)}|{TRACE_ROW_FILTER_REGEX}"
    plain_regex = filters.remove_regex_escapes(regex)
    assert not {"\\", '"'} & set(plain_regex)
    pattern, plain_pattern = re2.compile(regex), re2.compile(plain_regex)
    generator = random.Random(7)
    pieces = [
        '"',
        "\\",
        " ",
        "\t",
        "[",
        "]",
        "F",
        "0102",
        "10:",
        "503",
        "|",
        "/a",
        "level",
        '":',
        "60",
        "fatal",
        "<3>",
        ")",
    ]
    lines = ["".join(generator.choices(pieces, k=5)) for _ in range(5000)]
    matching_lines = list(filter(pattern.search, lines))
    assert len(matching_lines) > 100
    assert all(map(plain_pattern.search, matching_lines))
    assert not plain_pattern.search("served the cart in 12 ms")


@pytest.mark.parametrize("message", [{}, {"message": "charge failed"}], ids=["no message", "message"])
def test_a_field_is_found_as_json_writes_it(google, open_search, message):
    fields = {"order-id": "A17", "http": {"code": 503}, "retry": True, "note": "one\ntwo"}
    twin_fields = {"order-id": "B2", "parent": "A17", "http": {"code": 200}, "size": 503, "retry": False}
    google.add_container_line(minutes_ago(5), "shop", "api-1", message | fields)
    google.add_container_line(minutes_ago(4), "shop", "api-2", message | twin_fields)
    search = open_search()
    for text in (
        '"order-id":"A17"', '"order-id": "a17"', 'id":"A1', '"code":503', '"retry" : true', r'"note":"one\ntwo"',
    ):  # fmt: skip
        evidence = search(text=text)
        [line] = list_messages(evidence)
        assert line != "charge failed" and "api-1" in evidence.text
        assert not evidence.gaps
    assert not list_messages(search(text='"order-id":"C3"'))


def test_json_inside_a_message_and_a_name_with_a_hyphen_are_found(google, open_search):
    google.add_container_line(minutes_ago(5), "shop", "api-1", {"msg": 'got {"code":7}', "order-id": "A17"})
    search = open_search()
    assert list_messages(search(text='"code":7')) == ['got {"code":7}']
    assert list_messages(search(text="order-id=A17"))
    assert list_messages(search(text='"msg":"got'))


def test_a_text_that_needs_the_original_layout_of_the_json_is_an_incomplete_search(google, open_search):
    google.add_container_line(minutes_ago(5), "shop", "api-1", {"queue": "mail", "code": 7}, "ERROR")
    search = open_search()
    for text in ('"code":7,"queue":"mail"', '{"code":7', '"code":7,', '"coupon":null', '"severity":"ERROR"'):
        assert search(text=text).text.startswith("incomplete:")


@pytest.mark.parametrize("labels", [{}, {"severity": "INFO"}], ids=["no label", "label of the store"])
def test_a_search_confirms_no_part_of_a_card_number(google, open_search, labels):
    payload = {"message": "paid", "order": "A17", "pan": "4242" * 4, "secret": {"value": "Wm3kd92Lq"}}
    google.add_container_line(minutes_ago(5), "shop", "api-1", payload)
    search = open_search()
    for text in ("pan=424242", '"pan":"424242', '"value":"Wm3'):
        assert not list_messages(search(text=text, labels=labels))
    [line] = list_messages(search(text='"order":"A17"', labels=labels))
    assert line == "paid order=A17"
