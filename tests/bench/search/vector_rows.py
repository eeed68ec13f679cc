"""The ten nearest vectors, beside faiss's exact search and hnswlib's graph."""

import functools
from collections.abc import Iterable, Sequence

import faiss
import hnswlib
import numpy as np

from search import data_sets, debian_data
from search.data_sets import Command
from search.debian_data import SEED, normalize
from search.run import BASELINE, Figures, Nodes, Run
from search.timing import Pass, make_pass, time_call

QUERIES = 100
# An exact search takes the same time for each.
EXACT_QUERIES = 10
NEIGHBORS = 10
EFS = (10, 15, 20, 30, 40, 60, 80, 120, 160, 240, 320, 480, 640, 1280, 2560)
GRAPH_MISSES_MAX = 0.01
# HNSW's bits may exclude a borderline neighbor.
MISSED_PERCENT_MAX = {"FLAT": 0, "HNSW": 0.1}
# Distances that differ by less are equal, apart from the rounding of doubles.
TOLERANCE = 1e-12


def nearest_commands(index: str, queries: np.ndarray,
                     condition: str = "*") -> list[Command]:
    return [("FT.SEARCH", index, f"{condition}=>[KNN {NEIGHBORS} @vector $q]",
             "PARAMS", 2, "q", query.tobytes(), "NOCONTENT", "DIALECT", 2)
            for query in queries]


class Vectors:
    """With COSINE, they have length 1."""

    def __init__(self, stored: np.ndarray, queries: np.ndarray,
                 metric: str) -> None:
        self.stored = stored
        self.queries = queries
        self.metric = metric

    @functools.cached_property
    def distances(self) -> np.ndarray:
        """Has a row for each query, and a column for each vector."""
        stored, queries = self.stored.astype(float), self.queries.astype(float)
        squares = (stored * stored).sum(axis=1)
        own = (queries * queries).sum(axis=1, keepdims=True)
        if self.metric == "L2":
            return own + squares - 2 * (queries @ stored.T)
        return 1 - queries @ stored.T / np.sqrt(own * squares)

    def misses(self, answers: Iterable[Sequence[int]], step: int = 1) -> float:
        """Returns the share of the true neighbors that the answers lack, among
        the vectors whose number is a multiple of `step`."""
        found = 0
        for row, answer in zip(self.distances, answers, strict=True):
            assert all(number % step == 0 for number in answer), answer
            last = np.partition(row[::step], NEIGHBORS - 1)[NEIGHBORS - 1]
            found += np.sum(row[list(set(answer))] <= last + TOLERANCE)
        return 1 - found / (len(self.queries) * NEIGHBORS)

    def exact_search(self) -> Pass:
        faiss.omp_set_num_threads(1)
        kind = faiss.IndexFlatL2 if self.metric == "L2" else faiss.IndexFlatIP
        index = kind(self.stored.shape[1])
        index.add(self.stored)
        return make_pass(lambda query: index.search(query[None], NEIGHBORS),
                         self.queries[:EXACT_QUERIES])

    def matrix_search(self) -> Pass:
        """Debian's faiss does not use AVX2, but OpenBLAS does."""
        halves = (self.stored * self.stored).sum(axis=1) / 2
        return make_pass(lambda query: np.argpartition(
            halves - self.stored @ query, NEIGHBORS)[:NEIGHBORS],
            self.queries[:EXACT_QUERIES])

    def build_graph(self) -> tuple[float, str, Pass]:
        """Returns the seconds to add a vector, and the name and the pass of the
        fastest search that has a recall of 0.99."""
        graph = hnswlib.Index(self.metric.lower(), self.stored.shape[1])
        graph.init_index(len(self.stored))
        adding = time_call(lambda: graph.add_items(self.stored, num_threads=1))
        search = make_pass(lambda query: graph.knn_query(
            query, NEIGHBORS, num_threads=1)[0][0], self.queries)
        for ef in EFS:
            graph.set_ef(ef)
            misses = self.misses(search()[1])
            if misses <= GRAPH_MISSES_MAX + TOLERANCE:
                break
        return (adding / len(self.stored),
                f"hnswlib (ef {ef}, recall {1 - misses:.3f})", search)


