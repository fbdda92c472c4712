import os

from common import gauges, read_state, run_service


def consume_batch(turn: int) -> str:
    bad_batch = read_state("batch")
    if bad_batch and bad_batch != os.environ.get("SKIP_BATCH"):
        gauges["clearing_pending_records"] = max(gauges.get("clearing_pending_records", 0), 4200) + 12
        return f"ERROR batch={bad_batch} source=acquirer-north trailer checksum mismatch; retrying (SKIP_BATCH overrides)"
    gauges["clearing_pending_records"] = 20 + turn % 13
    return f"INFO committed records={10 + turn % 5}"


run_service(consume_batch)
