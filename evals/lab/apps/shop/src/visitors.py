"""Visitors of the named namespaces: a few requests to each, every 20 seconds, for two hours at most. Logs nothing."""
import os
import signal
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor


def visit(namespace, turn):
    calls = [("POST", "/api/orders"), ("GET", "/api/export" if turn % 2 else "/api/orders")]
    if turn % 5 == 0:
        calls += [("GET", "/favicon.ico"), ("POST", "/api/orders?ref=A-1001")]
    for method, path in calls:
        try:
            urllib.request.urlopen(urllib.request.Request(f"http://web.{namespace}.svc.cluster.local.{path}", method=method), timeout=15).read()
        except OSError:
            pass


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
end = time.monotonic() + 7200
with ThreadPoolExecutor(4) as visitors:
    for turn in range(360):
        began = time.monotonic()
        if began > end:
            break
        list(visitors.map(lambda namespace: visit(namespace, turn), sys.argv[1:]))
        time.sleep(max(0, began + 20 - time.monotonic()))
