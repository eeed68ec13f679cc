"""The frameworks: how their programs are started, and what they promise."""

import os
import sys
from dataclasses import dataclass

PHP = ("php", "-d", "memory_limit=512M")


@dataclass
class Framework:
    # What puts in the jobs; None if the workers share them out themselves.
    produce: tuple
    # %(worker)d is which of the %(workers)d it is.
    work: tuple
    # How many jobs a worker may have at a time.
    width: int
    # How many times slower it is than the others: it gets fewer jobs.
    slowness: int = 1
    # Long enough to put in a job.
    put_ms: float = 1
    # Run at the end; %(taken)d is how many jobs were in hand at faults.
    check: tuple = None
    # Whether a job that a worker has taken is lost with the worker, or with
    # the answer that brings it.
    may_lose: bool = False
    # The workers look for the jobs of dead workers at startup, and rarely
    # later. They are restarted after this long without progress.
    restart_s: int = None
    # A killed worker's lock may keep the others from its duties for this long.
    lock_s: int = 0
    # Its workers note each delivery and acknowledgement of a consumer group.
    notes_acks: bool = False


FRAMEWORKS = {
    "Bull": Framework(("node", "bull.js", "produce"),
                      ("node", "bull.js", "work"), 10),
    "BullMQ": Framework(("node", "bullmq.js", "produce"),
                        ("node", "bullmq.js", "work"), 10),
    "Bee-Queue": Framework(("node", "bee_queue.js", "produce"),
                           ("node", "bee_queue.js", "work"), 10),
    "Sidekiq": Framework(
        ("ruby", "use_sidekiq.rb"),
        ("sidekiq", "-r", "./use_sidekiq.rb", "-c", "10"), 10, put_ms=2,
        may_lose=True),
    "RQ": Framework(
        (sys.executable, "use_rq.py"),
        ("rq", "worker", "--url", "redis://%(server)s/0", "--with-scheduler",
         # Else the process that it forks for each job imports that module.
         "--config", "jobs", "--quiet", "mail"),
        1, slowness=10, put_ms=8, may_lose=True,
        # Only the holder of a lock enqueues the delayed jobs.
        restart_s=20, lock_s=61),
    "Celery": Framework(
        (sys.executable, "use_celery.py", "produce"),
        (sys.executable, "-W", "ignore", "-m", "celery", "--quiet", "--app",
         "use_celery", "worker",
         "--concurrency", "4", "--loglevel", "WARNING", "--hostname",
         "worker%(worker)d@localhost"), 16,
        check=(sys.executable, "use_celery.py", "check", "%(taken)d"),
        slowness=5, may_lose=True, restart_s=20),
    "Laravel": Framework((*PHP, "laravel.php", "produce"),
                         (*PHP, "laravel.php", "work"), 1, put_ms=3),
    "Symfony Messenger": Framework(
        (*PHP, "symfony_messenger.php", "produce"),
        (*PHP, "symfony_messenger.php", "work"), 1, put_ms=3, notes_acks=True),
    "Moleculer": Framework(("node", "moleculer.js", "produce"),
                           ("node", "moleculer.js", "work"), 10,
                           notes_acks=True),
    "Symfony's lock": Framework(
        None, (*PHP, "symfony_lock.php", "work", "%(worker)d", "%(workers)d"),
        1),
    "leaderboard": Framework(
        None, (sys.executable, "leaderboard.py", "work", "%(worker)d",
               "%(workers)d"), 1,
        check=(sys.executable, "leaderboard.py", "check")),
}


CHECKED = (*PHP, "-d", "zend.assertions=1")
# What each does beside that.
MANAGERS = {
    "Bull": ("node", "manage_bull.js"),
    "BullMQ": ("node", "manage_bullmq.js"),
    "Bee-Queue": ("node", "manage_bee_queue.js"),
    "Sidekiq": ("ruby", "manage_sidekiq.rb"),
    "RQ": (sys.executable, "manage_rq.py"),
    "Celery": (sys.executable, "manage_celery.py"),
    "Laravel with phpredis": (*CHECKED, "manage_laravel.php", "phpredis"),
    "Laravel with Predis": (*CHECKED, "manage_laravel.php", "predis"),
    "Symfony's lock": (*CHECKED, "manage_symfony_lock.php"),
    "leaderboard": (sys.executable, "manage_leaderboard.py"),
}


def environment(build, folder, server, worker):
    return dict(
        os.environ, NODE_PATH=os.path.join(build, "queues", "node_modules"),
        PYTHONDONTWRITEBYTECODE="1", PYTHONPATH=os.getcwd(),
        QUEUE_FOLDER=folder, QUEUE_SERVER=server, QUEUE_WORKER=str(worker))
