"""RQ: use_rq.py, and `rq worker` takes the jobs that it puts in."""

import os
from datetime import timedelta

from jobs import SERVER, produce, work
from redis import Redis
from rq import Queue, Retry

queue = Queue("mail", connection=Redis.from_url(SERVER))


def add(number, text, delay):
    options = {"retry": Retry(max=3), "result_ttl": 60}
    if os.environ.get("QUEUE_IS_FULL"):
        # RQ compresses the arguments, and finished jobs keep their room.
        options.update(padding=os.urandom(len(text)), result_ttl=2)
    if delay > 0:
        queue.enqueue_in(timedelta(seconds=delay), work, number, text,
                         **options)
    else:
        queue.enqueue(work, number, text, **options)


produce(add)
