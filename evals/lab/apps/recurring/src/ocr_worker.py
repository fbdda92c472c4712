import os

from common import read_state, run_service

QUEUE = os.environ["QUEUE"]


def read_scans(turn: int) -> str:
    if turn == 0:
        return f"INFO subscribed queue={QUEUE}"
    if read_state("threads") == "blocked":
        return "INFO heartbeat completed=0 busy_threads=4/4"
    if QUEUE != "scans.live":
        return "INFO heartbeat completed=0 busy_threads=0/4"
    return f"INFO heartbeat completed={4 + turn % 3} busy_threads=2/4"


run_service(read_scans)
