"""A bucket on loopback, as S3's REST API speaks: PUT and GET of objects, ListObjectsV2 in pages of two, errors as XML.

Path-style addresses. A request without a signature of version 4 is refused; the signature itself is not computed.
"""

from __future__ import annotations

from xml.sax.saxutils import escape

from tests.fakes.http_service import Reply, Request, Service

PAGE = 2
_XML_HEADERS = {"content-type": "application/xml"}


class Bucket(Service):
    """The bucket `seals`."""

    methods = ("GET", "PUT")

    def __init__(self) -> None:
        self.objects: dict[str, bytes] = {}

    def answer_request(self, request: Request) -> Reply:
        bucket, _, key = request.path.lstrip("/").partition("/")
        if not request.headers.get("authorization", "").startswith("AWS4-HMAC-SHA256 "):
            return _build_error(403, "AccessDenied")
        if bucket != "seals":
            return _build_error(404, "NoSuchBucket")
        if request.method == "PUT":
            self.objects[key] = _decode_body(request)
            return Reply(headers=_XML_HEADERS)
        if request.query.get("list-type") == "2":
            listing = self._listed(request.query.get("prefix", ""), request.query.get("start-after", ""))
            return Reply(200, listing, _XML_HEADERS)
        if key not in self.objects:
            return _build_error(404, "NoSuchKey")
        return Reply(200, self.objects[key], _XML_HEADERS)

    def _listed(self, prefix: str, after: str) -> bytes:
        keys = sorted(k for k in self.objects if k.startswith(prefix) and k > after)
        shown = "".join(f"<Contents><Key>{escape(k)}</Key><Size>1</Size></Contents>" for k in keys[:PAGE])
        more = "true" if len(keys) > PAGE else "false"
        head = '<?xml version="1.0"?><ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">'
        return f"{head}<Name>seals</Name><IsTruncated>{more}</IsTruncated>{shown}</ListBucketResult>".encode()


def _decode_body(request: Request) -> bytes:
    headers = request.headers
    if headers.get("content-encoding") != "aws-chunked" and "x-amz-decoded-content-length" not in headers:
        return request.body
    size, _, rest = request.body.partition(b"\r\n")
    return rest[: int(size.split(b";")[0], 16)]


def _build_error(status: int, code: str) -> Reply:
    return Reply(status, f'<?xml version="1.0"?><Error><Code>{code}</Code></Error>'.encode(), _XML_HEADERS)
