import random
import time

from common import count_request, serve_http, write_log


def score_payment(route, payment):
    seconds = random.uniform(0.02, 0.13)
    time.sleep(seconds)
    count_request(route, 200, seconds)
    write_log("info", "scored", payment=payment["payment"], status=200, duration_ms=round(seconds * 1000))
    return 200


write_log("info", "loading the scoring model", model="gbm-41")
weights = b"w" * (96 << 20)
serve_http(score_payment)
