"""The verbs on keys, indexes, users, limits and requests."""

import json
import threading
from typing import Any

from support.clients.resp_client import RespClient
from support.nodes.cluster_nodes import Cluster
from support.nodes.deployment import WORKERS, Deployment
from support.nodes.node import KVCTL, PATIENCE, Node
from support.options.command import Command
from support.options.evidence import Differs, Later, Reports, Sooner
from support.options.fixture import Fixture
from support.options.modes import NODE, Mode
from support.polling import poll_until

SCHEMA = "PREFIX 1 item: SCHEMA name TEXT price NUMERIC SORTABLE"


def fill(client: RespClient) -> None:
    """Databases 0 and 1 have the same keys, with different contents."""
    for database in 1, 0:
        client.call("SELECT", database)
        for key in "a", "a1", "a2", "b", "c":
            client.call("SET", key, key * (1 + database))
        client.call("JSON.SET", "doc", "$", json.dumps({"x": database, "y": 2}))
        for price in range(1, 4 + database):
            client.call("HSET", "item:%d" % price, "name", "chair",
                        "price", 10 - price)
        client.call("SET", "only%d" % database, "v")
    client.call("EXPIRE", "c", 100000)


def read_keys(client: RespClient) -> list:
    found = []
    for database in 1, 0:
        client.call("SELECT", database)
        found += [(database, key, client.call("TTL", key) > 0,
                   client.call("JSON.GET" if client.call("TYPE", key) ==
                               "ReJSON-RL" else "DUMP", key))
                  for key in sorted(client.call("KEYS", "*"))]
    return found


def connect(fixture: Fixture, address: tuple) -> RespClient:
    client = RespClient(address)
    fixture.test.addCleanup(client.close)
    return client


class Keys(Fixture):
    def start(self) -> None:
        self.node = self.start_node()
        self.address(self.node)
        self.client = connect(self, self.node.address("tcp"))
        self.reset()

    def start_node(self) -> Node:
        return Node(self.test).start(env=WORKERS)

    def reset(self) -> None:
        self.client.call("FLUSHALL")
        fill(self.client)

    def observe(self) -> Any:
        return read_keys(self.client), self.list_files()


class Indexes(Keys):
    def reset(self) -> None:
        super().reset()
        for database in 1, 0:
            self.client.call("SELECT", database)
            for name in self.client.call("FT._LIST"):
                self.client.call("FT.DROPINDEX", name)
            self.client.call("FT.CREATE", "shop", *SCHEMA.split())
            self.client.call("FT.SEARCH", "shop", "*")  # waits for the build

    def observe(self) -> Any:
        return [(self.client.call("SELECT", database),
                 sorted(self.client.call("FT._LIST"))) for database in (1, 0)]


class Leaderless(Indexes):
    """The last running member of a cluster, which has only its own copy."""

    def start_node(self) -> Node:
        self.cluster = Cluster(self.test).start()
        return self.cluster.nodes[0]

    def start(self) -> None:
        super().start()
        for node in self.cluster.nodes[1:]:
            node.kill()

    def reset(self) -> None:
        if len(self.cluster.running()) > 1:
            super().reset()

    def observe(self) -> Any:
        return None


class ShardedKeys(Fixture):
    """Shard 1 has one key, and shard 2 has two. All begin with "a"."""

    def start(self) -> None:
        self.shards = Deployment(self.test, 2).start().shards
        self.address(self.shards[0].nodes[0])
        self.clients = [shard.client() for shard in self.shards]
        self.reset()

    def reset(self) -> None:
        for shard, client in zip(self.shards, self.clients):
            client.call("FLUSHALL")
            for key in shard.keys(shard.number, "a"):
                client.call("SET", key, "v")

    def observe(self) -> Any:
        return [sorted(client.call("KEYS", "*"))
                for client in self.clients], self.list_files()


class Changes(Keys):
    """Has cursors before and after its first change."""

    def reset(self) -> None:
        for name, key in ("place", "a1"), ("later_place", "b"):
            with self.spawn(Command.parse("watch -o json" + NODE)) as run:
                self.values[name] = json.loads(
                    poll_until(run.output, PATIENCE, run.errors))["place"]
            for database in 1, 0:
                self.client.call("SELECT", database)
                self.client.call("SET", key, database)
        self.client.call("SET", "a2", "v")
        self.client.call("SET", "a3", "v")


