"""Templates of the access log lines that common servers write."""

FORMATS = {
    "common": '10.0.0.7 - - [06/May/2026:13:50:00 +0000] "{method} {path} HTTP/1.1" {status} 21',
    "envoy": '[2026-05-06T13:50:00.310Z] "{method} {path} HTTP/2" {status} UT 0 24 300 - "-"',
    "haproxy": '10.0.0.7:41334 [06/May/2026:13:50:00.764] public app/one 0/0/0/-1/303 {status} 198 - - sH-- 1/1/0/0/0 0/0 "{method} {path} HTTP/1.1"',
    "haproxy-h2": '10.0.0.7:4 [06/May/2026:13:50:00.764] public~ app/one 0/0/0/3/+3 {status} +19 - - ---- 1/1/0/0/+1 0/0 {{a|b}} "{method} https://shop.test{path} HTTP/2.0"',
    "gin": '[GIN] 2026/05/06 - 13:50:00 | {status} |     1.20ms |       10.0.0.7 | {method:7} "{path}"',
    "logfmt": "msg=request status={status} method={method} path={path} ms=12",
    "json": '{{"status_code":{status},"uri":"{path}","httpMethod":"{method}"}}',
    "words": "{method} {path} status={status} duration=20ms",
}
