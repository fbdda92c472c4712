from common import run_service


def evaluate_window(turn: int) -> str:
    return f"INFO evaluated window={turn} quotes={1400 + turn % 41}"


run_service(evaluate_window)
