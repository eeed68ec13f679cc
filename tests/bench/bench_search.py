#!/usr/bin/python3
"""Measures search beside its targets, FTS5, faiss, hnswlib and another release.
A ratio is kvstore's median over the other's, so above 1 kvstore loses. Times
are the indexer's CPU time. tests/bench/README.md has the method.
"""

import argparse
import os
import subprocess
import sys

sys.dont_write_bytecode = True
TESTS = os.path.join(os.path.dirname(__file__), "..")
sys.path.insert(0, TESTS)
from search import (load_rows, product_rows, resource_rows, text_rows,
                    vector_rows)
from search.run import HEADER, Run

ROWS = {"words": text_rows.measure_words,
        "files": text_rows.measure_files,
        "images": vector_rows.measure_images,
        "topics": vector_rows.measure_topics,
        "similar": vector_rows.measure_similar,
        "sparse": vector_rows.measure_sparse,
        "products": product_rows.measure_products,
        "first-page": product_rows.measure_first_page,
        "fairness": load_rows.measure_fairness,
        "import": load_rows.measure_import,
        "alter": load_rows.measure_alter,
        "cursor": resource_rows.measure_cursor,
        "memory": resource_rows.measure_memory,
        "instructions": resource_rows.measure_instructions}


def find_programs(release: str) -> str:
    return subprocess.check_output(
        [os.path.join(TESTS, "support/nodes/released.sh"), release],
        text=True).strip()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", nargs="+", choices=ROWS, default=list(ROWS),
                        metavar="ROW", help=", ".join(ROWS))
    parser.add_argument("--baseline", metavar="RELEASE", type=find_programs,
                        help="also measure this release or git revision")
    parser.add_argument("--rounds", type=int, default=3,
                        help="timed passes over the queries")
    parser.add_argument("--scale", type=float, default=1,
                        help="multiplies all sizes; from 0.05 to 1")
    parser.add_argument("--perf", metavar="DIRECTORY",
                        help="write the indexer's profile to ROW.perf there")
    options = parser.parse_args()
    if not 0.05 <= options.scale <= 1 or options.rounds < 1:
        parser.error("--scale must be from 0.05 to 1, and --rounds at least 1")
    if options.perf:
        os.makedirs(options.perf, exist_ok=True)
    print(HEADER)
    for name in options.rows:
        ROWS[name](Run(name, options))


if __name__ == "__main__":
    main()
