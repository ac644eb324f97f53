"""An S3 bucket and an STS in memory, on loopback, with the faults of real ones. It checks no signature."""
import bisect
import contextlib
import dataclasses
import datetime
import hashlib
import http.server
import re
import threading
import time
import urllib.parse
from typing import Any

PAGE_KEYS = 1000


@dataclasses.dataclass(frozen=True)
class Reply:
    status: int = 200
    body: bytes = b""
    etag: str = ""


def error(status: int, code: str) -> Reply:
    return Reply(status, f"<Error><Code>{code}</Code></Error>".encode())


class Bucket:
    def __init__(self) -> None:
        self.objects: dict[str, tuple[bytes, float]] = {}  # with the monotonic time of the last put
        self.phantoms: list[str] = []  # names that are only listed
        self.requests: list[tuple[str, str]] = []  # the method or LIST, and the name or prefix
        self.sessions: dict[str, float] = {}  # when each temporary key expires
        self.aged = 0  # objects that the lifecycle rule has deleted

        self.latency_s = 0.0
        self.session_s = 3600.0
        self.lifecycle_s = float("inf")
        self.unlisted_s = 0.0  # how long listings lack a new object
        self.listed_from: dict[str, float] = {}
        self.may_delete = True
        self.cold: re.Pattern[str] | None = None  # these names are in an archival storage class
        self.outage: Reply | None = None  # the reply to every request

        self.lock = threading.Lock()
        self.server = BucketServer(self)
        self.endpoint = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()

    def names(self, part: str) -> list[str]:
        with self.lock:
            return sorted(name for name in self.objects if part in name)

    def lose(self, name: str) -> None:
        with self.lock:
            del self.objects[name]

    def answer(self, method: str, target: str, key: str, body: bytes) -> Reply:
        time.sleep(self.latency_s)
        url = urllib.parse.urlsplit(target)
        name = urllib.parse.unquote(url.path[1:].partition("/")[2])
        query = dict(urllib.parse.parse_qsl(url.query))
        with self.lock:
            if method == "POST":
                return self.assume_role()
            self.requests.append(("LIST", query.get("prefix", "")) if query else (method, name))
            if self.outage:
                return self.outage
            if self.sessions.get(key, float("inf")) < time.time():
                return error(400, "ExpiredToken")
            self.apply_lifecycle_rule()
            return self.list_page(query) if query else self.access(method, name, body)

    def assume_role(self) -> Reply:
        key = f"session{len(self.sessions)}"
        self.sessions[key] = time.time() + self.session_s
        expiration = datetime.datetime.fromtimestamp(self.sessions[key], datetime.UTC).isoformat()
        return Reply(body=f"<Result><Credentials><AccessKeyId>{key}</AccessKeyId><SecretAccessKey>made-up"
                     f"</SecretAccessKey><SessionToken>made-up</SessionToken><Expiration>{expiration}</Expiration>"
                     "</Credentials></Result>".encode())

    def apply_lifecycle_rule(self) -> None:
        limit = time.monotonic() - self.lifecycle_s
        while self.objects and next(iter(self.objects.values()))[1] < limit:  # oldest first
            del self.objects[next(iter(self.objects))]
            self.aged += 1

    def access(self, method: str, name: str, body: bytes) -> Reply:
        if method == "GET":
            if name not in self.objects:
                return error(404, "NoSuchKey")
            is_cold = self.cold and self.cold.search(name)
            return error(403, "InvalidObjectState") if is_cold else Reply(body=self.objects[name][0])
        if method == "DELETE" and not self.may_delete:
            return error(403, "AccessDenied")
        self.objects.pop(name, None)
        if method == "DELETE":
            return Reply(204)
        self.objects[name] = body, time.monotonic()
        self.listed_from.setdefault(name, time.monotonic() + self.unlisted_s)
        return Reply(etag=hashlib.sha256(name.encode()).hexdigest())

    def list_page(self, query: dict[str, str]) -> Reply:
        prefix = query.get("prefix", "")
        listed = [name for name in self.objects if self.listed_from[name] <= time.monotonic()]
        names = sorted(name for name in [*self.phantoms, *listed] if name.startswith(prefix))
        if "delimiter" in query:
            names = sorted({prefix + "".join(name[len(prefix):].partition("/")[:2]) for name in names})
        first = bisect.bisect(names, query.get("continuation-token", query.get("start-after", "")))
        page = names[first:first + PAGE_KEYS]
        entries = "".join(f"<CommonPrefixes><Prefix>{name}</Prefix></CommonPrefixes>" if name.endswith("/")
                          else f"<Contents><Key>{name}</Key></Contents>" for name in page)
        more = first + PAGE_KEYS < len(names)
        token = f"<NextContinuationToken>{page[-1]}</NextContinuationToken>" if more else ""
        return Reply(body=f"<ListBucketResult><IsTruncated>{str(more).lower()}</IsTruncated>{entries}{token}"
                     "</ListBucketResult>".encode())


class BucketHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "BucketServer"

    def respond(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        key = self.headers.get("Authorization", "").partition("Credential=")[2].partition("/")[0]
        reply = self.server.bucket.answer(self.command, self.path, key, body)
        self.send_response(reply.status)
        if reply.etag:
            self.send_header("ETag", f'"{reply.etag}"')
        self.send_header("Content-Length", str(len(reply.body)))
        self.end_headers()
        with contextlib.suppress(ConnectionError):  # the client has cancelled the request
            self.wfile.write(reply.body)

    do_GET = do_PUT = do_POST = do_DELETE = respond  # noqa: N815

    def log_message(self, *_: Any) -> None:
        pass


class BucketServer(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, bucket: Bucket) -> None:
        super().__init__(("127.0.0.1", 0), BucketHandler)
        self.bucket = bucket
