#!/usr/bin/python3
"""Runs the rows of bench_peers.py that have one node and no memory cap, and
train_documents.py, on instrumented programs. Stores their counts as the
compiler's profile in packaging/profile. Run by `make profile`.

    train_profile.py BUILD COMPILER INSTRUMENTED_PROGRAM...

BUILD has the clients, and the programs that are not trained.
"""

import argparse
import gzip
import os
import re
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from bench_peers import OURS, Benchmark, new_directory
from peers.rows import MILLION, ROWS
from support.nodes.node import SETTINGS
from train_documents import train_documents

# Collections of a quarter million are large enough for all prefetching, and for
# flushes and compactions.
SCALE = 0.25
# A file with lower counts gains nothing, and is left out of the profile.
HOT_COUNT = 20000
# Each shows that the workers of one program have written their counts.
REQUIRED = ("common/engine/apply/", "frontend/redis/commands/",
            "frontend/core/session/", "workers/script/",
            "workers/indexer/search/match/")


def run_rows(build: str, trained: str) -> None:
    benchmark = Benchmark(argparse.Namespace(
        build=build, programs=trained, baseline=[], setup="typical", rounds=1,
        scale=SCALE), [])
    for row in ROWS:
        if row.is_replicated or row.is_capped:
            continue
        print("  TRAIN", row.name, flush=True)
        benchmark.measure_row(row._replace(
            count=row.count // 3, size=min(row.size, MILLION)))
    print("  TRAIN documents", flush=True)
    with benchmark.new_server(OURS) as server, server.start():
        train_documents(server.port)


def is_hot(counts: Path) -> bool:
    dump = subprocess.check_output(["gcov-dump", "-l", counts], text=True)
    return any(int(count) >= HOT_COUNT
               for arcs in re.findall(r"COUNTERS arcs.*\n((?:.* \d+: .*\n)*)",
                                      dump)
               for count in re.findall(r"(?<= )\d+(?= |$)", arcs, re.M))


def write_profile(path: str, files: dict[str, Path]) -> None:
    """The archive has no times, owners or absolute paths."""
    with open(path, "wb") as file, \
            gzip.GzipFile("", "wb", fileobj=file, mtime=0) as packed, \
            tarfile.open(fileobj=packed, mode="w") as archive:
        for name, counts in sorted(files.items()):
            member = tarfile.TarInfo(name)
            member.size = counts.stat().st_size
            with counts.open("rb") as contents:
                archive.addfile(member, contents)


def main() -> None:
    build, compiler, *instrumented = sys.argv[1:]
    with new_directory() as directory:
        programs = shutil.copytree(os.path.join(build, "bin"),
                                   os.path.join(directory, "bin"))
        for program in instrumented:
            shutil.copy(program, programs)
        SETTINGS["GCOV_PREFIX"] = directory
        run_rows(build, directory)
        root = Path(directory + os.getcwd(), "build", "profile", compiler)
        files = {str(path.relative_to(root)): path
                 for path in root.rglob("*.gcda") if is_hot(path)}
        for folder in REQUIRED:
            if not any(name.startswith(folder) for name in files):
                sys.exit("The training has left no counts for " + folder)
        path = "packaging/profile/%s.tar.gz" % compiler
        write_profile(path, files)
    print("%s has the counts of %d files, in %d KiB. Commit it." % (
        path, len(files), os.path.getsize(path) >> 10))


if __name__ == "__main__":
    main()
