"""What is restored from the backups of shards."""

import glob
import os
import shutil
from collections.abc import Sequence

from support.nodes import moves
from support.nodes.deployment import Deployment, Shard, key_slot
from support.nodes.node import Node
from support.nodes.step_gate import POINTS, start_behind_gate
from support.restore.choice_case import REFUSED, ChoiceCase, Keys
from support.restore.site import ROOT, TICK, write

NOW = "--until", "now"
KEYS = ["key:%d" % number for number in range(40)]
MOVED = range(4000)


class ShardChoices(ChoiceCase):
    noun = "shard"

    def deploy(self, sizes: Sequence[int] = (1, 1)) -> Deployment:
        """Returns shards that have not started."""
        deployment = Deployment(self, sizes)
        for shard in deployment.shards:
            for at, node in enumerate(shard.nodes):
                self.site.add(node, "shard-%d%s" % (
                    shard.number, "/node%d" % at if shard.cluster else ""))
        return deployment

    def operate(self, deployment: Deployment, *words: str) -> None:
        self.site.run(
            "shard", *words, "--endpoint", deployment.shard(1).endpoint())

    def write_keys(self, deployment: Deployment, keys: Keys) -> None:
        for shard in deployment.shards:
            write(shard.leader(),
                  [key for key in keys if key_slot(key) in shard.slots])

    def running(self, *shards: Shard) -> list[Node]:
        return [node for shard in shards for node in shard.running()]

    def start(self, sizes: Sequence[int] = (1, 1)) -> Deployment:
        deployment = self.deploy(sizes).start(init=False)
        self.operate(deployment, "init", deployment.shard(2).endpoint())
        return deployment

    def back_up(self, deployment: Deployment, keys: Keys) -> None:
        """The keys are written after the backups."""
        self.site.back_up(*self.running(*deployment.shards))
        self.write_keys(deployment, keys)

    def catch_up(self, *shards: Shard) -> None:
        self.site.catch_up(self.running(*shards), {
            shard.leader(): shard.key(TICK) for shard in shards})

    def start_restored(self, target: str,
                       copy: Deployment | None = None) -> Deployment:
        copy = copy or Deployment(self, 2)
        for shard in copy.shards:
            shard.nodes[0].data = "%s/shard-%d" % (target, shard.number)
        return copy.start(init=False)

    def test_a_clone_beside_production_needs_a_choice(self) -> None:
        site, production = self.site, self.start()
        self.back_up(production, KEYS)
        before = site.moment()
        self.catch_up(*production.shards)
        target = self.new_target()
        site.run("shard", "restore", site.url, target, "--until", before)
        clone = self.start_restored(target, self.deploy())
        self.operate(clone, "clone", clone.shard(2).endpoint())
        drill = [shard.key("drill") for shard in clone.shards]
        real = [shard.key("real") for shard in production.shards]
        self.back_up(clone, drill)
        self.write_keys(production, real)
        self.catch_up(*production.shards, *clone.shards)
        site.lose(*self.running(*production.shards, *clone.shards))

        self.on_each_place(self.offers, KEYS + real, KEYS + drill)
        self.on_each_place(self.restores, KEYS, "--until", before, shards=2)

    def refuses_unreached(self, place: str, keys: Keys, moment: str) -> None:
        last, = set(map(self.last_moment, self.refuses(
            place, "shard 2", "--until", moment)))
        self.restores(place, keys, "--until", last, shards=2)

    def test_a_lost_member_and_an_empty_replacement_are_ignored(self) -> None:
        site, deployment = self.site, self.start((3, 1))
        first, second = deployment.shards
        self.back_up(deployment, KEYS[:20])
        self.catch_up(first, second)
        site.lose(first.nodes[0])
        self.write_keys(deployment, KEYS[20:])
        self.catch_up(first, second)
        site.lose(*second.nodes)
        site.pass_second()
        empty, = Deployment(self, 1).shard(1).nodes
        site.back_up(site.add(empty, "shard-2").start())
        unreached = site.moment()
        self.catch_up(first)
        site.lose(empty, *first.nodes)

        self.on_each_place(self.restores, KEYS, *NOW, shards=2)
        self.on_each_place(self.refuses_unreached, KEYS, unreached)
        self.noun = "backup"
        self.on_each_place(self.restores, KEYS, *NOW, shards=2)
        for place in site.live_places().values():
            self.restores(place + "/shard-2", [
                key for key in KEYS if key_slot(key) in second.slots], *NOW)

    def test_a_shard_is_needed_while_it_has_slots(self) -> None:
        site, deployment = self.site, self.start()
        first, second = deployment.shards
        self.back_up(deployment, KEYS)
        before = site.moment()
        third = Deployment(self, 1).shard(1)
        site.add(third.nodes[0], "shard-3").start()
        self.operate(deployment, "add", third.endpoint())
        self.operate(deployment, "move", "0-3999", "--to", "3")
        moves.finish(first, third)
        first.slots, third.slots = range(MOVED.stop, first.slots.stop), MOVED
        self.catch_up(first, second)
        stayed = [key for key in KEYS if key_slot(key) not in MOVED]

        self.on_each_place(self.refuses, "slots 0-3999", *NOW)
        self.on_each_place(self.restores, stayed, *NOW, "--without", "3")
        self.on_each_place(self.restores, KEYS, "--until", before, shards=2)

        site.back_up(*third.nodes)
        during = site.moment()
        self.catch_up(first, second, third)
        self.operate(deployment, "remove", "3")
        site.stop(*third.nodes)
        self.operate(deployment, "remove", "3")
        site.pass_second()
        late = [first.key("late"), second.key("late")]
        self.write_keys(deployment, late)
        after = site.moment()
        self.catch_up(first, second)
        site.lose(*first.nodes, *second.nodes)

        self.on_each_place(self.restores, KEYS, "--until", before, shards=2)
        self.on_each_place(self.restores, KEYS, "--until", during, shards=3)
        for moment in after, "now":
            self.on_each_place(
                self.restores, KEYS + late, "--until", moment, shards=2)

    def check_one_owner(self, target: str) -> None:
        clone = self.start_restored(target)
        clone.kvctl_text("shard", "clone", clone.shard(2).endpoint())
        self.assertCountEqual(
            [key.decode() for shard in clone.shards
             for key in shard.client().call("KEYS", "key:*")], KEYS)
        for shard in clone.shards:
            shard.kill()

    def test_a_moment_inside_a_move_has_one_owner_for_each_slot(self) -> None:
        site, deployment = self.site, self.deploy()
        first, second = deployment.shards
        gate = start_behind_gate(deployment)
        self.back_up(deployment, KEYS)
        gate.close_at(*POINTS[0])
        moves.export(first.nodes[0], MOVED, 2)
        moments = {}
        for point in POINTS:
            if moments:
                gate.advance_to(*point)
            gate.wait()
            moments[point] = site.moment()
        gate.open()
        moves.finish(first, second)
        first.slots = range(MOVED.stop, first.slots.stop)
        self.catch_up(first, second)
        site.lose(*first.nodes, *second.nodes)

        # The shards have one clock here, so no moment needs to be refused.
        places = site.places().values()
        for point, moment in moments.items():
            with self.subTest(point=point):
                targets = [self.new_target() for _ in places]
                for place, target in zip(places, targets):
                    for words in ("verify", place), ("restore", place, target):
                        self.expect(0, "shard", *words, "--until", moment)
                    self.assertEqual(self.read_keys(target),
                                     self.read_keys(targets[0]), place)
                self.check_one_owner(
                    targets[POINTS.index(point) % len(targets)])

    def test_an_idle_shard_does_not_hold_now_back(self) -> None:
        deployment = self.start()
        first = deployment.shard(1)
        self.back_up(deployment, [])
        keys = first.keys(4)
        # A single node would put off its uploads after the second round.
        for key in keys:
            write(first.nodes[0], [key])
            self.site.wait_for_archives(*self.running(*deployment.shards))
        self.on_each_place(self.restores, keys, *NOW, later_s=0)

    def test_no_write_of_a_shard_is_omitted_by_default(self) -> None:
        site, deployment = self.site, self.start()
        first, second = deployment.shards
        self.back_up(deployment, KEYS)
        self.catch_up(first, second)
        site.wait_for_archives(*second.nodes)
        site.lose(*second.nodes)
        site.pass_second()
        write(first.nodes[0], [first.key("late")])
        self.catch_up(first)
        site.lose(*first.nodes)
        self.on_each_place(self.refuses, "shard 1 has writes after")
        self.on_each_place(self.restores, KEYS, *NOW, shards=2)

    def start_and_end_archiving(self) -> Deployment:
        """Returns running shards whose archives have ended with KEYS."""
        site, deployment = self.site, self.start()
        nodes = self.running(*deployment.shards)
        self.back_up(deployment, KEYS)
        self.catch_up(*deployment.shards)
        site.wait_for_archives(*nodes)
        site.stop(*nodes)
        site.advance(10)
        for node in nodes:
            del node.variables["KVSTORE_BACKUP_ARCHIVE"]
        return deployment.start(init=False)

    def back_up_late_write(self, shard: Shard) -> None:
        """The default restore must then refuse."""
        site, folder = self.site, "/shard-%d" % shard.number
        write(shard.leader(), [shard.key("late")])
        for place in site.live_places().values():
            site.run(shard.leader(), "backup", "create", place + folder)
            self.refuses(place, "shard %d" % shard.number)

    def test_no_backup_after_the_archives_is_omitted_by_default(self) -> None:
        second = self.start_and_end_archiving().shard(2)
        self.back_up_late_write(second)
        for place in self.site.live_places().values():
            self.restores(place, KEYS, *NOW, shards=2)
            self.restores(place + "/shard-2", [second.key("late")] + [
                key for key in KEYS if key_slot(key) in second.slots])

    def test_no_shard_added_after_the_archives_is_omitted(self) -> None:
        deployment = self.start_and_end_archiving()
        third = Deployment(self, 1, programs=self.programs).shard(1)
        third.nodes[0].set_clock(self.site.ahead_s)
        third.start()
        self.operate(deployment, "add", third.endpoint())
        self.operate(deployment, "move", "0-3999", "--to", "3")
        moves.finish(deployment.shard(1), third)
        third.number, third.slots = 3, MOVED
        self.back_up_late_write(third)

    def test_a_set_does_not_hide_an_unreadable_archive(self) -> None:
        site, deployment = self.site, self.start()
        self.back_up(deployment, [])
        self.add_set(deployment, KEYS[:20])
        self.write_keys(deployment, KEYS[20:])
        self.catch_up(*deployment.shards)
        site.lose(*self.running(*deployment.shards))
        name = max(os.listdir(site.directory + "/sets"))
        for segment in glob.glob(site.directory + "/shard-*/archive/*/*.log"):
            os.truncate(segment, 1)
        self.refuses(site.directory, "damaged or unreadable")
        for archive in glob.glob(site.directory + "/shard-*/archive"):
            shutil.rmtree(archive)
            open(archive, "w").close()
        self.refuses(site.directory, "append its name")
        self.restores(site.directory + "/" + name, KEYS[:20], shards=2)
        for denied in "LIST", "GET":
            with self.subTest(denied):
                site.bucket.fault = lambda method, key, denied=denied: (
                    403 if method == denied and "/archive" in key else None)
                self.refuses(site.url, "403")

    def test_shards_that_stop_in_turn_keep_their_last_writes(self) -> None:
        site, deployment = self.site, self.start()
        first, second = deployment.shards
        self.back_up(deployment, [])
        self.add_set(deployment, KEYS)
        site.stop(*second.nodes)
        site.pass_second()
        write(first.nodes[0], [first.key("late")])
        site.stop(*first.nodes)
        self.on_each_place(self.restores, KEYS + [first.key("late")], shards=2)

    def add_set(self, deployment: Deployment, keys: Keys) -> None:
        self.write_keys(deployment, keys)
        for place in self.site.live_places().values():
            self.operate(deployment, "backup", place)

    def start_without_archives(self) -> Deployment:
        deployment = Deployment(self, 2, programs=self.programs)
        deployment.start(init=False)
        self.operate(deployment, "init", deployment.shard(2).endpoint())
        return deployment

    def marks_incomplete(self, place: str, code: int) -> None:
        """`code` is that of `shard backups`."""
        for output in (self.expect(code, "shard", "backups", place),
                       self.expect(0, "backup", "list", place)):
            self.assertEqual("incomplete" in output, code != 0, output)

    def test_a_set_that_lacks_a_shard_is_marked_and_refused(self) -> None:
        site, deployment = self.site, self.start_without_archives()
        self.add_set(deployment, KEYS[:20])
        self.add_set(deployment, KEYS[20:])
        self.on_each_place(self.marks_incomplete, 0)
        self.on_each_place(self.restores, KEYS, shards=2)
        self.on_each_place(self.lists, KEYS)
        second = site.directory + "/shard-2/"
        shutil.rmtree(second + max(os.listdir(second)))
        site.bucket.delete(max(key for key in site.bucket.sizes(
            ROOT + "/shard-2/") if "/backups/" in key))

        self.on_each_place(self.marks_incomplete, 1)
        self.on_each_place(self.refuses, "shard 2")
        self.on_each_place(self.lists, KEYS[:20])

    def test_a_drill_that_has_rejoined_needs_a_choice(self) -> None:
        """It has its original's deployment id, unlike a clone."""
        site, production = self.site, Deployment(self, 1).start()
        self.add_set(production, ["real"])
        production.end_clean()
        target = self.new_target()
        site.run("shard", "restore", site.url, target)
        drill = self.start_restored(target, Deployment(self, 1))
        self.operate(drill, "rejoin", "--all")
        site.pass_second()
        self.add_set(drill, ["drill"])
        drill.end_clean()
        production.start(init=False)
        for place in site.live_places().values():
            self.refuses(place, "several histories")
            self.assertIn("another history", self.expect(
                REFUSED, "shard", "backup", place, "--keep", "1", "--endpoint",
                production.shard(1).endpoint(), later_s=0))
            _, refusal = self.refuses(place, "several histories")
            self.assertCountEqual(self.run_printed(refusal),
                                  [["real"], ["drill", "real"]])
            self.drop(place + "/shard-1", ["drill", "real"])
            self.operate(production, "backup", place, "--keep", "3")
            self.assertEqual(self.expect(
                0, "backup", "list", place + "/shard-1",
                "-o", "json").count('"name"'), 3)
            self.restores(place, ["real"], shards=1)
            self.operate(production, "backup", place, "--keep", "1")
            self.marks_incomplete(place, 0)

    def test_shards_of_two_backups_do_not_rejoin(self) -> None:
        deployment = self.start_without_archives()
        self.add_set(deployment, KEYS[:20])
        targets = {}
        for name, place in self.site.places().items():
            targets[name] = self.new_target()
            os.mkdir(targets[name])
            self.expect(0, "shard", "restore", place,
                        targets[name] + "/shard-1", "--shard", "1")
        self.add_set(deployment, KEYS[20:])
        deployment.end_clean()

        for name, place in self.site.places().items():
            with self.subTest(place=name):
                self.expect(0, "shard", "restore", place,
                            targets[name] + "/shard-2", "--shard", "2")
                mixed = self.start_restored(targets[name])
                other = mixed.shard(2).endpoint()
                for verb in ["clone"], ["rejoin", "--all"]:
                    self.assertIn("--yes", mixed.kvctl_text(
                        "shard", *verb, other, code=REFUSED))
                mixed.kvctl_text("shard", "rejoin", "--all", "--yes", other)
                mixed.end_clean()
