"""The loop, log and metrics endpoint that all services share."""

import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from socketserver import ThreadingTCPServer

TURN_SECONDS = 4
PORT = 8080

gauges: dict[str, float] = {}


class MetricsServer(ThreadingTCPServer):
    """A server that skips HTTPServer's name lookup at start."""

    allow_reuse_address = HTTPServer.allow_reuse_address
    daemon_threads = True


class MetricsHandler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        snapshot = gauges.copy()
        lines = [f"{series} {value}\n" for series, value in snapshot.items()]
        body = "".join(lines).encode()
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:
        """Keep scrapes out of the log."""


def read_state(name: str, default: str = "") -> str:
    """Return what the harness wrote to /tmp/NAME. A restart clears it."""
    path = Path("/tmp", name)
    if not path.exists():
        return default
    return path.read_text().strip() or default


def write_log(message: str) -> None:
    timestamp = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    print(timestamp, message)


def run_service(run_turn: Callable[[int], str]) -> None:
    """Serve the gauges, and log the line that each turn returns."""
    server = MetricsServer(("", PORT), MetricsHandler)
    thread = threading.Thread(target=server.serve_forever, args=(5,), daemon=True)
    thread.start()
    write_log(f"INFO listening on :{PORT}")
    turn = 0
    while True:
        message = run_turn(turn)
        write_log(message)
        time.sleep(TURN_SECONDS)
        turn += 1
