"""A client that watches changes over HTTP, and maintains a copy of the keys."""

import http.client
import json
import time
import urllib.parse

from support.clients.http_client import HttpError, authorization, bytes_of
from support.nodes.node import PATIENCE
from support.polling import is_overdue

ENDED = (ConnectionError, http.client.HTTPException)


class Watch:
    """One GET /-/watch without an end; next() has its events."""

    def __init__(self, address, prefix="", after="", user=None, headers=None,
                 **query):
        query.update(after=after)
        if "key" not in query:
            query.update(prefix=prefix)
        self.connection = http.client.HTTPConnection(*address,
                                                     timeout=PATIENCE)
        try:
            self.connection.request(
                "GET", "/-/watch?" + urllib.parse.urlencode(query), None,
                dict(authorization(user), **(headers or {})))
            self.socket = self.connection.sock
            self.response = self.connection.getresponse()
        except (OSError, http.client.HTTPException):
            self.connection.close()
            raise
        if self.response.status != 200:
            status, body = self.response.status, self.response.read()
            self.close()
            raise HttpError(status, body)

    def close(self):
        self.response.close()
        self.connection.close()

    def line(self):
        """The next one; "" if the response has ended in order."""
        return self.response.readline().decode()

    def next(self):
        line = self.line()
        if not line:
            raise ConnectionResetError("the response is over")
        return json.loads(line)

    def changes(self, count):
        """Returns the next `count` changes, skipping cursor events."""
        found, started = [], time.monotonic()
        while len(found) < count:
            event = self.next()
            if event["event"] != "place":
                found.append(event)
                started = time.monotonic()
            assert not is_overdue(started, PATIENCE), "only heartbeats arrive"
        return found


def text_map(words):
    """Returns an event of KV.WATCH, in RESP2 or RESP3, with text for bytes."""
    pairs = words.items() if isinstance(words, dict) else zip(
        words[::2], words[1::2], strict=True)
    return {name.decode(): value.decode() if isinstance(value, bytes) else value
            for name, value in pairs}


class Copy:
    """A copy of the keys with a prefix, built from watch events."""

    def __init__(self, prefix=""):
        self.prefix = prefix
        self.place = ""
        self.values = {}
        self.gaps = 0
        self.resets = 0
        self.is_synced = False
        self.group = []

    def apply(self, event):
        """Groups as a whole."""
        self.group.append(event)
        if "place" not in event:
            return
        self.place = event["place"]
        for each in self.group:
            self.change(each)
        self.group = []

    def change(self, event):
        if event["event"] == "gap":
            self.gaps += 1
        elif event["event"] == "reset":
            self.values.clear()
            self.resets += 1
            self.is_synced = False
        elif event["event"] == "synced":
            self.is_synced = True
        elif event["event"] == "put":
            self.values[bytes_of(event, "key")] = event.get(
                "value", event.get("hash", event.get("set")))
        elif event["event"] in ("delete", "expired"):
            self.values.pop(bytes_of(event, "key"), None)
        elif event["event"] == "delete-range":
            start = event.get("from", "").encode()
            end = event.get("to", "").encode()
            for key in list(self.values):
                if key >= start and (not end or key < end):
                    del self.values[key]
