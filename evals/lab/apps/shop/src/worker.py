"""The worker: takes orders from the queue. What else it keeps is set by its environment."""
import logging
import os
import signal
import sys
import time

from common import cache, database

log = logging.getLogger("worker")
signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))


def number(name, default=0):
    return int(os.environ.get(name, default))


log.info("starting")
spool = os.environ.get("SPOOL", "/var/spool/worker")
os.makedirs(spool, exist_ok=True)
time.sleep(number("WARM_UP_SECONDS"))
log.info("loading the price list")
prices = b"p" * (number("PRICE_LIST_MB", 1) << 20)
pool, queue = [database()], cache()
log.info("ready")
while True:
    try:
        while len(pool) < number("POOL_SIZE", 1):
            pool.append(database())
    except Exception:
        log.debug("the pool stays at %d", len(pool))
    if number("SNAPSHOT_KB"):
        try:
            for part in range(8):
                queue.set(f"snapshot:{time.time_ns()}:{part}", b"s" * (number("SNAPSHOT_KB") << 7))
        except Exception as error:
            log.warning("snapshot skipped: %s", error)
    if number("RENDER_MB"):
        with open(f"{spool}/{time.time_ns()}.raw", "wb") as out:
            out.write(b"r" * (number("RENDER_MB") << 20))
    done = 0
    while queue.rpop("orders"):
        done += 1
    log.info("processed %d orders", done)
    time.sleep(15)
