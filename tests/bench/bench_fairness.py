#!/usr/bin/python3
"""Compares waiting times with those of Redis 8.8, which also syncs each write:
under independent requests, under saturating writers, and beside one heavy
operation. README.md describes the rows."""

import argparse
import contextlib
import os
import resource
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from compare.baseline import find_build
from fairness import arrivals, bystanders
from fairness.operations import OPERATIONS, Operation, encode_work, run_work
from peers.client import run_commands
from peers.cold_data import drop_pages
from peers.report import OURS, print_table
from peers.rows import VALUE, send_fill
from peers.runs import store_data
from peers.servers import Kvstore, Redis, Server, find_setup
from support.clients.resp_client import encode
from support.nodes.ports import free_port

# The number of frontends, and whether each sync takes 1 ms longer.
WRITERS = {"writers-1": (1, False), "writers-4": (4, False),
           "slow-writers-1": (1, True), "slow-writers-4": (4, True)}
GROUPS = {"arrivals": arrivals.LOADS, "writers": WRITERS,
          "bystanders": OPERATIONS}


def enable_tls(server: Server) -> int | None:
    """Returns the port for TLS, if that is a separate one."""
    path = os.path.join(server.directory, "tls")
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj",
         "/CN=localhost", "-keyout", path + ".key", "-out", path + ".pem"],
        check=True, capture_output=True)
    if isinstance(server, Kvstore):
        server.options.update(KVSTORE_TLS_CERTIFICATE=path + ".pem",
                              KVSTORE_TLS_KEY=path + ".key")
        return None
    port = free_port()
    server.options.update({
        "tls-port": str(port), "tls-auth-clients": "no",
        "tls-cert-file": path + ".pem", "tls-key-file": path + ".key"})
    return port


class Benchmark:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.build = os.path.abspath(options.build)
        self.setup = find_setup("typical", self.build)._replace(
            rewrites_aof=False)
        self.builds = {OURS: self.build,
                       **{name: find_build(name) for name in options.baseline}}

    @contextlib.contextmanager
    def new_server(self, name: str, frontends: int,
                   is_slow: bool) -> Iterator[Server]:
        setup = self.setup if is_slow else self.setup._replace(
            sync_library=None)
        with tempfile.TemporaryDirectory(prefix="kvstore-bench-",
                                         dir=os.getcwd()) as directory:
            if name in self.builds:
                server = Kvstore(setup, directory, self.builds[name])
                server.options["KVSTORE_TCP_WORKERS"] = str(frontends)
                yield server
            else:
                yield Redis(setup, directory, name)

    def compare(self, measure: Callable[[str, int], list[float]],
                has_peer: bool = True) -> dict[str, str]:
        """Returns the medians of each server, and our ratios to them."""
        names = [*self.builds, *self.options.peers * has_peer]
        rounds: dict[str, list] = {name: [] for name in names}
        for number in range(self.options.rounds):
            first = number % len(names)
            for name in names[first:] + names[:first]:
                rounds[name].append(measure(name, number + 1))
        cells = {name: list(map(statistics.median, zip(*rounds[name])))
                 for name in names}
        for name in names[1:]:
            cells[f"{OURS} to {name}"] = [
                ours / max(theirs, 0.001)
                for ours, theirs in zip(cells[OURS], cells[name])]
        return {name: " / ".join("%.2f" % figure for figure in figures)
                for name, figures in cells.items()}

    def run_arrivals(self, load: arrivals.Load) -> dict[str, str]:
        def measure(name: str, seed: int) -> list[float]:
            with self.new_server(name, load.frontends, True) as server, \
                    server.start():
                send_fill(server.port, [arrivals.fill_request()])
                server.wait_until_idle()
                times = arrivals.measure_latencies(
                    server.port, load, self.options.seconds, seed)
            return [times[len(times) // 2], times[len(times) * 99 // 100]]
        return self.compare(measure)

    def run_writers(self, frontends: int, is_slow: bool) -> dict[str, str]:
        def measure(name: str, seed: int) -> list[float]:
            with self.new_server(name, frontends, is_slow) as server, \
                    server.start():
                server.wait_until_idle()
                return [run_commands(
                    self.build, server.port, "SET {key} " + VALUE,
                    int(30000 * self.options.seconds), connections=64, depth=1,
                    seed=seed).rate / 1000]
        return self.compare(measure)

    def run_operation(self, operation: Operation) -> dict[str, str]:
        fill = list(map(encode, operation.fill()))
        work = encode_work(operation)

        def measure(name: str, _: int) -> list[float]:
            with self.new_server(name, 1, False) as server, \
                    contextlib.ExitStack() as running:
                port = operation.is_handshake and enable_tls(server)
                running.enter_context(server.start())
                store_data(server, fill)
                if operation.is_cold:
                    running.close()
                    running.enter_context(server.start())
                    server.wait_until_idle()
                    drop_pages(server.data)
                return bystanders.longest_waits(server.port, lambda: run_work(
                    port or server.port, operation, work))
        return self.compare(measure, operation.has_peer)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("rounds", type=int)
    parser.add_argument("--rows", nargs="+", default=list(GROUPS), choices=[
        *GROUPS, *(name for group in GROUPS.values() for name in group)])
    parser.add_argument("--peers", nargs="*", default=["redis"],
                        choices=["redis", "valkey"])
    parser.add_argument("--baseline", nargs="+", default=[])
    parser.add_argument("--seconds", type=float, default=2)
    options = parser.parse_args()
    wanted = [name for word in options.rows
              for name in GROUPS.get(word, [word])]
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    benchmark = Benchmark(options)
    print_table("p50 / p99, ms", {
        load.title: benchmark.run_arrivals(load)
        for name, load in arrivals.LOADS.items() if name in wanted})
    print_table("SETs of 64 clients, thousands per second", {
        name: benchmark.run_writers(*row)
        for name, row in WRITERS.items() if name in wanted})
    print_table("longest wait of %s, ms" % " / ".join(bystanders.REQUESTS), {
        operation.title: benchmark.run_operation(operation)
        for name, operation in OPERATIONS.items() if name in wanted})


if __name__ == "__main__":
    main()
