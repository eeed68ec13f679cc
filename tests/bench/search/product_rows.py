"""Tags and numbers of synthetic products."""

import statistics

from search import data_sets
from search.data_sets import COLORS
from search.indexed_node import IndexedNode
from search.run import BASELINE, Run
from search.timing import call_when_loaded

QUERIES = 100
NEWEST = ("SORTBY", "time", "DESC")
RARE_TAGS = [("FT.SEARCH", "products", f"@owner:{{o{number}}}", *NEWEST)
             for number in range(QUERIES)]
TAGS_AND_RANGES = [
    ("FT.SEARCH", "products",
     f"@color:{{c{low % COLORS}}} @price:[{low} {low + 100}]", *NEWEST)
    for low in range(100, 100 + QUERIES)]


def time_restart(node: IndexedNode) -> float:
    expected = node.client.call(*RARE_TAGS[0])
    node.restart()
    assert call_when_loaded(node.client, RARE_TAGS[0]) == expected
    return node.cpu()


def measure_products(run: Run) -> None:
    with run.nodes(data_sets.products(run.scaled(1000000))) as nodes:
        run.report("indexing a product", "µs", {
            name: node.load_in_batches() for name, node in nodes.items()}, 15)
        run.report("a tag of 10 products, sorted", "ms",
                   run.time_queries(nodes, RARE_TAGS)[0], 0.3)
        run.report("a tag and a range that 1 % match, sorted", "ms",
                   run.time_queries(nodes, TAGS_AND_RANGES)[0], 8)
        run.report("the first answer after a restart", "s", {
            name: statistics.median(
                time_restart(node) for _ in range(run.options.rounds))
            for name, node in nodes.items()}, 3)


def measure_first_page(run: Run) -> None:
    with run.loaded_nodes(data_sets.products(run.scaled(200000))) as nodes:
        seconds, _ = run.time_queries(
            nodes, QUERIES * [("FT.SEARCH", "products", "*")])
    run.report("the first page of `*`", "ms", seconds,
               ratios={BASELINE: 1 / 10})
