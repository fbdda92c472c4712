from common import gauges, read_state, run_service


def map_identifiers(turn: int) -> str:
    entry_count = int(read_state("entries", "41870"))
    gauges["mapper_entries"] = entry_count
    return f"INFO lookups={30 + turn % 11} errors=0 entries={entry_count}"


run_service(map_identifiers)
