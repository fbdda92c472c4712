"""Records the OpenAPI definitions that `kubectl explain` needs for the recorded kinds."""

from __future__ import annotations

import gzip
from collections.abc import Sequence

from pydantic import JsonValue

from interlock.core.clusters.transport import Transport
from interlock.core.errors import InterlockError
from interlock.core.redaction import Redactor
from interlock.replay.kube_api.openapi import (
    OPENAPI_FILE_NAME,
    OPENAPI_MEDIA_TYPE,
    filter_openapi_definitions,
)
from interlock.replay.recording.folder import RecordingFolder
from interlock.replay.recording.kinds import ListableKind, MissingDataReporter

OPENAPI_RESOURCE = "openapi"


def record_openapi_definitions(
    transport: Transport,
    folder: RecordingFolder,
    kinds: Sequence[ListableKind],
    redactor: Redactor,
    report_missing: MissingDataReporter,
) -> JsonValue:
    """Fetch the OpenAPI definitions of `kinds` and write them next to `recorded.json`.

    Return the file name and the number of definitions, or None if the document could not be read. Failures
    and omitted definitions are passed to `report_missing`.
    """
    group_version_kinds = [(kind.group, kind.version, kind.kind) for kind in kinds]
    try:
        document = transport.get("/openapi/v2", accept=OPENAPI_MEDIA_TYPE).body
        definitions = filter_openapi_definitions(document, group_version_kinds, redactor.clean_text)
    except InterlockError as error:
        report_missing(OPENAPI_RESOURCE, "", error.message)
        return None
    except (ValueError, RecursionError) as error:
        report_missing(OPENAPI_RESOURCE, "", f"the server's answer is no OpenAPI document: {error}")
        return None
    for name in definitions.omitted_names:
        report_missing(OPENAPI_RESOURCE, "", f"{name} was left out: it quotes a secret")
    folder.write_bytes(f"cluster/{OPENAPI_FILE_NAME}", gzip.compress(definitions.document, mtime=0))
    return {"file": OPENAPI_FILE_NAME, "definitions": definitions.included_count}