class Traffic(Fixture):
    """A client keeps writing the key a, which is in shard 2."""

    def start(self) -> None:
        node = self.start_node()
        self.address(node)
        client, done = connect(self, node.address("tcp")), threading.Event()

        def write() -> None:
            while not done.wait(0.01):
                client.call("SET", "a", "v")

        writer = threading.Thread(target=write)
        writer.start()
        self.test.addCleanup(writer.join)
        self.test.addCleanup(done.set)

    def start_node(self) -> Node:
        return Node(self.test).start(env=WORKERS)

    def reset(self) -> None:
        pass


class ShardedTraffic(Traffic):
    def start_node(self) -> Node:
        return Deployment(self.test, 2).start().shard(2).nodes[0]


class Users(Keys):
    def start_node(self) -> Node:
        self.write("password", "a-long-password")
        return Node(self.test).start(
            env={**WORKERS, "KVSTORE_AUTH_PASSWORD_COST": "small"})

    def reset(self) -> None:
        for name in "new", "shop", "narrow":
            self.client.call("ACL", "DELUSER", name)
        self.kvctl("user add shop" + NODE)
        self.kvctl("user add narrow --prefix a --db 1 --read-only" + NODE)
        self.values["token"] = json.loads(
            self.kvctl("token create shop -o json" + NODE))["name"]
        self.kvctl("limit unset 0" + NODE)
        self.kvctl("limit set 1 1GB" + NODE)

    def observe(self) -> Any:
        users = map(json.loads,
                    self.kvctl("user list -o json" + NODE).splitlines())
        return [(user["user"], user["rules"],
                 sorted("ends" in secret for secret in user["secrets"]))
                for user in users], [
            (self.client.call("SELECT", database),
             self.client.call("CONFIG", "GET", "maxmemory"))
            for database in (1, 0)]


CONSISTENCY = Sooner("--consistency local", instead="--consistency quorum",
                     fixture=Leaderless)
DATABASE = "--db 1"
SEQUENCE = Differs("--if-sequence 1", fails="condition")
SHARD = Differs("--shard 2", fixture=ShardedKeys)
PUT = DATABASE, SEQUENCE, "--ttl 1h", "--path $.x"
READ = DATABASE, CONSISTENCY
DELETE = DATABASE, SEQUENCE, SHARD, "--path $.x", "--prefix a"
COUNT = *READ, SHARD, "--prefix b", "--start a2", "--end a2"
SCAN = *COUNT, "--limit 1", "--delimiter 1"
WATCH = (DATABASE, "--after {later_place}", "--count 1",
         "--exec 'touch ran'")
PRINT_TTL = """--exec '%s ttl new --endpoint {endpoint} | wc -c'""" % KVCTL
GRANTS = "--prefix b", "--db 1", "--password-file password"
ESCAPED_PREFIX = Differs("--escaped", beside=r"--prefix '\x61'")

