"""Random queries, which must agree with a scan of the documents, and imports
that outrun their index."""

from typing import Any

from soak.client import Client
from soak.link import accept, classify, is_error
from soak.world import IMPORT_DATABASE, SEARCH_DATABASE, World
from support.clients.binary_client import BinaryClient
from support.nodes.node import PATIENCE, SLOWNESS
from support.search.oracle import Documents, Oracle
from support.search.scan import scan
from support.search.vectors import random_shape
from support.search.writes import Writes, is_misfit

DEFAULT_TIMEOUT_MS = 5000
KEY_COUNT = 300
ROUND_COUNT = 6
ROUND_DOCUMENTS = 100
# All are distinct, so indexing them takes much longer than storing them.
DOCUMENT_WORDS = 1000


class Searches(Client):
    """Writes, scans and queries may each go to another node."""

    pause_s = 0.1

    def __init__(self, world: World, seed: int) -> None:
        super().__init__(world, seed, "searches")
        self.link = self.connect(database=SEARCH_DATABASE)
        self.reader = self.connect(database=SEARCH_DATABASE)
        self.binary = self.connect(kind=BinaryClient, database=SEARCH_DATABASE)
        self.writes = Writes(self.chance, KEY_COUNT, random_shape(self.chance))
        self.oracle = Oracle(self.chance, self.writes.shape, self.scan,
                             [self.query])

    def query(self, *command: Any) -> Any:
        """A slow build also indexes slowly, and a query waits for that."""
        if command[0] in ("FT.SEARCH", "FT.AGGREGATE"):
            command = (*command[:3], "TIMEOUT", DEFAULT_TIMEOUT_MS * SLOWNESS,
                       *command[3:])
        return self.reader.call(*command)

    def scan(self, known: Documents) -> Documents:
        return self.binary.use(lambda binary: scan(
            binary, lambda commands: map(accept, self.link.pipeline(*commands)),
            known))

    def write(self, commands: list[tuple]) -> None:
        for reply in self.link.pipeline(*commands):
            if not is_misfit(reply):
                accept(reply)

    def prepare(self) -> None:
        for index in self.oracle.indexes:
            reply, = self.link.pipeline(index.create_command())
            if not is_error(reply, "Index already exists"):
                accept(reply)
        self.write(self.writes.fill())

    def step(self) -> None:
        self.write(self.writes.commands(10))
        self.oracle.check(3)


class Imports(Client):
    """Each step fills a new index, adds a field, and drops it."""

    pause_s = 3
    steps_min = 1

    def __init__(self, world: World, seed: int) -> None:
        super().__init__(world, seed, "imports")
        self.link = self.connect(database=IMPORT_DATABASE)
        self.names: list[str] = []  # of the indexes that may exist
        self.texts = [" ".join("w%dx%d" % (word, number)
                               for word in range(DOCUMENT_WORDS))
                      for number in range(ROUND_DOCUMENTS)]

    def check_counts(self, name: str, texts: dict[str, int]) -> None:
        """Asks the node of the writes, since no other paces them."""
        replies = self.link.transaction(*(
            ("FT.SEARCH", name, text, "LIMIT", 0, 0, "TIMEOUT",
             2000 * PATIENCE) for text in texts))
        assert replies is not None
        counts = [accept(classify(reply))[0] for reply in replies]
        assert counts == list(texts.values()), (name, texts, counts)

    def write_round(self, name: str, number: int) -> None:
        for reply in self.link.pipeline(*(
                ("HSET", "%s:%d:%d" % (name, number, i), "round", number,
                 "text", text, "late", "yes")
                for i, text in enumerate(self.texts))):
            accept(reply)

    def step(self) -> None:
        self.finish()
        name = self.new_key("index")
        self.names.append(name)
        self.link.call("FT.CREATE", name, "PREFIX", 1, name + ":",
                       "SCHEMA", "round", "NUMERIC", "text", "TEXT")
        self.check_counts(name, {"*": 0})
        for number in range(ROUND_COUNT):
            self.write_round(name, number)
        self.link.call("FT.ALTER", name, "SCHEMA", "ADD", "late", "TAG")
        self.write_round(name, ROUND_COUNT)
        total = (ROUND_COUNT + 1) * ROUND_DOCUMENTS
        self.check_counts(name, {"*": total, "@round:[0 0]": ROUND_DOCUMENTS})
        self.check_counts(name, {"w1x1": ROUND_COUNT + 1, "@late:{yes}": total})

    def finish(self) -> None:
        while self.names:
            reply, = self.link.pipeline(("FT.DROPINDEX", self.names[-1], "DD"))
            if not is_error(reply, "Unknown Index name"):
                accept(reply)
            self.names.pop()


def create(world: World, seed: int) -> list[Client]:
    return [Searches(world, seed), Imports(world, seed)]
