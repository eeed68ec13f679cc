"""Measures one row of the survey on one server."""

import os
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from peers import rows as peer_rows
from peers.client import (UNLIMITED, InvalidRun, Template, Totals,
                          resp_template, run_template)
from peers.rows import Run, call, send_fill
from peers.runs import measure_run
from peers.servers import Server
from survey import interfaces
from survey.data import Data
from survey.rows import COMMANDS, Row, repeat, split_commands

WARM_UP_SHARE = 0.1
# A row that consumes data gets at most this many units for each second.
SUPPLY_PER_SECOND = 200000
# The units of a row with waiting clients, which must know their number.
DELIVERIES_PER_SECOND = 20000
BLOCKED_CLIENTS = 50
SUBSCRIBERS = 10
READY_SECONDS_MAX = 60


class Sample(NamedTuple):
    units: int
    rate: float
    cpu_us: float  # of the server, for each unit
    client_us: float
    values: float  # in the replies to each unit


def wait_until(port: int, words: list[str], least: int) -> None:
    """Waits until the reply, a list, ends with at least this number."""
    deadline = time.monotonic() + READY_SECONDS_MAX
    while call(port, *words)[-1] < least:
        if time.monotonic() > deadline:
            raise InvalidRun("%s stays below %d" % (" ".join(words), least))
        time.sleep(0.005)


def load_data(build: str, port: int, row: Row, data: Data) -> None:
    """Does what the rows that share a server have in common."""
    send_fill(port, data.requests)
    if "setup" in row.options:
        run_template(build, port, resp_template(
            split_commands(row.options["setup"]), data.placeholders()), 1,
            connections=1)
    if "ready" in row.options:
        wait_until(port, row.options["ready"].split(), 1)


class RowRun:
    """The server must have the row's data. With `is_native` the row uses its
    own interface, and otherwise the equivalent commands."""

    def __init__(self, row: Row, data: Data, server: Server, is_native: bool,
                 build: str, seed: int) -> None:
        self.row = row
        self.server = server
        self.interface = row.interface if is_native else COMMANDS
        self.build = build
        self.seed = seed
        self.port = server.node.address("http")[1] \
            if self.interface == "http" else server.port
        self.placeholders = data.placeholders()
        if "{dump}" in row.request:
            self.placeholders["dump"] = (call(
                server.port, "DUMP", "key:%012d" % 0).decode("latin-1"),)
        self.template = self.make_template()
        self.next_unit = 1  # Unit 0 checks the body of an HTTP response.
        self.end_unit = UNLIMITED

    def commands(self, text: str) -> Template:
        return resp_template(split_commands(text), self.placeholders)

    def make_template(self) -> Template:
        row = self.row
        if self.interface == "http":
            return interfaces.http_template(row, self.placeholders)
        if self.interface == "binary":
            return interfaces.binary_template(row, self.placeholders)
        if self.interface == "kvctl":
            return interfaces.process_template(
                [os.path.join(self.server.programs, "kvctl"),
                 *split_commands(row.request)[0],
                 "--endpoint", "127.0.0.1:%d" % self.port],
                repeat(row.options.get("input", "")).split(), self.placeholders)
        if row.interface == "kvctl":
            return interfaces.process_template(
                ["redis-cli", "-e", "-p", str(self.port),
                 *split_commands(row.commands)[0]], [], self.placeholders)
        return self.commands(row.commands)

    def prepare(self, seconds: float) -> None:
        """Stores what the units consume, in their order on one connection."""
        options, port = self.row.options, self.server.port
        if "after" in options:
            shape = self.row.shape
            self.end_unit = int(run_template(
                self.build, port, self.commands(options["after"]),
                int(SUPPLY_PER_SECOND * seconds), connections=1,
                depth=shape["connections"] * max(2, shape["depth"]),
                seconds=2 * seconds).units)
        if "expect" in options and self.interface == "http":
            interfaces.check_http_body(self.port, self.template,
                                       options["expect"])

    def send(self, units: int, seconds: float | None) -> Totals:
        return run_template(
            self.build, self.port, self.template, units, seconds=seconds,
            first=self.next_unit, seed=self.seed + self.next_unit,
            **self.row.shape)

    def deliver(self, units: int) -> Totals:
        """Sends to waiting clients. The time ends with the last delivery."""
        text = self.row.options["beside"]
        template = self.commands(text)
        clients, requests = BLOCKED_CLIENTS, units
        is_subscription = text.startswith("SUBSCRIBE")
        if is_subscription:
            template = template._replace(replies=1 + units)
            clients = requests = SUBSCRIBERS
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(run_template, self.build, self.port, template,
                                  requests, connections=clients, depth=1)
            if is_subscription:
                wait_until(self.port, ["PUBSUB", "NUMSUB", text.split()[1]],
                           clients)
            start = time.monotonic()
            sent = self.send(units, None)
            received = waiting.result()
        return sent._replace(
            seconds=time.monotonic() - start,
            cpu_seconds=sent.cpu_seconds + received.cpu_seconds,
            misses=sent.misses + received.misses)

    def run(self, seconds: float, share: float) -> Totals:
        """Runs for a share of the time, or of the units that are left."""
        options = self.row.options
        units = max(1, int((self.end_unit - self.next_unit) * share))
        seconds *= share
        if self.row.interface == "kvctl":
            totals = interfaces.run_processes(
                self.template,
                options.get("expect", "") if self.interface == "kvctl" else "",
                units, self.next_unit, seconds)
        elif "beside" in options:
            totals = self.deliver(1 + int(DELIVERIES_PER_SECOND * seconds))
        else:
            totals = self.send(units, seconds)
        self.next_unit += int(totals.units)
        for flag, count, meaning in (
                ("zero", totals.zeros, "0, or had no effect"),
                ("miss", totals.misses, "nil, negative or empty")):
            if count and flag not in options:
                raise InvalidRun("%d replies to %d units were %s" % (
                    count, totals.units, meaning))
        return totals

    def measure(self, seconds: float) -> Sample:
        self.prepare(seconds)
        self.run(seconds, WARM_UP_SHARE)
        if self.row.writes:
            self.server.checkpoint()
        result = measure_run(
            peer_rows.Row(self.row.name, "", lambda _: self.run(seconds, 1), 0,
                          writes=self.row.writes),
            self.server, Run(self.build, self.port, 0, 0, self.seed))
        totals = result.totals
        return Sample(int(totals.units), result.rate, result.cpu_us,
                      totals.cpu_seconds / totals.units * 1e6,
                      totals.values / totals.units)
