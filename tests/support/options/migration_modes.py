"""kvctl import from each kind of source, and kvctl export to each target."""

import base64
import json
import os
import shutil
import subprocess
from typing import Any

from support.nodes.deployment import WORKERS, Deployment
from support.nodes.node import PATIENCE, Node
from support.options.command import Command
from support.options.connection import Sends
from support.options.data_modes import (CONSISTENCY, ESCAPED_PREFIX, SCHEMA,
                                        SHARD, Keys, connect, read_keys)
from support.options.evidence import (ChangesNothing, Differs, Evidence, Later,
                                      Reports, Sooner, Unproven)
from support.options.fixture import Fixture
from support.options.modes import NODE, Mode
from support.polling import poll_until
from support.redis.redis_server import PROGRAM, RedisServer
from support.redis.valkey_cluster import start_valkey_cluster

LIBRARY = "#!lua name=shop\nredis.register_function('f', function() end)"
TOO_LARGE = "v" * 20000


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def start_redis(fixture: Fixture, *settings: str) -> RedisServer:
    server = RedisServer(fixture.test, "--repl-diskless-sync-delay", "0",
                         *settings)
    fixture.values["redis"] = "%s:%d" % server.address
    return server


class Sources(Fixture):
    """An empty node, and the same keys in a Redis and in a file of each format.
    A name that begins with "cut-" is a truncated copy."""

    entries = {"a": "1", "b": "é", "c": "3"}

    def start(self) -> None:
        self.start_target()
        self.redis = self.start_source()
        self.write_texts()
        self.names = set(os.listdir(self.folder))
        self.prepare_target()

    def start_target(self) -> None:
        node = Node(self.test, "limits: {value_size: 16KiB}").start(env=WORKERS)
        self.address(node)
        self.clients = [connect(self, node.address("tcp"))]

    def start_source(self) -> RedisServer:
        redis = start_redis(self, "--appendonly", "yes", "--appendfsync",
                            "always", "--rdbcompression", "no")
        self.source = connect(self, redis.address)
        self.source.call("FUNCTION", "LOAD", LIBRARY)
        list(self.source.pipeline(
            ("SET", key, value) for key, value in self.entries.items()))
        self.source.call("SAVE")
        shutil.copy(redis.folder + "/dump.rdb", self.folder + "/keys.rdb")
        with open(redis.folder + "/appendonlydir/appendonly.aof.1.incr.aof",
                  newline="") as file:
            self.write("keys.aof", file.read())
        return redis

    def write_texts(self) -> None:
        pairs = self.entries.items()
        library = json.dumps({"library": "shop", "value": LIBRARY})
        self.write("keys.json", library + "\n" + "".join(
            json.dumps({"key": key, "value": value}) + "\n"
            for key, value in pairs))
        self.write("keys.csv", "key,value\n" + "".join(
            '%s,"%s"\n' % pair for pair in pairs))
        self.write("wide.csv", "one,other,third\na,b,c\n")
        self.write("keys.txt", "".join('SET %s "%s"\n' % pair
                                       for pair in pairs))
        self.write("counter.txt",
                   "SET n x\nINCR n\nDEL n\n" + "INCR n\n" * 20000)
        self.write("keys.etcd", json.dumps({
            "header": {"cluster_id": 1, "revision": 2}, "kvs": [
                {"key": encode(key), "version": 1, "value": encode(value),
                 **self.extras("lease")} for key, value in pairs],
            "count": len(pairs)}) + "\n")
        self.write("keys.consul", json.dumps([
            {"key": key, "flags": 0, "LockIndex": 0, "value": encode(value),
             **self.extras("flags")} for key, value in pairs], indent=1) + "\n")
        for name in os.listdir(self.folder):
            path = shutil.copy(os.path.join(self.folder, name),
                               os.path.join(self.folder, "cut-" + name))
            os.truncate(path, os.path.getsize(path) - 3)

    def extras(self, name: str) -> dict[str, int]:
        """Returns further members for the entries of etcd and Consul."""
        return {}

    def prepare_target(self) -> None:
        pass

    def reset(self) -> None:
        if b"migration0" in self.clients[0].call("INFO", "replication"):
            self.kvctl("import --finish" + NODE)
        for client in self.clients:
            client.call("FLUSHALL")
            client.call("FUNCTION", "FLUSH")
        for name in set(os.listdir(self.folder)) - self.names:
            path = os.path.join(self.folder, name)
            (shutil.rmtree if os.path.isdir(path) else os.remove)(path)
        self.prepare_target()

    def observe(self) -> Any:
        # The records of an import have random names and values.
        return [([key[0] if key[1].startswith(b"kvctl:") else key
                  for key in read_keys(client)],
                 len(client.call("FUNCTION", "LIST")))
                for client in self.clients], sorted(
                    map(self.mask, os.listdir(self.folder)))


