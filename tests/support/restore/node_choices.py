"""What is restored from the backups of single nodes and clusters."""

import glob
import json
import os
import shutil
import signal

from support.nodes.cluster_nodes import Cluster
from support.nodes.node import Node
from support.restore.choice_case import MISUSED, ChoiceCase
from support.restore.site import BUCKET, MEDIA, TICK, Site, write

NOW = "--until", "now"
MANY = ["order:%d" % number for number in range(100)]
DAY_S = 24 * 3600
SMALL_BACKLOG = """
memory: {max_mem_size: 1MiB}
journal: {segment_size: 1MiB}
backup: {archive_backlog: 1MiB}
"""


class NodeChoices(ChoiceCase):
    def start_node(self, *keys: str, node: Node | None = None) -> Node:
        """The keys are written after its backups, so only its archive has
        them."""
        node = self.site.add(node or Node(self)).start()
        self.site.back_up(node)
        write(node, keys)
        return node

    def restore_node(self, *options: str) -> Node:
        node = Node(self)
        self.site.run("backup", "restore", self.site.url, node.data, *options)
        return node

    def test_the_member_that_reaches_furthest_is_restored(self) -> None:
        site, cluster = self.site, Cluster(self)
        for name, node in zip(cluster.names, cluster.nodes):
            site.add(node, name)
        behind, *others = cluster.start().nodes
        site.back_up(*others)
        write(cluster.wait_for_leader(), ["early"])
        site.pass_second()
        site.back_up(behind)
        site.catch_up(cluster.nodes, {cluster.wait_for_leader(): TICK})
        site.lose(behind)
        write(cluster.wait_for_leader(behind), ["late"])
        moment = site.moment()
        site.catch_up(others, {cluster.wait_for_leader(): TICK})
        site.lose(*others)

        self.on_each_place(self.restores, ["early", "late"])
        self.on_each_place(self.restores, ["early", "late"], "--until", moment)
        for place in site.live_places().values():
            self.restores(place + "/node1", ["early"], *NOW)

    def restore_after_a_stop(self) -> str:
        """The copy has its source's name, and may be a drill or a recovery.
        Returns a moment of the source."""
        site, source = self.site, self.start_node("kept")
        before = site.moment()
        write(source, ["mistake"])
        after = site.moment()
        site.catch_up([source])
        site.stop(source)
        self.on_each_place(self.restores, ["kept", "mistake"])
        site.pass_second()
        copy = self.start_node("new", node=self.restore_node("--until", before))
        site.catch_up([copy])
        site.lose(copy)
        return after

    def test_a_copy_with_its_sources_name_needs_a_choice(self) -> None:
        after = self.restore_after_a_stop()
        self.on_each_place(self.offers, ["kept", "mistake"], ["kept", "new"])
        self.on_each_place(self.restores, ["kept", "mistake"], "--until", after)
        for place in self.site.live_places().values():
            self.drop(place, ["kept", "mistake"])
        self.on_each_place(self.restores, ["kept", "new"])
        self.on_each_place(self.lists, ["kept", "new"])

    def test_an_unreadable_timeline_is_not_passed_over(self) -> None:
        site, source = self.site, self.start_node("kept")
        moment = site.moment()
        site.catch_up([source])
        site.lose(source)
        timeline, = glob.glob(site.directory + "/**/archive/2*", recursive=True)
        later = os.path.dirname(timeline) + "/2999-01-01T00-00-00Z"
        shutil.copytree(timeline, later)
        os.remove(later + "/archived")
        os.mkdir(later + "/archived")
        self.refuses(site.directory, "/archived", *NOW)
        for segment in glob.glob(later + "/*.log"):
            os.truncate(segment, 1)
        self.refuses(site.directory, "damaged or unreadable")
        self.restores(site.directory, ["kept"], "--until", moment)

    def test_a_copy_beside_production_needs_a_choice(self) -> None:
        site, production = self.site, self.start_node("shared")
        before = site.moment()
        site.catch_up([production])
        copy = self.start_node("drill", node=self.restore_node(*NOW))
        write(production, ["real"])
        site.catch_up([production, copy])
        choices = ["shared", "real"], ["shared", "drill"]

        self.on_each_place(self.offers, *choices)
        self.on_each_place(self.restores, ["shared"], "--until", before)
        # The loss of production does not make the copy its successor.
        site.lose(production)
        site.catch_up([copy])
        self.on_each_place(self.offers, *choices)
        site.lose(copy)
        for place in site.live_places().values():
            self.drop(place, choices[1])
        self.on_each_place(self.restores, choices[0])

    def test_a_copy_on_another_host_needs_a_choice(self) -> None:
        site, production = self.site, self.start_node("real")
        site.catch_up([production])
        site.stop(production)
        site.pass_second()
        copy = self.restore_node(*NOW)
        copy.variables["KVSTORE_NODE_ID"] = "drill"
        site.catch_up([self.start_node("drill", node=copy)])
        for place in site.live_places().values():
            self.expect(0, "backup", "prune", place, "--keep", "1")
        self.on_each_place(self.offers, ["real"], ["real", "drill"])

    def test_a_named_backup_is_restored_alone(self) -> None:
        site, node = self.site, self.start_node("archived")
        site.catch_up([node])
        site.lose(node)
        for place in site.live_places().values():
            row = self.run_kvctl("backup", "list", place, "-o", "json").stdout
            named = place + "/" + json.loads(row)["name"]
            self.restores(named, [])
            self.restores(named, ["archived"], *NOW)
            self.expect(MISUSED, "backup", "verify", named, "--without", "2")
            # The clock of the restoring host does not end the archive.
            self.restores(place, ["archived"], later_s=-300)
            self.restores(place, ["archived"], *NOW, later_s=-300)

    def test_a_backup_after_the_end_of_the_archive_is_restored(self) -> None:
        site, node = self.site, self.start_node("archived")
        site.catch_up([node])
        site.stop(node)
        del node.variables["KVSTORE_BACKUP_ARCHIVE"]
        write(node.start(), ["later"])
        site.pass_second()
        for place in site.live_places().values():
            site.run(node, "backup", "create", place)
        self.on_each_place(self.restores, ["archived", "later"])

    def replace_node(self, *keys: str) -> tuple[Node, str]:
        """Returns a node that has replaced one with MANY keys, and a moment of
        that one."""
        lost = self.start_node(*MANY)
        moment = self.site.moment()
        self.site.catch_up([lost])
        self.site.lose(lost)
        self.site.pass_second()
        return self.start_node(*keys), moment

    def test_an_empty_replacement_needs_a_choice_at_any_age(self) -> None:
        site = self.site
        replacement, before = self.replace_node()
        site.wait_for_archives(replacement)
        site.stop(replacement)
        self.on_each_place(self.offers, MANY, [])
        self.on_each_place(self.restores, MANY, "--until", before)

        site.advance(8 * DAY_S)
        self.start_node("new", node=replacement)
        site.catch_up([replacement])
        self.on_each_place(self.offers, MANY, ["new"])
        self.on_each_place(self.restores, MANY, "--until", before)

    def test_a_full_replacement_needs_a_choice(self) -> None:
        site, keys = self.site, ["new:" + key for key in MANY]
        site.catch_up([self.replace_node(*keys)[0]])
        self.on_each_place(self.offers, MANY, keys)
        for place in site.live_places().values():
            self.assertEqual(self.expect(
                0, "backup", "prune", place, "--keep-for", "1s").count(
                    "never expire"), 1)
            self.drop(place, MANY)
        self.on_each_place(self.restores, keys)

    def refuses_unreached(self, place: str, keys: list[str],
                          moment: str) -> None:
        last, = set(map(self.last_moment, self.refuses(
            place, "has not reached", "--until", moment)))
        self.restores(place, keys, "--until", last)

    def test_a_time_that_was_not_reached_is_refused(self) -> None:
        site = self.site
        for place in site.live_places().values():
            self.expect(0, "backup", "list", place)
        node = self.start_node("order")
        site.wait_for_archives(node)
        site.wait_for_archives(node)
        # The node is idle, and its next upload is not overdue.
        for place in site.live_places().values():
            self.restores(place, ["order"], "--until", site.moment(), later_s=0)
            self.restores(place, ["order"], "--until", "1s ago", later_s=0)
        site.lose(node)
        site.pass_second()
        for moment in site.moment(), str(site.now_s() + DAY_S):
            self.on_each_place(self.refuses_unreached, ["order"], moment)
        self.on_each_place(self.restores, ["order"], *NOW)

    def test_a_time_after_a_clean_stop_passes(self) -> None:
        node = self.start_node("order")
        self.site.stop(node)
        self.on_each_place(self.restores, ["order"], "--until",
                           str(self.site.now_s() + 60))

    def test_a_time_inside_a_gap_is_refused(self) -> None:
        # `backup follow` removes segments that the directory would need.
        for medium in MEDIA:
            site = self.site = Site(self, self.programs, [medium])
            node = self.start_node("before", node=Node(self, SMALL_BACKLOG))
            before = site.moment()
            site.catch_up([node])
            if medium == BUCKET:
                site.followers.pop(node).end()
            archiver = node.worker("archiver")["pid"]
            os.kill(archiver, signal.SIGSTOP)
            write(node, [TICK] * 80, "x" * 100000)
            inside = site.moment()
            write(node, [TICK] * 80, "x" * 100000)
            os.kill(archiver, signal.SIGCONT)
            node.wait_for(lambda node=node: "archive_gap" in node.log())
            site.wait_for_archives(node)
            site.back_up(node)
            write(node, ["after"])
            site.catch_up([node])
            site.lose(node)

            self.on_each_place(self.refuses, "missing|lacks", "--until", inside)
            self.on_each_place(self.restores, ["before"], "--until", before)
            self.on_each_place(self.restores, ["before", "after"], *NOW)


class EarlyNodeChoices(NodeChoices):
    """Releases up to 0.6.0 record no instance, so a restore looks like a
    restart."""

    test_a_copy_with_its_sources_name_needs_a_choice = None

    def test_a_copy_succeeds_a_source_that_had_stopped(self) -> None:
        after = self.restore_after_a_stop()
        self.on_each_place(self.restores, ["kept", "new"])
        self.on_each_place(self.restores, ["kept", "mistake"], "--until", after)
        self.on_each_place(self.lists, ["kept", "new"])
