import json
import os
import random
import threading
import time
from urllib.request import urlopen

from common import write_log

MERCHANTS = (
    ("nordmart", "EUR", 34),
    ("velo-parts", "eur", 22),
    ("kettle-and-co", "GBP", 14),
    ("sunset-tickets", "usd", 13),
    ("pixel-print", "USD", 8),
    ("alpine-gear", "eur", 5),
    ("tulip-books", "EUR", 4),
)


def send_payment():
    [(merchant, currency, _)] = random.choices(MERCHANTS, [weight for *_, weight in MERCHANTS])
    [route] = random.choices(["/v1/payments", "/v1/refunds"], [9, 1])
    payment_id = f"pay_{random.getrandbits(32):08x}"
    cents = random.randrange(300, 20000)
    payment = {"payment": payment_id, "merchant": merchant, "currency": currency, "cents": cents}
    url = os.environ["PAYMENTS_URL"] + route
    try:
        urlopen(url, json.dumps(payment).encode(), 5).close()
        write_log("info", "order completed", payment=payment_id)
    except OSError as error:
        write_log("warning", "order not completed", payment=payment_id, url=url, error=str(error))


while True:
    threading.Thread(target=send_payment).start()
    time.sleep(0.25 if os.environ["ENVIRONMENT"] == "prod" else 1)
