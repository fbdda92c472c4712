from common import gauges, read_state, run_service


def score_transactions(turn: int) -> str:
    bad_index = read_state("index")
    gauges["scorer_fallback_ratio"] = (0.41 if bad_index else 0.002) + turn % 4 / 1000
    if bad_index and turn % 2:
        return f"ERROR model=txn-v31 gather failed: index {int(bad_index) + turn % 97} out of range [0, 50000); using rules"
    fallback_count = 82 + turn % 4 if bad_index else turn % 2
    return f"INFO model=txn-v31 scored={200 + turn % 7} fallback={fallback_count}"


run_service(score_transactions)
