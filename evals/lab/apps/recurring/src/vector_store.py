from common import gauges, read_state, run_service

POOL_SIZE = 32


def serve_reads(turn: int) -> str:
    writer_count = int(read_state("writers", "4"))
    reader_count = min(14, POOL_SIZE - writer_count)
    used_count = writer_count + reader_count
    wait_ms = (940 if used_count == POOL_SIZE else 3) + turn % 9
    gauges['store_connections{client="reindexer"}'] = writer_count
    gauges['store_connections{client="online"}'] = reader_count
    gauges["store_read_wait_ms"] = wait_ms
    return f"INFO pool={used_count}/{POOL_SIZE} read_wait_ms={wait_ms}"


run_service(serve_reads)
