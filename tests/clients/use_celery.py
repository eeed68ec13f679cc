"""Celery's results: use_celery.py PORT

A worker thread takes the tasks from this program's memory. The results go
through the server: a client that waits for one subscribes to its key.
"""

import sys
import time

import redis
from celery import Celery, chain, group
from celery.contrib.testing.worker import start_worker
from celery.result import AsyncResult

PATIENCE_S = 20
URL = "redis://localhost:%s/1" % sys.argv[1]

app = Celery("shop", broker="memory://", backend=URL)
app.conf.update(result_expires=600,
                broker_transport_options={"polling_interval": 0.001})


@app.task
def add(a, b):
    return a + b


@app.task
def divide(a, b):
    return a / b


@app.task(bind=True)
def count(self, last):
    """Reports its progress, and waits until that has been seen."""
    self.update_state(state="PROGRESS", meta={"done": 1, "of": last})
    wait_for(lambda: store.exists("seen"))
    return last


def wait_for(condition):
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


def use_results():
    result = add.delay(2, 3)
    assert result.get(timeout=PATIENCE_S) == 5
    key = "celery-task-meta-" + result.id
    assert 0 < store.ttl(key) <= 600
    again = AsyncResult(result.id, app=app)
    assert again.successful() and again.result == 5
    result.forget()
    assert not store.exists(key) and again.backend.get(key) is None

    failed = divide.delay(1, 0)
    try:
        failed.get(timeout=PATIENCE_S)
        raise AssertionError("it has failed")
    except ZeroDivisionError:
        assert failed.failed() and "in divide" in failed.traceback


def watch_progress():
    result = count.delay(10)
    wait_for(lambda: result.state == "PROGRESS")
    assert result.info == {"done": 1, "of": 10}
    heard = []
    store.set("seen", 1)
    assert result.get(timeout=PATIENCE_S, on_message=heard.append) == 10
    assert heard[-1]["status"] == "SUCCESS", heard


def use_workflows():
    assert chain(add.s(1, 2), add.s(3))().get(timeout=PATIENCE_S) == 6
    many = group(add.s(i, i) for i in range(100))()
    assert many.get(timeout=PATIENCE_S) == [2 * i for i in range(100)]
    many.save()
    assert app.GroupResult.restore(many.id).completed_count() == 100
    # One after the other, so that each is waited for when it comes.
    for i in range(100):
        assert add.delay(i, 1).get(timeout=PATIENCE_S) == i + 1


store = redis.Redis.from_url(URL)
store.flushdb()
with start_worker(app, perform_ping_check=False,
                  shutdown_timeout=PATIENCE_S):
    use_results()
    watch_progress()
    use_workflows()
