#!/usr/bin/python3
"""Prints the lines of C files that bypass a shared mechanism, or that include a
header of another worker. Run by tests/tidy/tidy.sh:

    second_ways.py FILE...
"""

import re
import sys
from collections.abc import Iterator

# These predate common/os/sleep.h, and keep their own calls.
OLDER_FILES = """
    common/log/log.c replicator/log/log_disk.c replicator/snapshots/sender.c
    supervisor/output/log_relay.c supervisor/resources/runtime_directory.c
    tests/component/test_cluster_reads.c tests/model/test_full_log.c
    tests/support/ipc/ipc_peer.c tests/torture/ext4_cuts.c
    tests/unit/common/executor/test_executor.c tests/unit/common/ipc/test_ipc.c
    tests/unit/common/ipc/test_ipc_close.c
    tests/unit/kvctl/test_kvctl.c
    tests/unit/replicator/transport/test_tcp_transport.c""".split()
USLEEP = re.compile(r"\busleep\(")
# A test's preloaded library may need these calls themselves.
OTHER_SLEEP = re.compile(
    r"(?<![\w.>])((clock_)?nanosleep|(thrd_|nng_m)?sleep)\((?!\))"
    r"|\bpoll\(\s*NULL|\bselect\(\s*0,")
WORKER_HEADER = re.compile(r'^#include "(workers/\w+/)', re.M)
KVCTL_LABEL = re.compile(
    r'("|\\n)(kvctl: |%s: )?(warning|note|incomplete): ', re.I)
# The three functions themselves, and their comments.
KVCTL_OWN_LABEL = re.compile(r'(\tsay\(|Writes )$')


def findings(path: str, text: str) -> Iterator[tuple[int, str]]:
    """Yields an offset in the text, and what is wrong there."""
    is_test = path.startswith("tests/")
    is_kvctl = path.startswith("kvctl/")
    if path not in OLDER_FILES and path != "common/os/sleep.h":
        for pattern in [USLEEP] if is_test else [USLEEP, OTHER_SLEEP]:
            for match in pattern.finditer(text):
                yield match.start(), "use common/os/sleep.h"
    for match in KVCTL_LABEL.finditer(text) if is_kvctl else ():
        if not (path.startswith("kvctl/cli/kvctl.") and
                KVCTL_OWN_LABEL.search(text[:match.start()])):
            yield match.start(), \
                "use kvctl_note(), kvctl_warn() or kvctl_shortfall()"
    for match in () if is_test else WORKER_HEADER.finditer(text):
        if not path.startswith(match[1]):
            yield match.start(), "move the shared code out of " + match[1]


def main() -> None:
    for path in sys.argv[1:]:
        with open(path, errors="replace") as file:
            text = file.read()
        for offset, message in sorted(findings(path, text)):
            print(f"{path}:{len(text[:offset + 1].splitlines())}: {message}")


if __name__ == "__main__":
    main()
