from common import gauges, read_state, run_service


def write_vectors(turn: int) -> str:
    worker_count = int(read_state("workers", "4"))
    shard = read_state("shard", "11")
    gauges["reindex_workers"] = worker_count
    return f"INFO shard={shard}/40 workers={worker_count} upserted={worker_count * 50 + turn % 17}"


run_service(write_vectors)