class Occupied(Sources):
    def prepare_target(self) -> None:
        self.clients[0].call("MSET", "a", "old", "z", "old")


class Invalid(Sources):
    """The first key is too long."""

    entries = {"A" * 70000: "v", **Sources.entries}


class Interrupted(Sources):
    """The import of each file has stopped after two entries."""

    def prepare_target(self) -> None:
        for name in self.names:
            file = os.stat(os.path.join(self.folder, name))
            self.write(name + ".position", "kvctl import 1: 2 done, 1 %d %d\n"
                       "options:\n" % (file.st_size, file.st_mtime_ns))


class StoppedCommands(Sources):
    """The import of a file of commands has stopped at an error."""

    def prepare_target(self) -> None:
        self.kvctl("import counter.txt --max-errors 0" + NODE, code=2)


class Leased(Sources):
    def extras(self, name: str) -> dict[str, int]:
        return {name: 7}


class ToShards(Sources):
    def start_target(self) -> None:
        shards = Deployment(self.test, 2).start().shards
        self.address(shards[0].nodes[0])
        self.clients = [shard.client() for shard in shards]

    def observe(self) -> Any:
        return [sorted(client.call("KEYS", "*")) for client in self.clients]


class Live(Sources):
    """An import from a Redis changes the Redis too."""

    entries = {**Sources.entries,
               **{"c%d" % i: "v" * 10000 for i in range(100)}}

    def reset(self) -> None:
        self.build()


class LiveOccupied(Live, Occupied):
    pass


class LiveLarge(Live):
    entries = {"c%d" % i: "v" * 10000 for i in range(2000)}


class LiveInvalid(Live):
    entries = Invalid.entries


class LiveRefused(Live):
    entries = {"A": TOO_LARGE, **Sources.entries}


class FromCluster(Live):
    """The source is one of two masters."""

    def start_source(self) -> RedisServer:
        redis, _ = start_valkey_cluster(
            self.test, PROGRAM, [range(8192), range(8192, 16384)])
        self.values["redis"] = "%s:%d" % redis.address
        return redis


class Lost(Live):
    """An import was interrupted with writes in its spool, and then its source
    was lost."""

    entries = Sources.entries
    options = ""
    last_value = "v" * 10000

    def start(self) -> None:
        super().start()
        node, = self.clients
        with self.spawn(Command.parse("import redis://{redis} --spool spool" +
                                      self.options + NODE)) as run:
            poll_until(lambda: node.call("EXISTS", "c"), PATIENCE, run.errors)
            self.source.call("SET", "copied", "v")
            poll_until(lambda: node.call("EXISTS", "copied"), PATIENCE)
            node.call("CLIENT", "PAUSE", 3600000, "WRITE")
            list(self.source.pipeline([
                ("INCR", "counter"),
                *(("SET", "c%d" % i, self.last_value) for i in range(200)),
                ("SET", "c", "the-last-write")]))
            poll_until(lambda: subprocess.run(
                ["grep", "-rq", "the-last-write", self.folder + "/spool"],
            ).returncode == 0, PATIENCE)
        self.redis.process.kill()
        self.redis.process.wait()
        # The paused writes of kvctl must not run either.
        node.call("CLIENT", "KILL", "TYPE", "normal")
        node.call("CLIENT", "UNPAUSE")


class LostPrefix(Lost):
    options = " --prefix c"


class LostInvalid(Lost):
    last_value = TOO_LARGE


