"""Sends random queries, and compares each reply with the model of the index."""

import collections
import json
import random
from collections.abc import Callable, Collection
from typing import Any

from support.search.aggregations import Pipeline, sort_missing_last
from support.search.conditions import Conditions
from support.search.highlights import Highlights
from support.search.replies import Hit, pairs, parse_hits, parse_rows
from support.search.schema import FIELDS, Index, Row
from support.search.vectors import is_close

EVERYTHING = ("LIMIT", 0, 10000)
Call = Callable[..., Any]


class Query:
    """One random query. Each of `calls` sends a command to another node."""

    def __init__(self, chance: random.Random, index: Index, calls: list[Call],
                 counts: collections.Counter) -> None:
        self.chance = chance
        self.index = index
        self.rows = index.rows
        self.calls = calls
        self.counts = counts
        self.command: tuple = ()
        self.conditions = Conditions(chance, index,
                                     chance.choice((1, 1, 2, 2, 2, 3, 4)))

    def check(self, *kinds: str) -> None:
        """Raises AssertionError. The kinds name the check_*() methods."""
        kind = self.chance.choice(kinds or (
            ("ranking", "sorting") * 6 +
            ("aggregate", "nearest", "highlight") * 3 +
            ("vector_range", "vector_range", "summary")))
        try:
            getattr(self, "check_" + kind)()
        except Exception as error:
            error.add_note("%r\n%r" % (self.index, self.command))
            raise
        self.counts[kind] += 1

    def search(self, text: str, *options: Any) -> list[tuple[int, list[Hit]]]:
        self.command = ("FT.SEARCH", self.index.name, text, *options,
                        *self.conditions.options())
        return [parse_hits(self.command, call(*self.command))
                for call in self.calls]

    def search_all_nodes(self, total: int, *words: Any) -> list[Hit]:
        first, *others = self.search(*words)
        for other in others:
            assert other == first, ("the nodes differ", first, other)
        assert first[0] == total, "%d matches, not %d" % (first[0], total)
        return first[1]

    def sequence(self, key: str) -> int:
        return self.rows[key].document.sequence

    def check_order(self, hits: list[Hit], keys: list[str]) -> None:
        for hit, key in zip(hits, keys):
            assert hit.key == key, "expected %s %.900r\ngot %.200r %.900r" % (
                key, self.rows[key].document, hit, self.rows.get(hit.key))
        assert len(hits) == len(keys), (hits, keys)

    def selection(self) -> tuple[list, set[str]]:
        """Returns a query with the options that narrow it, and its keys."""
        chance, conditions = self.chance, self.conditions
        options: list = []
        if chance.random() < 0.05:
            conditions.text_fields = [conditions.field("TEXT")]
            options += ["INFIELDS", 1, conditions.text_fields[0].name]
        text, keys, _ = conditions.query()
        if chance.random() < 0.05 and not self.index.is_chinese:
            conditions.sought.clear()
            (text, keys, _), limits = conditions.near_words(
                conditions.text_fields)
            options += limits.options()
        if chance.random() < 0.05:
            named = chance.choices([*self.rows, "absent"], k=40)
            options += ["INKEYS", len(named), *named]
            keys = keys.intersection(named)
        if chance.random() < 0.05:
            options += ["FILTER", "n", "(-5", 12]
            keys &= conditions.with_value(FIELDS["n"], lambda n: -5 < n <= 12)
        if chance.random() < 0.05:
            circle, within = conditions.circle()
            options += ["GEOFILTER", "place", *map(str, circle)]
            keys &= within
        self.counts["selective"] += 0 < len(keys) < len(self.rows)
        return [text, *options], keys

    def check_content(self, row: Row, content: dict[str, bytes],
                      members: dict[str, str]) -> None:
        """`members` has the member for each name that RETURN has asked for."""
        stored = row.document.members
        if self.index.is_json:
            stored = {**stored, "$": stored}
            members = members or {"$": "$"}
        for name, member in (members or dict(zip(stored, stored))).items():
            expected, found = stored.get(member), content.get(name)
            if self.index.is_json and found is not None:
                if self.conditions.dialect > 2:
                    found, = json.loads(found)
                else:
                    found = (found.decode() if isinstance(expected, str) else
                             json.loads(found))
            assert found == expected, (name, expected, found)

    def check_page(self, words: list, keys: list[str]) -> list[Hit]:
        chance = self.chance
        offset, count, members = 0, 10, {}
        if chance.random() < 0.8:
            offset = chance.choice((0, chance.randint(0, len(keys) + 1)))
            count = chance.randint(offset > 0, 15)
            words = [*words, "LIMIT", offset, count]
        if chance.random() < 0.7:
            members = {"title": "title", "n": "n", "other_name": "note"}
            words = [*words, "RETURN", 7, "title", "n", "absent", "__key",
                     "$." * self.index.is_json + "note", "AS", "other_name"]
        hits = self.search_all_nodes(len(keys), *words)
        self.check_order(hits, keys[offset:offset + count])
        for hit in hits:
            assert not members or hit.content.pop("__key") == hit.key.encode()
            self.check_content(self.rows[hit.key], hit.content, members)
            assert not members or hit.content.keys() <= members.keys(), hit
        return hits

    def check_ranking(self) -> None:
        """The model has no scores. It takes the node's, and orders by them."""
        words, keys = self.selection()
        if self.chance.random() < 0.3:
            words += ["SCORER", self.chance.choice((
                "BM25STD", "BM25", "TFIDF", "TFIDF.DOCNORM", "DISMAX",
                "DOCSCORE"))]
        hits = self.search_all_nodes(len(keys), *words, "NOCONTENT",
                                     "WITHSCORES", *EVERYTHING)
        scores = {hit.key: hit.score for hit in hits}
        assert scores.keys() == keys, scores.keys() ^ keys
        ranked = sorted(keys,
                        key=lambda key: (-scores[key], self.sequence(key)))
        self.check_order(hits, ranked)
        self.check_page(words, ranked)

    def sort_value(self, key: str, name: str) -> str | float | None:
        value = self.rows[key].first(name)
        is_folded = "UNF" not in FIELDS[name].options
        return value.lower() if is_folded and type(value) is str else value

    def sort(self, keys: Collection[str], name: str, direction: str) -> list:
        return sort_missing_last(
            sorted(keys, key=self.sequence, reverse=direction == "DESC"),
            lambda key: self.sort_value(key, name), direction)

    def check_sorting(self) -> None:
        words, keys = self.selection()
        name = self.chance.choice(["kind", *(
            field.name for field in self.index.fields("NUMERIC", "TEXT"))])
        direction = self.chance.choice(("ASC", "DESC"))
        has_sort_keys = self.chance.random() < 0.3
        words += ["SORTBY", name, direction] + ["WITHSORTKEYS"] * has_sort_keys
        hits = self.check_page(words, self.sort(keys, name, direction))
        for hit in hits * has_sort_keys:
            found = hit.sort_key and (
                float(hit.sort_key[1:]) if hit.sort_key.startswith(b"#") else
                hit.sort_key.removeprefix(b"$").decode())
            assert found == self.sort_value(hit.key, name), hit

    def check_highlight(self) -> None:
        words, keys = self.selection()
        model = Highlights(self.chance, self.index, self.conditions.sought)
        fields = self.index.fields("TEXT")
        for hit in self.search_all_nodes(
                len(keys), *words, *model.options, "RETURN", len(fields),
                *(field.name for field in fields)):
            for field in fields:
                stored = self.rows[hit.key].document.members.get(field.member)
                if stored is None:
                    continue
                # An assertion, since the field may have expired meanwhile.
                assert field.name in hit.content, (field.name, hit)
                found = hit.content[field.name].decode()
                if self.index.is_json and self.conditions.dialect > 2:
                    found, = json.loads(found)
                elif isinstance(stored, list):
                    found = json.loads(found)
                if not isinstance(stored, list):
                    stored = [stored if self.index.is_json else stored.decode()]
                    found = [found]
                for text, one in zip(stored, found, strict=True):
                    self.counts["marked characters"] += model.check(
                        field, text, one)

    def check_aggregate(self) -> None:
        text, keys, _ = self.conditions.query()
        pipeline = Pipeline(self.chance, {key: self.rows[key] for key in keys},
                            self.index.is_json, self.conditions.dialect)
        self.command = ("FT.AGGREGATE", self.index.name, text,
                        *self.conditions.options(), *pipeline.words)
        for call in self.calls:
            pipeline.check(parse_rows(call(*self.command)))

    def check_summary(self) -> None:
        name = self.conditions.field("TAG").name
        tags = set().union(*(row.terms[name] for row in self.rows.values()))
        self.command = "FT.TAGVALS", self.index.name, name
        for call in self.calls:
            found = sorted(map(bytes.decode, call(*self.command)))
            assert found == sorted(tags), (found, tags)
            info = pairs(call("FT.INFO", self.index.name))
            assert int(info["indexing"]) or \
                int(info["num_docs"]) == len(self.rows), (len(self.rows), info)

    def vector_query(self) -> tuple[str, str, dict[str, float]]:
        """Returns a filter, a vector's parameter, and the distances from it."""
        self.conditions.dialect = 2
        text, keys = "*", self.rows.keys()
        if self.chance.random() < 0.6:
            text, keys, _ = self.conditions.query()
        shape = self.index.shape
        target = shape.random_vector(self.chance)
        return text, self.conditions.parameter(shape.encode(target)), {
            key: shape.distance(target, vector) for key in keys
            for vector in self.rows[key].values.get("v", ())}

    def check_distances(self, hits: list[Hit], name: str,
                        distances: dict[str, float]) -> None:
        order = []
        ties = collections.defaultdict(list)
        for hit in hits:
            found = float(hit.content[name])
            assert hit.key in distances, hit
            assert is_close(found, distances[hit.key]), (
                hit, distances[hit.key])
            order.append(found)
            # Cosines of parallel vectors may differ beyond the printed digits.
            tie = tuple(self.rows[hit.key].values["v"][0]) if \
                self.index.shape.metric == "COSINE" else found
            ties[tie].append(self.sequence(hit.key))
        assert order == sorted(order), order
        for sequences in ties.values():
            assert sequences == sorted(set(sequences)), (sequences, hits)
        self.counts["neighbours"] += len(hits)

    def count_misses(self, count: int) -> None:
        assert count == 0 or self.index.shape.algorithm == "HNSW", count
        self.counts["missed neighbours"] += count

    def check_nearest(self) -> None:
        text, vector, distances = self.vector_query()
        count = self.chance.choice((1, 3, 10, 40))
        ending, name = self.chance.choice((
            ("]", "__v_score"), (" AS d]", "d"), (" EF_RUNTIME 20 AS d]", "d"),
            ("]=>{$YIELD_DISTANCE_AS: d}", "d")))
        text = "(%s)=>[KNN %s @v %s%s" % (
            text, self.conditions.number(count), vector, ending)
        nearest = sorted(distances.values())[:count]
        order = self.chance.choice(((), ("SORTBY", name)))
        for total, hits in self.search(text, "RETURN", 1, name, *order,
                                       *EVERYTHING):
            assert total == len(hits) == len(nearest), (total, hits, nearest)
            self.check_distances(hits, name, distances)
            self.count_misses(sum(
                not is_close(max(distances[hit.key], nearest[-1]), nearest[-1])
                for hit in hits))

    def check_vector_range(self) -> None:
        text, vector, distances = self.vector_query()
        # An inner product may give a negative distance, but no radius is.
        radius = max(0, self.chance.choice(sorted(distances.values())[:40] or
                                           [1]))
        while any(is_close(radius, one) for one in distances.values()):
            radius = radius * 1.001 + 0.001
        inside = {key: one for key, one in distances.items() if one < radius}
        text = "@v:[VECTOR_RANGE %s %s]=>{$YIELD_DISTANCE_AS: d} %s" % (
            self.conditions.number(radius), vector,
            "" if text == "*" else "(%s)" % text)
        for total, hits in self.search(text, "RETURN", 1, "d", "SORTBY", "d",
                                       *EVERYTHING):
            assert total == len(hits), (total, hits)
            self.check_distances(hits, "d", inside)
            self.count_misses(len(inside) - total)