MODES = [
    Mode("put a v" + NODE, Keys, *PUT,
         Differs("--if-absent", fails="condition"),
         Differs("--if-present", words="put new v", fails="condition"),
         Differs("--escaped", words=r"put '\x61' v"),
         Differs("--json", words="put doc {}"),
         Differs("--merge", words="put doc {}")),
    Mode("put doc {} --json" + NODE, Keys, *PUT,
         Differs("--if-absent", fails="condition"),
         Differs("--if-present", words="put new {}", fails="condition"),
         Differs("--escaped", words=r"put '\x61' {}")),
    Mode("""put doc '{"z":1}' --merge""" + NODE, Keys, *PUT,
         Differs("--if-absent", fails="condition"),
         Differs("--if-present", words="put new {}", fails="condition"),
         Differs("--escaped", words=r"""put '\x64oc' '{"z":1}'""")),
    Mode("put doc 5 --json --path $.y" + NODE, Keys, *PUT,
         Differs("--if-absent", fails="has a value"),
         Differs("--if-present", words="put new 5", beside="--path $",
                 fails="condition"),
         Differs("--escaped", words=r"put '\x64oc' 5")),
    Mode("get doc" + NODE, Keys, *READ, "--path $.x",
         Differs("--escaped", words=r"get '\x61'")),
    Mode("get a b" + NODE, Keys, *READ, "--path $.x",
         Differs("--escaped", words=r"get '\x61' b")),
    Mode("get doc --path $.x" + NODE, Keys, *READ, "--path $.y",
         Differs("--escaped", words=r"get '\x64oc'")),
    Mode("delete doc" + NODE, Keys, *DELETE,
         Differs("--escaped", words=r"delete '\x61'")),
    Mode("delete a b" + NODE, Keys, *DELETE,
         Differs("--escaped", words=r"delete '\x61' b")),
    Mode("delete doc --path $.y" + NODE, Keys, *DELETE,
         Differs("--escaped", words=r"delete '\x64oc'")),
    Mode("delete --prefix a --yes" + NODE, Keys, *DELETE, "--prefix b",
         ESCAPED_PREFIX),
    Mode("ttl a" + NODE, Keys, CONSISTENCY, SEQUENCE,
         Differs(DATABASE, words="ttl only1"),
         Differs("--escaped", words=r"ttl '\x61'")),
    Mode("ttl a 1h" + NODE, Keys, *READ, SEQUENCE,
         Differs("--escaped", words=r"ttl '\x61' 1h")),
    Mode("ttl c never" + NODE, Keys, *READ, SEQUENCE,
         Differs("--escaped", words=r"ttl '\x63' never")),
    Mode("scan" + NODE, Keys, *SCAN, ESCAPED_PREFIX),
    Mode("scan a" + NODE, Keys, *SCAN,
         Differs("--escaped", words=r"scan '\x61'")),
    Mode("count" + NODE, Keys, *COUNT, "--delimiter :", ESCAPED_PREFIX),
    Mode("watch --after {place} --count 2" + NODE, Changes, *WATCH,
         Differs("--key b", omit="--count", beside="--count 1"),
         Sooner("--initial", omit="--after"),
         Differs("--prefix a"), Sooner("--escaped", beside=r"--prefix '\x61'"),
         Sooner("--shard 2", words="watch", instead="--shard 1",
                beside="--after ''", fixture=ShardedTraffic)),
    Mode("lock new --exec 'touch ran'" + NODE, Keys, "--exec 'touch other'",
         Differs(DATABASE, words="lock only0", beside="--nonblock"),
         Differs("--escaped", words=r"lock '\x6eew'", beside=PRINT_TTL),
         Sooner("--output json", omit="--exec",
                until=lambda run: run.output().startswith("{")),
         Differs("--conflict-exit-code 0", words="lock a", beside="--nonblock"),
         Differs("--ttl 1h", beside=PRINT_TTL),
         Reports("--verbose", "acquired"),
         *(Sooner(option, words="lock a", beside="--conflict-exit-code 0")
           for option in ("--nonblock", "--wait 1ms")),
         Sooner("--close", beside="--exec 'tail -f --pid=$PPID /dev/null &'")),
    Mode("command GET a" + NODE, Keys, *READ, SHARD,
         Differs("--escaped", words=r"command GET '\x61'")),
    Mode("command KEYS only*" + NODE, Keys, *READ,
         Differs("--shard 2", words="command DBSIZE", instead="--shard 1",
                 fixture=ShardedKeys),
         Differs("--escaped", words=r"command KEYS '\x61'")),

    Mode("search shop" + NODE, Indexes, *READ, "--sort price", "--limit 1",
         "--fields price", "--position 1",
         Differs("--reverse", beside="--sort price"),
         Differs("""--params '{"p":8}'""", instead="""--params '{"p":9}'""",
                 words="search shop '@price:[0 $p]'")),
    Mode("index create other " + SCHEMA + NODE, Indexes, DATABASE),
    Mode("index show shop" + NODE, Indexes, *READ),
    Mode("index drop shop" + NODE, Indexes, DATABASE),

    Mode("user add new" + NODE, Users, *GRANTS, ESCAPED_PREFIX),
    Mode("user add new on ~* +@all" + NODE, Users, *GRANTS, ESCAPED_PREFIX),
    Mode("user set shop" + NODE, Users, *GRANTS, ESCAPED_PREFIX,
         *(Differs(option, words="user set narrow")
           for option in ("--no-db", "--no-prefix", "--no-read-only"))),
    Mode("user delete shop" + NODE, Users),
    Mode("user list" + NODE, Users),
    Mode("user whoami" + NODE, Users),
    Mode("token create shop" + NODE, Users, "--ttl 1d"),
    Mode("token revoke shop {token}" + NODE, Users),
    Mode("limit set 0 1GB" + NODE, Users),
    Mode("limit unset 1" + NODE, Users),

    Mode("top --interval 100ms" + NODE, Traffic, Later("--interval 1h"),
         Later("--count 1000000")),
    Mode("trace --count 1" + NODE, Traffic, Later("--count 1000000000"),
         Later("--slower 1h"), Later("--prefix b"), Later("--client nobody"),
         Sooner("--escaped", beside=r"--prefix '\x61'")),
]
