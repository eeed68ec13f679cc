"""Words of a dictionary, beside SQLite's FTS5."""

import collections
import contextlib
import os
import sqlite3
import tempfile
from collections.abc import Sequence

from search import data_sets, debian_data
from search.data_sets import Command
from search.run import BASELINE, OURS, SMALL_MEMORY, Nodes, Run
from search.timing import make_pass, time_call
from support.nodes.memory_sampler import allocated_bytes
from support.search.case import index_files

QUERIES = 40
FUZZY_QUERIES = 10
FILES = 346
SEGMENT_DOCUMENTS_MIN = 32
RARE_DOCUMENTS = 10
# The indexer writes a segment after a minute without writes.
SETTLE_SECONDS_MAX = 180


class Fts5:
    """Stores no texts, so that its figures are those of the index alone."""

    def __init__(self, path: str) -> None:
        self.database = sqlite3.connect(path)
        self.database.executescript(
            "PRAGMA synchronous = OFF; PRAGMA mmap_size = 1000000000; "
            "CREATE VIRTUAL TABLE t USING fts5(text, content = '')")

    def close(self) -> None:
        self.database.close()

    def add(self, texts: Sequence[str]) -> None:
        self.database.executemany(
            "INSERT INTO t(rowid, text) VALUES (?, ?)", enumerate(texts))
        self.database.commit()

    def optimize(self) -> None:
        self.database.executescript(
            "INSERT INTO t(t) VALUES ('optimize'); VACUUM")

    def search(self, text: str) -> list:
        return self.database.execute(
            "SELECT rowid FROM t WHERE t MATCH ? ORDER BY bm25(t) LIMIT 10",
            (text,)).fetchall()

    def count(self, text: str) -> int:
        return self.database.execute(
            "SELECT count(*) FROM t WHERE t MATCH ?", (text,)).fetchone()[0]


class Dictionary:
    def __init__(self, run: Run) -> None:
        entries = debian_data.entries()
        self.texts = entries[:run.scaled(len(entries))]
        self.data = data_sets.texts(self.texts)
        ranked = debian_data.rank_words(self.texts)
        self.words = [word for word, _ in ranked]
        self.rare = [word for word, count in ranked
                     if count <= RARE_DOCUMENTS][:QUERIES]
        self.long = [word for word in self.words[1000:] if len(word) >= 7]

    def from_rank(self, rank: int) -> list[str]:
        return self.words[rank:rank + QUERIES]

    def prefixes(self, size: int) -> list[str]:
        return [word[:size] + "*" for word in self.long[:QUERIES]]

    def phrases(self) -> list[str]:
        counts = collections.Counter(
            pair for words in map(str.split, self.texts[:2000])
            for pair in zip(words, words[1:]))
        return ['"%s %s"' % pair
                for pair, _ in counts.most_common(100 + QUERIES)[100:]]

    def combine(self, operator: str, *ranks: int) -> list[str]:
        return list(map(operator.join, zip(*map(self.from_rank, ranks))))


def commands(texts: Sequence[str]) -> list[Command]:
    return [("FT.SEARCH", "texts", text, "VERBATIM", "NOCONTENT", "DIALECT", 2)
            for text in texts]


def compare(run: Run, nodes: Nodes, fts5: Fts5, what: str, texts: list[str],
            ratio: float | None = None) -> None:
    theirs = [text.replace("|", " OR ") for text in texts]
    seconds, answers = run.time_queries(
        nodes, commands(texts), FTS5=make_pass(fts5.search, theirs))
    for name in nodes:
        assert [reply[0] for reply in answers[name]] == list(
            map(fts5.count, theirs)), (name, what)
    run.report(what, "ms", seconds, ratios={"FTS5": ratio} if ratio else {})


def compare_patterns(run: Run, nodes: Nodes, fts5: Fts5,
                     dictionary: Dictionary, state: str) -> None:
    for size in (3, 5):
        compare(run, nodes, fts5, f"a prefix of {size} letters, {state}",
                dictionary.prefixes(size), 2)
    for marks in ("%", "%%"):
        seconds, _ = run.time_queries(nodes, commands(
            [marks + word + marks for word in dictionary.long[:FUZZY_QUERIES]]))
        run.report(f"`{marks}word{marks}`, {state}", "ms", seconds,
                   ratios={BASELINE: 1 / 3})


def compare_words(run: Run, nodes: Nodes, fts5: Fts5,
                  dictionary: Dictionary) -> None:
    for what, texts in (
            ("a rare word", dictionary.rare),
            ("a common word", dictionary.from_rank(30)),
            ("two words", dictionary.combine(" ", 30, 480)),
            ("any of five words",
             dictionary.combine("|", 30, 120, 480, 1920, 3840)),
            ("a phrase", dictionary.phrases())):
        compare(run, nodes, fts5, what, texts)
    seconds, _ = run.time_queries(
        nodes, commands([f"@number:[5 +inf] {word}" for word in
                         dictionary.rare]),
        alone=nodes[OURS].make_pass(commands(dictionary.rare)))
    run.report("a rare word and a wide range", "ms", seconds,
               ratios={"alone": 2})


def measure_words(run: Run) -> None:
    """A fresh index has its newest documents in memory."""
    def list_files() -> list[list[str]]:
        return [index_files(node.node) for node in nodes.values()]

    dictionary = Dictionary(run)
    with tempfile.TemporaryDirectory() as directory, contextlib.closing(
            Fts5(os.path.join(directory, "db"))) as fts5, \
            run.nodes(dictionary.data) as nodes:
        adding = time_call(lambda: fts5.add(dictionary.texts))
        run.report("indexing an entry", "µs", {
            name: node.load_in_batches() for name, node in nodes.items()} | {
            "FTS5": adding / len(dictionary.texts)})
        fresh = list_files()
        compare_patterns(run, nodes, fts5, dictionary, "fresh")
        if list_files() != fresh:
            run.print_line("an index settled during the fresh rows", "", "",
                           "", "", "INVALID")
        fts5.optimize()
        for node, files in zip(nodes.values(), fresh):
            node.node.wait_for(lambda: index_files(node.node) != files,
                               SETTLE_SECONDS_MAX)
            node.settle(node.data.count)
        compare_patterns(run, nodes, fts5, dictionary, "settled")
        compare_words(run, nodes, fts5, dictionary)
        run.report("the index on disk", "MiB", {
            name: allocated_bytes(os.path.join(node.node.data, "index"))
            for name, node in nodes.items()} | {
            "FTS5": allocated_bytes(directory)})


def measure_files(run: Run) -> None:
    dictionary = Dictionary(run)
    size = max(SEGMENT_DOCUMENTS_MIN, len(dictionary.texts) // FILES)
    with run.loaded_nodes(dictionary.data, SMALL_MEMORY +
                          f"search: {{segment_documents: {size}}}") as nodes:
        seconds, _ = run.time_queries(nodes, commands(dictionary.rare[:20]))
        run.report(f"a rare word in {len(index_files(nodes[OURS].node))} files",
                   "ms", seconds, ratios={BASELINE: 1 / 20})
