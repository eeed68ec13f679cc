"""The base of tests that back up a node to a bucket."""

import hashlib
import itertools
import json
import os
import random
import subprocess
import tempfile

from support.nodes.connections import NodeCase
from support.nodes.kvctl import kvctl
from support.nodes.node import PATIENCE, Node
from support.s3.bucket import ACCESS_KEY, BUCKET, SECRET_KEY, Bucket

SEED = int(os.environ.get("TEST_SEED", 1))
VALUE_BYTES = 4000
BATCH = 50

Model = dict[bytes, bytes]


def digest(value: bytes) -> bytes:
    return hashlib.sha1(value).digest()


class BackupCase(NodeCase):
    """`model` has the digest of each key's value."""

    bucket: Bucket
    prefix = "shop"

    def start_node(self, memtable_bytes: int = 1 << 20) -> None:
        print("seed", SEED)
        self.random = random.Random(SEED)
        self.node = Node(
            self, "memory: {max_mem_size: %d}\n" % memtable_bytes).start()
        self.client = self.connect()
        self.model: Model = {}

    def write(self, first: int, size: int) -> None:
        """Writes `size` incompressible bytes, from key number `first` on."""
        end = first + max(1, size // VALUE_BYTES)
        for start in range(first, end, BATCH):
            new = {b"key:%08d" % number: self.random.randbytes(VALUE_BYTES)
                   for number in range(start, min(end, start + BATCH))}
            self.client.call("MSET", *itertools.chain(*new.items()))
            self.model.update({key: digest(new[key]) for key in new})

    def backup(self, verb: str, *words: str, url: str | None = None,
               code: int = 0,
               **changes: str | None) -> subprocess.CompletedProcess:
        """Runs kvctl backup, and checks that it prints no credentials."""
        if verb == "create":
            words = (*words, "--data-dir", self.node.data)
        done = kvctl("backup", verb, url or self.bucket.url(self.prefix),
                     *words, env=self.bucket.environment(**changes),
                     timeout=30 * PATIENCE)
        self.assertEqual(done.returncode, code, done)
        for secret in ACCESS_KEY, SECRET_KEY, *(
                value for name, value in changes.items()
                if value and name.endswith(("KEY", "KEY_ID", "TOKEN"))):
            self.assertNotIn(secret, done.stdout + done.stderr)
        return done

    def create(self, *words: str) -> dict:
        return json.loads(self.backup("create", "-o", "json", *words).stdout)

    def listed(self, **options: str) -> list[dict]:
        return list(map(json.loads, self.backup(
            "list", "-o", "json", **options).stdout.splitlines()))

    def index_key(self, created: dict) -> str:
        return created["backup"].removeprefix("s3://%s/" % BUCKET)

    def parts_of(self, created: dict) -> dict[str, list[str]]:
        """Returns the keys of the objects for each path of the backup."""
        key, keys = self.index_key(created), {}
        for file in json.loads(self.bucket.get(key))["backup"]["files"]:
            name = "%s/files/%s" % (key.rsplit("/", 2)[0], file["sha256"])
            parts = file.get("parts", [])
            offsets = itertools.accumulate((size for size, _ in parts),
                                           initial=0)
            keys[file["path"]] = ["%s.%d.%d.%d" % (name, offset, *part) for
                                  offset, part in zip(offsets, parts)] or [name]
        return keys

    def files_of(self, created: dict) -> dict[str, str]:
        """Returns the first object's key for each path of the backup."""
        return {path: keys[0] for path, keys in self.parts_of(created).items()}

    def tables_of(self, created: dict) -> dict[str, str]:
        return {path: key for path, key in self.files_of(created).items()
                if path.endswith(".sst")}

    def new_directory(self) -> str:
        return os.path.join(tempfile.mkdtemp(dir=self.node.folder), "data")

    def check_restore(self, model: Model, *words: str, **options: str) -> None:
        """Restores a backup, and compares all its keys with the model."""
        node = Node(self)
        node.data = self.new_directory()
        self.backup("restore", node.data, *words, **options)
        client = self.connect(node.start())
        self.assertEqual(client.call("DBSIZE"), len(model))
        keys = sorted(model)
        for start in range(0, len(keys), BATCH):
            part = keys[start:start + BATCH]
            self.assertEqual(list(map(digest, client.call("MGET", *part))),
                             [model[key] for key in part])
        client.close()
        node.end_clean()

    def check_damage_is_named(self, created: dict) -> None:
        """Alters, truncates and deletes a table's object, then repairs it."""
        path, key = min(self.tables_of(created).items())
        intact = self.bucket.get(key)
        altered = bytearray(intact)
        altered[len(intact) // 2] ^= 1
        mismatch = "does not match its checksum"
        if len(self.parts_of(created)[path]) > 1:
            mismatch = "or a later part " + mismatch
        for body, problem in ((bytes(altered), mismatch),
                              (intact[:-1], "has the wrong size"),
                              (intact + b"x", "has the wrong size"),
                              (None, "is missing")):
            if body is None:
                self.bucket.delete(key)
            else:
                self.bucket.put(key, body)
            message = "%s: object %s %s" % (
                path, key.removeprefix(self.prefix + "/"), problem)
            self.assertIn(message, self.backup("verify", code=1).stdout)
            target = self.new_directory()
            self.assertIn(
                message, self.backup("restore", target, code=2).stderr)
            self.assertNotIn("store", os.listdir(target))
        self.bucket.put(key, intact)
        self.backup("verify")
