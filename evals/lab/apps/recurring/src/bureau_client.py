import os

from common import gauges, read_state, run_service

TRUSTED_ISSUERS = os.environ["TRUSTED_ISSUERS"].split(",")
HOST = os.environ["BUREAU_HOST"]


def fetch_reports(turn: int) -> str:
    issuer = read_state("issuer", TRUSTED_ISSUERS[-1])
    peer_name = read_state("peer", HOST)
    is_verified = issuer in TRUSTED_ISSUERS and peer_name == HOST
    gauges["bureau_failure_ratio"] = 0 if is_verified else 1
    if turn % 4 == 0:
        return f"INFO handshake peer_issuer={issuer} peer_san={peer_name} days_left=88"
    if not is_verified:
        return "ERROR report fetch failed: CERTIFICATE_VERIFY_FAILED"
    return f"INFO fetched reports={6 + turn % 5}"


run_service(fetch_reports)
