import json
import os
import threading

import redis
from common import metrics, serve_http, write_log


def book_payments(queue):
    try:
        while True:
            _, entry = queue.blpop("ledger")
            payment = json.loads(entry)
            metrics["ledger_bookings_total"] += 1
            write_log("info", "booked", payment=payment["payment"], merchant=payment["merchant"])
    except redis.RedisError as error:
        write_log("error", "cannot read the queue", thread="consumer-1", error=repr(error))


connection = redis.Redis.from_url(os.environ["QUEUE_URL"]).client()
metrics["ledger_bookings_total"] = 0
threading.Thread(target=book_payments, args=(connection,), daemon=True).start()
serve_http()
