"""An episode: the commands of one family on a few keys, each of which must be
applied as the oracle applies it, or refused by a stated limit."""

import collections
import contextlib
import re
import socket
import threading
from collections.abc import Iterable, Iterator
from typing import Any

from support.clients.resp_client import RespClient, RespError
from support.edges.contents import assert_equal, read_contents
from support.edges.oracle import Oracle
from support.edges.refusals import Demand, limits_named_by
from support.edges.requests import Request, abridged
from support.nodes.node import PATIENCE, Node
from support.redis.redis_replies import UNORDERED

NAME_ERROR = re.compile("unknown|exist|no such|not found", re.IGNORECASE)


def open_client(node: Node, database: int = 0) -> RespClient:
    return RespClient(node.address("tcp"), 10 * PATIENCE, database)


def comparable_reply(command: list, reply: Any) -> Any:
    """Errors are compared by their code, because the texts depend on Redis's
    release. A refusal that is not recognized thus differs from a success."""
    if isinstance(reply, RespError):
        if command[0].startswith("FT.") and NAME_ERROR.search(str(reply)):
            return "error about a name"
        return "error " + str(reply).split()[0]
    width = UNORDERED.get(command[0].lower().encode())
    if width is None:
        return reply
    return sorted(zip(*(reply[first::width] for first in range(width))))


class Episode:
    """Requests go to the first of the nodes, and the last is read."""

    def __init__(self, nodes: list[Node], oracle: Oracle,
                 prefix: bytes) -> None:
        self.nodes = nodes
        self.oracle = oracle
        self.prefix = prefix
        self.client = open_client(nodes[0], oracle.database)
        self.history: list[str] = []
        self.outcomes: collections.Counter = collections.Counter()
        self.expected: dict | None = None

    @contextlib.contextmanager
    def detecting_deaths(self) -> Iterator[None]:
        """Without this, a write would wait minutes for a store that dies at
        every start."""
        def check_logs() -> None:
            while not is_over.wait(1):
                if any("=worker_died" in node.log() for node in self.nodes):
                    with contextlib.suppress(OSError):
                        self.client.socket.shutdown(socket.SHUT_RDWR)

        is_over = threading.Event()
        thread = threading.Thread(target=check_logs)
        thread.start()
        try:
            yield
        finally:
            is_over.set()
            thread.join()

    def compare_contents(self, subject: str) -> None:
        if self.expected is None:
            self.expected = self.oracle.contents(self.prefix)
        with contextlib.closing(open_client(self.nodes[-1])) as client:
            assert_equal(subject, read_contents(
                client, self.prefix, self.oracle.is_newer), self.expected)

    def check_limit(self, request: Request, error: RespError) -> str:
        demand = Demand(request, error, self.oracle, self.prefix)
        limit = demand.exceeded_limit()
        assert limit, "refused within the stated limits: %s\n%s" % (
            error, abridged(demand.effects))
        self.outcomes["refused: " + limit] += 1
        return limit

    def check_refusal(self, request: Request, error: RespError) -> None:
        if self.check_limit(request, error) == "protocol":
            self.client.close()
            self.client = open_client(self.nodes[0], self.oracle.database)
        self.compare_contents("after a refusal")

    def without_deep_edits(self, request: Request,
                           replies: list) -> tuple[list, list]:
        """Returns the other commands and their replies. A JSON edit that nests
        too deeply fails alone, and the rest of its transaction is applied."""
        assert len(replies) == len(request.commands), "replies are missing"
        other_commands, other_replies = [], []
        for command, reply in zip(request.commands, replies):
            if len(replies) > 1 and limits_named_by(reply) == ["depth"]:
                self.check_limit(request._replace(commands=[command]), reply)
            else:
                other_commands.append(command)
                other_replies.append(reply)
        return other_commands, other_replies

    def check_request(self, request: Request) -> None:
        context, commands, _ = request
        self.history.append("%s %s" % (context, abridged(commands)))
        replies = request.send(self.client)
        self.history[-1] += "\n    -> " + abridged(replies)
        if not isinstance(replies, RespError):
            commands, replies = self.without_deep_edits(request, replies)
        # A transaction that writes nothing may have a refusal in its reply.
        error = replies if isinstance(replies, RespError) else next(
            filter(limits_named_by, replies), None)
        if error is not None:
            self.check_refusal(request, error)
            return
        self.expected = None
        expected = self.oracle.apply_all(commands, replies)
        assert_equal("replies", list(map(comparable_reply, commands, replies)),
                     list(map(comparable_reply, commands, expected)))
        self.outcomes["applied: " + context] += 1

    def check_requests(self, requests: Iterable[Request]) -> None:
        try:
            with self.detecting_deaths():
                for request in requests:
                    self.check_request(request)
                self.compare_contents("at the end")
        except (AssertionError, OSError, RespError) as error:
            raise AssertionError("\n".join([
                str(error), *self.history[-1:], "", "Earlier requests:",
                *self.history[:-1]])) from error
        finally:
            self.client.close()
