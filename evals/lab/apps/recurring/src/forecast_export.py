import sys
import time

from common import TURN_SECONDS, write_log

MESSAGES = (
    "INFO exporting markets=DE,FR,NL,HU,PL,SE mode=append",
    "WARN warehouse connection slow; retry succeeded",
    "INFO market=DE committed rows=18210",
    "INFO market=FR committed rows=14377",
    "INFO market=NL committed rows=6092",
    "ERROR market=HU rolled back: value 3104500000 out of range for INT32 column amount_minor",
)

for message in MESSAGES:
    time.sleep(TURN_SECONDS)
    write_log(message)
sys.exit(1)
