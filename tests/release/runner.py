"""Makes what rows need, runs them in order, and records their results."""

import dataclasses
import os
import re
import shutil
import time

from release.checkout import require_unchanged
from release.job import LOGS, Job
from release.records import Records, State
from release.table import SECONDS_MAX, Row
from release.verdict import find_failure, list_skips
from schedule import CPUS, run_jobs

# These limits only end what hangs.
ROW_LIMIT_S = 2 * SECONDS_MAX
TORTURE_LIMIT_S = 4 * 3600
MAKE_LIMIT_S = 2 * 3600
TAIL_LINES = 30

Target = tuple[str, str]  # a build mode, and a target of make


def build_mode(row: Row) -> str:
    return "release" if row.mode == "-" else row.mode


def list_targets(row: Row) -> list[Target]:
    mode = build_mode(row)
    implied = [] if row.mode == "-" else ["deps-test", "check-programs"]
    programs = ["build/" + mode + path for path in
                re.findall(r"\$BUILD(/tests/\S+)", row.command)]
    return [(mode, name) for name in implied + row.needs + programs]


def runs_unittest(row: Row) -> bool:
    """A C test has no file of its program's name in the source tree."""
    return "run.sh" not in row.command and any(
        map(os.path.exists, row.named_tests()))


def print_failure(name: str, reason: str, job: Job) -> None:
    """Keeps a copy of the log, since the next attempt overwrites it."""
    log = shutil.copy(job.log, job.log.with_suffix(".failed.log"))
    print("FAIL %s (%.0f s): %s" % (name, job.seconds, reason))
    print("    command: %s\n    log: %s" % (job.command, log))
    for line in job.output().splitlines()[-TAIL_LINES:]:
        print("    | " + line[:300])


@dataclasses.dataclass
class Runner:
    records: Records
    environment: dict[str, str]
    commit: str | None  # None for make torture, which tests the working tree
    deadline: float
    lock: int
    made: dict[Target, bool] = dataclasses.field(default_factory=dict)
    make_seconds: float = 0

    def remaining_s(self) -> float:
        return self.deadline - time.monotonic()

    def has_time_for(self, row: Row) -> bool:
        return row.seconds < self.remaining_s()

    def was_cut_short(self, job: Job) -> bool:
        return job.has_timed_out() and self.remaining_s() <= 0

    def check_sources(self) -> None:
        if self.commit:
            require_unchanged(self.commit)

    def make_once(self, target: Target) -> None:
        """Leaves the target out of `made` if the run's time ends first."""
        def finish(job: Job) -> None:
            self.check_sources()
            self.make_seconds += job.seconds
            if self.was_cut_short(job):
                return
            self.made[target] = job.code == 0
            if job.code != 0:
                print_failure("make " + name, "exit code %d" % job.code, job)

        mode, name = target
        limit_s = min(MAKE_LIMIT_S, self.remaining_s())
        if target in self.made or limit_s <= 0:
            return
        command = "make -j%d MODE=%s %s" % (len(CPUS), mode, name)
        print(command)
        Job("make/%s-%s" % (mode, os.path.basename(name)), command,
            environment=self.environment, is_online=True, limit_s=limit_s,
            lock=self.lock, on_exit=finish).wait()

    def prepare_row(self, row: Row) -> bool:
        for target in list_targets(row):
            self.make_once(target)
            if self.made.get(target) is False:
                self.records.add(row, False, 0)
                print("FAIL %s: make %s failed" % (row.name, target[1]))
                return False
        return True

    def start_row(self, row: Row) -> Job | None:
        limit_s = min(ROW_LIMIT_S if self.commit else TORTURE_LIMIT_S,
                      self.remaining_s())
        if not self.has_time_for(row):
            return None
        command = (row.release_command() if self.commit
                   else row.torture_command(self.environment))
        if runs_unittest(row):
            command += " -v"  # prints the reason for each skip
        build = "build/" + build_mode(row)
        environment = dict(
            self.environment, KVSTORE_BUILD=build,
            TEST_NODE_LOGS=str((LOGS / (row.name + ".nodes")).absolute()))
        return Job(row.name, command.replace("$BUILD", build),
                   environment=environment, is_online=row.runs == "online",
                   limit_s=limit_s, lock=self.lock,
                   on_exit=lambda job: self.finish_row(row, job))

    def finish_row(self, row: Row, job: Job) -> None:
        self.check_sources()
        if self.was_cut_short(job):
            print("STOPPED %s: the run's time is over" % row.name)
            return
        output = job.output()
        failure = ("it timed out" if job.has_timed_out()
                   else find_failure(row, job.code, output))
        self.records.add(row, failure is None, job.seconds)
        if failure:
            print_failure(row.name, failure, job)
            return
        shutil.rmtree(LOGS / (row.name + ".nodes"), ignore_errors=True)
        print("PASS %s (%.0f s)" % (row.name, job.seconds))
        for reason in list_skips(output):
            print("    NOT RUN, as expected: " + reason[:200])

    def run_together(self, rows: list[Row]) -> None:
        """Builds first, so that no program changes while a row uses it."""
        ready = [row for row in rows
                 if self.has_time_for(row) and self.prepare_row(row)]
        run_jobs(self.start_row, sorted(ready, key=lambda row: -row.seconds))

    def run_rows(self, rows: list[Row]) -> None:
        phases = [[row for row in rows if self.has_time_for(row) and
                   self.records.state(row) is state]
                  for state in State if state is not State.PASSED]
        if any(phases):
            self.records.require_writable()
        for row in sum(phases, []):
            for mode, name in list_targets(row):
                if name.startswith("deps-"):
                    self.make_once((mode, name))
        for phase in phases:
            self.run_together([row for row in phase if row.runs == "shared"])
            for row in phase:
                if row.runs != "shared":
                    self.run_together([row])
