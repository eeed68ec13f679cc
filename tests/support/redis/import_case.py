"""A test case with a node, redis-servers, and kvctl import between them."""

import os
import subprocess

from support.nodes.connections import NodeCase
from support.redis import redis_server
from support.nodes.node import KVCTL, PATIENCE, Node, die_with_parent


# The rights that docs/start/moving-in.md lists.
IMPORT_RIGHTS = ("+psync", "+replconf", "+info", "+config", "+client")
COMPARE_RIGHTS = ("+@read", "+select", "+multi", "+exec", "~*")


def pass_fences(client):
    """Lets the client write keys that are being imported."""
    client.call("CLIENT", "IMPORT-SOURCE", "ON")
    return client


class Running:
    """A kvctl in the background, with its stderr in a file."""

    def __init__(self, test, words):
        self.test = test
        self.path = os.path.join(test.node.folder, "stderr-%d" % id(self))
        with open(self.path, "w") as file:
            self.process = subprocess.Popen(
                words, cwd=test.node.folder, stdin=subprocess.PIPE, stderr=file,
                text=True, preexec_fn=die_with_parent)
        test.addCleanup(self.process.stdin.close)
        test.addCleanup(self.kill)

    def output(self):
        with open(self.path) as file:
            return file.read()

    def wait_for(self, text):
        self.test.node.wait_for(
            lambda: self.process.poll() is not None or text in self.output())
        self.test.assertIn(text, self.output())
        return self

    def type(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def expect_exit(self, code):
        self.test.assertEqual(self.process.wait(3 * PATIENCE), code,
                              self.output())
        return self.output()

    def kill(self):
        self.process.kill()
        self.process.wait()


class ImportCase(NodeCase):
    SERVERS = ("7.0",)  # the references that the tests are written for

    def setUp(self):
        if redis_server.lacks(self.SERVERS):
            self.skipTest(redis_server.lacks(self.SERVERS))
        self.node = Node(self).start()
        self.new = self.connect(self.node.address("tcp"))

    def start_redis(self, *settings):
        return redis_server.RedisServer(
            self, "--repl-diskless-sync-delay", "0", *settings)

    def start_source(self, *settings):
        self.source = self.start_redis(*settings)
        self.old = self.connect(self.source.address)
        self.url = "redis://%s:%d" % self.source.address

    def words(self, *words):
        return [KVCTL, *words, "--endpoint", "%s:%d" % self.node.address("tcp")]

    def kvctl(self, *words, code):
        """Returns stdout and stderr."""
        done = subprocess.run(
            self.words(*words), cwd=self.node.folder, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, timeout=3 * PATIENCE)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def run_import(self, *options, code):
        return self.kvctl("import", self.url, *options, code=code)

    def start_import(self, *options):
        return Running(self, self.words("import", self.url, *options))

    def follow(self, *options):
        return self.start_import(*options).wait_for("following")

    def node_keys(self):
        return sorted(self.new.call("KEYS", "*"))
