"""Runs the nodes of one row, and prints its figures beside their targets."""

import argparse
import contextlib
import os
import statistics
import subprocess
from collections.abc import Iterator, Sequence

from search.data_sets import Command, DataSet
from search.indexed_node import IndexedNode, run_node
from search.timing import Pass
from support.nodes.memory_sampler import MIB
from support.nodes.node import PROGRAMS

OURS = "kvstore"
BASELINE = "baseline"
SMALL_MEMORY_BYTES = 256e6
SMALL_MEMORY = "memory: {limit: 256MB}\n"
UNITS = {"µs": 1e-6, "ms": 1e-3, "s": 1, "MiB": MIB, "%": 0.01, "": 1}
HEADER = ("| row | measures | kvstore | compared with | ratio | target "
          "| result | load |\n" + "|---" * 8 + "|")
# A figure for OURS, and for the others that were measured.
Figures = dict[str, float]
Nodes = dict[str, IndexedNode]


def format_figure(value: float, unit: str) -> str:
    value /= UNITS[unit]
    text = f"{value:,.0f}" if value >= 100 else f"{value:.3g}"
    return f"{text} {unit}".rstrip()


def verdict(is_met: bool) -> str:
    return "met" if is_met else "MISSED"


class Run:
    def __init__(self, row: str, options: argparse.Namespace) -> None:
        self.row = row
        self.options = options

    def scaled(self, count: int) -> int:
        return int(count * self.options.scale)

    @contextlib.contextmanager
    def nodes(self, data: DataSet, settings: str = "",
              has_baseline: bool = True) -> Iterator[Nodes]:
        """Starts an empty node of this build, and one of the baseline."""
        programs = {OURS: PROGRAMS}
        if has_baseline and self.options.baseline:
            programs[BASELINE] = self.options.baseline
        with contextlib.ExitStack() as stack:
            nodes = {name: stack.enter_context(run_node(path, data, settings))
                     for name, path in programs.items()}
            if self.options.perf:
                perf = stack.enter_context(subprocess.Popen([
                    "perf", "record", "-q", "-F", "999", "-p",
                    str(nodes[OURS].indexer), "-o",
                    os.path.join(self.options.perf, self.row + ".perf")]))
                stack.callback(perf.terminate)
            yield nodes

    @contextlib.contextmanager
    def loaded_nodes(self, data: DataSet,
                     settings: str = "") -> Iterator[Nodes]:
        with self.nodes(data, settings) as nodes:
            for node in nodes.values():
                node.load()
            yield nodes

    def time(self, passes: dict[str, Pass]) -> tuple[Figures, dict[str, list]]:
        """Returns the median seconds, and the answers. The first round warms
        the caches. The passes take turns, so noise reaches them alike."""
        answers = {name: run()[1] for name, run in passes.items()}
        rounds = [{name: run()[0] for name, run in passes.items()}
                  for _ in range(self.options.rounds)]
        return {name: statistics.median(one[name] for one in rounds)
                for name in passes}, answers

    def time_queries(self, nodes: Nodes, queries: Sequence[Command],
                     **others: Pass) -> tuple[Figures, dict[str, list]]:
        return self.time({name: node.make_pass(queries)
                          for name, node in nodes.items()} | others)

    def print_line(self, *cells: str) -> None:
        print("|", " | ".join((self.row, *cells, f"{os.getloadavg()[0]:.1f}")),
              "|", flush=True)

    def report(self, what: str, unit: str, figures: Figures,
               most: float | None = None,
               ratios: dict[str, float] | None = None) -> None:
        """Prints a line for each comparison; less is better. The target is
        `most` of the unit, or in `ratios` of our figure to another's."""
        ours, ratios = figures[OURS], ratios or {}
        for name in [name for name in figures | ratios if name != OURS] or [""]:
            theirs = figures.get(name)
            if name in ratios:
                target = f"{ratios[name]:.3g}"
                result = "not measured" if theirs is None else \
                    verdict(ours <= ratios[name] * theirs)
            elif most is not None:
                target = format_figure(most * UNITS[unit], unit)
                result = verdict(ours <= most * UNITS[unit])
            else:
                target, result = "", "lost" if name and ours > theirs else ""
            self.print_line(
                what, format_figure(ours, unit), name if theirs is None else
                f"{name}: {format_figure(theirs, unit)}",
                f"{ours / theirs:.3f}" if theirs else "", target, result)
