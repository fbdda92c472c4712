"""The driver of Chromium waits for the page that it was asked to open."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event

import pytest

from tests.fakes.server_thread import serve_in_thread

PAGES = {
    "/running": b'<meta http-equiv="refresh" content="0; url=/done">',
    "/done": b"<body onload=\"fetch('/loaded')\">",
    "/next": b'<script src="/script"></script><button>Approve</button>',
    "/script": b"const end = Date.now() + 500; while (Date.now() < end);",
}


@pytest.mark.system
def test_a_page_that_reloaded_itself_is_not_taken_for_the_next_one(browser):
    has_reloaded = Event()

    class Site(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Type", "text/javascript" if self.path == "/script" else "text/html")
            self.end_headers()
            self.wfile.write(PAGES.get(self.path, b""))
            if self.path == "/loaded":
                has_reloaded.set()

    with ThreadingHTTPServer(("127.0.0.1", 0), Site) as server, serve_in_thread(server):
        tab = browser.tab()
        tab.open(f"http://127.0.0.1:{server.server_port}/running")
        assert has_reloaded.wait(60)
        tab.open(f"http://127.0.0.1:{server.server_port}/next")
        assert tab.script("document.querySelector('button')?.innerText") == "Approve"
