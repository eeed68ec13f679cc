"""Synthetic embeddings, and their exact nearest neighbors.

All vectors share one direction. Each adds two of 1,000 topics, five concepts of
those topics, and noise. Later dimensions have less variance.
"""

import functools
from collections.abc import Iterator, Sequence

import numpy as np

SEED = 1
QUERIES = 200
NEIGHBORS = 10
TOPICS = 1000
CONCEPTS = 3000
CONCEPTS_PER_TOPIC = 40
NOISE_SAMPLES = 1 << 18
CHUNK = 200
# Similarities that differ by less are equal, apart from rounding.
TOLERANCE = 1e-6


def zipf(rng: np.random.Generator, limit: int,
         shape: tuple[int, ...]) -> np.ndarray:
    """Returns ranks from 10 to `limit`, with a frequency of 1 / rank."""
    return (10 * (limit / 10) ** rng.random(shape)).astype(int)


class Vectors:
    """Vectors of length 1, which are generated again for each use."""

    def __init__(self, count: int, dimensions: int) -> None:
        rng = np.random.default_rng(SEED)
        self.count = count
        self.dimensions = dimensions
        self.topics = rng.standard_normal((TOPICS, dimensions), np.float32)
        self.concepts = rng.standard_normal((CONCEPTS, dimensions), np.float32)
        self.related = rng.integers(CONCEPTS, size=(TOPICS, CONCEPTS_PER_TOPIC))
        self.noise = np.lib.stride_tricks.sliding_window_view(
            rng.standard_normal(NOISE_SAMPLES, np.float32), dimensions)
        self.queries = self.generate(rng, QUERIES)

    def generate(self, rng: np.random.Generator, count: int) -> np.ndarray:
        major, minor = zipf(rng, TOPICS, (2, count))
        vectors = self.noise[rng.integers(len(self.noise), size=count)]
        vectors += self.topics[0] + self.topics[major] + self.topics[minor] / 2
        for topic in (major, major, major, major, minor):
            choices = rng.integers(CONCEPTS_PER_TOPIC, size=count)
            weights = rng.uniform(0.3, 0.8, (count, 1)).astype(np.float32)
            vectors += weights * self.concepts[self.related[topic, choices]]
        vectors /= np.sqrt(np.arange(self.dimensions, dtype=np.float32) + 10)
        return vectors / np.linalg.norm(vectors, axis=1, keepdims=True)

    def chunks(self) -> Iterator[np.ndarray]:
        rng = np.random.default_rng(SEED + 1)
        for first in range(0, self.count, CHUNK):
            yield self.generate(rng, min(CHUNK, self.count - first))

    def __iter__(self) -> Iterator[bytes]:
        return (row.tobytes() for chunk in self.chunks() for row in chunk)

    @functools.cached_property
    def similarities(self) -> np.ndarray:
        """Has a row for each query, and a column for each vector."""
        return np.hstack([self.queries @ chunk.T for chunk in self.chunks()])

    def recall(self, answers: Sequence[Sequence[int]], step: int = 1) -> float:
        """Returns the share of the true neighbors that the answers to the
        queries have, among the vectors whose number is a multiple of `step`."""
        found = 0
        for row, answer in zip(self.similarities, answers, strict=True):
            assert all(number % step == 0 for number in answer), answer
            last = np.partition(row[::step], -NEIGHBORS)[-NEIGHBORS]
            found += np.sum(row[list(set(answer))] >= last - TOLERANCE)
        return found / (QUERIES * NEIGHBORS)
