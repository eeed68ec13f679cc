"""A server of the Redis protocol: a node or, with SERVER=redis, a redis-server,
so that a test can be checked against the behaviour that it describes."""

import os
import signal

from support.nodes.node import Node
from support.redis.redis_server import RedisServer

IS_REDIS = os.environ.get("SERVER") == "redis"


class RedisNode:
    """A redis-server that tests take for a node."""

    def __init__(self, test):
        self.server = RedisServer(test)

    def address(self, _):
        return self.server.address

    def check_log(self):
        assert self.server.process.poll() is None

    end_clean = check_log

    def log(self):
        return ""


def start_server(test, settings=""):
    return RedisNode(test) if IS_REDIS else Node(test, settings).start()


def disturb(server, number):
    """Kills the store or restarts the node. Acknowledged writes survive, and
    clients reconnect. A redis-server is left running."""
    if IS_REDIS:
        return
    if number % 2 == 0:
        os.kill(server.worker("storaged-0")["pid"], signal.SIGKILL)
    else:
        server.end_clean()
        server.start()
