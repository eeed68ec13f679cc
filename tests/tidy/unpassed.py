#!/usr/bin/python3
"""Prints the fields that a handover may have forgotten. Run by tidy.sh.

A comment "Not passed, of struct NAME:" lists the fields that need no coding.
Each other field of that structure must be used in the code that follows it.
"""

import os
import re
import subprocess
from pathlib import Path

MARK = re.compile(r"Not passed, of struct (\w+):(.*?)(?=Not passed|\*/)", re.S)
COMMENT = re.compile(r"/\*.*?\*/", re.S)
FIELD = re.compile(r"\(\*(\w+)\)\(.*?;|(\w+)(?:\[[^;]*\])?;", re.S)


def find_files(text: str) -> list[str]:
    return subprocess.check_output(
        ["git", "grep", "--untracked", "-l", text, "--", "*.[ch]", ":!tests"],
        text=True).split()


def list_fields(name: str, user: str) -> list[str]:
    """Uses the definition that is nearest to the file `user`."""
    path = max(find_files("^struct %s {" % name),
               key=lambda path: len(os.path.commonprefix([path, user])))
    text = COMMENT.sub("", Path(path).read_text())
    body = text.split("\nstruct %s {" % name)[1].split("\n};")[0]
    return [function or field for function, field in FIELD.findall(body)]


def check(path: str) -> None:
    text = Path(path).read_text()
    for mark in MARK.finditer(text):
        code = text[text.index("*/", mark.start()):]
        known = {*re.findall(r"\w+", mark[2]),
                 *re.findall(r"(?:->|\.)(\w+)", COMMENT.sub("", code))}
        for field in list_fields(mark[1], path):
            if field not in known:
                print("%s:%d: %s of struct %s is neither passed nor listed" % (
                    path, text.count("\n", 0, mark.start()) + 1, field,
                    mark[1]))


if __name__ == "__main__":
    for source in find_files("Not passed, of struct"):
        check(source)