def report_nearest(run: Run, nodes: Nodes, vectors: Vectors, algorithm: str,
                   others: dict[str, Pass], ratios: Figures,
                   is_filtered: bool = False) -> None:
    what = algorithm + (", among 1 %" if is_filtered else "")
    condition, step = ("(@mod100:{0})", 100) if is_filtered else ("*", 1)
    seconds, answers = run.time_queries(nodes, nearest_commands(
        algorithm, vectors.queries, condition), **others)
    run.report(what + ": a query", "ms", seconds, ratios=ratios)
    run.report(what + ": missed neighbors", "%", {
        name: vectors.misses(map(data_sets.numbers_in, answers[name]), step)
        for name in nodes}, MISSED_PERCENT_MAX[algorithm])


def measure_nearest(run: Run, vectors: Vectors) -> None:
    adding, graph_name, graph_search = vectors.build_graph()
    exact = {"faiss": vectors.exact_search(), "NumPy": vectors.matrix_search()}
    for algorithm, others, ratios, peers_adding in (
            ("FLAT", exact, {"faiss": 0.6}, {}),
            ("HNSW", {graph_name: graph_search}, {}, {"hnswlib": adding})):
        with run.nodes(data_sets.embeddings(
                vectors.stored, vectors.metric, algorithm)) as nodes:
            run.report(algorithm + ": indexing a vector", "µs", {
                name: node.load_in_batches() for name, node in nodes.items()} |
                peers_adding)
            report_nearest(run, nodes, vectors, algorithm, others, ratios)
            report_nearest(run, nodes, vectors, algorithm, {}, {}, True)


def measure_images(run: Run) -> None:
    measure_nearest(run, Vectors(
        debian_data.images("train")[:run.scaled(60000)],
        debian_data.images("t10k")[:QUERIES], "L2"))


def measure_topics(run: Run) -> None:
    topics = debian_data.topics(run.scaled(100000) + QUERIES)
    measure_nearest(run, Vectors(topics[QUERIES:], topics[:QUERIES], "COSINE"))


def measure_similar(run: Run) -> None:
    """Synthetic embeddings of texts from three templates, at cosines of 0.9."""
    rng = np.random.default_rng(SEED)
    count = run.scaled(20000) + QUERIES
    templates = normalize(rng.standard_normal((3, 768)))
    drawn = normalize(templates[rng.integers(3, size=count)] +
                      normalize(rng.standard_normal((count, 768))) / 3)
    vectors = Vectors(drawn[QUERIES:], drawn[:QUERIES], "COSINE")
    with run.loaded_nodes(data_sets.embeddings(
            vectors.stored, vectors.metric, "HNSW")) as nodes:
        report_nearest(run, nodes, vectors, "HNSW", {}, {BASELINE: 1 / 4})


def measure_sparse(run: Run) -> None:
    """Synthetic items with 8 of 384 features, so no distance exceeds 16."""
    count = run.scaled(5000)
    order = np.random.default_rng(SEED).random((count + QUERIES, 384)).argsort()
    items = (order < 8).astype("<f4")
    queries = [("FT.SEARCH", "FLAT", "@vector:[VECTOR_RANGE 16 $q]", "PARAMS",
                2, "q", item.tobytes(), "LIMIT", 0, 0, "DIALECT", 2)
               for item in items[count:]]
    with run.loaded_nodes(
            data_sets.embeddings(items[:count], "L2", "FLAT")) as nodes:
        run.report(f"FLAT: documents that {QUERIES} ranges miss", "", {
            name: sum(count - node.client.call(*query)[0] for query in queries)
            for name, node in nodes.items()}, 0)
