"""The first sign of a trouble: an error that the log had never had before, hours before anybody felt anything."""

from __future__ import annotations

from datetime import datetime, timedelta

from interlock.core.clock import format_time
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.inputs.log_history import LogHistory, Saying
from interlock.tools.diagnose.model import Statement
from interlock.tools.diagnose.report.phrases import quoted
from interlock.tools.logs.message import reason, words

_EARLIER, _KNOWN = timedelta(minutes=10), timedelta(hours=1)
_FEW = 5


def first_sign(scene: DiagnosisContext, workload: ObjectRef, since: datetime | None) -> tuple[Statement, ...]:
    """What the workload complained of once or twice before it began to fail, as a statement; nothing where it did not."""
    history = scene.histories.get(workload)
    if history is None or since is None:
        return ()
    signs = [saying for saying in history.sayings if saying.warns and _is_sign(history, saying, since)]
    sign = max(signs, key=lambda saying: (saying.bad, str(saying.first.at)), default=None)
    if sign is None or sign.first.at is None:
        return ()
    line = sign.first
    said = quoted(words(line.text), 160)
    if why := reason(line.text):
        said += f" because of {quoted(why, 120)}"
    text = f"{workload} had logged for the first time at {format_time(sign.first.at)}: {said}"
    return (Statement(text, (line.shown_by(line.body[:60]),), first_sign=True),)


def _is_sign(history: LogHistory, saying: Saying, since: datetime) -> bool:
    """Whether it was said a few times, after an hour at least without it, and was over before the trouble."""
    first, last = saying.first.at, saying.last.at
    return (
        first is not None
        and last is not None
        and first - history.begin >= _KNOWN
        and since - last >= _EARLIER
        and len(saying.lines) <= _FEW * len(history.pods)
    )
