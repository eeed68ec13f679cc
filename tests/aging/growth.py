"""The rule that decides whether a quantity levels off."""

import statistics
from collections.abc import Mapping, Sequence

# Allocators and caches approach their limits ever more slowly.
TOLERANCE = 0.05


def split_quarters(values: Sequence[int]) -> list[Sequence[int]]:
    size = len(values)
    return [values[size * i // 4:size * (i + 1) // 4] for i in range(4)]


def grows(values: Sequence[int]) -> bool:
    """The first quarter is for warming up. A quantity grows if its median then
    rises from each quarter to the next, and the last quarter has left the range
    of the second. So neither a single step nor a sawtooth is growth."""
    _, second, third, last = split_quarters(values)
    medians = [statistics.median(part) for part in (second, third, last)]
    step = medians[0] * TOLERANCE / 2
    return (medians[0] + step < medians[1] < medians[2] - step and
            statistics.quantiles(last, n=10)[0] >
            statistics.quantiles(second, n=10)[-1])


def find_growth(samples: Sequence[Mapping[str, int]]) -> list[str]:
    """Returns a line for each quantity that grows, with the median of each
    quarter. A quantity is 0 in a sample that lacks it."""
    series = {name: [sample.get(name, 0) for sample in samples]
              for name in sorted(set().union(*samples))}
    return ["%s: %s" % (name, ", ".join("%d" % statistics.median(part)
                                        for part in split_quarters(values)))
            for name, values in series.items() if grows(values)]
