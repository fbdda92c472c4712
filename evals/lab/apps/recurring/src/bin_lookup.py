from common import gauges, read_state, run_service


def resolve_issuers(turn: int) -> str:
    overlap_count = int(read_state("overlaps", "0"))
    unknown_count = 2 + overlap_count // 4 + turn % 3
    gauges["issuer_unknown_ratio"] = unknown_count / 1000
    if overlap_count and turn % 3 == 0:
        return f"WARN range table inconsistent after delta: overlapping_ranges={overlap_count}"
    return f"INFO lookups=1000 issuer_unknown={unknown_count}"


run_service(resolve_issuers)
