"""Random queries, which must agree with a scan of the documents."""

from soak.client import Client
from soak.link import accept, is_error
from soak.world import SEARCH_DATABASE, World
from support.clients.binary_client import BinaryClient
from support.search.oracle import Documents, Oracle
from support.search.scan import scan
from support.search.vectors import random_shape
from support.search.writes import Writes, is_misfit

KEY_COUNT = 300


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
                             [self.reader.call])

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


def create(world: World, seed: int) -> list[Client]:
    return [Searches(world, seed)]
