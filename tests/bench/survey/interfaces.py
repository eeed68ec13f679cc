"""Turns a row into requests of its interface, and sends them."""

import contextlib
import http.client
import os
import resource
import socket
import time
from collections.abc import Callable

from peers.client import (Expand, InvalidRun, Placeholders, Template, Totals,
                          make_template, run_client)
from support.clients import binary_client as binary
from survey.rows import Row, read_opcodes, repeat, split_commands

OPCODES = read_opcodes()
SCAN_COUNT = 100
TTL_MS = 10000000
FLAGS = {"check": binary.IF_PRESENT, "scan": binary.KEYS_ONLY}

# The payload of each binary operation, from the words of its row.
PAYLOADS: dict[str, Callable[..., bytes]] = {
    "ping": bytes, "info": bytes, "get": binary.packed, "stat": binary.packed,
    "persist": binary.packed, "put": binary.put, "delete": binary.delete,
    "check": binary.check, "increment": binary.increment,
    "multi_get": lambda *keys: binary.multi_get(keys),
    "scan": lambda start: binary.scan(start, count_max=SCAN_COUNT),
    "list": lambda delimiter: binary.level(delimiter, count_max=SCAN_COUNT),
    "expire": lambda key: binary.expire(key, TTL_MS),
    "delete_range": lambda *bounds: b"".join(map(binary.packed, bounds)),
    "elements": lambda key, field, value: binary.elements(key, {field: value}),
    "batch": lambda *words: binary.batch([
        (binary.PUT, 0, binary.put(key, value))
        for key, value in zip(words[::2], words[1::2])]),
}


def binary_template(row: Row, placeholders: Placeholders) -> Template:
    (name, *words), = split_commands(row.request)
    flags = FLAGS.get(name, 0)

    def build(expand: Expand) -> bytes:
        payload = PAYLOADS[name](*map(expand, words))
        return binary.HEADER.pack(0xab, 1, OPCODES[name], flags, len(payload),
                                  1) + payload
    return make_template(build, placeholders, protocol="binary")


def http_template(row: Row, placeholders: Placeholders) -> Template:
    method, target, body = (repeat(row.request) + " ").split(" ", 2)
    headers = ["Host: localhost", *filter(None, [row.options.get("header")])]

    def build(expand: Expand) -> bytes:
        start = expand("%s %s HTTP/1.1" % (method, target))
        content = expand(body.strip())
        length = [b"Content-Length: %d" % len(content)] if content else []
        return b"\r\n".join([start, *map(str.encode, headers), *length, b"",
                             content])
    return make_template(build, placeholders,
                         protocol="head" if method == "HEAD" else "http")


def check_output(output: str, expected: str) -> None:
    if expected not in output:
        raise InvalidRun("the reply lacks %s: %.200s" % (expected, output))


def check_http_body(port: int, template: Template, expected: str) -> None:
    """Sends unit 0. bench_client checks only the status of a response."""
    with socket.create_connection(("127.0.0.1", port), 60) as connection:
        connection.sendall(template.render(0))
        with contextlib.closing(http.client.HTTPResponse(connection)) as reply:
            reply.begin()
            check_output(reply.read().decode(), expected)


def process_template(words: list[str], lines: list[str],
                     placeholders: Placeholders) -> Template:
    """The unit has the standard input and then the arguments, between NULs."""
    text = "\0".join(["".join(line + "\n" for line in lines), *words])
    return make_template(lambda expand: expand(text), placeholders)


def children_cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def run_processes(template: Template, expected: str, units: int, first: int,
                  seconds: float) -> Totals:
    """Runs one process after another, each for one unit."""
    cpu, start, done = children_cpu_seconds(), time.monotonic(), 0
    while done < units and (done == 0 or time.monotonic() < start + seconds):
        text, *words = template.render(first + done).decode().split("\0")
        check_output(run_client(*words, input=text, env={
            "PATH": os.environ["PATH"]}), expected)
        done += 1
    return Totals(done, time.monotonic() - start, children_cpu_seconds() - cpu)
