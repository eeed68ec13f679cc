"""A subscriber of /-/command/subscribe."""

import http.client

from support.clients.http_client import authorization
from support.nodes.node import PATIENCE


class Subscriber:
    """Parses server-sent events as the HTML standard does."""

    def __init__(self, address: tuple[str, int], words: str,
                 user: str | None = None) -> None:
        self.connection = http.client.HTTPConnection(*address, timeout=PATIENCE)
        self.connection.request(
            "POST", "/-/command/" + words, "[]", authorization(user))
        self.response = self.connection.getresponse()

    def close(self) -> None:
        self.response.close()
        self.connection.close()

    def next(self) -> bytes | None:
        """Returns the data of the next event, or None at the end."""
        lines = []
        while line := self.response.readline():
            assert b"\r" not in line
            if line.startswith(b"data:") and line.endswith(b"\n"):
                lines.append(line[5:-1].removeprefix(b" "))
            elif line == b"\n" and lines:
                return b"\n".join(lines)
        return None
