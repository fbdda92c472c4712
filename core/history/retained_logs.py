"""The last log lines of a container run that has ended."""

from __future__ import annotations

from datetime import datetime

from interlock.core.clock import format_time
from interlock.core.clusters.history_records import POD_LOGS, HistoryRecord, compress_body
from interlock.core.strict_model import StrictModel


class RetainedLog(StrictModel):
    """The lines of one container run, each with the kubelet's timestamp, as they were read at `at`."""

    id: str
    namespace: str
    pod: str
    workload: str
    at: datetime
    container: str
    run: int
    """The container's restart count during this run."""
    text: str
    node: str = ""
    image: str = ""
    labels: dict[str, str] = {}  # noqa: RUF012 - pydantic copies the default
    reason: str = ""
    """Why the run ended, such as `OOMKilled`. It is '' if the pod was deleted while the container ran."""
    exit_code: int | None = None
    has_last_line: bool = True
    """False if the container still ran when it was read, so that later lines may be missing."""
    has_first_line: bool = True

    @classmethod
    def from_record(cls, record: HistoryRecord) -> RetainedLog:
        identity = {
            "id": record.id,
            "namespace": record.namespace,
            "pod": record.name,
            "workload": record.owner,
        }
        return cls.model_validate({**record.parse_body().raw, **identity, "at": record.at})

    def to_record(self) -> HistoryRecord:
        body = self.model_dump(
            mode="json", exclude={"id", "namespace", "pod", "workload", "at"}, exclude_defaults=True
        )
        return HistoryRecord(
            self.id, POD_LOGS, self.namespace, self.pod, self.workload, self.at, compress_body(body)
        )

    def describe_origin(self) -> str:
        """Say that the lines come from the history, how the run ended, and which lines may be missing."""
        ending = f", ended: {self.reason}, exit code {self.exit_code}" if self.reason else ""
        description = f"the lines of {self.pod}/{self.container} are from Interlock's history (read at {format_time(self.at)}{ending})"
        if not self.has_first_line:
            description += "; earlier lines were not stored"
        if not self.has_last_line:
            description += "; it may have written more after that"
        return description