class Exported(Keys):
    """Also has a function library."""

    def start(self) -> None:
        super().start()
        self.client.call("FUNCTION", "LOAD", LIBRARY)

    def reset(self) -> None:
        for name in os.listdir(self.folder):
            os.remove(os.path.join(self.folder, name))
        super().reset()

    def observe(self) -> Any:
        return [(name, os.path.getsize(os.path.join(self.folder, name)))
                for name in sorted(os.listdir(self.folder))]


class PartlyExported(Exported):
    """Its part file has a longer value than the node."""

    def start(self) -> None:
        super().start()
        self.reset()

    def reset(self) -> None:
        super().reset()
        lines = self.kvctl("export" + NODE).splitlines(keepends=True)
        self.write("out.part", "".join(lines[:-2]).replace(
            '"value":"b"', '"value":"longer"'))


class FieldDeadlines(Exported):
    def reset(self) -> None:
        super().reset()
        self.client.call("HEXPIRE", "item:1", 100000, "FIELDS", 1, "name")


class ToRedis(Fixture):
    def start(self) -> None:
        node = Node(self.test).start(env=WORKERS)
        self.address(node)
        self.client = connect(self, node.address("tcp"))
        self.target = connect(self, start_redis(self).address)
        for database in 1, 0:
            self.client.call("SELECT", database)
            self.client.call("MSET", "a", "v", "b", "v" * 500000, "c", "v")

    def observe(self) -> Any:
        return ([key[:2] for key in read_keys(self.target)], self.list_files())


class ToOccupiedRedis(ToRedis):
    def start(self) -> None:
        super().start()
        self.target.call("SET", "z", "old")


class ToSharedRedis(ToRedis):
    """A client has written to the Redis since an export of database 0."""

    def start(self) -> None:
        super().start()
        self.kvctl("export redis://{redis} --db 0" + NODE)
        self.target.call("SET", "z", "theirs")
        self.client.call("SET", "d", "v")


class IndexedToRedis(ToRedis):
    """The Redis has no search module."""

    def start(self) -> None:
        super().start()
        self.client.call("FT.CREATE", "shop", *SCHEMA.split())


def redis_login(verb: str) -> list[Evidence]:
    authority = "--redis-authority {authority}"
    secure = verb + " rediss://{redis}"
    return [
        Sends("--redis-password-file {secret}", "the-secret", "redis"),
        Sends(authority, "verified-server", "redis", words=secure),
        Sends("--redis-certificate {certificate_and_key}", "showed-certificate",
              "redis", words=secure, beside=authority),
        Sends("--redis-key {key}", "showed-certificate", "redis", words=secure,
              beside=authority + " --redis-certificate {certificate}")]


# Samples for the modes that must refuse these options.
REDIS_LOGIN = ["--redis-password-file secret", "--redis-authority ca.pem",
               "--redis-certificate own.pem", "--redis-key own.key"]
RANGE = ["--db 1", "--prefix a", "--start b", "--end b", ESCAPED_PREFIX]
IMPORT: list[Evidence | str] = [
    *RANGE, *REDIS_LOGIN, ChangesNothing("--check"), "--columns value,key",
    "--key-column value", "--value-column key", "--compare 100%",
    "--exec 'touch ran'", "--rate 1KB", "--spool spool", "--skip FUNCTION",
    "--shard 2", "--format csv", "--encoding UTF-16LE"]


def import_file(name: str, *evidence: Evidence | str) -> Mode:
    return Mode(
        "import " + name + NODE, Sources, *IMPORT,
        Differs("--shard 2", fixture=ToShards),
        Differs("--if-absent", fixture=Occupied),
        Differs("--replace", beside="--db 0", fixture=Occupied),
        Differs("--yes", beside="--replace", fixture=Occupied),
        Differs("--partial", words="import cut-" + name.split()[0], fails=""),
        Differs("--max-errors 5", beside="--replace --db 0", fails="",
                fixture=Invalid),
        Differs("--continue", fixture=Interrupted),
        # These make kvctl read any text as CSV.
        *(Differs(sample, fails="columns") for sample in (
            "--as-hash", "--key-column value", "--value-column key")),
        Differs("--format csv", fails=""),
        Differs("--encoding UTF-16LE", fails=""), *evidence)


