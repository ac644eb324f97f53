"""Cases of limits_test.py: HTTP, on plain sockets to the compute's own address."""
import concurrent.futures
import contextlib
import http.client
import json
import resource
import select
import socket
import time
import zlib

from notation import INVALID, MALFORMED, item

MAX_BODY_BYTES = 16 << 20
MAX_HEADER_BYTES = 16 << 10
MAX_CONNECTIONS = 4096
MAX_DELAY_S = 5  # far below the 30 s after which a slow client is dropped
OK = 200, None
TOO_LARGE = 413, INVALID
BUSY = 503, "ServiceUnavailable"


class Connection:
    def __init__(self, address):
        self.socket = socket.create_connection(tuple(address.split(":")), timeout=30)
        self.input = self.socket.makefile("rb")
        self.send = self.socket.sendall
        self.body = None  # of the last response

    def close(self):
        self.input.close()
        self.socket.close()

    def has_response(self, within_s=0):
        poll = select.poll()
        poll.register(self.socket, select.POLLIN)
        return bool(poll.poll(within_s * 1000))

    def receive(self):
        """Returns the status, and the error's type or None."""
        line = self.input.readline()
        if not line:
            raise ConnectionResetError("closed without a response")
        headers = http.client.parse_headers(self.input)
        body = self.input.read(int(headers.get("Content-Length", 0)))
        assert zlib.crc32(body) == int(headers.get("x-amz-crc32", 0))
        self.body = json.loads(body or "{}")
        return int(line.split()[1]), self.body.get("__type", "").partition("#")[2] or None


def chunked(*parts):
    return b"".join(b"%x\r\n%b\r\n" % (len(part), part) for part in (*parts, b""))


