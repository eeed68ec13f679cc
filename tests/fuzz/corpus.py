#!/usr/bin/python3
"""Edits tests/fuzz/corpus, which has one file for each fuzz target.

    corpus.py unpack FOLDER [TARGET]...  writes FOLDER/TARGET/NAME
    corpus.py pack FOLDER [TARGET]...    replaces a corpus by FOLDER/TARGET/*
    corpus.py add TARGET FILE...         adds inputs, named after their files

Each line of a corpus is one input: its name, a space, and its bytes in base64.
The lines are sorted, so git can merge additions.
"""

import base64
import sys
from pathlib import Path

CORPUS = Path(__file__).resolve().parent / "corpus"

Inputs = dict[str, bytes]


def load(target: str) -> Inputs:
    inputs = {}
    for line in (CORPUS / target).read_text().splitlines():
        name, _, text = line.rpartition(" ")
        if not name or name in inputs:
            sys.exit(f"corpus of {target}: a missing or repeated name: {name}")
        inputs[name] = base64.b64decode(text, validate=True)
    return inputs


def save(target: str, inputs: Inputs) -> None:
    if not (CORPUS.parent / f"fuzz_{target}.c").exists():
        sys.exit(f"there is no fuzz target {target}")
    if not inputs:
        sys.exit(f"the corpus of {target} would be empty")
    (CORPUS / target).write_text("".join(
        f"{name} {base64.b64encode(inputs[name]).decode()}\n"
        for name in sorted(inputs)))


def names_in(folder: Path) -> list[str]:
    return sorted(path.name for path in folder.iterdir())


def unpack(folder: Path, targets: list[str]) -> None:
    for target in targets or names_in(CORPUS):
        (folder / target).mkdir(parents=True)
        for name, content in load(target).items():
            (folder / target / name).write_bytes(content)


def pack(folder: Path, targets: list[str]) -> None:
    for target in targets or names_in(folder):
        save(target, {path.name: path.read_bytes()
                      for path in (folder / target).iterdir()})


def add(target: str, files: list[str]) -> None:
    inputs = load(target) if (CORPUS / target).exists() else {}
    for path in map(Path, files):
        content = path.read_bytes()
        if inputs.setdefault(path.name, content) != content:
            sys.exit(f"another input of {target} has the name {path.name}")
    save(target, inputs)


def main() -> None:
    match sys.argv[1:]:
        case ["unpack", folder, *targets]:
            unpack(Path(folder), targets)
        case ["pack", folder, *targets]:
            pack(Path(folder), targets)
        case ["add", target, *files] if files:
            add(target, files)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