def import_redis(options: str, *evidence: Evidence | str) -> Mode:
    return Mode(
        "import redis://{redis} " + options + NODE, Live, *IMPORT,
        *redis_login("import"),
        Differs("--if-absent", fixture=LiveOccupied),
        Differs("--replace", fixture=LiveOccupied),
        Differs("--max-errors 5", beside="--replace", fails="",
                fixture=LiveInvalid), *evidence)


EXPORT: list[Evidence | str] = [
    *RANGE, *REDIS_LOGIN, CONSISTENCY, SHARD, "--exec 'touch ran'",
    "--rate 1KB", "--skip FUNCTION", "--format rdb", "--for redis",
    Differs("--continue", words="export out", fixture=PartlyExported)]

SWITCH = "--switch --yes"

MODES = [
    import_file("keys.json"),
    import_file("keys.csv", Differs("--format json", fails=""),
                "--as-hash", *(
                    Differs(option + " third", words="import wide.csv",
                            beside="--key-column one --value-column other")
                    for option in ("--key-column", "--value-column"))),
    import_file("keys.txt", "--skip SET",
                Differs("--partial", words="import cut-keys.aof", fails=""),
                Differs("--max-errors 0", words="import counter.txt", fails=""),
                Differs("--continue", fixture=StoppedCommands,
                        words="import counter.txt", fails="earlier run")),
    import_file("keys.etcd", Differs("--skip LEASED", fixture=Leased)),
    import_file("keys.consul", Differs("--skip FLAGS", fixture=Leased)),
    import_file("keys.rdb"),
    import_file("keys.aof --format aof", Differs("--replace", fixture=Occupied),
                Differs("--partial", words="import cut-keys.aof",
                        beside="--replace", fixture=Occupied, fails="cut off"),
                ChangesNothing("--check", fails="only commands"),
                ChangesNothing("--dry-run", fails="only commands"),
                Differs("--max-errors 5", fixture=Invalid, fails="")),
    import_redis("--scan", Sooner("--scan"),
                 Differs("--spool missing", fails="missing/"),
                 Differs("--partial", fixture=FromCluster)),
    import_redis(SWITCH, Later("--rate 1KB", fixture=LiveLarge),
                 Sooner(SWITCH, omit=SWITCH), Sooner("--yes"),
                 ChangesNothing("--check", omit=SWITCH, instead=SWITCH),
                 ChangesNothing("--dry-run", omit=SWITCH, instead=SWITCH),
                 Differs("--max-errors 5", fixture=LiveRefused),
                 Reports("--compare 100%", "compar"),
                 Differs("--exec 'touch ran'", omit="--yes", instead="--yes"),
                 Differs("--spool spool", omit="--yes",
                         beside="--exec 'test -d spool'")),
    Mode("import redis://{redis} --finish --spool spool" + NODE, Lost, *IMPORT,
         *(Differs(sample, fails="no unfinished import")
           for sample in ("--prefix a", "--start b", "--end b")),
         Differs("--escaped", beside=r"--prefix '\x63'", fixture=LostPrefix),
         Differs("--redis-password-file missing", fails="missing"),
         "--skip INCR", Later("--rate 1KB"),
         Differs("--max-errors 1000", fixture=LostInvalid),
         Unproven("--replace", "needs a snapshot that is spooled, but of "
                  "which nothing is written")),
    Mode("import --finish" + NODE, Lost, *IMPORT, "--max-errors 0"),

    Mode("export" + NODE, Exported, *EXPORT, "--continue"),
    Mode("export out" + NODE, Exported, *EXPORT),
    Mode("export out.rdb" + NODE, Exported, *EXPORT, "--format json",
         "--continue", Differs("--for redis", fixture=FieldDeadlines)),
    Mode("export redis://{redis}" + NODE, ToRedis, *EXPORT,
         *redis_login("export"), "--continue", "--shard 1", Later("--follow"),
         Later("--rate 1KB"),
         "--consistency local",
         Differs("--replace", fixture=ToOccupiedRedis),
         Differs("--force", beside="--db 0", fixture=ToSharedRedis),
         Differs("--skip MODULE", fixture=IndexedToRedis),
         Differs("--switch", beside="--yes"),
         Sooner("--yes", beside="--switch"),
         Differs("--exec 'touch ran'", beside="--switch", instead="--yes")),
]
