"""Three nodes of etcd on loopback, and load on them through their own protocol.

h2load speaks gRPC well enough: each request is the same message, with the same
key, which suits etcd (its index stays small). It costs less than any client
that is written for etcd, and what it costs is not the server's.
"""

import json
import os
import subprocess
import time

from load import cpu_seconds, free_port, h2load
from support.nodes.node import die_with_parent

KEY = b"key:000000000042"
VALUE = b"x" * 100
SERVICE = "etcdserverpb.KV"
GRPC = ["-H", "content-type: application/grpc", "-H", "te: trailers"]
# An answer without a message is an error; the least has a header.
ANSWER_BYTES_MIN = 30


def field(number, data):
    """A field of a protobuf message: a tag, a length, bytes."""
    return bytes([number << 3 | 2, len(data)]) + data


def grpc_frame(message):
    return b"\0" + len(message).to_bytes(4, "big") + message


class Etcd:
    """As Debian ships it: its log is synced before it answers."""

    def __init__(self, folder):
        self.folder = os.path.join(folder, "etcd")
        os.mkdir(self.folder)
        self.clients = ["http://127.0.0.1:%d" % free_port() for _ in range(3)]
        peers = ["http://127.0.0.1:%d" % free_port() for _ in range(3)]
        names = ["etcd%d" % place for place in range(3)]
        members = ",".join(map("=".join, zip(names, peers)))
        self.processes = [subprocess.Popen(
            ["etcd", "--name", name,
             "--data-dir", os.path.join(self.folder, name),
             "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
             "--listen-client-urls", client, "--advertise-client-urls", client,
             "--initial-cluster", members, "--quota-backend-bytes",
             str(8 << 30)],
            stdout=subprocess.DEVNULL, preexec_fn=die_with_parent,
            stderr=open(os.path.join(folder, name + ".log"), "w"))
            for name, client, peer in zip(names, self.clients, peers)]

    def leader(self):
        """The address of the one that leads; waits for it."""
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            asked = subprocess.run(
                ["etcdctl", "--endpoints", ",".join(self.clients), "endpoint",
                 "status", "-w", "json"], capture_output=True, text=True,
                env=dict(os.environ, ETCDCTL_API="3"))
            for each in json.loads(asked.stdout or "[]") or []:
                status = each["Status"]
                if status.get("leader") == status["header"]["member_id"]:
                    return each["Endpoint"]
            time.sleep(0.1)
        raise RuntimeError("no etcd leads")

    def run(self, test, connections, requests, depth=1):
        """Puts, or reads that are linearizable, as they are by default."""
        method, message = {
            "set": ("Put", field(1, KEY) + field(2, VALUE)),
            "get": ("Range", field(1, KEY))}[test]
        load = h2load("%s/%s/%s" % (self.leader(), SERVICE, method),
                      grpc_frame(message), connections, requests, self.folder,
                      *GRPC, depth=depth)
        if load.body_bytes < requests * ANSWER_BYTES_MIN:
            raise RuntimeError("etcd answered with errors")
        return load

    def cpu_seconds(self):
        return cpu_seconds(process.pid for process in self.processes)

    def end(self):
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            process.wait(60)
