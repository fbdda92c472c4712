import json
import sys
import threading
from collections import Counter
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BUCKETS = (0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, "+Inf")
metrics = Counter()
metrics_lock = threading.Lock()


def write_log(level, message, **fields):
    timestamp = datetime.now(UTC).isoformat(timespec="milliseconds")
    sys.stdout.write(json.dumps({"time": timestamp, "level": level, "msg": message, **fields}) + "\n")


def count_request(route, status, seconds):
    with metrics_lock:
        metrics[f'http_requests_total{{route="{route}",status="{status}"}}'] += 1
        metrics[f'http_request_duration_seconds_count{{route="{route}"}}'] += 1
        metrics[f'http_request_duration_seconds_sum{{route="{route}"}}'] += seconds
        for bound in BUCKETS:
            series = f'http_request_duration_seconds_bucket{{route="{route}",le="{bound}"}}'
            metrics[series] += seconds <= float(bound)


def serve_http(handle_post=None):
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            with metrics_lock:
                text = "".join(f"{series} {value}\n" for series, value in metrics.items())
            self.send_text(200, text)

        def do_POST(self):
            body = self.rfile.read(int(self.headers["content-length"]))
            status = handle_post(self.path, json.loads(body))
            self.send_text(status, "")

        def send_text(self, status, text):
            try:
                self.send_response(status)
                self.end_headers()
                self.wfile.write(text.encode())
            except ConnectionError:
                pass

        def log_message(self, *_):
            pass

    write_log("info", "listening", port=8080)
    ThreadingHTTPServer(("", 8080), Handler).serve_forever()