class HttpCases:
    def request(self, operation="ListTables", body=b"{}", **headers):
        """A dict as the body gets the table's name. None omits a header."""
        if isinstance(body, dict):
            body = json.dumps({"TableName": self.table} | body).encode()
        headers = {"Host": self.address, "X_Amz_Target": f"DynamoDB_20120810.{operation}",
                   "Content_Length": None if "Transfer_Encoding" in headers else len(body)} | headers
        lines = "".join(f"{name.replace('_', '-')}: {text}\r\n" for name, text in headers.items() if text is not None)
        return f"POST /shop HTTP/1.1\r\n{lines}\r\n".encode() + body

    def open(self, data):
        connection = self.sockets.enter_context(contextlib.closing(Connection(self.address)))
        connection.send(data)
        return connection

    def exchange(self, data):
        return self.open(data).receive()

    def expect_no_delay(self):
        started = time.monotonic()
        self.assertEqual(self.exchange(self.request("PutItem", {"Item": item(p="prompt")})), OK)
        self.assertEqual(self.get(p="prompt"), item(p="prompt"))
        self.assertLess(time.monotonic() - started, MAX_DELAY_S)

    def check_body_size(self):
        for size, expected in (MAX_BODY_BYTES, OK), (MAX_BODY_BYTES + 1, TOO_LARGE):
            body = b"{}".rjust(size)
            self.assertEqual(self.exchange(self.request(body=body)), expected)
            self.assertEqual(self.exchange(self.request(body=chunked(body[:9], body[9:]), Transfer_Encoding="chunked")),
                             expected)
        self.assertEqual(self.exchange(self.request(Content_Length=1 << 60)), TOO_LARGE)

    def check_bodies_of_many_small_values(self):
        for element in b'{"L":[]}', b"0", b"[" * 40 + b"]" * 40:
            elements = (element + b",") * (MAX_BODY_BYTES // (len(element) + 1) - 50) + element
            request = self.request("PutItem", b'{"TableName":"any","Item":{"v":{"L":[%b]}}}' % elements)
            with concurrent.futures.ThreadPoolExecutor(4) as pool:
                results = set(pool.map(self.exchange, [request] * 4))
            self.assertIn(results - {BUSY}, [{(400, INVALID)}, {(400, MALFORMED)}])

    def check_header_size(self):
        room = MAX_HEADER_BYTES - len(self.request(body=b"", Padding=""))
        self.assertEqual(self.exchange(self.request(Padding="x" * room)), OK)
        for request in (self.request(Padding="x" * (room + 100)),  # some versions of Beast skip the request line
                        self.request(**{f"H{n}": "x" for n in range(10_000)}), b"POST /" + b"x" * 100_000,
                        self.request(body=b"2;" + b"x" * 100_000, Transfer_Encoding="chunked"),
                        self.request(body=b"2\r\n{}\r\n0\r\n" + b"H: x\r\n" * 10_000, Transfer_Encoding="chunked")):
            with self.subTest(request[-30:]):
                self.assertEqual(self.exchange(request), TOO_LARGE)

    def check_headers_in_small_pieces(self):
        connection = self.open(self.request().partition(b"\r\n\r\n")[0] + b"\r\n")
        for _ in range(40):
            connection.send(b"Padding: %b\r\n" % (b"x" * 1000))
            connection.has_response(within_s=0.005)
        connection.send(b"\r\n{}")
        self.assertEqual(connection.receive(), TOO_LARGE)

    def check_buffered_requests(self):
        request = self.request(body=b"{}".rjust(MAX_BODY_BYTES))
        unfinished = request[:-(1 << 20)]  # 17 of these fit into 256 MiB
        stalled = [self.open(unfinished) for _ in range(6)]  # up to half of that, none is dropped early
        self.assertEqual(self.exchange(request), OK)
        self.assertFalse(any(one.has_response() for one in stalled))
        for _ in range(42):
            with contextlib.suppress(ConnectionError):
                stalled.append(self.open(unfinished))
        self.expect_no_delay()
        self.assertLessEqual(sum(not one.has_response() for one in stalled), 18)  # the kernel buffers some bytes
        for one in filter(Connection.has_response, stalled):
            with contextlib.suppress(ConnectionError):
                self.assertEqual(one.receive(), BUSY)
        started = time.monotonic()
        self.wait_for("room for a large request", lambda: self.exchange(request) == OK)
        self.assertLess(time.monotonic() - started, 2 * MAX_DELAY_S)

    def check_connections(self):
        _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
        self.client.close()
        accepted = [self.open(self.request()) for _ in range(MAX_CONNECTIONS)]
        self.assertEqual({one.receive() for one in accepted}, {OK})
        waiting = self.open(self.request())
        self.assertFalse(waiting.has_response(within_s=0.3))
        accepted[0].close()
        self.assertEqual(waiting.receive(), OK)

    def check_slow_senders(self):
        request = self.request()
        slow = [self.open(request[:cut]) for cut in range(len(request))]
        for _ in range(100):
            self.open(self.request(Content_Length=MAX_BODY_BYTES))
        self.expect_no_delay()
        for cut, connection in enumerate(slow):
            connection.send(request[cut:])
            self.assertEqual(connection.receive(), OK)

    def check_clients_that_never_read(self):
        self.put(p="a", v="x" * 400_000)
        requests = self.request("GetItem", {"Key": item(p="a")}) * 200  # for 80 MB of responses
        for connection in [self.open(requests) for _ in range(24)]:
            self.assertTrue(connection.has_response(within_s=MAX_DELAY_S))
            self.expect_no_delay()

    def check_web_pages_are_refused(self):
        put = "PutItem", {"Item": item(p="a")}
        hosts = "example.test", "localhost.example.test", "127.0.0.1.example.test:80", None
        for headers in {"Origin": "http://example.test"}, {"Origin": "null"}, *({"Host": host} for host in hosts):
            self.assertEqual(self.exchange(self.request(*put, **headers)), (403, "AccessDeniedException"), headers)
        self.assertIsNone(self.get(p="a"))
        for host in "localhost", "localhost:8000", "[::1]:8000":
            self.assertEqual(self.exchange(self.request(*put, Host=host)), OK)

    def check_malformed_requests(self):
        for body in b"", b"{", b"[]", b"{}{}", b'{"a":"\xff"}':
            self.assertEqual(self.exchange(self.request(body=body)), (400, MALFORMED), body)
        for request in (b"\x16\3\1\r\n\r\n", self.request(Content_Length=-1),
                        self.request(body=b"x\r\n", Transfer_Encoding="chunked"),
                        self.request(body=chunked(b"{}"), Transfer_Encoding="chunked", Content_Length=2)):
            self.assertEqual(self.exchange(request), (400, INVALID), request)

    def check_expect_continue(self):
        connection = self.open(b"")
        for _ in range(2):
            connection.send(self.request(body=b"", Content_Length=2, Expect="100-continue"))
            self.assertEqual(connection.receive(), (100, None))
            connection.send(b"{}")
            self.assertEqual(connection.receive(), OK)
        connection.send(self.request(body=b"", Content_Length=MAX_BODY_BYTES + 1, Expect="100-continue"))
        self.assertEqual(connection.receive(), TOO_LARGE)

    def check_pipelining(self):
        others = self.request(body=b"?") + self.request(body=chunked(b"{", b"}"), Transfer_Encoding="chunked")
        connection = self.open(b"".join(self.request("PutItem", {"Item": item(p="a", n=n)}) + others
                                        + self.request("GetItem", {"Key": item(p="a")}) for n in range(10)))
        connection.send(self.request(Connection="close"))
        for n in range(10):
            self.assertEqual([connection.receive() for _ in range(4)], [OK, (400, MALFORMED), OK, OK])
            self.assertEqual(connection.body, {"Item": item(p="a", n=n)})
        self.assertEqual((connection.receive(), connection.input.read()), (OK, b""))
