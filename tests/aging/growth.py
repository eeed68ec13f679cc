"""The rule that decides whether a quantity levels off."""

import itertools
import statistics
from collections.abc import Mapping, Sequence

PERIODS = 8
WARM_UP_PERIODS = 2
# Allocators and caches approach their limits ever more slowly.
RISE_MIN = 0.01


def split_periods(values: Sequence[int]) -> list[Sequence[int]]:
    size = len(values)
    return [values[size * i // PERIODS:size * (i + 1) // PERIODS]
            for i in range(PERIODS)]


def grows(values: Sequence[int]) -> bool:
    """A quantity grows if, after the warm-up, its median rises from each period
    to the next. A sawtooth falls again, and a high-water mark has pauses."""
    medians = [statistics.median(period)
               for period in split_periods(values)[WARM_UP_PERIODS:]]
    return all(later - earlier > medians[0] * RISE_MIN
               for earlier, later in itertools.pairwise(medians))


def find_growth(samples: Sequence[Mapping[str, int]]) -> list[str]:
    """Returns a line for each quantity that grows, with the median of each
    period. A quantity is 0 in a sample that lacks it."""
    series = {name: [sample.get(name, 0) for sample in samples]
              for name in sorted(set().union(*samples))}
    return ["%s: %s" % (name, ", ".join("%d" % statistics.median(period)
                                        for period in split_periods(values)))
            for name, values in series.items() if grows(values)]
