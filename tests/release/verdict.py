"""Decides from a row's exit code and output whether it has passed."""

import re
from pathlib import Path

from release.table import Row

COUNT = r"\bcount: (\d+) "
UNITTEST_RAN = r"^Ran (\d+) tests? in "
UNITTEST_SKIPPED = r"^OK \(.*skipped=(\d+)"
CUNIT_BANNER = "CUnit - A unit testing framework"
CUNIT_RAN = r"^ +tests +\d+ +(\d+) "
SUITE_PASSED = r"^(\d+) (?:targets )?passed, 0 failed$"


def sum_numbers(pattern: str, output: str) -> int:
    return sum(map(int, re.findall(pattern, output, re.M)))


def list_skips(output: str) -> list[str]:
    reasons = re.findall(r"""(?m)\bskipped ['"](.*)['"]$""", output)
    if sum_numbers(UNITTEST_SKIPPED, output) > len(reasons):
        reasons.append("unittest skipped a case, and printed no reason")
    return sorted({*reasons, *re.findall(r"NOT RUN: (.*)", output)})


def has_run_a_test(row: Row, output: str) -> bool:
    # The cases of a proof are loops, which would also pass with no iteration.
    if row.name.startswith("proofs/"):
        return sum_numbers(COUNT, output) > 0
    return (sum_numbers(UNITTEST_RAN, output) >
            sum_numbers(UNITTEST_SKIPPED, output) or
            any(sum_numbers(pattern, output)
                for pattern in (COUNT, CUNIT_RAN, SUITE_PASSED)))


def lacks_summary(row: Row, output: str) -> bool:
    """A case that calls exit(0) prevents the later ones from running."""
    if "run.sh" not in row.command and any(
            path.exists() and "unittest.main(" in path.read_text()
            for path in map(Path, row.named_tests())):
        return not re.search(UNITTEST_RAN, output, re.M)
    return CUNIT_BANNER in output and not re.search(CUNIT_RAN, output, re.M)


def find_failure(row: Row, code: int, output: str) -> str | None:
    if code != 0:
        return "exit code %d" % code
    # unittest ignores it, even if it is a failed assertion.
    if "Exception in thread " in output:
        return "a thread raised an exception"
    unexpected = [reason for reason in list_skips(output)
                  if not any(text in reason for text in row.expected_skips)]
    if unexpected:
        return "unexpected NOT RUN: " + "; ".join(unexpected)
    if lacks_summary(row, output):
        return "it exited before its summary"
    return None if has_run_a_test(row, output) else "it ran no test"
