"""The verbs on backups, in a directory, a bucket and a tar archive."""

import json
import os
import re
import shutil
import signal
from collections.abc import Callable
from datetime import datetime, timezone
from functools import cache
from typing import Any

from support.clients.resp_client import RespClient
from support.nodes.deployment import WORKERS, Deployment
from support.nodes.kvctl import kvctl, kvctl_text
from support.nodes.node import Node
from support.options.connection import GivesUp, has_given_up
from support.options.data_modes import connect
from support.options.evidence import Differs, Evidence, Later, Sooner
from support.options.fixture import Fixture, Run
from support.options.modes import LOCAL, NODE, Mode
from support.s3.follower import SMALL, Follower, spool
from support.s3.mock import MockS3

PREFIX = "shop"
TABLE_BYTES, PART_BYTES = 200000, 65536
TABLES = re.compile("/(tables|files)/")
TOO_NEW = "older than the start of the archive"


def write_table(client: RespClient, node: Node, key: str) -> None:
    """Backups copy tables, and this one is larger than a small part."""
    client.call("SET", key, os.urandom(TABLE_BYTES))
    kvctl_text(node, "flush")


class Target(Fixture):
    """{target} is an empty directory, or a prefix in a bucket. A subclass fills
    it in populate(). Nodes that still run must not write to it."""

    is_bucket = False

    def start(self) -> None:
        self.bucket = MockS3(self.test)
        self.environment = self.bucket.environment(XDG_CONFIG_HOME=self.folder)
        self.values["target"] = \
            self.bucket.url(PREFIX) if self.is_bucket else PREFIX
        os.mkdir(self.folder + "/empty")
        self.populate()
        self.objects = dict(self.bucket.objects)
        self.modified = dict(self.bucket.modified)
        self.template = self.folder + "-template"
        self.test.addCleanup(shutil.rmtree, self.template, True)
        shutil.copytree(self.folder, self.template)

    def populate(self) -> None:
        raise NotImplementedError

    def reset(self) -> None:
        shutil.rmtree(self.folder)
        shutil.copytree(self.template, self.folder)
        self.bucket.objects = dict(self.objects)
        self.bucket.modified = dict(self.modified)

    def observe(self) -> Any:
        restored = sorted(folder for folder, _, names in
                          os.walk(self.folder + "/new") if "lock" in names or
                          any(name.endswith(".sst") for name in names))
        names = self.list_files() + sorted(map(self.mask, self.bucket.objects))
        # The number of tables depends on when a node has flushed.
        return ([name for name in names if not TABLES.search(name)],
                PART_BYTES in map(len, list(self.bucket.objects.values())),
                [re.findall('"key":"(.*?)"', kvctl("db", "dump", path).stdout)
                 for path in restored])

    def make_node(self, node: Node, path: str) -> Node:
        """Gives the node an archive that ends up at `path` of the target."""
        archive = "%s/%s/archive" % (self.folder, path)
        os.makedirs(os.path.dirname(archive), exist_ok=True)
        node.variables.update(WORKERS, KVSTORE_BACKUP_ARCHIVE=spool(node)
                              if self.is_bucket else archive)
        return node

    def back_up(self, node: Node, path: str) -> None:
        self.kvctl("backup create %s --data-dir %s" % (
            self.bucket.url(path) if self.is_bucket else path, node.data))

    def record(self, nodes: dict[str, Node], keys: dict[str, str]) -> None:
        """Makes two backups of each node at its path, and archives writes
        before and after {moment}. Stops the nodes."""
        clients = {path: connect(self, node.address("tcp"))
                   for path, node in nodes.items()}
        for step in "first", "second":
            for path, node in nodes.items():
                write_table(clients[path], node, keys[path] + step)
                self.back_up(node, path)
        for path, client in clients.items():
            client.call("SET", keys[path] + "before", "v")
        self.values["moment"] = datetime.now(timezone.utc).isoformat(
            timespec="milliseconds").replace("+00:00", "Z")
        for path, node in nodes.items():
            clients[path].call("SET", keys[path] + "doomed", "v")
            clients[path].call("FLUSHDB")
            clients[path].call("SET", keys[path] + "after", "v")
            if self.is_bucket:
                follower = Follower(self.test, node, self.bucket, prefix=path)
                follower.wait_for_upload()
                follower.end()
        for node in nodes.values():
            node.end()


