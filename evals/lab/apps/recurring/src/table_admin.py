import sys

from common import write_log

write_log(f"INFO {sys.argv[1]} finished ranges=381204")
