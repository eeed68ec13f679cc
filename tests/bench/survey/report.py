"""Prints the survey's results, with the worst rows first."""

import statistics
from typing import NamedTuple

from peers.report import OURS, median_of, print_table
from peers.servers import PROGRAMS
from survey.rows import INTERFACES
from survey.runs import Sample

# kvstore, when it gets the commands that are equivalent to another interface's.
OUR_COMMAND = "kvstore's command"
BASELINE = "baseline"
THRESHOLDS = 0.5, 0.9
LOSS_MAX = 0.05

Samples = dict[str, list[Sample]]  # for each server, one for each round


class Measured(NamedTuple):
    name: str
    interface: str
    data: str
    samples: Samples

    def median(self, server: str, field: str) -> float:
        return median_of(self.samples[server], field)

    def score(self, server: str, by: str) -> float:
        """A higher score is better. `by` is "rate" or "cpu"."""
        return self.median(server, "rate") if by == "rate" \
            else 1 / self.median(server, "cpu_us")

    def ratio(self, by: str, ours: str = OURS,
              theirs: tuple[str, ...] = tuple(PROGRAMS)) -> float | None:
        """Compares with the best of `theirs`. Above 1, `ours` is better."""
        scores = [self.score(name, by) for name in theirs
                  if name in self.samples]
        if not scores or ours not in self.samples:
            return None
        return self.score(ours, by) / max(scores)

    def client_share(self, server: str) -> float:
        client = self.median(server, "client_us")
        return client / (client + self.median(server, "cpu_us"))


def format_ratios(row: Measured, theirs: tuple[str, ...]) -> str:
    rate, cpu = (row.ratio(by, theirs=theirs) for by in ("rate", "cpu"))
    return "-" if rate is None else "%.2f [%.2f]" % (rate, cpu)


def row_cells(row: Measured) -> dict[str, str]:
    cells = {"ratio [by CPU]": format_ratios(row, tuple(PROGRAMS))}
    for name in row.samples:
        cells[name] = "%.0f [%.2f] %.0f%%" % (
            row.median(name, "rate"), row.median(name, "cpu_us"),
            100 * row.client_share(name))
        if name in (OUR_COMMAND, BASELINE):
            cells["ratio to " + name] = format_ratios(row, (name,))
    return {**cells, "units": "%d" % row.median(OURS, "units"),
            "data": row.data}


def summarize(title: str, ratios: list[float | None]) -> None:
    known = [ratio for ratio in ratios if ratio is not None]
    if known:
        print("%s: geometric mean %.2f of %d rows; %s" % (
            title, statistics.geometric_mean(known), len(known), ", ".join(
                "%d below %g" % (sum(ratio < limit for ratio in known), limit)
                for limit in THRESHOLDS)))


def find_losses(rows: list[Measured], by: str) -> list[str]:
    """Returns the rows that the baseline wins, and that have lost too much."""
    return [row.name for row in rows if (row.ratio(by, BASELINE) or 0) >= 1 and
            row.ratio(by, theirs=(BASELINE,)) < 1 - LOSS_MAX]


def print_report(measured: list[Measured], order: str) -> None:
    print("\nA server's cell has its units per second, [its CPU time for a "
          "unit, in us], and the client's share of the CPU time of both.\n"
          "Above a ratio of 1, kvstore is better than the best peer.")
    for interface in INTERFACES:
        rows = sorted((row for row in measured if row.interface == interface),
                      key=lambda row: row.ratio(order) or float("inf"))
        print_table(interface, {row.name: row_cells(row) for row in rows})
        for by in ("rate", "cpu") if rows else ():
            print()
            summarize("%s, by %s" % (interface, by),
                      [row.ratio(by) for row in rows])
            for name in OUR_COMMAND, BASELINE:
                summarize("  to " + name,
                          [row.ratio(by, theirs=(name,)) for row in rows])
            if losses := find_losses(rows, by):
                print("  winning rows that lose over %.0f %%: %s" % (
                    100 * LOSS_MAX, " ".join(losses)))
