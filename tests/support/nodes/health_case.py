"""Compares all reports of a node's health, second by second of its clock."""

import contextlib
import json
import pathlib
import struct
from collections.abc import Callable

from support.clients.http_client import HttpClient
from support.nodes.connections import NodeCase, worker_socket
from support.nodes.kvctl import kvctl
from support.nodes.node import Node, state_of
from support.nodes.node_clock import advance, detecting_silence

PROMISED_S = 10
REFUSED = 2
PROGRESS = struct.Struct("=8xQ")  # struct health_record


def page(node: Node, path: str) -> tuple[int, str]:
    with contextlib.closing(HttpClient(node.address("exporter"))) as client:
        status, _, body = client.request("GET", path)
    return status, body.decode()


def heartbeat_ms(node: Node, worker: str) -> int:
    path = pathlib.Path(node.runtime_path(worker + ".health.1"))
    return PROGRESS.unpack_from(path.read_bytes())[0]


def pass_second(node: Node, hung: tuple[str, ...] = ()) -> None:
    """Returns when all workers that can have sent their next heartbeat."""
    before = {worker["name"]: heartbeat_ms(node, worker["name"])
              for worker in node.ask("worker list")["workers"]
              if worker["pid"] != 0 and worker["name"] not in hung
              and state_of(worker["pid"]) != "T"}
    advance(node, 1)
    node.wait_for(lambda: all(
        heartbeat_ms(node, name) != ms for name, ms in before.items()))


class HealthCase(NodeCase):
    """`each_second` sends the requests of one second. `hung` names the workers
    that the test holds by other means than SIGSTOP."""

    node: Node
    hung: tuple[str, ...] = ()

    def watch(self, node: Node) -> Node:
        """Gives the reports of this running node their real thresholds."""
        self.node = node
        self.enterContext(detecting_silence("worker", node))
        self.await_readyz(200)
        return node

    def await_readyz(self, status: int,
                     each_second: Callable[[], object] = tuple) -> str:
        for _ in range(PROMISED_S):
            each_second()
            pass_second(self.node, self.hung)
            found, text = page(self.node, "/readyz")
            if found == status:
                break
        self.assertEqual(found, status, text)
        return text

    def run_verbs(self, each_second: Callable[[], object] = tuple) -> list:
        """Runs status and doctor, locally and through tcp-0."""
        results = []
        for target in (("--data-dir", self.node.inside(self.node.data)), (
                "--endpoint", self.node.inside(worker_socket(self.node, 0)))):
            for verb in "status", "doctor":
                each_second()
                results.append(
                    kvctl(verb, *target, env=self.node.environment()))
        return results

    def assert_reported(self, check: str, pattern: str,
                        each_second: Callable[[], object] = tuple,
                        traffic: int = 503) -> None:
        self.assertRegex(self.await_readyz(503, each_second),
                         r"\[-\] %s: %s" % (check, pattern))
        self.assertEqual(page(self.node, "/readyz?for=traffic")[0], traffic)
        self.assertEqual(page(self.node, "/livez")[0], 200)
        self.assertIn('kvstore_ready{check="%s"} 0' % check,
                      page(self.node, "/metrics")[1])
        advice = json.loads(page(self.node, "/status.json")[1])["advice"]
        self.assertIn((check, True), [
            (each["about"], each["is_severe"]) for each in advice])
        for done in self.run_verbs(each_second):
            self.assertEqual(done.returncode, REFUSED, done)
            self.assertRegex(done.stdout, "FAULT +%s: %s" % (check, pattern))
            if check == "writes":
                self.assertNotIn("writes     taken", done.stdout)

    def assert_clears(self) -> None:
        """Sends no request for keys."""
        self.await_readyz(200)
        self.assertEqual(page(self.node, "/readyz?for=traffic")[0], 200)
        for done in self.run_verbs()[::2]:
            self.assertEqual(done.returncode, 0, done)

    def assert_stays_ready(
            self, each_second: Callable[[], object] = tuple) -> None:
        for _ in range(PROMISED_S):
            each_second()
            pass_second(self.node)
            status, text = page(self.node, "/readyz")
            self.assertEqual(status, 200, text)
        for done in self.run_verbs()[::2]:
            self.assertNotIn("FAULT", done.stdout)
            self.assertIn("writes     taken", done.stdout)
