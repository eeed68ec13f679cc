"""What a node says about its backup targets, in each place that says it."""

import json
import os
import re
import subprocess
import tempfile
import time
import urllib.request

from support.nodes.kvctl import kvctl
from support.nodes.metrics import metric, scrape
from support.nodes.node import PATIENCE, Node

RULES = "workers/exporter/alerts.yaml"


def target_time(node: Node, kind: str, target: str) -> float | None:
    """`kind` is last, restorable, overdue, checked or files_checked."""
    return metric(node, 'kvstore_backup_target_%s_timestamp_seconds'
                  '{target="%s"}' % (kind, target))


def is_failing(node: Node, step: str, target: str) -> bool:
    return metric(node, 'kvstore_backup_target_failing{target="%s",step="%s"}'
                  % (target, step)) == 1


def status_page(node: Node) -> dict:
    url = "http://%s:%d/status.json" % node.address("exporter")
    with urllib.request.urlopen(url, timeout=PATIENCE) as page:
        return json.load(page)


def problems(node: Node) -> dict[str, str]:
    """Returns the problem of each target that has one, and asserts that
    doctor, kvctl status and the status page agree on them."""
    def by_target(targets: list[dict]) -> dict[str, str]:
        return {each["target"]: each["problem"]
                for each in targets if each["problem"]}

    doctor = kvctl(node, "doctor", "-o", "json")
    faults, notes = (dict(line.removeprefix("backups in ").split(": ", 1)
                          for line in json.loads(doctor.stdout)[kind]
                          if line.startswith("backups in "))
                     for kind in ("faults", "notes"))
    found = faults | notes
    assert not faults or doctor.returncode == 2, doctor
    status = json.loads(kvctl(node, "status", "-o", "json").stdout)
    assert faults == by_target([each for each in status["backup_targets"]
                                if each["scheduled"]]), (status, faults)
    assert by_target(status["backup_targets"]) == found, (status, found)
    page = status_page(node)
    assert by_target(page["backup"]["targets"]) == found, (page, found)
    advice = {each["about"]: each["text"] for each in page["advice"]}
    assert found.items() <= advice.items(), (advice, found)
    return found


def firing_alerts(node: Node, after_s: int = 660) -> set[str]:
    """Returns the shipped alerts on backup targets that fire if the node's
    metrics stay as they are for that long."""
    # The clock of promtool starts at 0, and a time of 0 means "never".
    start_s = 3600
    series = []
    for line in scrape(node):
        name, _, text = line.rpartition(" ")
        if name.startswith("kvstore_backup_"):
            value = int(text)
            if "_timestamp_" in name and value > 0:
                value += start_s - int(time.time())
            series.append({"series": name, "values": "_x%d %dx%d" % (
                start_s // 60, value, after_s // 60 + 1)})
    with tempfile.NamedTemporaryFile("w", dir=node.folder) as file:
        json.dump({
            "rule_files": [os.path.abspath(RULES)],
            "tests": [{"interval": "1m", "input_series": series,
                       "promql_expr_test": [{
                           "expr": 'ALERTS{alertstate="firing"} or vector(0)',
                           "eval_time": "%ds" % (start_s + after_s)}]}],
        }, file)
        file.flush()
        done = subprocess.run(["promtool", "test", "rules", file.name],
                              capture_output=True, text=True)
    # promtool prints the samples because they differ from the expected none.
    output = done.stdout + done.stderr
    assert "got:" in output, done
    return set(re.findall(r'alertname="(KvstoreBackup\w+)"', output))
