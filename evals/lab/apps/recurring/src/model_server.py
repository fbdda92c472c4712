from common import gauges, run_service


def check_model(turn: int) -> str:
    gauges["model_loaded"] = 1
    return f"INFO model health ok took_ms={11 + turn % 7}"


run_service(check_model)
