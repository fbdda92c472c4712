import time

from common import TURN_SECONDS, write_log

MESSAGES = (
    "INFO scanning prefix=refund/ versions=4",
    "INFO kept refund/abuse-v22 age_days=3",
    "INFO removed refund/abuse-v21 age_days=19",
    "INFO removed refund/calibrator-v6 age_days=33",
    "INFO kept refund/baseline-v2 age_days=210 pinned=true",
    "INFO finished removed=2 kept=2",
)

for message in MESSAGES:
    write_log(message)
    time.sleep(TURN_SECONDS)
