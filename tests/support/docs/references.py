#!/usr/bin/python3
"""Generates the references of settings, kvctl and metrics, and kvstore.yaml.

The text comes from the programs in $KVSTORE_BUILD. `make docs` builds them and
runs this file. tests/component/test_references fails if a file is stale.
"""

import itertools
import json
import os
import re
import subprocess
import sys
import textwrap
from collections.abc import Iterable
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", ".."))
from support.docs.manual import GENERATED_MARK, ROOT
from support.docs.verbs import list_verbs

Row = dict[str, Any]

BUILD = os.environ.get("KVSTORE_BUILD", "build/release")
LABEL_VALUES_MAX = 10

# Such as auth.user, delete_range or HOST[:HTTP_PORT].
NAME = re.compile(r"([\w.:\[]*(?:\w_\w|[a-z]\.[a-z])(?:[\w.:\[\]]*[\w\]])?)")

SETTINGS_INTRODUCTION = """\
[Configuration](../operate/configuration.md) explains how to set, check and
reload these settings, and how to write sizes, durations and addresses. In a
file, `http.addr` is the key `addr` in the section `http`. The first column also
has each setting's environment variable, and its flag if it has one."""

# The pages that explain how to use the settings of a section.
SECTION_GUIDES = {
    "memory": "[Memory](../operate/memory.md)",
    "storage": "[Disk space](../operate/disk.md)",
    "watch": "[Watching changes](../use/watching.md)",
    "backup": "[Backups](../backups/setup.md)",
    "http": "[HTTP](../use/http.md)",
    "tcp": "[Redis clients](../use/redis-clients.md) and "
           "[Failover](../use/failover.md)",
    "search": "[Search](../use/search.md)",
    "metrics": "[Monitoring](../operate/monitoring.md) and "
               "[Security](../operate/security.md)",
    "auth": "[Security](../operate/security.md)",
    "tls": "[Security](../operate/security.md)",
    "limits": "[Limits](limits.md) and [Caches](../use/caches.md)",
    "cluster": "[Cluster](../operate/cluster.md)",
    "shards": "[Shards](../shards/shards.md)",
}

# `make install` edits the lines with "`server -config FILE".
YAML_INTRODUCTION = """\
# make docs generates this file from common/worker/schema.def in the source.
#
# kvstore's configuration: every setting with its default. Remove or comment
# out the settings that you do not change, so that releases that lack them can
# also read the file. A setting needs its section line, such as "memory:".
# Precedence, highest first: flag, environment variable, this file, default.
# `man kvstore.yaml` has the range and the environment variable of each setting.
# `server -config FILE -print-config` shows each effective value and its source;
# `server -config FILE -check-config` checks whether a file is valid.
# After kvstore/kvstore.yaml, conf.d/*.yaml next to it is read, in name order.
#
# Sizes: 512KiB, 10MB, 1.5GiB. Durations: 500ms, 1.5s, 2m, 1h30m, 7d.
# Addresses: ":8080" is port 8080 on every interface, "127.0.0.1:0" any free
# port on this host only, "[::1]:8080" IPv6, off: disabled.
# Lists: "a, b", or a YAML list."""

KVCTL_INTRODUCTION = """\
This page has the text of `kvctl help VERB` for every verb.
[Using kvctl](../use/kvctl.md) shows the common tasks."""

METRICS_INTRODUCTION = """\
These are all metrics that a node can export at `/metrics`.
[Monitoring](../operate/monitoring.md) explains how to scrape them, and which to
watch first. The metrics of clusters, shards and backup targets appear only on
nodes that use those features. The label `shard` is always 0; a deployment's
shard is `shard_number` in `kvstore_shard_info`."""

# A metric is in the first section whose pattern matches "SOURCE NAME".
METRIC_SECTIONS = {
    "Processes": r" kvstore_(worker|process)_",
    "Databases": r" kvstore_database_",
    "Backups": r" kvstore_(backup|archive)_",
    "Consumer groups": r" kvstore_stream_",
    "Indexes": r" kvstore_index",
    "Shards": r" kvstore_(shard|move)_",
    "Cluster": r"^replicator ",
    "Clients": r"^frontend ",
    "Store": r"^storaged | kvstore_keys$",
    "Node": r"^exporter ",
}


def run(program: str, *arguments: str) -> str:
    return subprocess.check_output(
        [os.path.join(BUILD, program), *arguments], text=True)


def read_table(name: str) -> list[Row]:
    rows = map(json.loads, run("tests/support/docs/print_tables").splitlines())
    return [row for row in rows if row["table"] == name]


def escape(text: str) -> str:
    """Returns Markdown for a table's cell. Names become code, so that a search
    of the page's source finds them with their underscores."""
    parts = NAME.split(text)
    parts[::2] = [re.sub(r"[\\`*_|<>\[\]&~$]", r"\\\g<0>", part)
                  for part in parts[::2]]
    parts[1::2] = map(code, parts[1::2])
    return "".join(parts)


def code(text: str) -> str:
    return "`%s`" % text.replace("|", r"\|")


def format_table(heads: list[str], rows: Iterable[list[str]]) -> str:
    return "\n".join("| %s |" % " | ".join(cells)
                     for cells in [heads, ["---"] * len(heads), *rows])


def format_page(source: str, title: str, blocks: list[str]) -> str:
    head = "%s%s. -->\n# %s" % (GENERATED_MARK, source, title)
    return "\n\n".join([head, *blocks]) + "\n"


