import os

from common import gauges, read_state, run_service

PARSER_SCHEMA = int(os.environ["PARSER_SCHEMA"])


def enrich_sessions(turn: int) -> str:
    event_schema = int(read_state("schema", str(PARSER_SCHEMA)))
    client_rates = {"web-5.2.0": 300, "ios-8.3.1": 310, "android-8.3.2": 390}
    if read_state("release"):
        client_rates.update({"android-8.3.2": 50, "android-8.4.0": 340})
    base_ratio = 0.01 if event_schema == PARSER_SCHEMA else 0.35
    missing_total = 0
    for client, event_rate in client_rates.items():
        missing_rate = event_rate if client == "android-8.4.0" else round(event_rate * base_ratio) + turn % 2
        gauges[f'session_events_per_minute{{client="{client}"}}'] = event_rate
        gauges[f'session_incomplete_per_minute{{client="{client}"}}'] = missing_rate
        missing_total += missing_rate
    gauges["fingerprint_missing_ratio"] = missing_total / 1000
    if turn % 5 == 0:
        return f"INFO newest_event_schema={event_schema} parser_schema={PARSER_SCHEMA}"
    level = "WARN" if missing_total > 200 else "INFO"
    return f"{level} window=60s events=1000 fingerprint_missing={missing_total}"


run_service(enrich_sessions)
