"""Shared by the Python programs: the jobs to enqueue, and the files that record
their outcomes (README.md)."""

import glob
import hashlib
import os
import time

FOLDER = os.environ["QUEUE_FOLDER"]
SERVER = "redis://%s/0" % os.environ["QUEUE_SERVER"]


def say(name, line):
    """Appends it to a file at once, as a process that may be killed."""
    file = os.open(os.path.join(FOLDER, name),
                   os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
    os.write(file, line.encode() + b"\n")
    os.close(file)


def files(pattern):
    return glob.glob(os.path.join(FOLDER, pattern))


def all_jobs():
    """Each job's number, its text and when it is due, in ms."""
    with open(os.path.join(FOLDER, "jobs")) as jobs:
        for line in jobs:
            number, size, due = map(int, line.split())
            yield number, ("%d," % number * (size // 2 + 1))[:size], due


def insist(number, do):
    """Calls it until it raises nothing."""
    while True:
        try:
            return do()
        except Exception as error:
            say("put", "?%d %.200s" % (number, repr(error)))
            time.sleep(0.1)


def produce(add):
    """Enqueues each job with add(number, text, delay in seconds). A failed call
    is retried, as an application would do."""
    for number, text, due in all_jobs():
        insist(number, lambda: add(number, text,
                                   max(0, due / 1000 - time.time())))
        say("put", str(number))


def share(worker, workers, do):
    """Does the share of this worker by do(number, text), from where it stopped
    if it was killed."""
    last = -1
    done = os.path.join(FOLDER, "done." + os.environ["QUEUE_WORKER"])
    if os.path.exists(done):
        with open(done) as lines:
            last = max((int(line.split()[0]) for line in lines), default=-1)
    for number, text, _ in all_jobs():
        if number > last and number % workers == worker:
            insist(number, lambda: do(number, text))


def work(number, text, padding=b""):
    """Processes a job in a worker."""
    digest = hashlib.md5(text.encode()).hexdigest()
    say("done." + os.environ["QUEUE_WORKER"],
        "%d %s %d" % (number, digest, time.time() * 1000))
    return number
