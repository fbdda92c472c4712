"""Groups of checks that relations and rules share."""

from __future__ import annotations

from datetime import timedelta

from interlock.tools.analysis.diagnose.check import Trait
from interlock.tools.analysis.diagnose.checks.registry import select_check_ids

CAUSE_TIME_TOLERANCE = timedelta(minutes=5)
"""The maximum time by which a cause may be observed later than its effect."""
LOG_CHECKS = select_check_ids(Trait.LOGGED)
POD_FAULT_CHECKS = LOG_CHECKS | select_check_ids(Trait.POD_FAULT)
UNSPECIFIC_CHECKS = select_check_ids(Trait.UNSPECIFIC)
