"""Formats the results of bench_peers.py as Markdown tables."""

import statistics
from typing import Callable

from peers.rows import Row
from peers.runs import Result
from peers.servers import EVERYSEC, PROGRAMS

OURS = "kvstore"

Rounds = dict[str, list[Result]]  # of one row, for each server


def median_of(rounds: list[Result], field: str) -> float:
    return statistics.median(getattr(result, field) for result in rounds)


def format_ratio(ours: list[float], theirs: list[float]) -> str:
    """Shows the ratio of the medians, and the range of the rounds' ratios."""
    ratios = [a / b for a, b in zip(ours, theirs)]
    return "%.2f (%.2f to %.2f)" % (
        statistics.median(ours) / statistics.median(theirs),
        min(ratios), max(ratios))


def ratio_cells(results: Rounds,
                score: Callable[[Result], float]) -> dict[str, str]:
    """A higher score is better, and so is a ratio above 1."""
    scores = {name: list(map(score, rounds))
              for name, rounds in results.items()}
    best = max(set(scores) & set(PROGRAMS) - {EVERYSEC}, default=None,
               key=lambda name: statistics.median(scores[name]))
    builds = [name for name in scores if name not in PROGRAMS]
    pairs = {f"{name} to the best": (name, best) for name in builds if best}
    pairs.update({f"{OURS} to {name}": (OURS, name) for name in scores
                  if name == EVERYSEC or name in builds[1:]})
    return {heading: format_ratio(scores[ours], scores[theirs])
            for heading, (ours, theirs) in pairs.items()}


def rate_cells(row: Row, results: Rounds) -> dict[str, str]:
    if row.is_latency:
        return {}
    return {**{name: "%.0f [%.1f]" % (median_of(rounds, "rate"),
                                      median_of(rounds, "cpu_us"))
               for name, rounds in results.items()},
            **ratio_cells(results, lambda result: result.rate)}


def latency_cells(row: Row, results: Rounds) -> dict[str, str]:
    if results[OURS][0].p999_ms is None:
        return {}
    return {**{name: "%.2f [%.1f]" % (median_of(rounds, "p999_ms"),
                                      median_of(rounds, "cpu_us"))
               for name, rounds in results.items()},
            **ratio_cells(results, lambda result: 1 / result.p999_ms)}


def memory_cells(row: Row, results: Rounds) -> dict[str, str]:
    return {name: "%.1f" % median_of(rounds, "memory_mib")
            for name, rounds in results.items()}


def work_cells(row: Row, results: Rounds) -> dict[str, str]:
    return {name: ", ".join(
        "%d %s" % (min(result.work[kind] for result in rounds), kind)
        for kind in rounds[0].work) for name, rounds in results.items()}


TABLES = {
    "operations per second [CPU, us]": rate_cells,
    "99.9th percentile, ms [CPU, us]": latency_cells,
    "idle memory after the run, MiB": memory_cells,
    "least background work in a round": work_cells,
}


def print_table(title: str, lines: dict[str, dict[str, str]]) -> None:
    lines = {name: cells for name, cells in lines.items() if cells}
    if not lines:
        return
    headings = sorted(
        {heading: None for cells in lines.values() for heading in cells},
        key=lambda heading: " to " in heading)  # The ratios come last.
    print("\n| %s |" % " | ".join([title, *headings]))
    print("|" + "---|" * (1 + len(headings)))
    for name, cells in lines.items():
        print("| %s |" % " | ".join(
            [name, *(cells.get(heading, "-") for heading in headings)]))


def print_report(measured: list[tuple[Row, Rounds]],
                 empty_mib: dict[str, float]) -> None:
    for title, cells_of in TABLES.items():
        lines = {row.title: cells_of(row, results) for row, results in measured}
        if cells_of is memory_cells:
            lines["a new, empty server"] = {
                name: "%.1f" % size for name, size in empty_mib.items()}
        print_table(title, lines)
