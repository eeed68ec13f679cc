"""Reads metrics from a node's exporter."""

import urllib.request

from support.nodes.node import PATIENCE, Node


def scrape(node: Node) -> list[str]:
    """Returns the lines of the exporter's page."""
    url = "http://%s:%d/metrics" % node.address("exporter")
    with urllib.request.urlopen(url, timeout=PATIENCE) as page:
        return page.read().decode().splitlines()


def metric(node: Node, name: str) -> float | None:
    """Returns the value of a series, or for a name without labels the sum of
    all its series. Returns None if the exporter has no such series."""
    values = [float(line.rsplit(" ", 1)[1]) for line in scrape(node)
              if line.startswith((name + " ", name + "{"))]
    return sum(values) if values else None
