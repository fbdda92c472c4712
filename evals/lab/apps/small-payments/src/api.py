import json
import os
import random
import time
import traceback
from pathlib import Path
from urllib.request import urlopen

import redis
from common import count_request, metrics, serve_http, write_log

FEE_RATES = {"EUR": 0.014, "GBP": 0.015, "USD": 0.029}
ACQUIRER_ERROR_SHARES = {"tulip-books": 0.2}
queue = redis.Redis.from_url(os.environ["QUEUE_URL"])


def process_payment(payment):
    payment["fee"] = round(payment["cents"] * FEE_RATES[payment["currency"].upper()])
    timeout_ms = int(Path("/config/fraud_timeout_ms").read_text())
    fraud_url = os.environ["FRAUD_URL"]
    try:
        urlopen(fraud_url, json.dumps(payment).encode(), timeout_ms / 1000).close()
    except OSError as error:
        return 503, {"error": f"POST {fraud_url}: {getattr(error, 'reason', error)}"}
    time.sleep(random.uniform(0.02, 0.12))
    if random.random() < ACQUIRER_ERROR_SHARES.get(payment["merchant"], 0.023):
        return 502, {"error": random.choice(["acquirer: issuer unavailable", "acquirer: try again later"])}
    metrics["ledger_queue_depth"] = queue.rpush("ledger", json.dumps(payment))
    return 201, {}


def handle_request(route, payment):
    start_time = time.monotonic()
    try:
        status, details = process_payment(payment)
    except Exception as error:
        status = 500
        details = {"error": repr(error), "stack": traceback.format_exc(limit=-1)}
    seconds = time.monotonic() - start_time
    count_request(route, status, seconds)
    fields = {"route": route, "status": status, "duration_ms": round(seconds * 1000), **payment, **details}
    if status >= 500:
        write_log("error", "request failed", **fields)
    else:
        write_log("info", "request served", **fields)
    return status


serve_http(handle_request)
