#!/usr/bin/python3
"""Prints the test cases that no make target runs. Run by tests/tidy/tidy.sh.

C tests need less: the compiler reports a case that no suite lists, and run.sh
fails on a source without a program.
"""

import ast
import os
import re
import subprocess
import sys
from collections.abc import Iterator

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from release import table
from suite import PATH as SUITE, Entry, read_lines

# run.sh finds the tests in these directories. Any other needs its own command.
SEARCHED = re.compile(
    r"tests/(unit|fuzz|component|model|matrix|system|manual)/")
DATA = ("tests/fuzz/corpus/", "tests/golden/")
VARIABLE = re.compile(r"(?:environ(?:\.get\(|\[)|getenv\()'(\w+)'"
                      r"|'(\w+)' (?:not )?in os\.environ")

Modules = dict[str, ast.Module]


def list_files(*patterns: str) -> list[str]:
    paths = subprocess.check_output(
        ["git", "ls-files", "--cached", "--others", "--exclude-standard",
         *patterns], text=True).splitlines()
    return [path for path in paths
            if os.path.isfile(path) and not path.startswith(DATA)]


def read(path: str) -> str:
    with open(path, errors="replace") as file:
        return file.read()


def is_test(path: str) -> bool:
    return os.path.basename(path).startswith("test_")


def classes_of(module: ast.Module) -> list[ast.ClassDef]:
    return [node for node in module.body if isinstance(node, ast.ClassDef)]


def cases_of(parent: ast.AST) -> list[ast.FunctionDef]:
    cases = []
    for node in ast.iter_child_nodes(parent):
        if isinstance(node, ast.If):
            cases += cases_of(node)
        elif isinstance(node, ast.FunctionDef) and node.name.startswith("test"):
            cases.append(node)
    return cases


def check_file(path: str, recipes: str) -> Iterator[str]:
    if not path.endswith(".c") and not os.access(path, os.X_OK):
        yield "%s:1: is not executable" % path
    if not SEARCHED.match(path) and not re.search(
            re.escape(path.removesuffix(".c")) + r"(?!\w)", recipes):
        yield "%s:1: no row of %s runs this test" % (path, table.PATH)


def base_lists(module: ast.Module) -> Iterator[list[ast.expr]]:
    """Yields each top-level class, and the bases of each call of type()."""
    for node in classes_of(module):
        yield [ast.Name(node.name)]
    for node in ast.walk(module):
        if isinstance(node, ast.Call) and len(node.args) == 3 and \
                isinstance(node.func, ast.Name) and node.func.id == "type":
            yield list(ast.iter_child_nodes(node.args[1]))


def ancestors(bases: list[ast.expr], known: list[ast.ClassDef]) -> set[str]:
    """The names of these classes and of all their bases."""
    names, pending = set(), list(bases)
    while pending:
        name = ast.unparse(pending.pop()).split(".")[-1]
        if name not in names:
            names.add(name)
            pending += [base for node in known if node.name == name
                        for base in node.bases]
    return names


def check_classes(modules: Modules) -> Iterator[str]:
    """unittest loads only the subclasses of TestCase in a test's module."""
    shared = [node for path, module in modules.items() if not is_test(path)
              for node in classes_of(module)]
    loaded = set()
    for path in filter(is_test, modules):
        known = classes_of(modules[path]) + shared
        for bases in base_lists(modules[path]):
            names = ancestors(bases, known)
            if "TestCase" in names:
                loaded |= {node for node in known if node.name in names}
    for path, module in modules.items():
        for node in classes_of(module):
            if cases_of(node) and node not in loaded:
                yield "%s:%d: no test loads the cases of %s" % (
                    path, node.lineno, node.name)


def check_definitions(path: str, module: ast.Module) -> Iterator[str]:
    classes = classes_of(module)
    for definitions in classes, *map(cases_of, classes):
        last = {node.name: node for node in definitions}
        for node in definitions:
            if last[node.name] is not node:
                yield "%s:%d: a later %s replaces this one" % (
                    path, node.lineno, node.name)
    if not is_test(path):
        return
    cases = [case for node in classes for case in cases_of(node)]
    for node in ast.walk(module):
        if isinstance(node, ast.FunctionDef) and node not in cases and \
                node.name.startswith("test_"):
            yield "%s:%d: %s is not a method of a top-level class" % (
                path, node.lineno, node.name)
    if cases and "unittest.main(" not in ast.unparse(module.body[-1]):
        yield "%s:1: does not end with unittest.main()" % path


