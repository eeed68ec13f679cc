#!/usr/bin/python3
"""A node beside Redis and nginx: interleaved rounds, medians, ratios.

    bench_servers.py BUILD [ROUNDS]

Redis runs three times, with nothing on disk (for reads) and with an append-
only file that is synced always or never (for writes), and our node twice; a
third one has users and TLS, beside the first and beside a Redis with TLS. Each
round measures every server once for each row, in turn, so that what else the
machine does meets all alike. Clients have one half of the processors and
servers the other: else the scheduler puts part of a server beside its client.
The row's figure is the median; CPU is what the server's processes used for one
operation. No figure decides whether this
program fails: the last line says which rows miss their goal.
"""

import base64
import collections
import contextlib
import hashlib
import itertools
import json
import os
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time

from load import (KEYS, cpu_seconds, make_certificate, redis_benchmark,
                  start_nginx, start_redis, start_redis_tls, wrk)
from peers.client import run_commands

BUILD = os.path.abspath(sys.argv[1] if len(sys.argv) > 1 else "build/release")
ROUNDS = int(sys.argv[2]) if len(sys.argv) > 2 else 5

Row = collections.namedtuple(
    "Row", "name test connections depth requests sync peer goal cpu_goal "
    "options", defaults=(None, None, ()))

ANNA = "anna", "secret"
LOGIN = ("--user", ANNA[0], "-a", ANNA[1])
TLS = ("--tls", "--insecure")
CORES = sorted(os.sched_getaffinity(0))
HALF = max(1, len(CORES) // 2)

# `sync` is our journal.sync, or `users` for the node that has some; the peer is
# one that promises as much, `ours` the node without users. A goal is
# the least ratio of the rates, or the greatest of the CPU for a request.
ROWS = [
    Row("GET", "get", 50, 1, 200000, "always", "redis"),
    Row("GET -P 16", "get", 50, 16, 2000000, "always", "redis", 1.0),
    Row("GET -P 64", "get", 50, 64, 4000000, "always", "redis"),
    Row("SET, 1 connection", "set", 1, 1, 15000, "always", "always", 0.9),
    Row("SET", "set", 50, 1, 150000, "always", "always", 1.2, 1.1),
    Row("SET, 200 connections", "set", 200, 1, 200000, "always", "always",
        1.2),
    Row("SET -P 16", "set", 50, 16, 1000000, "always", "always", 1.0),
    Row("SET -P 64", "set", 50, 64, 1500000, "always", "always"),
    Row("SET, 1, unsynced", "set", 1, 1, 50000, "never", "no", 0.5),
    Row("SET, unsynced", "set", 50, 1, 200000, "never", "no", 0.9),
    Row("SET, 200, unsynced", "set", 200, 1, 200000, "never", "no", 0.9),
    Row("GET, logged in", "get", 50, 1, 200000, "users", "ours", None, 1.1,
        LOGIN),
    Row("SET, logged in", "set", 50, 1, 150000, "users", "ours", None, 1.1,
        LOGIN),
    Row("GET over TLS", "get", 50, 1, 150000, "users", "tls", 1.0, None,
        LOGIN + TLS),
    Row("GET over TLS -P 16", "get", 50, 16, 1500000, "users", "tls", 1.5,
        None, LOGIN + TLS),
]

# redis-benchmark costs 20 us a request: one deep its own core bounds GET and
# SET above, for every server. bench_client costs a third of that.
#
# By it, over 50 connections, beside Redis that syncs: the commands
# of a unit, and how many units at 1 and at 16 deep. All runs have the same
# keys, and %n is a word that is new in each.
RELEASE = ("if redis.call('get', KEYS[1]) == ARGV[1] then "
           "return redis.call('del', KEYS[1]) else return 0 end")
PIPELINES = [
    ("GET, a lean client", "GET {key}", 300000, 2000000),
    ("MULTI of 3", "MULTI;SET {key} x;INCR n:{key};GET {key};EXEC", 40000,
     200000),
    ("lock and release", "SET lock:{key} me;EVALSHA " +
     hashlib.sha1(RELEASE.encode()).hexdigest() + " 1 lock:{key} me", 20000,
     150000),
    ("SET and GET", "SET {key} x;GET {key}", 80000, 400000),
    ("INCR", "INCR n:{key}", 80000, 600000),
    ("APPEND", "APPEND a:{key} x", 80000, 600000),
    ("HSET", "HSET h:{key} field x", 80000, 600000),
    ("HGET", "HGET h:{key} field", 300000, 2000000),
    ("HGETALL of 20", "HGETALL user", 200000, 800000),
    ("SADD", "SADD s:{key} %n", 80000, 600000),
    ("SISMEMBER", "SISMEMBER s:{key} 1-0", 300000, 2000000),
    # What one row puts in, the next one takes out.
    ("LPUSH", "LPUSH queue element:{number}", 80000, 600000),
    ("RPOP", "RPOP queue", 80000, 600000),
    ("LPUSH and RPOP", "LPUSH jobs element:{number};RPOP jobs", 80000,
     400000),
    ("LRANGE of 100", "LRANGE list 300 399", 100000, 200000),
    ("ZADD", "ZADD scores {number} member:{number}-%n", 80000, 600000),
    ("ZRANGE of 10", "ZRANGE ranks 500 509", 200000, 800000),
    ("ZREVRANK", "ZREVRANK ranks member:700", 300000, 2000000),
    ("ZPOPMIN", "ZPOPMIN scores", 60000, 400000),
]
# What they find there.
PRESENT = [
    ["script", "load", RELEASE],
    ["hset", "user"] + [word for i in range(20)
                        for word in ("field:%d" % i, "x" * 20)],
    ["rpush", "list"] + ["element:%d" % i for i in range(1000)],
    ["zadd", "ranks"] + [word for i in range(1000)
                         for word in (str(i), "member:%d" % i)],
]

# By `wrk`: the node's name in ROWS, and what goes with each request.
HttpRow = collections.namedtuple("HttpRow",
                                 "name sync scheme goal cpu_goal headers")


def basic(user, secret):
    return ("Authorization", "Basic " + base64.b64encode(
        ("%s:%s" % (user, secret)).encode()).decode())


HTTP_ROWS = [
    HttpRow("HTTP GET", "always", "http", 0.7, None, ()),
    HttpRow("HTTP GET over TLS", "users", "https", 0.8, None,
            (basic(*ANNA),)),
    HttpRow("a TLS connection each", "users", "https", None, 1.0,
            (basic(*ANNA), ("Connection", "close"))),
]


def context_switches(pid):
    """Of all threads of a process."""
    total = 0
    for task in os.listdir("/proc/%d/task" % pid):
        with open("/proc/%d/task/%s/status" % (pid, task)) as status:
            for line in status:
                if "ctxt_switches" in line:
                    total += int(line.split()[1])
    return total


class Node:
    def __init__(self, folder, name, **settings):
        self.data = os.path.join(folder, "data-" + name)
        self.process = subprocess.Popen(
            [os.path.join(BUILD, "bin", "server"), "-data-dir", self.data,
             "-http-addr", "127.0.0.1:0", "-tcp-addr", "127.0.0.1:0",
             "-metrics-addr", "127.0.0.1:0"],
            env=dict(os.environ, **settings),
            stdout=subprocess.DEVNULL,
            stderr=open(os.path.join(folder, name + ".log"), "w"))
        deadline = time.monotonic() + 20
        while True:
            try:
                status = self.ask("status")
                if status["state"] == "ready":
                    break
            except (OSError, ValueError):
                pass
            if time.monotonic() > deadline:
                raise RuntimeError("the node did not start: see its log")
            time.sleep(0.05)
        ports = {each["role"]: int(each["address"].rsplit(":", 1)[1])
                 for each in status["listeners"]}
        self.tcp = self.port = ports["tcp"]
        self.http = ports["http"]
        self.workers = {each["name"]: each["pid"]
                        for each in status["workers"]}

    def ask(self, request):
        with open(os.path.join(self.data, "runtime")) as file:
            path = os.path.join(file.read().strip(), "control.sock")
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(10)
            connection.connect(path)
            connection.sendall(request.encode() + b"\n")
            return json.loads(connection.makefile().readline())

    def pids(self):
        return list(self.workers.values())

    def end(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(30)


def measure(pids, run, requests=None):
    before, begun = cpu_seconds(pids), time.monotonic()
    rate = run()
    cpu = cpu_seconds(pids) - before
    count = requests or rate * (time.monotonic() - begun)
    return rate, cpu / count * 1e6


def fill(port, options=()):
    redis_benchmark(port, "set", 64, 3 * KEYS, options=options)


def start_node_with_users(folder, certificate, key):
    node = Node(folder, "users", KVSTORE_AUTH_ACCESS="users",
                KVSTORE_TLS_CERTIFICATE=certificate, KVSTORE_TLS_KEY=key)
    with open(os.path.join(node.data, "runtime")) as file:
        door = os.path.join(file.read().strip(), "tcp-0.sock")
    subprocess.run(["redis-cli", "-s", door, "acl", "setuser", "anna", "on",
                    ">secret", "~*", "+@all"], check=True, capture_output=True)
    return node


def report(results):
    missed = []
    print("\n%-22s %18s %18s %7s %6s %7s %6s" %
          ("row", "kvstore [CPU us]", "peer [CPU us]", "ratio", "goal",
           "of CPU", "goal"))
    for row, ours, theirs in results:
        figures = [statistics.median(one[i] for one in side)
                   for side in (ours, theirs) for i in (0, 1)]
        rate, cpu = figures[0] / figures[2], figures[1] / figures[3]
        print("%-22s %10.0f/s %5.2f %10.0f/s %5.2f %7.2f %6s %7.2f %6s" % (
            row.name, *figures, rate, row.goal or "-", cpu,
            row.cpu_goal or "-"))
        if rate < (row.goal or 0) or cpu > (row.cpu_goal or cpu):
            missed.append(row.name)
    return missed


def run_rows(nodes, peers, rows=ROWS):
    results = []
    for row in rows:
        ours, theirs = [], []
        for _ in range(ROUNDS):
            for server, options, side in (
                    (nodes[row.sync], row.options, ours),
                    (peers[row.peer], TLS if row.peer == "tls" else (),
                     theirs)):
                side.append(measure(server.pids(), lambda: redis_benchmark(
                    server.port, row.test, row.depth, row.requests,
                    row.connections, options).rate, row.requests))
        results.append((row, ours, theirs))
        print("measured", row.name, flush=True)
    return results


def run_http_rows(nodes, nginx, folder, rows=HTTP_ROWS):
    results = []
    for row in rows:
        ours, theirs = [], []
        for _ in range(ROUNDS):
            for server, port, side in (
                    (nodes[row.sync], nodes[row.sync].http, ours),
                    (nginx[row.scheme], nginx[row.scheme].port, theirs)):
                side.append(measure(server.pids(), lambda: wrk(
                    port, "get", 50, 4, folder, row.scheme, row.headers).rate))
        results.append((row, ours, theirs))
        print("measured", row.name, flush=True)
    return results


def run_pipelines(node, peer):
    results = []
    for server in node, peer:
        for command in PRESENT:
            subprocess.run(["redis-cli", "-p", str(server.port), *command],
                           check=True, capture_output=True)
    for name, commands, alone, piped in PIPELINES:
        for depth, units, goal in (1, alone, 0.7), (16, piped, 1.0):
            sides = [], []
            for number in range(ROUNDS):
                words = commands.replace("%n", "%d-%d" % (depth, number))
                for server, side in zip((node, peer), sides):
                    side.append(measure(server.pids(), lambda: run_commands(
                        BUILD, server.port, words, units, depth=depth).rate,
                        units))
            row = Row("%s, %d deep" % (name, depth), None, 50, depth, units,
                      "always", "always", goal)
            results.append((row, *sides))
            print("measured", row.name, flush=True)
    return results


@contextlib.contextmanager
def guesses(port):
    """A thousand wrong passwords a second, over many connections."""
    request = ("GET /key:1 HTTP/1.1\r\nHost: localhost\r\n%s: %s\r\n\r\n" %
               basic("anna", "wrong")).encode()
    is_over = threading.Event()
    sent = [0]

    def send():
        sockets = [None] * 100
        begun = time.monotonic()
        for i in itertools.cycle(range(len(sockets))):
            time.sleep(max(0, begun + sent[0] / 1000 - time.monotonic()))
            if is_over.is_set():
                break
            try:
                if sockets[i] is None:
                    sockets[i] = socket.create_connection(("127.0.0.1", port))
                    sockets[i].setblocking(False)
                elif not sockets[i].recv(1 << 16):
                    raise ConnectionError
                sockets[i].send(request)
            except BlockingIOError:
                pass  # the answer is still to come
            except OSError:
                sockets[i] = None
            sent[0] += 1
        for each in filter(None, sockets):
            each.close()

    sender = threading.Thread(target=send)
    sender.start()
    try:
        yield sent
    finally:
        is_over.set()
        sender.join()


def p99_beside_guesses(node, folder):
    """The median ratio of an honest client's p99, with and without them."""
    def p99():
        return wrk(node.http, "get", 4, 4, folder,
                   headers=(basic(*ANNA),)).p99_ms

    ratios = []
    for _ in range(ROUNDS):
        alone = p99()
        with guesses(node.http) as sent:
            ratios.append(p99() / alone)
        print("%d wrong passwords in 4 s; p99 %.2f ms, alone %.2f ms" % (
            sent[0], ratios[-1] * alone, alone))
    return statistics.median(ratios)


def wakes_while_reading(node):
    """Context switches of storaged while only reads are served."""
    pid = node.workers["storaged-0"]
    time.sleep(2)
    idle, begun = context_switches(pid), time.monotonic()
    time.sleep(3)
    idle_rate = (context_switches(pid) - idle) / (time.monotonic() - begun)
    before, begun = context_switches(pid), time.monotonic()
    redis_benchmark(node.tcp, "get", 1, 200000)
    seconds = time.monotonic() - begun
    return context_switches(pid) - before, idle_rate * seconds


def main():
    folder = tempfile.mkdtemp(prefix="kvstore-bench-", dir=os.getcwd())
    started = []
    # The same handshakes for all, whatever this host's policy asks for.
    os.environ["OPENSSL_CONF"] = os.devnull
    try:
        os.sched_setaffinity(0, CORES[HALF:] or CORES)
        nodes = {}
        for sync in ("always", "never"):
            nodes[sync] = Node(folder, sync, KVSTORE_JOURNAL_SYNC=sync)
            started.append(nodes[sync])
        tls = make_certificate(folder)
        nodes["users"] = start_node_with_users(folder, *tls)
        started.append(nodes["users"])
        peers = {"redis": start_redis(folder, None),
                 "always": start_redis(folder, "always"),
                 "no": start_redis(folder, "no"),
                 "tls": start_redis_tls(folder, *tls)}
        started.extend(peers.values())
        nginx = {"http": start_nginx(folder),
                 "https": start_nginx(folder, *tls)}
        started.extend(nginx.values())
        os.sched_setaffinity(0, CORES[:HALF])
        peers["ours"] = nodes["always"]
        options = {nodes["users"]: LOGIN, peers["tls"]: TLS}
        for server in {*nodes.values(), *peers.values()}:
            fill(server.port, options.get(server, ()))
        for name, headers in ("always", ()), ("users", (basic(*ANNA),)):
            wrk(nodes[name].http, "set", 50, 2, folder, headers=headers)
        missed = report(run_rows(nodes, peers) +
                        run_http_rows(nodes, nginx, folder) +
                        run_pipelines(nodes["always"], peers["always"]))
        switches, idle = wakes_while_reading(nodes["always"])
        print("context switches of storaged during 200000 GETs: %d "
              "(idle, its own timers: %.0f)" % (switches, idle))
        print("p99 beside 1000 wrong passwords a second, to its usual: %.2f "
              "(goal: 2)" % p99_beside_guesses(nodes["users"], folder))
        print("below the goal: %s" % (", ".join(missed) or "none"))
    finally:
        for each in started:
            each.end()
        shutil.rmtree(folder)


if __name__ == "__main__":
    main()
