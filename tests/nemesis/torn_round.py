#!/usr/bin/python3
"""One round: clients use a cluster while it is torn, and what they saw is
judged.

    torn_round.py [--nodes N] [--seconds S] [--seed N] [--namespaces]
                  [--faults NAME,NAME] [--keep FOLDER]

Everything that is chosen follows from the seed, though not when it meets what.
A round fails if something happened that no order explains, if the judge could
not decide, if too little was done, or if the cluster did not recover. Then the
history and what the nodes said stay in FOLDER.
"""

import argparse
import os
import random
import shutil
import signal
import subprocess
import sys
import time
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from nemesis.faults import faults_of, nothing
from support.nodes.node import BUILD, PATIENCE
from nemesis.torn_cluster import TornCluster
from nemesis.workload import Workload

JUDGE = os.path.join(BUILD, "tests", "linear", "check_history")
CLIENTS = 14
DONE_PER_SECOND_MIN = 20
QUIET_S = (0.3, 1.5)  # before a fault
FAULT_S = (0.5, 3)
# How far the end of a time to live may be from where clients expect it: a
# clock that is believed may jump by 1 s, and run an eighth too fast or slow
# (common/engine/command/stamp.h); time goes on in steps of 0.5 s when nobody
# writes.
EARLY_MS, LATE_MS = 1500, 2500
RECOVERY_S = 180  # for starting, recovering and judging, on a busy machine


class Round:
    extra_skew_ms = 0  # between the clocks of different shards

    def __init__(self, test, seed, nodes, seconds, has_namespaces=False,
                 faults=None):
        self.random = random.Random(seed)
        self.seconds = seconds
        self.cluster = TornCluster(test, nodes, has_namespaces)
        self.workload = Workload(self.cluster, CLIENTS, seed)
        possible = faults_of(self.cluster)
        self.faults = [possible[name] for name in faults or sorted(possible)]
        self.begin = time.monotonic()
        self.happened = []

    def say(self, text):
        self.happened.append("%6.2f %s" % (time.monotonic() - self.begin,
                                           text))

    def tear(self):
        """One fault, from its beginning to its end."""
        time.sleep(self.random.uniform(*QUIET_S))
        fault = self.random.choice(self.faults)
        self.say(fault.__name__)
        end = fault(self.cluster, self.random)
        if end is not nothing:
            time.sleep(self.random.uniform(*FAULT_S))
            end()
            self.say("is over")

    def play(self):
        self.cluster.start()
        self.workload.start()
        self.begin = time.monotonic()
        while time.monotonic() < self.begin + self.seconds:
            self.tear()
        self.say("all is well again")
        self.workload.stop()
        self.workload.audit(PATIENCE)
        self.say("every key was read through every node")

    def judge(self, history):
        """What is wrong with the history; None if nothing is."""
        self.workload.save(history)
        done = self.workload.count()["done"]
        if done < DONE_PER_SECOND_MIN * self.seconds:
            return "only %d operations were done" % done
        verdict = subprocess.run(
            [JUDGE, "-early", str(EARLY_MS + self.extra_skew_ms),
             "-late", str(LATE_MS + self.extra_skew_ms), history],
            capture_output=True, text=True)
        return verdict.stdout + verdict.stderr if verdict.returncode else None

    def keep(self, folder):
        """Writes down what there is to find out more."""
        os.makedirs(folder, exist_ok=True)
        self.workload.save(os.path.join(folder, "history"))
        with open(os.path.join(folder, "faults"), "w") as file:
            file.writelines(line + "\n" for line in self.happened)
        for name, text in self.cluster.logs().items():
            with open(os.path.join(folder, name + ".log"), "w") as file:
                file.write(text)

    def run(self, folder):
        """Plays and judges; AssertionError if anything is wrong."""
        shutil.rmtree(folder, ignore_errors=True)
        os.makedirs(folder)
        try:
            self.play()
            trouble = self.judge(os.path.join(folder, "history"))
            assert trouble is None, trouble
            self.cluster.end_clean()
        except BaseException:
            self.workload.is_over = True
            self.keep(folder)
            print("see %s" % folder, flush=True)
            raise
        shutil.rmtree(folder)


def stop_hanging(*_):
    raise AssertionError("the round hangs")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=60)
    parser.add_argument("--seed", type=int, default=random.getrandbits(32))
    parser.add_argument("--namespaces", action="store_true")
    parser.add_argument("--faults")
    parser.add_argument("--keep", default=os.path.join(BUILD, "torn"))
    options = parser.parse_args()
    print("seed %d" % options.seed, flush=True)
    signal.signal(signal.SIGALRM, stop_hanging)
    signal.alarm(options.seconds + RECOVERY_S)

    class Torn(unittest.TestCase):
        def test_round(self):
            torn = Round(self, options.seed, options.nodes, options.seconds,
                         options.namespaces,
                         options.faults and options.faults.split(","))
            try:
                torn.run(os.path.join(options.keep, str(options.seed)))
            finally:
                print("count: %s" % " ".join(
                    "%s=%d" % pair for pair in
                    sorted(torn.workload.count().items())), flush=True)

    result = unittest.TextTestRunner(warnings="ignore").run(Torn("test_round"))
    sys.exit(0 if result.wasSuccessful() else 1)


if __name__ == "__main__":
    main()
