"""Queries beside slow queries, an import and FT.ALTER."""

import concurrent.futures
import itertools
import statistics
import time
from collections.abc import Iterator

from search import data_sets, debian_data
from search.data_sets import Command
from search.indexed_node import IndexedNode
from search.run import BASELINE, OURS, Nodes, Run
from search.timing import call_when_loaded
from support.clients.resp_client import RespError

LOOKUP = ("FT.SEARCH", "users", "@name:{ada}")
COUNT = ("FT.SEARCH", "texts", "*", "LIMIT", 0, 0)
SLOW_TIMEOUT = ("TIMEOUT", 30000)
ARTICLE_WORDS = 800
DISTINCT_ARTICLES = 4000


def articles(count: int) -> list[str]:
    """Joins entries of the dictionary into long texts."""
    words = (word for entry in debian_data.entries() for word in entry.split())
    bodies = [" ".join(itertools.islice(words, ARTICLE_WORDS))
              for _ in range(min(count, DISTINCT_ARTICLES))]
    return list(itertools.islice(itertools.cycle(bodies), count))


def time_lookups(node: IndexedNode, slow: list[Command]) -> tuple[float, float]:
    """Returns the most CPU time that passes during a lookup, and the total."""
    clients = [node.connect() for _ in slow]
    begun, longest = node.cpu_at_rest(), 0.0
    with concurrent.futures.ThreadPoolExecutor(len(slow)) as threads:
        calls = [threads.submit(client.call, *query)
                 for client, query in zip(clients, slow)]
        while not all(call.done() for call in calls):
            before = node.cpu()
            node.client.call(*LOOKUP)
            longest = max(longest, node.cpu() - before)
            time.sleep(0.005)
        for call in calls:
            call.result()
    return longest, node.cpu_at_rest() - begun


def report_waits(run: Run, nodes: Nodes, what: str, slow: list[Command],
                 allowed_seconds: float) -> None:
    """The target is a tenth of the slow queries' time, or `allowed_seconds`."""
    waits, totals = {}, {}
    for name, node in nodes.items():
        node.client.call(*"FT.CREATE users PREFIX 1 user: SCHEMA name TAG"
                         .split())
        node.client.call("HSET", "user:1", "name", "ada")
        waits[name], totals[name] = map(statistics.median, zip(*(
            time_lookups(node, slow) for _ in range(run.options.rounds))))
    run.report(f"a lookup beside {what} of {totals[OURS] * 1e3:,.0f} ms", "ms",
               waits, 1e3 * max(totals[OURS] / 10, allowed_seconds))


def measure_fairness(run: Run) -> None:
    vectors = debian_data.topics(run.scaled(15000))
    with run.loaded_nodes(data_sets.json_embeddings(vectors)) as nodes:
        report_waits(run, nodes, "a vector range", [(
            "FT.SEARCH", "notes",
            "@vector:[VECTOR_RANGE 1 $q]=>{$YIELD_DISTANCE_AS: d}", "PARAMS", 2,
            "q", vectors[0].tobytes(), "SORTBY", "d", "NOCONTENT", "DIALECT", 2,
            *SLOW_TIMEOUT)], 0.05)
    with run.loaded_nodes(data_sets.products(run.scaled(80000), "color TAG"),
                          "tcp: {workers: 1}") as nodes:
        report_waits(run, nodes, "twelve aggregations", 12 * [(
            *"FT.AGGREGATE products * LOAD 1 @price GROUPBY 1 @color "
            "REDUCE SUM 1 @price".split(), *SLOW_TIMEOUT)], 0)


def import_while_querying(node: IndexedNode) -> tuple[float, float]:
    """Returns the share of the queries that fail, and the elapsed seconds until
    all documents are found."""
    def count_failures() -> Iterator[bool]:
        while True:
            is_last = load.done()
            try:
                reply = client.call(*COUNT)
                assert not is_last or reply == [node.data.count], reply
                yield False
            except RespError:
                yield True
            if is_last:
                return
            time.sleep(0.1)

    node.create_indexes()
    client, started = node.connect(), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(1) as threads:
        load = threads.submit(node.write, node.data.writes())
        failures = statistics.mean(count_failures())
    assert call_when_loaded(client, COUNT) == [load.result()]
    seconds = time.monotonic() - started
    node.settle(node.data.count)
    return failures, seconds


def measure_import(run: Run) -> None:
    failures, seconds = {}, {}
    with run.nodes(data_sets.texts(articles(run.scaled(50000)))) as nodes:
        for name, node in nodes.items():
            failures[name], seconds[name] = import_while_querying(node)
    run.report("queries that fail", "%", failures, 0)
    run.report("elapsed until all is searchable", "s", seconds,
               ratios={BASELINE: 1.5})


def wait_after_alter(node: IndexedNode) -> float:
    before = node.cpu_at_rest()
    node.client.call(*"FT.ALTER texts SCHEMA ADD year NUMERIC".split())
    reply = call_when_loaded(
        node.client, ("FT.SEARCH", "texts", "@owner:{7}", "LIMIT", 0, 0))
    seconds = node.cpu() - before
    assert reply == [data_sets.DOCUMENTS_PER_OWNER], reply
    node.settle(node.data.count)
    return seconds


def measure_alter(run: Run) -> None:
    entries = debian_data.entries()
    with run.loaded_nodes(
            data_sets.texts(entries[:run.scaled(len(entries))])) as nodes:
        run.report("a query for an old field after FT.ALTER", "ms", {
            name: wait_after_alter(node) for name, node in nodes.items()},
            ratios={BASELINE: 1 / 20})
