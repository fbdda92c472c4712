"""Compresses stored evidence.

Most results have about a kilobyte, in which zlib alone finds few repetitions. So it starts from a dictionary of
the text that they share.
"""

from __future__ import annotations

import zlib

_DICTIONARY = (
    b'"},{"path":"spec.template.spec.containers","value":"metadata.labels.app.kubernetes.io/name: '
    b"metadata.annotations.deployment.kubernetes.io/revision: metadata.creationTimestamp: metadata.generation: "
    b"apiVersion: apps/v1\\nspec.replicas: spec.selector.matchLabels.resources.limits.memory: "
    b"resources.requests.cpu: readinessProbe.httpGet.imagePullPolicy: IfNotPresent\\nstatus.conditions"
    b"lastTransitionTime: reason: message: Deployment StatefulSet ReplicaSet ConfigMap Service Running "
    b'{"kind":"file","root":"/","path":"","start_line":1,"end_line":"kind":"document","subject":"","text":"'
    b'"kind":"report","subject":"","text":"daemonsets.apps statefulsets.apps deployments.apps cronjobs.batch '
    b'{"body":{"id":"ev_","tool":"kubernetes_list","args":{"kind":"namespaces","names_only":true,"limit":2000,'
    b'"cluster":""},"kind":"table","subject":"","text":"NAMESPACE   NAME   READY   STATUS   RESTARTS   AGE\\n",'
    b'"taken_at":"202Z","principal":"","locators":[{"kind":"query","system":"kubernetes of cluster ","query":"list '
    b'","start":null,"end":null},{"kind":"object","cluster":"","resource":"pods","namespace":null,"name":"","uid":"'
    b'","resource_version":""}],"data":{"about":"","columns":["namespace","name","age"],"rows":[{"namespace":"",'
    b'"name":"","age":""}],"complete":true,"remaining":null},"redactions":{},"omitted_lines":0,"omitted_bytes":0,'
    b'"handle":null,"limits":[],"provenance":{"reads":[["cluster:","",""]],"permits":[],"nested":[]},"gaps":[]},'
    b'"full_text":null}'
)
"""Never change these bytes: the stored rows cannot be read without them."""


def compress_evidence(content: bytes) -> bytes:
    compressor = zlib.compressobj(zdict=_DICTIONARY)
    return compressor.compress(content) + compressor.flush()


def decompress_evidence(compressed: bytes) -> bytes:
    """Return the content. Raises `zlib.error` if the data is damaged or cut off."""
    decompressor = zlib.decompressobj(zdict=_DICTIONARY)
    content = decompressor.decompress(compressed)
    if not decompressor.eof:
        raise zlib.error("the data is cut off")
    return content
