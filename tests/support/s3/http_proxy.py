"""A forward proxy that demands a login, and connects only to loopback."""

import base64
import contextlib
import http.client
import select
import socket
import unittest
from urllib.parse import quote, urlsplit

from support.s3.loopback import QuietHandler, serve

USER = "backup"
PASSWORD = "pear:tree@0123456789"
LOGIN = base64.b64encode(("%s:%s" % (USER, PASSWORD)).encode()).decode()


class Handler(QuietHandler):
    def admit(self, host: str, port: int) -> bool:
        self.server.mock.requests.append((self.command, port))
        if self.headers["proxy-authorization"] != "Basic " + LOGIN:
            self.send(407, b"")
        elif host != "127.0.0.1":
            self.send(403, b"")
        else:
            return True
        return False

    def do_CONNECT(self) -> None:
        host, port = self.path.rsplit(":", 1)
        self.close_connection = True
        if not self.admit(host, int(port)):
            return
        with socket.create_connection((host, int(port))) as server:
            self.wfile.write(b"HTTP/1.0 200 Connection established\r\n\r\n")
            peers = {server: self.connection, self.connection: server}
            while True:
                source = select.select(list(peers), [], [])[0][0]
                if not (piece := source.recv(1 << 16)):
                    return
                peers[source].sendall(piece)

    def forward(self) -> None:
        url = urlsplit(self.path)
        body = self.read_body()
        if not self.admit(url.hostname, url.port):
            return
        del self.headers["proxy-authorization"]
        with contextlib.closing(
                http.client.HTTPConnection(url.netloc)) as server:
            server.request(self.command, self.path.split(url.netloc, 1)[1],
                           body, dict(self.headers))
            reply = server.getresponse()
            self.send(reply.status, reply.read())

    do_GET = do_PUT = do_POST = do_DELETE = forward


class HttpProxy:
    """`requests` has the method and the server's port of each request."""

    def __init__(self, test: unittest.TestCase) -> None:
        self.requests: list[tuple[str, int]] = []
        self.port = serve(test, Handler, self)

    def url(self, password: str = PASSWORD) -> str:
        return "http://%s:%s@127.0.0.1:%d" % (
            USER, quote(password, safe=""), self.port)
