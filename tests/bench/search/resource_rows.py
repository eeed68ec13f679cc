"""A node's memory, and what an index costs the commands on other keys."""

import bench_instructions
from matrix.costs import memory_of
from search import data_sets, debian_data
from search.data_sets import Command, DataSet
from search.indexed_node import IndexedNode
from search.run import OURS, SMALL_MEMORY, SMALL_MEMORY_BYTES, Run
from search.vector_rows import nearest_commands
from support.clients.resp_client import RespError
from support.nodes.memory_sampler import MIB
from support.nodes.node import PROGRAMS

LIMIT_MIB = SMALL_MEMORY_BYTES / MIB
CURSOR_ROW_BYTES = 4000
REQUESTS = 64000


def report_peak(run: Run, what: str, data: DataSet,
                queries: list[Command]) -> None:
    """No control group enforces the limit, so it is the target."""
    with run.nodes(data, SMALL_MEMORY, has_baseline=False) as nodes:
        node = nodes[OURS]
        with node.sample_memory() as sampler:
            node.load()
            node.make_pass(queries)()
    run.report("the node's peak with " + what, "MiB",
               {OURS: sum(sampler.peak.values())}, LIMIT_MIB)


def measure_memory(run: Run) -> None:
    images = debian_data.images("train")[:run.scaled(60000)]
    data = data_sets.embeddings(images, "L2", "FLAT", copies=8)
    report_peak(run, f"{data.count:,} images", data,
                nearest_commands("FLAT", images[:10]))
    data = data_sets.tenants(run.scaled(5000), 20)
    report_peak(run, f"{len(data.indexes):,} indexes", data, [
        ("FT.SEARCH", index, "@color:{c1}") for index in data.indexes])
    idle = {}
    with run.loaded_nodes(data_sets.tenants(0, 0)) as nodes:
        for name, node in nodes.items():
            memory = memory_of(node.indexer)
            idle[name] = memory.heap + memory.mapped
    run.report("an indexer without indexes", "MiB", idle, 4)


def read_cursor(node: IndexedNode) -> int:
    """Returns how many different rows a cursor returns before any error."""
    numbers = set()
    try:
        page, cursor = node.client.call(
            *"FT.AGGREGATE texts * LOAD 2 @number @text WITHCURSOR COUNT 100 "
            "TIMEOUT 30000".split())
        while True:
            numbers.update(row[1] for row in page[1:]
                           if len(row[3]) == CURSOR_ROW_BYTES)
            if cursor == 0:
                break
            page, cursor = node.client.call(
                "FT.CURSOR", "READ", "texts", cursor)
    except RespError:
        pass
    return len(numbers)


def measure_cursor(run: Run) -> None:
    data = data_sets.texts(run.scaled(20000) * ["x" * CURSOR_ROW_BYTES])
    lost, peaks = {}, {}
    with run.loaded_nodes(data, SMALL_MEMORY) as nodes:
        for name, node in nodes.items():
            with node.sample_memory() as sampler:
                lost[name] = 1 - read_cursor(node) / data.count
            peaks[name] = sum(sampler.peak.values())
    run.report(f"rows of {data.count * CURSOR_ROW_BYTES / 1e6:.0f} MB that a "
               "cursor fails to return", "%", lost, 0)
    run.report("the node's peak meanwhile", "MiB", {OURS: peaks[OURS]},
               LIMIT_MIB)


def measure_instructions(run: Run) -> None:
    for name in ("GET", "SET"):
        row = bench_instructions.ROWS[name]
        plain, indexed = (bench_instructions.measure(
            PROGRAMS, row._replace(has_index=has_index), REQUESTS)
            for has_index in (False, True))
        run.report(f"instructions of {name}, with an index on other keys", "",
                   {OURS: indexed, "without": plain}, ratios={"without": 1.01})
