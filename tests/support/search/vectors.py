"""Random vectors that every type stores exactly, and their distances."""

import dataclasses
import math
import operator
import random
import struct
from collections.abc import Sequence

# The formats of struct. BFLOAT16 is the upper half of a float.
TYPES = {"FLOAT32": "f", "FLOAT64": "d", "FLOAT16": "e", "BFLOAT16": "H",
         "INT8": "b", "UINT8": "B"}
METRICS = ("L2", "IP", "COSINE")
ALGORITHMS = ("FLAT", "HNSW")

Vector = Sequence[float]


@dataclasses.dataclass(frozen=True)
class Shape:
    type: str
    metric: str
    dimensions: int
    algorithm: str = "FLAT"

    def arguments(self) -> tuple:
        return (self.algorithm, 6, "TYPE", self.type, "DIM", self.dimensions,
                "DISTANCE_METRIC", self.metric)

    def random_vector(self, chance: random.Random) -> Vector:
        """Some vectors repeat, so that distances tie. No component is 0."""
        if chance.random() < 0.05:
            chance = random.Random(chance.randrange(4))
        numbers = [byte | 1 for byte in chance.randbytes(self.dimensions)]
        if self.type == "UINT8":
            return numbers
        return [number - 128 if self.type == "INT8" else (number - 100) / 64
                for number in numbers]

    def encode(self, vector: Vector) -> bytes:
        if self.type == "BFLOAT16":
            return b"".join(struct.pack("<f", one)[2:] for one in vector)
        return struct.pack("<%d%s" % (len(vector), TYPES[self.type]), *vector)

    def decode(self, data: bytes) -> Vector:
        """Raises struct.error for a wrong size."""
        vector = struct.unpack(
            "<%d%s" % (self.dimensions, TYPES[self.type]), data)
        if self.type == "BFLOAT16":
            return [struct.unpack("<f", struct.pack("<HH", 0, half))[0]
                    for half in vector]
        return vector

    def distance(self, first: Vector, second: Vector) -> float:
        if self.metric == "L2":
            return math.dist(first, second) ** 2
        product = sum(map(operator.mul, first, second))
        if self.metric == "COSINE":
            product /= math.hypot(*first) * math.hypot(*second)
        return 1 - product


def random_shape(chance: random.Random) -> Shape:
    return Shape(chance.choice(list(TYPES)), chance.choice(METRICS),
                 chance.choice((3, 8, 17)), chance.choice(ALGORITHMS))


def is_close(first: float, second: float) -> bool:
    """A node may compute in single precision."""
    return math.isclose(first, second, rel_tol=1e-5, abs_tol=1e-5)
