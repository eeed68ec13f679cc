"""The same keys through HTTP, the binary protocol and the Redis protocol."""

from soak.client import Client
from soak.link import Link
from soak.world import LISTING_DATABASE, World
from support.clients.binary_client import BinaryClient
from support.clients.http_client import HttpClient


class Protocols(Client):
    """Each protocol reads what any other has written."""

    pause_s = 0.05

    def __init__(self, world: World, seed: int) -> None:
        super().__init__(world, seed, "protocols")
        self.http = self.connect(kind=HttpClient, port="http")
        self.binary = self.connect(kind=BinaryClient, port="tcp")

    def write(self, link: Link, key: bytes, value: bytes) -> None:
        if link is self.link:
            link.call("SET", key, value)
        else:
            link.use(lambda client: client.put(key, value))

    def read_all(self, key: bytes) -> list[bytes | None]:
        entry = self.binary.use(lambda client: client.get(key))
        return [entry and entry.value, self.link.call("GET", key),
                self.http.use(lambda client: client.get(key))]

    def step(self) -> None:
        key = self.new_key().encode()
        value = self.chance.randbytes(self.chance.choice((10, 1000, 40000)))
        self.write(self.chance.choice(self.links), key, value)
        assert self.read_all(key) == [value] * 3, key
        self.chance.choice((self.http, self.binary)).use(
            lambda client: client.delete(key))
        assert self.read_all(key) == [None] * 3, key


class Listings(Client):
    """SCAN and KV.LIST find every key, and KV.DELPREFIX deletes them."""

    pause_s = 0.3

    def __init__(self, world: World, seed: int) -> None:
        super().__init__(world, seed, "listings")
        self.link = self.connect(database=LISTING_DATABASE)

    def scan(self, prefix: str) -> set[bytes]:
        cursor, found = b"0", set()
        while True:
            cursor, keys = self.link.call("SCAN", cursor, "MATCH", prefix + "*",
                                          "COUNT", 50)
            found.update(keys)
            if cursor == b"0":
                return found

    def step(self) -> None:
        prefix = self.new_key() + ":"
        keys = [b"%s%03d" % (prefix.encode(), n) for n in range(200)]
        self.link.call("MSET", *(word for key in keys for word in (key, 1)))
        assert self.scan(prefix) == set(keys)
        _, entries = self.link.call("KV.LIST", prefix, "LIMIT", 1000)
        assert [entry[0] for entry in entries] == keys
        assert self.link.call("KV.DELPREFIX", prefix + "1") == 100
        assert self.scan(prefix) == set(keys[:100])
        if self.chance.random() < 0.3:
            self.link.call("FLUSHDB")


def create(world: World, seed: int) -> list[Client]:
    return [Protocols(world, seed), Listings(world, seed)]
