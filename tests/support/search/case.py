"""What the system tests of search share."""

import contextlib
import os
import random
import signal
from collections.abc import Iterator
from typing import Any

from support.clients.resp_client import RespClient, RespError
from support.nodes.node import PATIENCE, Node, state_of
from support.polling import poll_until

SEED = int(os.environ.get("TEST_SEED", random.randrange(1 << 31)))
SMALL_SEGMENTS = "search: {segment_documents: 64}\n"


def call_when_loaded(client: RespClient, *command: Any) -> Any:
    """Repeats a query while its index is being built."""
    def attempt() -> list:
        try:
            return [client.call(*command)]
        except RespError as error:
            if not str(error).startswith("LOADING "):
                raise
            return []

    return poll_until(attempt, 3 * PATIENCE, lambda: "still LOADING")[0]


def index_files(node: Node) -> list[str]:
    return sorted(os.path.join(folder, name) for folder, _, names in os.walk(
        node.inside(os.path.join(node.data, "index"))) for name in names)


def kill_worker(node: Node, name: str) -> None:
    """Returns when its successor is ready."""
    pid = node.worker(name)["pid"]
    os.kill(pid, signal.SIGKILL)
    node.wait_for(lambda: node.worker(name)["pid"] != pid and node.is_settled(),
                  3 * PATIENCE)


@contextlib.contextmanager
def paused_indexer(node: Node) -> Iterator[None]:
    pid = node.worker("indexer")["pid"]
    os.kill(pid, signal.SIGSTOP)
    try:
        node.wait_for(lambda: state_of(pid) == "T")
        yield
    finally:
        with contextlib.suppress(ProcessLookupError):  # the block has killed it
            os.kill(pid, signal.SIGCONT)


def damage_file(chance: random.Random, path: str, kind: str) -> None:
    """The kinds are "flip", "truncate" and "delete"."""
    # The indexer may have dissolved the segment meanwhile.
    with contextlib.suppress(FileNotFoundError), open(path, "r+b") as file:
        data = file.read()
        place = chance.randrange(len(data) or 1)
        if kind == "delete":
            os.remove(path)
        elif kind == "truncate":
            file.truncate(place)
        else:
            file.seek(place)
            file.write(bytes(byte ^ 4 for byte in data[place:place + 8]))
