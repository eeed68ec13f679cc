"""Small HTTP servers on loopback, in the test's own process."""

import contextlib
import http.server
import threading
import unittest


class QuietHandler(http.server.BaseHTTPRequestHandler):
    """`self.server.mock` is the object that serve() was given."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *arguments: object) -> None:
        pass

    def handle(self) -> None:
        with contextlib.suppress(OSError):
            super().handle()

    def read_body(self) -> bytes:
        return self.rfile.read(int(self.headers.get("content-length", 0)))

    def send(self, status: int, content: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)


class RawHandler(QuietHandler):
    """Writes the mock, which is bytes, without reading a request's body."""

    def do_GET(self) -> None:
        self.wfile.write(self.server.mock)
        self.close_connection = True

    do_PUT = do_POST = do_GET


def serve(test: unittest.TestCase, handler: type[QuietHandler],
          mock: object) -> int:
    """Serves until the end of the test, and returns the port."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
    server.mock = mock
    threading.Thread(target=server.serve_forever, args=(0.05,),
                     daemon=True).start()
    test.addCleanup(server.server_close)
    test.addCleanup(server.shutdown)
    return server.server_address[1]
