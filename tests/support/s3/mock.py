"""An S3 server in the test's own process, which needs no installation.

It checks signatures and hashes, pages its listings, and injects faults.
"""

import base64
import contextlib
import email.utils
import gzip
import hashlib
import http.server
import math
import re
import socket
import ssl
import threading
import time
import unittest
from collections.abc import Callable
from datetime import datetime
from urllib.parse import parse_qsl, unquote
from xml.sax.saxutils import escape

from support.nodes.authority import Authority
from support.s3.bucket import ACCESS_KEY, BUCKET, REGION, SECRET_KEY, Bucket
from support.s3.loopback import QuietHandler
from support.s3.signature import signature

Reply = tuple[int, bytes]
# The result of MockS3.fault: None, an HTTP status, a whole reply, or a word.
#   "cut"    closes the connection before the request is applied
#   "lost"   applies the request, and closes the connection in mid-reply
#   "stall"  does not reply until the client closes the connection
Fault = None | int | Reply | str


def error(status: int, code: str, more: str = "") -> Reply:
    return status, ("<Error><Code>%s</Code><Message>refused</Message>%s</Error>"
                    % (code, more)).encode()


class Handler(QuietHandler):
    def handle(self) -> None:
        self.server.mock.clients.append(self.client_address)
        with contextlib.suppress(OSError):
            super().handle()
            if self.server.mock.ca_file:
                self.connection.setblocking(False)
                self.connection.unwrap()

    def date_time_string(self, timestamp: float | None = None) -> str:
        return email.utils.formatdate(self.server.mock.now(), usegmt=True)

    def check_token(self, token: str | None, status: int) -> Reply | None:
        mock = self.server.mock
        if self.arrived_s < mock.token_ends.get(token, math.inf):
            return None
        return error(status, "ExpiredToken")

    def check_signature(self, body: bytes, family: str) -> Reply | None:
        mock = self.server.mock
        key, region, names, signed = re.fullmatch(
            r"(?:AWS|GOOG)4-HMAC-SHA256 Credential=(.*)/\d{8}/(.*)/"
            r"(?:s3/aws|storage/goog)4_request, ?SignedHeaders=(.*), ?"
            r"Signature=(.*)", self.headers["authorization"]).groups()
        headers = {name: self.headers[name] for name in names.split(";")}
        token = headers.get("x-amz-security-token")
        sent = datetime.strptime(headers[family + "date"], "%Y%m%dT%H%M%S%z")
        mock.signers.add(key)
        if key not in mock.secrets:
            return error(403, "InvalidAccessKeyId")
        if token != mock.tokens.get(key, mock.token):
            return error(400, "InvalidToken")
        if region != REGION:
            return error(400, "AuthorizationHeaderMalformed",
                         "<Region>%s</Region>" % REGION)
        if abs(sent.timestamp() - self.arrived_s) > 900:
            return error(403, "RequestTimeTooSkewed")
        if any(name.startswith(family) and name not in headers
               for name in self.headers) or signed != signature(
                   mock.secrets[key], region, self.command, self.path, headers):
            return error(403, "SignatureDoesNotMatch")
        if headers[family + "content-sha256"] != hashlib.sha256(
                body).hexdigest():
            return error(400, "BadDigest")
        return self.check_token(token, 400)

    def check(self, body: bytes) -> Reply | None:
        """Returns the refusal, if the request is not properly authorized."""
        scheme, _, token = self.headers["authorization"].partition(" ")
        family, other = (("x-amz-", "x-goog-") if scheme.startswith("AWS")
                         else ("x-goog-", "x-amz-"))
        md5 = base64.b64encode(hashlib.md5(body).digest()).decode()
        if any(name.startswith(other) for name in self.headers):
            return error(400, "ExcessHeaderValues")
        if self.headers.get("content-md5", md5) != md5:
            return error(400, "BadDigest")
        if scheme != "Bearer":
            return self.check_signature(body, family)
        if token not in self.server.mock.token_ends:
            return error(401, "AuthenticationRequired")
        return self.check_token(token, 401)

    def encrypt(self, key: str) -> dict[str, str]:
        """Notes the headers of server-side encryption, and confirms them."""
        mock = self.server.mock
        mock.encryption[key] = {
            name: value for name, value in self.headers.items()
            if "encryption" in name and mock.has_kms}
        return mock.encryption[key]

    def serve(self) -> None:
        mock = self.server.mock
        self.arrived_s = mock.now()
        mock.header_names.update(self.headers)
        size = int(self.headers.get("content-length", 0))
        if self.command == "PUT":
            mock.has_seen_put = True
        limit = mock.cut_uploads_after
        body = self.rfile.read(size if limit is None else min(size, limit))
        path, _, query = self.path.partition("?")
        bucket, _, key = unquote(path)[1:].partition("/")
        method = self.command if key else "LIST"
        parameters = dict(parse_qsl(query))
        self.subject = method, key or parameters.get("prefix", "")
        if method == "PUT":
            mock.transfers.append((*self.subject, len(body)))
        fault = mock.fault(*self.subject)
        if fault == "stall":
            self.rfile.read()
        if fault in ("cut", "stall") or len(body) < size:
            self.close_connection = True
            return
        if isinstance(fault, int):
            status, content = error(fault, "InjectedFault")
        elif isinstance(fault, tuple):
            status, content = fault
        else:
            status, content = self.check(body) or (
                mock.apply(method, key, parameters, body) if bucket == BUCKET
                else error(404, "NoSuchBucket"))
        if fault == "lost":
            self.close_connection = True
            if not content:
                return
        headers = self.encrypt(key) if (method, status) == ("PUT", 200) else {}
        if (method, status) == ("GET", 200) and not isinstance(fault, tuple):
            status, content = self.select_range(content, headers)
        self.reply(status, content, headers, fault == "lost")

    def select_range(self, content: bytes, headers: dict[str, str]) -> Reply:
        headers["ETag"] = '"%s"' % hashlib.md5(content).hexdigest()
        headers.update(self.server.mock.encryption.get(self.subject[1], {}))
        asked = re.fullmatch(r"bytes=(\d+)-(\d*)",
                             self.headers.get("range", ""))
        if not asked or not self.server.mock.honours_range:
            return 200, content
        first = int(asked[1])
        if first >= len(content):
            return error(416, "InvalidRange")
        last = int(asked[2] or len(content) - 1)
        headers["Content-Range"] = "bytes %d-%d/%d" % (
            first, last, len(content))
        return 206, content[first:last + 1]

    def reply(self, status: int, content: bytes, headers: dict[str, str],
              is_cut: bool) -> None:
        mock = self.server.mock
        self.send_response(status)
        for header in headers.items():
            self.send_header(*header)
        if content and mock.compresses(self.headers["accept-encoding"]):
            content = gzip.compress(content)
            self.send_header("Content-Encoding", "gzip")
        if mock.framing == "close":
            self.send_header("Connection", "close")
            # The last bytes then arrive together with TLS's close_notify.
            self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        elif mock.framing == "chunked" and content:
            self.send_header("Transfer-Encoding", "chunked")
            content = b"".join(b"%x\r\n%s\r\n" % (len(part), part) for part in (
                content[:1], content[1:], b""))
        else:
            self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        sent = content[:len(content) // 2] if is_cut else content
        if self.subject[0] == "GET" and status < 300:
            sent = sent[:mock.cut_downloads_after]
        self.close_connection |= len(sent) < len(content)
        if self.command != "PUT":
            mock.transfers.append((*self.subject, len(sent)))
        self.wfile.write(sent)

    do_GET = do_PUT = do_DELETE = serve


class MockS3(Bucket):
    """Runs from its construction until the end of the test.

    objects   the content of each key
    modified  the time of each key's last PUT
    requests  (method, key) of each applied request; a listing is "LIST"
    fault     called with the method and the key of each request
    ahead_s   how far the server's clock is ahead
    framing   what ends a reply: "length", "chunked" or "close"
    compresses  called with each Accept-Encoding; true compresses the reply
    transfers  (method, key, bytes of the body) of each request that got a
               reply, and of each PUT
    is_write_once    refuses a PUT over an existing object
    refuses_deletes  refuses a DELETE of an existing object
    cut_downloads_after, cut_uploads_after
                     closes the connection after so many bytes of an object
    honours_range    if false, a GET always returns the whole object
    storage_classes  by key; an object in GLACIER cannot be read
    tokens, token_ends   the session token of an issued key, and when each
                     token expires (issuer.py)
    encryption       by key, the headers of server-side encryption
    has_kms          if false, those headers are ignored
    clients          the address of each connection
    header_names     of all requests
    signers          the access keys of all requests
    """

    def __init__(self, test: unittest.TestCase, tls: bool = False) -> None:
        self.objects: dict[str, bytes] = {}
        self.modified: dict[str, float] = {}
        self.requests: list[tuple[str, str]] = []
        self.fault: Callable[[str, str], Fault] = lambda method, key: None
        self.secrets = {ACCESS_KEY: SECRET_KEY}
        self.token: str | None = None
        self.tokens: dict[str, str] = {}
        self.token_ends: dict[str, int] = {}
        self.encryption: dict[str, dict[str, str]] = {}
        self.has_kms = True
        self.clients: list[tuple[str, int]] = []
        self.header_names: set[str] = set()
        self.signers: set[str] = set()
        self.ahead_s = 0
        self.has_seen_put = False  # even one whose body has not arrived
        self.framing = "length"
        self.compresses: Callable[[str | None], bool] = lambda accepted: False
        self.page_size = 1000
        self.transfers: list[tuple[str, str, int]] = []
        self.is_write_once = False
        self.refuses_deletes = False
        self.cut_downloads_after: int | None = None
        self.cut_uploads_after: int | None = None
        self.honours_range = True
        self.storage_classes: dict[str, str] = {}
        self.lock = threading.Lock()
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.mock = self
        self.port = server.server_address[1]
        if tls:
            authority = Authority(test, "ours")
            authority.certify("localhost")
            self.ca_file = authority.path("ours", "pem")
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(authority.path("localhost", "pem"),
                                    authority.path("localhost", "key"))
            server.socket = context.wrap_socket(server.socket, True)
        threading.Thread(target=server.serve_forever, args=(0.05,),
                         daemon=True).start()
        test.addCleanup(server.server_close)
        test.addCleanup(server.shutdown)

    def now(self) -> float:
        return time.time() + self.ahead_s

    def count(self, method: str, part: str = "") -> int:
        """Returns the number of transfers whose key contains `part`."""
        return len(self.sizes_moved(method, part))

    def bytes_moved(self, method: str, part: str = "") -> int:
        return sum(self.sizes_moved(method, part))

    def sizes_moved(self, method: str, part: str) -> list[int]:
        return [size for each, key, size in self.transfers
                if each == method and part in key]

    def apply(self, method: str, key: str, parameters: dict[str, str],
              body: bytes) -> Reply:
        with self.lock:
            self.requests.append((method, key or parameters.get("prefix", "")))
            if method == "LIST":
                return 200, self.list_page(parameters).encode()
            if key in self.objects and (
                    method == "PUT" and self.is_write_once or
                    method == "DELETE" and self.refuses_deletes):
                return error(403, "RetentionPolicyNotMet")
            if method == "PUT":
                self.storage_classes.pop(key, None)
                self.objects[key] = body
                self.modified[key] = self.now()
                return 200, b""
            if method == "DELETE":
                self.objects.pop(key, None)
                return 204, b""
            if key not in self.objects:
                return error(404, "NoSuchKey")
            if self.storage_classes.get(key) == "GLACIER":
                return error(403, "InvalidObjectState")
            return 200, self.objects[key]

    def list_page(self, parameters: dict[str, str]) -> str:
        prefix = parameters.get("prefix", "")
        after = base64.b64decode(
            parameters.get("continuation-token", "")).decode()
        start = parameters.get("start-after", "")
        items = {}
        for key in self.objects:
            if not key.startswith(prefix) or key <= start:
                continue
            first, slash, _ = key[len(prefix):].partition("/")
            if slash and "delimiter" in parameters:
                items[prefix + first + slash] = (
                    "<CommonPrefixes><Prefix>%s/</Prefix></CommonPrefixes>"
                    % escape(prefix + first))
            else:
                items[key] = (
                    "<Contents><Key>%s</Key><LastModified>%s</LastModified>"
                    "<Size>%d</Size><StorageClass>%s</StorageClass></Contents>"
                    % (
                        escape(key), time.strftime(
                            "%Y-%m-%dT%H:%M:%S.000Z",
                            time.gmtime(self.modified.get(key, self.now()))),
                        len(self.objects[key]),
                        self.storage_classes.get(key, "STANDARD")))
        keys = sorted(key for key in items if key > after)
        page = keys[:min(self.page_size, int(parameters.get("max-keys", 1000)))]
        end = "<IsTruncated>false</IsTruncated>"
        if len(keys) > len(page):
            end = ("<IsTruncated>true</IsTruncated><NextContinuationToken>%s"
                   "</NextContinuationToken>"
                   % base64.b64encode(page[-1].encode()).decode())
        return "<ListBucketResult>%s%s</ListBucketResult>" % (
            "".join(items[key] for key in page), end)
