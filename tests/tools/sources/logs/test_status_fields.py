"""The status of a request is found in the access logs of the usual proxies, by SQL, by groups and by the checks."""

from __future__ import annotations

import pytest

from interlock.tools.analysis.sql.tables.log_columns import iter_log_rows
from interlock.tools.sources.logs.access_lines import parse_access_log_line
from interlock.tools.sources.logs.backend import LogLine
from interlock.tools.sources.logs.records import parse_log_record
from interlock.tools.sources.logs.status_fields import read_http_status

JSON_LINES = [
    '{"method":"GET","path":"/cart","response_code":503,"response_code_details":"via_upstream"}',
    '{"OriginStatus":200,"DownstreamStatus":503,"RequestMethod":"GET","RequestPath":"/cart","msg":""}',
    '{"target_status_code":"200","elb_status_code":"503","request_method":"GET","path":"/cart"}',
    '{"status":"ok","req":{"method":"GET","url":"/cart"},"res":{"statusCode":503}}',
]
BALANCER_LINE = (
    "https 2027-01-09T10:00:00.186641Z app/shop/50dc6c49 192.0.2.1:2817 10.0.0.1:80 {} 34 366 "
    '"GET https://shop.example.com:443/cart?id=1 HTTP/1.1" "curl/8.5.0" - -'
)
BALANCER_LINES = [BALANCER_LINE.format(part) for part in ("0.000 0.001 0.000 503 200", "-1 -1 -1 503 -")]


@pytest.mark.parametrize("text", [*JSON_LINES, *BALANCER_LINES])
def test_the_status_is_the_one_that_the_client_got(text):
    assert list(iter_log_rows(("status",), [(None, text)], {})) == [[503]]
    request = parse_access_log_line(text)
    assert (request.path, request.status) == ("/cart", "503")


@pytest.mark.parametrize("text", JSON_LINES)
def test_a_json_line_without_a_message_is_grouped_by_its_status(text):
    assert parse_log_record(LogLine(None, "", "", "", text, (), "", 0)).get_field("status") == "503"


@pytest.mark.parametrize(
    "fields",
    [{"exit_status": 137, "request_id": "r1"}, {"status": "paid"}, {"zip_code": 503, "method": "GET"}],
)
def test_another_number_is_no_status(fields):
    assert read_http_status(fields) is None