class Live(Target):
    """A running node, with one backup."""

    def populate(self) -> None:
        self.node = Node(self.test).start(env=WORKERS)
        self.address(self.node)
        client = connect(self, self.node.address("tcp"))
        self.back_up(self.node, PREFIX)
        write_table(client, self.node, "key")
        self.first_backups = self.list_backups()
        self.bucket.requests.clear()

    def list_backups(self) -> set[str]:
        return {json.loads(line)["name"] for line in kvctl(
            "backup", "list", self.values["target"], "-o", "json",
            env=self.environment, cwd=self.folder).stdout.splitlines()}

    def reset(self) -> None:
        self.build()

    def observe(self) -> Any:
        status = json.loads(kvctl(self.node, "status", "-o", "json").stdout)
        return super().observe(), [
            (self.mask(target["target"]), target["scheduled"])
            for target in status.get("backup_targets", [])]


class LiveShards(Target):
    """Two running shards, with two backups of both."""

    def populate(self) -> None:
        deployment = Deployment(self.test, 2).start()
        self.address(deployment.shard(1).nodes[0])
        for shard in deployment.shards:
            self.kvctl("shard backup {target}" + NODE)
            write_table(shard.client(), shard.nodes[0], shard.key())

    def reset(self) -> None:
        self.build()


class Archived(Target):
    def populate(self) -> None:
        node = self.make_node(Node(self.test), PREFIX).start()
        self.record({PREFIX: node}, {PREFIX: "key"})
        listing = self.kvctl("backup list {target} -o json").splitlines()
        self.values["name"] = json.loads(listing[0])["name"]


class LongArchive(Archived):
    """The archive has segments that no backup needs."""

    def populate(self) -> None:
        node = self.make_node(Node(self.test, SMALL), PREFIX).start()
        client = connect(self, node.address("tcp"))
        for _ in range(15):
            client.call("SET", "key", os.urandom(TABLE_BYTES))
        self.record({PREFIX: node}, {PREFIX: "key"})


class Rivals(Target):
    """Two stores have backups in one place."""

    def start_node(self) -> Node:
        return Node(self.test).start(env=WORKERS)

    def populate(self) -> None:
        for key in "one", "other":
            node = self.start_node()
            write_table(connect(self, node.address("tcp")), node, key)
            self.back_up(node, PREFIX)
            node.end()
        self.values["history"] = re.findall(r"history (\w+),", self.kvctl(
            "backup restore {target} new", code=2))[0]


class ArchivedRivals(Rivals):
    def start_node(self) -> Node:
        return self.make_node(Node(self.test), PREFIX).start()


class ArchivedShards(Target):
    def populate(self) -> None:
        shards = (deployment := Deployment(self.test, 2)).shards
        paths = {"%s/shard-%d" % (PREFIX, shard.number): shard
                 for shard in shards}
        nodes = {path: self.make_node(shard.nodes[0], path)
                 for path, shard in paths.items()}
        deployment.start()
        self.record(nodes, {path: shard.tag() for path, shard in paths.items()})


class Tar(Archived):
    def populate(self) -> None:
        node = self.make_node(Node(self.test), PREFIX).start()
        with open(self.folder + "/backup.tar", "wb") as file:
            file.write(kvctl_text(node, "backup", "create", "-", text=False))
        self.record({PREFIX: node}, {PREFIX: "key"})


@cache
def in_bucket(kind: type[Target]) -> type[Target]:
    return type(kind.__name__ + "InBucket", (kind,), {"is_bucket": True})


