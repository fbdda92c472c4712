"""Refuses an invalid label selector as a Kubernetes API server does."""

from __future__ import annotations

from interlock.core.clusters import label_requirements
from interlock.core.clusters.label_requirements import Requirement
from interlock.core.errors import BadInput
from interlock.replay.kube_api.statuses import build_bad_request_error


def parse_label_selector(text: str) -> tuple[Requirement, ...]:
    """Parse a label selector. Raises Failure (400) if the server would reject it."""
    try:
        return label_requirements.parse_label_selector(text)
    except BadInput as error:
        raise build_bad_request_error(error.message) from None
