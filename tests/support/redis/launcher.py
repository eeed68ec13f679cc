"""Runs the redis-server of the image kvstore:redis outside a container."""

import os
import shutil
import socket
import subprocess
import tempfile
import time
import unittest

from support.clients.resp_client import RespClient
from support.nodes.connections import connect
from support.nodes.node import (BUILD, COMPLAINTS, KVCTL, PATIENCE, SERVER,
                                die_with_parent)
from support.nodes.ports import free_port
from support.nodes.worker_exits import check_exits
from support.polling import is_overdue, pause_polling
from support.redis import redis_server

LAUNCHER = os.path.abspath(os.path.join(BUILD, "workers/launcher/redis-server"))


class Launcher(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="kvstore-test-")
        self.addCleanup(shutil.rmtree, self.folder)
        self.volume = os.path.join(self.folder, "data")
        os.mkdir(self.volume)
        os.symlink(os.path.abspath(SERVER), self.folder + "/kvstore-server")
        os.symlink(os.path.abspath(KVCTL), self.folder + "/kvctl")
        # Root would give the volume to the user redis, which may be unable to
        # run this build. A store's directory prevents that.
        os.mkdir(os.path.join(self.volume, "kvstore"))
        self.address = ("127.0.0.1", free_port())
        self.addCleanup(self.check_exits)

    def check_exits(self):
        if os.path.exists(self.folder + "/log"):
            check_exits(self.log())

    def command(self, *arguments: str) -> list[str]:
        return [LAUNCHER, *arguments, "--bind", self.address[0], "--port",
                str(self.address[1]), "--dir", self.volume]

    def environment(self, **variables: str) -> dict[str, str]:
        return {**os.environ, "PATH": self.folder,
                "KVSTORE_HTTP_ADDR": "off", "KVSTORE_METRICS_ADDR": "off",
                "KVSTORE_RUNTIME_DIR": self.folder + "/run", **variables}

    def launch(self, *arguments, **variables):
        self.check_exits()
        with open(self.folder + "/log", "w") as log:
            self.process = subprocess.Popen(
                self.command(*arguments), env=self.environment(**variables),
                stdout=log, stderr=log, preexec_fn=die_with_parent)
        self.addCleanup(self.process.wait)
        self.addCleanup(self.process.terminate)

    def log(self):
        with open(self.folder + "/log") as file:
            return file.read()

    def wait_for(self, condition):
        started = time.monotonic()
        while not condition():
            self.assertIsNone(self.process.poll(), self.log())
            self.assertFalse(is_overdue(started, PATIENCE), self.log())
            pause_polling(started)

    def ping(self):
        """The first word of the reply; None without one."""
        try:
            with socket.create_connection(self.address, PATIENCE) as client:
                client.sendall(b"PING\r\n")
                return client.recv(100).decode()[1:].split()[0]
        except (ConnectionError, IndexError):
            return None

    def connect(self, password=None):
        return connect(self, self.address, timeout=3 * PATIENCE,
                       user=password and ("default", password))

    def start(self, *arguments, password=None, **variables):
        self.launch(*arguments, **variables)
        self.wait_for(lambda: "Ready to accept connections" in self.log())
        return self.connect(password)

    def stop(self):
        self.process.terminate()
        self.assertEqual(self.process.wait(PATIENCE), 0, self.log())
        for complaint in COMPLAINTS:
            self.assertNotIn(complaint, self.log())

    def wait_until_the_port_is_closed(self):
        deadline = time.monotonic() + PATIENCE
        while self.ping() is not None:
            self.assertLess(time.monotonic(), deadline)

    def refuse(self, *arguments: str, **variables: str) -> str:
        """Returns the log of a start that must exit with 78."""
        self.launch(*arguments, **variables)
        self.assertEqual(self.process.wait(PATIENCE), 78, self.log())
        return self.log()

    def run_redis(self, commands: list[tuple], *settings: str) -> None:
        """Runs Redis on the volume. It saves only if it is told to."""
        redis = redis_server.RedisServer(
            self, "--dir", self.volume, "--enable-debug-command", "yes",
            *settings)
        client = RespClient(redis.address)
        while b"loading:1" in client.call("INFO", "persistence"):
            time.sleep(0.01)
        for command in commands:
            client.call(*command)
        client.close()
        redis.process.terminate()
        redis.process.wait()
