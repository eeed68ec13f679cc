"""Celery: use_celery.py produce enqueues tasks, `celery -A use_celery worker`
runs them, and use_celery.py check MISSING verifies their results."""

import sys

import jobs
from celery import Celery, chord, group

PATIENCE_S = 30

# A task whose worker died is another's after the `visibility_timeout`, if it
# is acknowledged late.
app = Celery("use_celery", broker=jobs.SERVER, backend=jobs.SERVER)
app.conf.update(
    task_acks_late=True,
    broker_transport_options={"visibility_timeout": 15},
    broker_connection_retry_on_startup=True)


@app.task
def send(number, text):
    return jobs.work(number, text)


@app.task
def add(a, b):
    return a + b


@app.task
def total(numbers):
    return sum(numbers)


def produce():
    jobs.produce(lambda number, text, delay: send.apply_async(
        (number, text), countdown=delay or None, task_id="job:%d" % number))


def check(missing):
    """Every finished job has a result, except for up to `missing` whose workers
    may have been killed in between."""
    for path in jobs.files("done.*"):
        with open(path) as lines:
            for line in lines:
                number = int(line.split()[0])
                meta = app.backend.get_task_meta("job:%d" % number)
                if (meta["status"], meta["result"]) != ("SUCCESS", number):
                    missing -= 1
    assert missing >= 0, missing
    # Its last step runs when all others have, which a counter says.
    many = chord(group(add.s(i, i) for i in range(100)))(total.s())
    assert many.get(timeout=PATIENCE_S) == sum(2 * i for i in range(100))


if __name__ == "__main__":
    if sys.argv[1] == "produce":
        produce()
    else:
        check(int(sys.argv[2]))
