"""Real data, from the Debian packages dict-gcide and dataset-fashion-mnist."""

import collections
import functools
import gzip
import re

import numpy as np
import scipy.sparse

DICTIONARY = "/usr/share/dictd/gcide"
IMAGES = "/usr/share/datasets/fashion-mnist/%s-images-idx3-ubyte.gz"
IMAGE_HEADER_BYTES = 16
PIXELS = 784
BASE64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
TOPIC_DIMENSIONS = 384
TOPIC_WORDS = 20000
TOPIC_WORDS_MIN = 8
POWER_ITERATIONS = 2
SEED = 1


def decode_number(digits: str) -> int:
    return functools.reduce(
        lambda number, digit: 64 * number + BASE64.index(digit), digits, 0)


@functools.cache
def entries() -> list[str]:
    """Returns the dictionary's entries, shuffled. They keep only their words,
    so that all programs divide them alike."""
    with gzip.open(DICTIONARY + ".dict.dz") as file:
        text = file.read().decode("ascii", "replace").lower()
    with open(DICTIONARY + ".index", errors="replace") as file:
        extents = sorted({tuple(map(decode_number, line.split()[-2:]))
                          for line in file})
    texts = [" ".join(re.findall("[a-z]+", text[start:start + size]))
             for start, size in extents]
    return [texts[at]
            for at in np.random.default_rng(SEED).permutation(len(texts))]


def rank_words(texts: list[str]) -> list[tuple[str, int]]:
    """Returns each word and its number of texts, the most common first."""
    counts = collections.Counter(
        word for text in texts for word in dict.fromkeys(text.split()))
    return counts.most_common()


def images(part: str) -> np.ndarray:
    """The parts are "train", with 60,000 images, and "t10k"."""
    with gzip.open(IMAGES % part) as file:
        pixels = np.frombuffer(file.read(), np.uint8, offset=IMAGE_HEADER_BYTES)
    return pixels.reshape(-1, PIXELS).astype("<f4")


def normalize(vectors: np.ndarray) -> np.ndarray:
    return (vectors / np.linalg.norm(vectors, axis=1, keepdims=True)).astype(
        "<f4")


def topics(count: int) -> np.ndarray:
    """Embeds entries by latent semantic analysis: their TF-IDF vectors are
    projected on the subspace that a randomized power iteration finds."""
    ranked = rank_words(entries())[:TOPIC_WORDS]
    columns = {word: column for column, (word, _) in enumerate(ranked)}
    rarity = np.log(len(entries()) / np.array([number for _, number in ranked]))
    # Many short entries have the same few words, and duplicates harm a graph.
    rows = list(dict.fromkeys(
        row for text in entries() if len(row := frozenset(
            columns[word] for word in text.split() if word in columns)) >=
        TOPIC_WORDS_MIN))[:count]
    assert len(rows) == count, len(rows)
    cells = np.array([(number, column) for number, row in enumerate(rows)
                      for column in row])
    matrix = scipy.sparse.csr_array(
        (rarity[cells[:, 1]].astype("<f4"), cells.T), (count, len(ranked)))
    rng = np.random.default_rng(SEED)
    basis = rng.standard_normal((len(ranked), TOPIC_DIMENSIONS), np.float32)
    for _ in range(POWER_ITERATIONS):
        basis, _ = np.linalg.qr(matrix.T @ (matrix @ basis))
    return normalize(matrix @ basis)
