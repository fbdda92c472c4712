from common import TURN_SECONDS, gauges, read_state, run_service


def poll_rates(turn: int) -> str:
    if read_state("session") == "revoked":
        gauges["rates_age_seconds"] = gauges.get("rates_age_seconds", 0) + TURN_SECONDS
        return "ERROR vendor returned 401 code=E17 credentials not valid; serving last known rates"
    gauges["rates_age_seconds"] = turn % 3
    return f"INFO refreshed pairs=164 took_ms={80 + turn % 23}"


run_service(poll_rates)
