"""One run of a framework: jobs are enqueued and processed while faults come and
go, and each job's outcome is compared with the framework's guarantees."""

import collections
import glob
import hashlib
import os
import shutil
import signal
import subprocess
import tempfile
import time

from frameworks import environment
from support.nodes.node import BUILD, PATIENCE, die_with_parent

HERE = os.path.dirname(os.path.abspath(__file__))
WORKERS = int(os.environ.get("WORKERS", "2"))
# How many jobs a producer puts in at a time (jobs.js).
PRODUCER_WIDTH = 20
# Longer than any framework takes to see that a worker has died.
SILENCE_S = 2 * PATIENCE
# Long enough to look at one job's result.
CHECK_S = 0.01
# Jobs that are due together are due this long after the first.
RUSH_S = 8


def mixed(count, begin):
    """A line for each job: its number, size, and when it is due, in ms."""
    for number in range(count):
        size, due = 20 + number % 100, 0
        if number % 1000 == 500:
            size = 2 << 20
        elif number % 100 == 50:
            size = 100 << 10
        if number % 10 == 3:
            due = begin + 2 + number % 7
        elif number % 10 == 7:
            due = begin + RUSH_S
        yield "%d %d %d\n" % (number, size, due * 1000)


def at_once(count, due):
    """The same of small jobs that are all due at one moment."""
    for number in range(count):
        yield "%d %d %d\n" % (number, 20 + number % 100, due * 1000)


