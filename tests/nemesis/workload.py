"""Clients that get in each other's way on few keys, and write down what they
saw: a history for tests/linear/check_history."""

import collections
import random
import threading
import time

from nemesis.doors import (DOORS, Refused, RespDoor, ScriptDoor, Unanswered,
                           Write, keys_of)

# What keys hold: texts, each written once, or numbers that grow. Those whose
# letter is doubled are pairs, and f, c, s and z stand for elements (doors.py).
KINDS = ("t",) * 5 + ("n",) * 2 + ("tt",) * 2 + ("nn",) + \
    ("f",) * 3 + ("c",) * 2 + ("s", "z")
GENERATION_S = 4  # then come new keys, so that histories stay short
PATIENCE_S = 2  # then a client gives up, and does not know
STAY = 100  # operations that a client does through one door
TTL_MS = (300, 2500)

# Of a hundred operations on a text.
CHOICES = (["get"] * 45 + ["put"] * 18 + ["put with ttl"] * 8 +
           ["put if same"] * 15 + ["put if absent"] * 4 +
           ["put if present"] * 4 + ["delete"] * 6)


def now_us():
    return time.monotonic_ns() // 1000


class Client:
    """One at a time, through a door that it changes now and then."""

    doors = DOORS
    kinds = KINDS

    def __init__(self, workload, number, seed):
        self.workload = workload
        self.number = number
        self.random = random.Random(seed)
        self.lines = []
        self.done = collections.Counter()
        self.door = None
        self.stay = 0
        self.is_done = False
        self.last = {}  # by key: (sequence, value) that was there
        self.values = 0
        self.refusals = collections.Counter()

    def leave(self):
        if self.door is not None:
            self.door.close()
            self.door = None

    def enter(self, place=None):
        """Through a door of a node; OSError if it is closed."""
        self.leave()
        make, role = self.doors[self.number % len(self.doors)]
        if place is None:
            place = self.random.randrange(self.workload.places)
        with self.workload.cluster.network.inside(place):
            self.door = make(self.workload.cluster.door(place, role),
                             PATIENCE_S,
                             self.random.choice(("quorum", "lease")))
        self.stay = STAY

    def record(self, key, begin, outcome, text):
        self.done[outcome] += 1
        self.lines.append("%s %d %d %d %s %s" % (
            key.decode(), self.number, begin, now_us() + 1, outcome, text))

    def perform(self, key, text, call, *arguments):
        """Does it and writes it down; what was said, if anything."""
        begin = now_us()
        try:
            answer = call(key, *arguments)
        except Refused as refusal:
            self.record(key, begin, "failed", text)
            self.refusals[str(refusal)[:100]] += 1
            return None
        except Unanswered:
            self.record(key, begin, "unknown", text)
            self.leave()
            return None
        if answer.seen is not None:
            text += " seen=" + answer.seen
        self.record(key, begin, "done" if answer.is_met else "unmet", text)
        return answer

    def get(self, key):
        parts = keys_of(key)
        if len(parts) > 1 and self.random.random() < 0.3:
            part = self.random.choice(parts)
            return self.perform(key, "get", lambda _: self.door.get(part))
        answer = self.perform(key, "get", self.door.get)
        if answer is not None and answer.seen != "-" and \
                answer.sequence is not None:
            self.last[key] = answer.sequence, answer.seen
        return answer

    def write(self, key, action, condition=None, ttl=0):
        """`condition`: None, "absent", "present" or (sequence, value)."""
        self.values += 1
        value = "v%d.%d" % (self.number, self.values)
        text = {"put": "put " + value, "delete": "delete",
                "increment": "increment 1"}[action]
        if condition is not None:
            said = {"absent": "-", "present": "+"}.get(condition)
            text += " if=" + (said or condition[1])
            condition = condition if said else condition[0]
        if ttl:
            text += " ttl=%d" % (1000 * ttl)
        write = Write(action, value.encode(), condition, ttl,
                      condition is None and self.random.random() < 0.3)
        if not self.door.can(key, write):
            self.get(key)
            return
        answer = self.perform(key, text, self.door.write, write)
        if action == "put" and answer is not None and answer.is_met and \
                answer.sequence is not None:
            self.last[key] = answer.sequence, value

    def use_text(self, key):
        choice = self.random.choice(CHOICES)
        if choice == "put if same" and key not in self.last:
            choice = "get"
        if choice == "get":
            self.get(key)
        elif choice == "put if same":
            self.write(key, "put", self.last[key])
        elif choice == "put with ttl":
            self.write(key, "put", ttl=self.random.randint(*TTL_MS))
        elif choice == "delete":
            self.write(key, "delete")
        else:
            self.write(key, "put", {"put": None, "put if absent": "absent",
                                    "put if present": "present"}[choice])

    def step(self):
        if self.door is None or self.stay == 0:
            try:
                self.enter()
            except OSError:
                time.sleep(0.05)
                return
        self.stay -= 1
        number = self.random.randrange(len(self.kinds))
        key = b"%s%d.%d" % (self.kinds[number].encode(),
                            self.workload.generation(), number)
        if self.kinds[number][0] in "tf":
            self.use_text(key)
        elif self.random.random() < 0.4:
            self.get(key)
        else:
            self.write(key, "increment")

    def run(self):
        while not self.workload.is_over:
            self.step()
        self.leave()
        self.is_done = True


class Workload:
    """Clients of a cluster (torn_cluster.py), as many as are asked for."""

    client_class = Client

    def __init__(self, cluster, clients, seed):
        self.cluster = cluster
        self.places = len(cluster.nodes)
        self.is_over = False
        self.begin = time.monotonic()
        self.clients = [self.client_class(self, i, "%s/%d" % (seed, i))
                        for i in range(clients)]
        self.threads = [threading.Thread(target=client.run, daemon=True)
                        for client in self.clients]

    def generation(self):
        return int((time.monotonic() - self.begin) / GENERATION_S)

    def start(self):
        for thread in self.threads:
            thread.start()

    def stop(self):
        self.is_over = True
        for thread in self.threads:
            thread.join(4 * PATIENCE_S)
            assert not thread.is_alive(), "a client hangs"
        assert all(client.is_done for client in self.clients), "one has failed"

    def audit(self, patience):
        """Reads every key through every node, once all is well again."""
        keys = sorted({line.split(" ", 1)[0].encode()
                       for client in self.clients for line in client.lines})
        deadline = time.monotonic() + patience
        for place in range(self.places):
            client = self.clients[place]
            for key in keys:
                while not self.can_read(client, place, key):
                    assert time.monotonic() < deadline, \
                        "node %d does not answer: %s" % (
                            place + 1, dict(client.refusals))
                    time.sleep(0.05)
            client.leave()

    @staticmethod
    def can_read(client, place, key):
        try:
            if client.door is None:
                client.enter(place)
            return client.get(key) is not None
        except OSError:
            return False

    def save(self, path):
        with open(path, "w") as file:
            for client in self.clients:
                file.writelines(line + "\n" for line in client.lines)

    def count(self):
        """How many operations there were, by their outcome."""
        return sum((client.done for client in self.clients),
                   collections.Counter())


class ScriptClient(Client):
    """Mostly scripts on few keys, so that they reach the sequencer."""

    doors = ((ScriptDoor, "tcp"),) * 6 + ((RespDoor, "tcp"),)
    kinds = ("t", "n", "nn", "c")


class ScriptWorkload(Workload):
    client_class = ScriptClient
