from common import TURN_SECONDS, gauges, read_state, run_service


def dispatch_scans(turn: int) -> str:
    if read_state("consumer") == "idle":
        age_seconds = gauges.get("scan_oldest_seconds", 0) + TURN_SECONDS
        gauges["scan_oldest_seconds"] = age_seconds
        return f"WARN no acknowledgement from ocr-worker oldest_seconds={age_seconds}"
    gauges["scan_oldest_seconds"] = 2 + turn % 2
    return f"INFO acknowledged scans={4 + turn % 3}"


run_service(dispatch_scans)
