from common import gauges, read_state, run_service

LIMIT_MIB = 2000


def join_labels(turn: int) -> str:
    scratch_mib = int(read_state("scratch", "620")) + turn % 5
    audit_mib = int(read_state("audit", "140"))
    used_ratio = (scratch_mib + audit_mib) / LIMIT_MIB
    gauges['spool_size_mib{dir="scratch"}'] = scratch_mib
    gauges['spool_size_mib{dir="audit"}'] = audit_mib
    gauges["spool_used_ratio"] = used_ratio
    if used_ratio > 0.9:
        return f"WARN intake throttled: /spool/scratch={scratch_mib}Mi /spool/audit={audit_mib}Mi limit={LIMIT_MIB}Mi"
    return f"INFO joined labels={15 + turn % 8} spool_used={used_ratio:.0%}"


run_service(join_labels)