def list_modes(place: Callable[[type[Target]], type[Target]]) -> list[Mode]:
    """`place` returns the fixture for a directory or for a bucket."""
    shards = place(ArchivedShards)
    choice: list[Evidence | str] = [
        "--until {moment}",
        Differs("--archive empty", beside="--until {moment}",
                fails=TOO_NEW),
        Differs("--history {history}", fixture=place(Rivals)),
        Differs("--shard 2", beside="--until {moment}", fixture=shards),
        Differs("--without 2", beside="--until {moment}", fixture=shards)]
    named = [*choice[:2], *OF_ONE_STORE]
    of_shards = [*choice, Differs("--until {moment}", instead="--until now"),
                 Differs("--archive empty", beside="--shard 2",
                         fails=TOO_NEW),
                 Differs("--history {history}", omit="--until",
                         fixture=place(Rivals))]
    of_sets: list[Evidence | str] = [
        "--shard 2", Differs("--without 2", fails="archive"),
        Differs("--archive empty", fails=""),
        Differs("--history 0123abcd", fails=""),
        Differs("--until 1000000000", fails="")]
    retention = ["--keep 1", Differs("--keep-for 1d", beside="--keep 1")]
    return [
        Mode("backup create {target}" + LOCAL, place(Live), SLOW, PARTS,
             "--every 1h", Differs("--untracked",
                                   words="backup create {target}-other")),
        Mode("backup create {target} --untracked" + LOCAL, place(Live), SLOW,
             PARTS, "--every 1h",
             Differs("--untracked", words="backup create {target}-other")),
        Mode("backup forget {target}" + LOCAL, place(Live)),
        Mode("backup list {target}", place(Archived), "--archive empty"),
        Mode("backup log {target}", place(Archived), "--archive empty"),
        Mode("backup prune {target} --keep 1", place(Archived), *retention,
             "--keep 9", "--drop 0123abcd",
             Differs("--archive empty", fixture=place(LongArchive))),
        Mode("backup prune {target} --drop {history}", place(Rivals),
             "--keep 1", "--keep-for 1d", "--drop {history}",
             Differs("--archive empty", fails="no history",
                     fixture=place(ArchivedRivals))),
        Mode("backup verify {target}", place(Archived), *choice),
        Mode("backup restore {target} new", place(Archived), *choice, SLOW,
             CRASHED),
        Mode("backup verify {target}/{name}", place(Archived), *named),
        Mode("backup restore {target}/{name} new", place(Archived), *named,
             SLOW, CRASHED),
        Mode("shard backup {target}" + NODE, place(LiveShards), *retention,
             SLOW, PARTS),
        Mode("shard backups {target}", place(LiveShards)),
        Mode("shard verify {target}", place(LiveShards), *of_sets),
        Mode("shard restore {target} new", place(LiveShards), *of_sets, SLOW),
        Mode("shard verify {target} --until {moment}", shards, *of_shards),
        Mode("shard restore {target} new --until {moment}", shards, *of_shards,
             SLOW),
    ]


def live(run: Run) -> Live:
    assert isinstance(run.fixture, Live)
    return run.fixture


def has_backed_up(run: Run) -> bool:
    return bool(live(run).list_backups() - live(run).first_backups)


def has_pruned(run: Run) -> bool:
    return not live(run).list_backups() & live(run).first_backups


def has_backed_up_in_parts(run: Run) -> bool:
    return has_backed_up(run) and max(
        map(len, list(live(run).bucket.objects.values()))) < TABLE_BYTES


def has_checked_often(run: Run) -> bool:
    return [method for method, _ in live(run).bucket.requests].count(
        "LIST") > 10


def has_obeyed_sigterm(run: Run) -> bool:
    """By its first request, kvctl has installed its signal handlers."""
    if live(run).bucket.requests:
        run.process.send_signal(signal.SIGTERM)
    return run.process.poll() == 0


OFTEN = "--every 1s"
SLOW = Later("--rate 1KB")
PARTS = "--part-size %d" % PART_BYTES
CRASHED = Differs("--data-dir missing", fails="")
OF_ONE_STORE = [Differs(sample, fails="") for sample in (
    "--history 0123abcd", "--shard 2", "--without 2")]
TAR_CHOICE = [
    Differs("--until {moment}", beside="--archive shop/archive"),
    Differs("--archive shop/archive", beside="--until {moment}"),
    *OF_ONE_STORE]

MODES = [
    *list_modes(lambda kind: kind),
    *list_modes(in_bucket),
    Mode("backup follow {target}" + LOCAL, in_bucket(Live),
         Sooner(OFTEN, has_backed_up),
         Sooner("--keep 1", has_pruned, beside=OFTEN),
         Later("--keep-for 1d", has_pruned, beside=OFTEN + " --keep 1"),
         Later("--rate 1KB", has_backed_up, beside=OFTEN),
         Later("--data-dir missing", has_backed_up, beside=OFTEN),
         Sooner(PARTS, has_backed_up_in_parts, beside=OFTEN),
         Sooner("--check-every 1s", has_checked_often),
         Later("--linger 1h", has_obeyed_sigterm),
         GivesUp("--timeout 50ms", has_given_up, silences_node=False,
                 instead="--timeout 1h")),
    Mode("backup create -" + LOCAL, Live, SLOW, PARTS, "--every 1h"),
    Mode("backup list backup.tar", Tar, "--archive shop/archive"),
    Mode("backup verify backup.tar", Tar, *TAR_CHOICE),
    Mode("backup restore backup.tar new", Tar, *TAR_CHOICE, SLOW, CRASHED),
]