def skip_conditions(module: ast.Module) -> Iterator[ast.expr]:
    for node in ast.walk(module):
        if isinstance(node, ast.Call) and ast.unparse(node.func).endswith(
                ("skipUnless", "skipIf")):
            yield node.args[0]
        elif isinstance(node, ast.If) and re.search(
                r"[sS]kipTest\(|NOT RUN", ast.unparse(node.body[0])):
            yield node.test


def check_skips(path: str, module: ast.Module, recipes: str) -> Iterator[str]:
    """Finds skips that depend on a variable that no target sets. A bare
    `skipIf(FLAG)` is allowed, because its case runs by default."""
    constants = {ast.unparse(node.targets[0]): node.value
                 for node in module.body if isinstance(node, ast.Assign)}
    opt_outs = [node.args[0] for node in ast.walk(module)
                if isinstance(node, ast.Call) and
                ast.unparse(node.func).endswith("skipIf") and
                isinstance(node.args[0], ast.Name)]
    for condition in skip_conditions(module):
        if condition in opt_outs:
            continue
        parts = [constants[node.id] for node in ast.walk(condition)
                 if isinstance(node, ast.Name) and node.id in constants]
        for match in VARIABLE.finditer(ast.unparse([condition, *parts])):
            name = match[1] or match[2]
            if not re.search(r"\b%s=.*%s" % (name, re.escape(path)), recipes):
                yield "%s:%d: the skip depends on %s, which no target sets" % (
                    path, condition.lineno, name)


def check_suite(modules: Modules) -> Iterator[str]:
    """A case or class with @runs_alone runs only through suite.txt."""
    marked = {(path, node.name + ("" if part is node else "." + part.name))
              for path, module in modules.items()
              for node in classes_of(module)
              for part in (node, *cases_of(node))
              if "runs_alone" in map(ast.unparse, part.decorator_list)}
    listed = set()
    for number, entry in enumerate(read_lines(), 1):
        if not isinstance(entry, Entry):
            continue
        path = "tests/" + entry.test
        if entry.case:
            listed.add((path, entry.case))
        if entry.case and entry.suite != "alone":
            yield "%s:%d: only the suite alone has cases" % (SUITE, number)
        if not os.path.exists(path) and not os.path.exists(path + ".c"):
            yield "%s:%d: %s does not exist" % (SUITE, number, path)
    for path, case in sorted(marked ^ listed):
        yield "%s:1: %s needs both @runs_alone and a line in %s" % (
            path, case, SUITE)


def check_rows(rows: list[table.Row]) -> Iterator[str]:
    for row in rows:
        if row.seconds > table.SECONDS_MAX:
            yield "%s:1: %s takes more than %d s; split it" % (
                table.PATH, row.name, table.SECONDS_MAX)
        for path in re.findall(r"tests/[\w/.]+", row.command):
            if not os.path.exists(path) and not os.path.exists(path + ".c"):
                yield "%s:1: %s does not exist" % (table.PATH, path)


def check_selections(path: str, module: ast.Module,
                     rows: list[table.Row]) -> Iterator[str]:
    """Rows that divide a test by naming its cases must name all of them."""
    selections = [re.findall(r" ([A-Z][\w.]*)",
                             row.torture_command(()).partition(path)[2])
                  for row in rows if path in row.named_tests()]
    if SEARCHED.match(path) or not selections or not all(selections):
        return
    named = set().union(*selections)
    for node in classes_of(module):
        for case in cases_of(node):
            if not named & {node.name, node.name + "." + case.name}:
                yield "%s:%d: no row of %s names this case" % (
                    path, case.lineno, table.PATH)


def findings() -> Iterator[str]:
    recipes = "".join(map(read, list_files("Makefile", "*.mk")))
    recipes = re.sub(r"(?m)^#.*", "", recipes).replace("\\\n", " ")
    rows = table.read_rows()
    recipes += "\n".join(row.command for row in rows)
    paths = list_files("tests")
    modules = {path: ast.parse(read(path), path) for path in paths
               if path.endswith(".py") or
               is_test(path) and re.match("#!.*python", read(path))}
    for path in filter(is_test, paths):
        yield from check_file(path, recipes)
    for path, module in modules.items():
        yield from check_definitions(path, module)
        yield from check_skips(path, module, recipes)
        yield from check_selections(path, module, rows)
    yield from check_classes(modules)
    yield from check_suite(modules)
    yield from check_rows(rows)


if __name__ == "__main__":
    for finding in findings():
        print(finding)