def read_sections() -> list[tuple[str, list[Row]]]:
    """Returns the settings by section; the top level has the name ""."""
    return [(section, list(rows)) for section, rows in itertools.groupby(
        read_table("settings"), lambda row: row["name"].rpartition(".")[0])]


def format_names(setting: Row) -> str:
    flags = ["-" + setting["flag"]] if setting["flag"] else []
    return "<br>".join(["**%s**" % code(setting["name"]),
                        *map(code, [setting["variable"], *flags])])


def format_values(setting: Row) -> str:
    values = [*map(code, setting["words"].split()), setting["range"]]
    return ", ".join(filter(None, values)) or setting["type"]


def describe(setting: Row) -> str:
    """Returns the help as sentences."""
    text: str = setting["help"]
    return text[0].upper() + text[1:] + "."


def generate_settings() -> str:
    blocks = [SETTINGS_INTRODUCTION]
    for section, settings in read_sections():
        blocks.append("## " + (section or "Top level"))
        if section in SECTION_GUIDES:
            blocks.append("See %s." % SECTION_GUIDES[section])
        blocks.append(format_table(
            ["setting", "default", "values", "meaning"],
            ([format_names(setting), code(setting["default"]),
              format_values(setting), escape(describe(setting))]
             for setting in settings)))
    return format_page("common/worker/schema.def", "Settings", blocks)


def format_yaml_setting(setting: Row, indent: str) -> str:
    text = describe(setting)
    words = setting["words"].split()
    if not set(words) <= set(re.findall(r"[\w-]+", text)):
        text += " Values: %s." % ", ".join(words)
    if setting["flag"]:
        text += " Flag: -%s." % setting["flag"]
    # A line that began with "# auto:" would look like a disabled setting.
    text = re.sub(r" (?=[a-z_]+:)", "\0", text)
    comment = textwrap.fill(
        text, 80, initial_indent=indent + "# ", subsequent_indent=indent + "# ",
        break_on_hyphens=False).replace("\0", " ")
    value = setting["default"]
    return "%s\n%s%s: %s" % (
        comment, indent, setting["name"].rpartition(".")[2],
        json.dumps(value) if ":" in value else value)


def generate_yaml() -> str:
    blocks = [YAML_INTRODUCTION]
    for section, settings in read_sections():
        lines = [section + ":"] if section else []
        lines += [format_yaml_setting(setting, "  " if section else "")
                  for setting in settings]
        blocks.append("\n".join(lines))
    return "\n\n".join(blocks) + "\n"


def fence(text: str) -> str:
    return "```\n%s\n```" % text.strip("\n")


def read_tasks(overview: str) -> dict[str, list[str]]:
    """Returns the verbs under each heading of `kvctl help`, in its order."""
    verb = re.compile(r"^  (%s)\s" % "|".join(list_verbs()), re.M)
    return {task: verb.findall(lines) for task, lines in re.findall(
        r"^(\w.*):\n((?:  .*\n)+)", overview, re.M)}


def format_verb(verb: str) -> str:
    usage, summary, details = run(
        "bin/kvctl", "help", *verb.split()).split("\n\n", 2)
    return "\n\n".join(["### kvctl " + verb, escape(summary),
                        fence(usage + "\n\n" + details)])


def generate_kvctl() -> str:
    overview, options, exit_codes = re.split(
        r"\n(?:Common options|Exit codes):\n", run("bin/kvctl", "help"))
    index, sections = [], []
    for task, verbs in read_tasks(overview).items():
        index.append([task, ", ".join(
            "[%s](#kvctl-%s)" % (code(verb), verb.replace(" ", "-"))
            for verb in verbs)])
        sections += ["## " + task, *map(format_verb, verbs)]
    return format_page("kvctl/cli/verbs_*.def", "kvctl reference", [
        KVCTL_INTRODUCTION, format_table(["task", "verbs"], index),
        "## Common options", fence(options), "## Exit codes", fence(exit_codes),
        *sections])


def format_label(name: str, values: list[str]) -> str:
    if len(values) > LABEL_VALUES_MAX:
        values = [*values[:3], "..."]
    return code(name) + (" (%s)" % escape(", ".join(values)) if values else "")


def generate_metrics() -> str:
    sections: dict[str, list[list[str]]] = {}
    for metric in read_table("metrics"):
        title = next(title for title, pattern in METRIC_SECTIONS.items()
                     if re.search(pattern, "%(source)s %(name)s" % metric))
        labels = itertools.starmap(format_label, metric["labels"].items())
        sections.setdefault(title, []).append(
            [code(metric["name"]), metric["type"], ", ".join(labels),
             escape(metric["help"])])
    blocks = [METRICS_INTRODUCTION]
    for title in reversed(METRIC_SECTIONS):
        blocks += ["## " + title, format_table(
            ["metric", "type", "labels", "meaning"], sections[title])]
    return format_page(
        "common/metrics/metrics.def and families.def", "Metrics", blocks)


GENERATORS = {
    "config/kvstore.yaml": generate_yaml,
    "docs/reference/kvctl.md": generate_kvctl,
    "docs/reference/metrics.md": generate_metrics,
    "docs/reference/settings.md": generate_settings,
}

if __name__ == "__main__":
    for path, generate in GENERATORS.items():
        generated = generate()
        with open(os.path.join(ROOT, path), "w") as output:
            output.write(generated)
