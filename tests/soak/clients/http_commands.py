"""Commands, documents and queries over HTTP."""

import json
from typing import Any
from urllib.parse import quote

from soak.client import Client
from soak.link import Link, accept, classify, is_error
from soak.world import SEARCH_DATABASE, World
from support.clients.command_client import CommandClient, decode_reply
from support.clients.http_client import HttpError, path_of

INCREMENT = "return redis.call('INCR', KEYS[1])"
PATCH = {"Content-Type": "application/merge-patch+json"}


def send(link: Link, method: str, target: str, body: Any = None,
         headers: dict[str, str] | None = None, status: int = 200) -> Any:
    """Returns the JSON of a response that has this status."""
    def request(client: CommandClient) -> Any:
        found, _, answer = client.request(
            method, target, None if body is None else json.dumps(body), headers)
        if found != status:
            raise HttpError(found, answer)
        return json.loads(answer) if answer else None
    return link.use(request)


class Counter(Client):
    """No increment is lost or repeated, alone, pipelined or in a MULTI."""

    def __init__(self, world: World, seed: int) -> None:
        super().__init__(world, seed, "http-counter")
        self.http = self.connect(kind=CommandClient, port="http")
        self.recover()

    def recover(self) -> None:
        self.key, self.count = self.new_key(), 0

    def run_all(self, route: str, commands: list[list]) -> list:
        if route == "":
            items = [send(self.http, "POST", "/-/command", commands[0])]
        else:
            items = send(self.http, "POST", "/-/command" + route, commands)
        replies = [decode_reply(item) if "error" in item else item["result"]
                   for item in items]
        if any(is_error(reply, "MOVED ") for reply in replies):
            self.http.try_next_shard()
        return [accept(classify(reply)) for reply in replies]

    def step(self) -> None:
        route = self.chance.choice(("", "/pipeline", "/multi-exec"))
        commands = self.chance.choices(
            (["INCR", self.key], ["EVAL", INCREMENT, 1, self.key]),
            k=self.chance.randint(1, 8) if route else 1)
        expected = [self.count + 1 + i for i in range(len(commands))]
        assert self.run_all(route, commands) == expected, (route, expected)
        self.count = expected[-1]
        assert self.run_all("", [["GET", self.key]]) == [str(self.count)]


class Catalog(Client):
    """A query finds a document as its last patch has left it."""

    pause_s = 0.1

    def __init__(self, world: World, seed: int) -> None:
        super().__init__(world, seed, "http-catalog")
        self.http, self.reader = (
            self.connect(kind=CommandClient, port="http",
                         database=SEARCH_DATABASE) for _ in range(2))

    def prepare(self) -> None:
        try:
            send(self.http, "PUT", "/-/indexes/http", [
                "ON", "JSON", "PREFIX", 1, self.tag, "SCHEMA",
                "$.id", "AS", "id", "NUMERIC"], status=201)
        except HttpError as error:
            if error.status != 409:
                raise

    def find(self) -> list:
        answer = send(self.reader, "POST", "/-/query", {
            "index": "http", "q": "@id:[$n $n]", "params": {"n": self.serial}})
        return [hit["json"] for hit in answer["hits"]]

    def step(self) -> None:
        key = path_of(self.new_key().encode())
        price = key + "?path=" + quote("$.price")
        send(self.http, "PATCH", key, {"id": self.serial}, PATCH, 204)
        tag = self.reader.use(lambda client: client.good("GET", key))[0]["ETag"]
        send(self.http, "PUT", price, {"json": 5}, {"If-Match": tag}, 204)
        send(self.http, "PATCH", key, {"price": 6},
             {"If-Match": tag, **PATCH}, 412)
        assert send(self.reader, "GET", price) == {"json": 5}
        assert self.find() == [{"id": self.serial, "price": 5}]
        send(self.http, "DELETE", key + "?path=$", status=204)
        assert self.find() == []


def create(world: World, seed: int) -> list[Client]:
    return [Counter(world, seed), Catalog(world, seed)]