def digest_of(number, size):
    text = (b"%d," % number * (size // 2 + 1))[:size]
    return hashlib.md5(text).hexdigest()


class Run:
    def __init__(self, test, framework, server, plan):
        self.test = test
        self.framework = framework
        self.server = server
        self.folder = tempfile.mkdtemp(prefix="kvstore-test-")
        test.addCleanup(shutil.rmtree, self.folder, True)
        lines = list(plan)
        self.count = len(lines)
        self.last_due = max(int(line.split()[2]) for line in lines) / 1000
        self.seen = set()  # numbers of the jobs that are done
        self.offsets = {}  # up to where each file of them is read
        self.kills = 0  # of workers
        self.cuts = 0  # of all connections, by faults of the server
        self.complaint = ""  # of the framework's own check
        self.producer = None
        self.workers = [None] * WORKERS
        with open(self.path("jobs"), "w") as jobs:
            jobs.writelines(lines)
        test.addCleanup(self.end)

    def path(self, name):
        return os.path.join(self.folder, name)

    def start(self, command, worker):
        words = {"worker": worker, "workers": WORKERS, "server": self.server,
                 "taken": self.taken()}
        with open(self.path("log"), "a") as log:
            return subprocess.Popen(
                [word % words for word in command], cwd=HERE,
                env=environment(BUILD, self.folder, self.server, worker),
                stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                preexec_fn=die_with_parent, start_new_session=True)

    def start_producer(self) -> None:
        self.producer = self.start(self.framework.produce, "producer")

    def supervise(self):
        """Starts the workers that have ended, as a service manager does."""
        for i, worker in enumerate(self.workers):
            if worker is None or worker.poll() is not None:
                self.workers[i] = self.start(self.framework.work, i)

    @staticmethod
    def kill(process):
        """It, and what it has started."""
        try:
            os.killpg(process.pid, signal.SIGKILL)
        except ProcessLookupError:
            pass
        process.wait()

    def taken(self):
        """How many jobs workers can have had in hand at the faults."""
        return (self.kills + self.cuts * WORKERS) * self.framework.width

    def kill_worker(self, which):
        self.kill(self.workers[which])
        self.kills += 1

    def stop_workers(self):
        """One that does not end is killed, as a service manager does."""
        for worker in self.workers:
            worker.terminate()
        for i, worker in enumerate(self.workers):
            try:
                worker.wait(PATIENCE)
            except subprocess.TimeoutExpired:
                self.kill_worker(i)

    def end(self):
        for process in (self.producer, *self.workers):
            if process is not None:
                self.kill(process)

    def log(self):
        with open(self.path("log"), errors="replace") as log:
            return log.read()[-5000:]

    def lines(self, pattern):
        for path in glob.glob(self.path(pattern)):
            with open(path) as file:
                yield from (line.split() for line in file)

    def done(self):
        return collections.Counter(
            int(line[0]) for line in self.lines("done.*"))

    def progress(self):
        """How many are done, by the lines that have come since."""
        for path in glob.glob(self.path("done.*")):
            with open(path, "rb") as file:
                file.seek(self.offsets.get(path, 0))
                for line in file:
                    if not line.endswith(b"\n"):
                        break
                    self.seen.add(int(line.split()[0]))
                    self.offsets[path] = file.tell()
        return len(self.seen)

    def run(self, disturb=lambda done: None):
        """Returns when all is done, or nothing has been for long; `disturb` is
        called all the while with how many are done."""
        began = time.monotonic()
        last = began + max(0, self.last_due - time.time())
        if self.framework.produce and self.producer is None:
            self.start_producer()
        done = 0
        restarted = began
        while time.monotonic() - last < SILENCE_S + self.framework.lock_s:
            self.supervise()
            restart_s = self.framework.restart_s
            if restart_s and time.monotonic() - max(last, restarted) > \
                    restart_s:
                self.stop_workers()
                restarted = time.monotonic()
            disturb(done)
            time.sleep(0.2)
            now = self.progress()
            if now > done:
                done, last = now, time.monotonic()
            code = self.producer.poll() if self.producer else 0
            if code or code == 0 and now == self.count:
                break
        self.seconds = time.monotonic() - began
        self.test.assertEqual(code, 0, "%d done: %s" % (now, self.log()))
        if self.framework.check:
            check = self.start(self.framework.check, "check")
            if check.wait(SILENCE_S + CHECK_S * self.count) != 0:
                self.complaint = self.log().splitlines()[-1]
        self.end()

    def check_acks(self):
        """No message was delivered after its acknowledgement, or twice as a
        new one. Returns the number of acknowledged messages."""
        acked = {}
        for message, at in sorted(self.lines("acked.*"),
                                  key=lambda line: -int(line[1])):
            acked[message] = int(at)
        delivered = list(self.lines("delivered.*"))
        self.test.assertGreater(len(acked), self.count // 2)
        self.test.assertEqual(
            acked.keys() - {message for message, _ in delivered}, set(),
            "acknowledged without a delivery")
        self.test.assertEqual(
            [message for message, at in delivered
             if int(at) > acked.get(message, int(at))], [],
            "delivered after their acknowledgement")
        counts = collections.Counter(line[0] for line in self.lines("first.*"))
        self.test.assertEqual(
            [message for message, count in counts.items() if count > 1], [],
            "delivered twice as new")
        return len(acked)

    def judge(self, may_lose_all=False):
        """Checks that lost and repeated jobs stay within the guarantees, unless
        all may be lost."""
        test = self.test
        done = self.done()
        with open(self.path("jobs")) as jobs:
            wanted = {int(number): (digest_of(int(number), int(size)),
                                    int(due))
                      for number, size, due in map(str.split, jobs)}
        for number, digest, at in self.lines("done.*"):
            test.assertEqual(digest, wanted[int(number)][0], number)
            if self.framework.produce:
                # Some count in whole seconds.
                test.assertGreater(int(at), wanted[int(number)][1] - 1000)
        lost = sorted(set(wanted) - set(done))
        again = sum(done.values()) - len(done)
        retried = sum(line[0][0] == "?" for line in self.lines("put"))
        said = "%d jobs in %.0f s, %d lost, %d done again, %d put in again" % (
            self.count, self.seconds, len(lost), again, retried)
        if self.complaint:
            said += "; " + self.complaint
        if may_lose_all:
            return said
        test.assertEqual(self.complaint, "", self.log())
        test.assertEqual(list(self.lines("wrong")), [], said)
        if self.framework.notes_acks:
            said += ", %d acknowledgements checked" % self.check_acks()
        taken = self.taken()
        test.assertLessEqual(
            again, taken + self.cuts * PRODUCER_WIDTH + retried, said)
        test.assertLessEqual(
            len(lost), taken if self.framework.may_lose else 0,
            "%s: %s\n%s" % (said, lost[:20], self.log()))
        return said
