#!/usr/bin/env python3
"""Goal: the CLI and the console tell the same history, and claim nothing about what they could not read.
Method: stand-ins serve the scenarios of histories.py. The console's modules run in Node."""
import json
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from datetime import timedelta
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import histories
import musterd
import outage_histories
from event_node import EventNode
from histories import AHEAD, at, blips, comes, crashes, event, gap, leaves, lines_of, marked_lines_of
from muster_command import CommandTest, binary, closed_url
from outage_histories import NOBODY, began, ended, failover, outage

HERE = Path(__file__).resolve().parent
UNREADABLE = "cannot read its stored events"
# Three crashes, and then enough to push them out of a node's memory.
BURIED = [*blips(0, 20, 40), *(comes(100 + number, f"b{number}", service="t") for number in range(4))]


class BothReaders:
    """`history()` returns the episodes and the summary, and `text()` all that a person gets to read."""

    def serve(self, *arguments, **options):
        node = self.enterContext(EventNode(*arguments, **options))
        self.nodes = node.url
        return node

    def test_events_are_summed_up_as_episodes(self):
        node = self.serve(gaps=histories.GAPS)
        node.page_max = 2
        for name, (node.events, expected) in histories.CASES.items():
            with self.subTest(name):
                self.assertEqual(lines_of(self.history()["episodes"]), expected)

    def test_the_summary_has_problems_first_and_folds_the_rest(self):
        node = self.serve()
        for name, (node.events, node.gaps, expected) in (histories.SUMMARIES | outage_histories.SUMMARIES).items():
            with self.subTest(name):
                self.assertEqual(marked_lines_of(self.history()["summary"]), expected)

    def test_a_crowd_of_problems_does_not_push_out_the_broken_deployment_or_the_open_drain(self):
        self.serve(histories.CROWDED)
        text = self.text()
        for line in histories.KEPT_IN_CROWD:
            self.assertIn(line.partition(": ")[2][1:25], text)
        self.assertRegex(text, r"\d+ more problems")

    def test_outages_keep_their_lines_in_a_crowd_of_later_problems(self):
        outages = [one for number in range(5) for one in outage(400 * number, 400 * number + 9, service=f"out{number}")]
        self.serve([*outages, *histories.CROWDED])
        self.assertEqual(len(re.findall(r"out\d.*?was out for 9\s?s", self.text(), re.DOTALL)), 5)
        self.assertRegex(self.text(), "(?i)not responding +db")

    def test_an_outage_that_began_before_the_period_is_told_whole(self):
        early = -13 * 3600
        self.serve([*outage(early - 90, early - 60), began(early), began(early, service="t"),
                    began(early, "deregistered", service="job"), ended(0, early, service="t"),
                    ended(5, early, "forgotten", service="job")], kept_since=at(2 * early))
        self.assertEqual([line.replace("1d1h", "25h") for line in lines_of(self.history()["summary"])], [
            "outage s: it has been out for 25h, because its instances failed; nobody has served its callers",
            f"outage t: it was out for 13h, because its instances failed; {NOBODY}"])

    def test_a_node_that_has_started_empty_tells_the_outages_that_still_lasted_then(self):
        self.serve([*outage(-50, -40, service="over"), began(-13 * 3600, service="old"), *failover(-20, 10),
                    ended(3600, -13 * 3600, service="old")])
        self.assertEqual([line.partition(", because")[0] for line in lines_of(self.history()["summary"])][:-1],
                         ["outage old: it was out for 14h", "failover s: it was out for 30s"])

    def test_a_node_that_was_cut_off_keeps_its_events_and_says_that_some_may_be_missing(self):
        self.serve(blips(120), [gap(100, 200, "isolated")])
        text = self.text()
        self.assertRegex(text, "(?si)crashed.*was cut off from the others from .* so some events may be missing")
        self.assertNotIn("recorded nothing", text)

    def test_a_search_that_fails_is_repeated_and_one_that_stops_early_is_continued(self):
        node = self.serve(BURIED)
        for node.in_file, node.failures, node.searched_max in (6, 2, 0), (10, 2, 0), (6, 0, 2):
            self.assertEqual([one["kind"] for one in self.history()["episodes"]], ["flapping", "registered"])
        self.assertNotIn(UNREADABLE, self.text())

    def test_what_could_not_be_read_is_not_absent(self):
        node = self.serve(BURIED)
        for node.in_file in 6, 10:
            node.failures = 100
            text = self.text()
            self.assertIn(UNREADABLE, text)
            self.assertNotIn("come, failed or left", text)
            self.assertTrue(self.history()["partial"])

    def test_a_first_start_with_a_clock_that_was_ahead_hides_nothing(self):
        self.serve(blips(0, 20, 40), [gap(10, AHEAD)], kept_since=at(AHEAD))
        text = self.text()
        self.assertIn("crashed 3 times", text)
        self.assertNotIn("recorded nothing", text)

    def test_only_a_gap_that_matters_is_named(self):
        node = self.serve()
        for node.gaps, is_named in ([gap(9, 11)], False), ([gap(9, 11, "not_stored")], True), ([gap(9, 99)], True):
            text = self.text()
            self.assertEqual(("recorded nothing" in text, "come, failed or left" in text), (is_named, not is_named))


class Console(BothReaders, unittest.TestCase):
    maxDiff = 4000

    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        shutil.copytree(HERE.parents[2] / "server/console", folder, dirs_exist_ok=True)
        (folder / "package.json").write_text('{"type": "module"}', encoding="utf-8")
        cls.program = cls.enterClassContext(subprocess.Popen(
            ["node", HERE / "console_history.mjs", folder], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            encoding="utf-8"))

    def history(self):
        print(self.nodes, file=self.program.stdin, flush=True)
        return json.loads(self.program.stdout.readline())

    def text(self):
        return self.history()["text"]

    def test_strips_keep_their_versions_and_a_gap_in_the_future_covers_none(self):
        self.serve([leaves(20, "a", version="1"), comes(21, "b", version="2"),
                    histories.restarts(30, "c", version="2", previous_version="1"), comes(40, "d")], [gap(10, AHEAD)])
        self.assertEqual(self.history()["strips"], {
            "a": {"versions": "1", "states": ["up", "absent"]}, "b": {"versions": "2", "states": ["absent", "up"]},
            "c": {"versions": "1 → 2", "states": ["up", "up"]}, "d": {"versions": "", "states": ["absent", "up"]}})

    def test_a_reserve_has_no_strip_and_an_isolation_hides_only_what_the_node_has_not_seen(self):
        self.serve([comes(0, "r", reserve=True), *blips(120)], [gap(100, 200, "isolated")])
        self.assertEqual({name: strip["states"] for name, strip in self.history()["strips"].items()},
                         {"a": ["up", "unrecorded", "down", "up"]})


class Command(BothReaders, CommandTest):
    def history(self, *words):
        return self.json("history", *words)

    def text(self, *words):
        done = self.muster("history", *words)
        return done.stdout + done.stderr

    def numbers(self, *words):
        return [json.loads(line)["number"] for line in self.muster("events", "--json", *words).stdout.splitlines()]

    def test_the_night_fits_on_one_screen_and_options_show_more_or_less(self):
        node = self.serve(histories.CROWDED)
        self.assertLessEqual(len(self.text().splitlines()), 24)
        self.assertEqual(self.text("--problems").count("flapping"), 32)
        self.assertNotIn("registered", self.text("--problems"))
        node.events = histories.night(40)
        self.assertEqual(self.text("--all").count("by alice"), 17)
        (loop,) = [one for one in self.history("payments")["episodes"] if one["kind"] == "flapping"]
        self.assertEqual((loop["previous_version"], loop["version"], loop["problem"]), ("3.1.0", "3.2.0", True))

    def test_outages_have_fields_for_scripts(self):
        self.serve([*outage(0, 10, "evicted"), *failover(100, 130), began(0, "no_response", service="t")])
        fields = "kind", "times", "seconds", "reserve_seconds", "cause", "served_by", "open"
        episodes = self.history("--until", at(600))["episodes"]
        self.assertEqual([tuple(one.get(name, "-") for name in fields) for one in episodes], [
            ("failover", 2, 40, 30, "failed", "west", False), ("outage", 1, 600, 0, "no_response", None, True),
            ("failback", "-", "-", "-", "-", "west", "-")])

    def test_reserves_are_shown_on_request(self):
        node = self.serve([comes(9, "r", reserve=True)])
        self.assertRegex(self.text("s"), "(?s)No own instance.*Add --with-reserves")
        node.events = [leaves(0, "a"), *node.events]
        self.assertNotIn("reserve", self.text())
        self.assertEqual(lines_of(self.history("--with-reserves")["episodes"]),
                         ["deregistered s: a", "registered s (reserve): r"])

    def test_events_name_the_causes_of_services_and_mark_reserves(self):
        self.serve([comes(0, "r", reserve=True), *failover(5, 9)])
        self.assertRegex(self.muster("events").stdout,
                         "registered +s +r +- +reserve; as UP\n.*outage began +s .*\n"
                         ".*failover +s .*the reserve west gets calls\n"
                         ".*outage ended +s .*began at.*\n.*failback +s")
        self.assertEqual((self.numbers(), self.numbers("--cause", "outage_began")), ([1, 3, 5], [2]))

    def test_another_node_replaces_what_a_node_has_believed_while_it_was_cut_off(self):
        peer = self.enterContext(EventNode([*blips(120), *outage(120, 125)], name="n2"))
        believed = [histories.node(103, "n2", "unreachable", 100), histories.node(200, "n2", "back"),
                    event(110, "d", "check_failing", "UP", "UP", service="db"),
                    *outage(110, 201, "no_response", service="db"), *blips(150, name="near", service="t")]
        self.serve(believed, [gap(100, 200, "isolated")], peers=[peer.url])
        found = self.history()
        self.assertEqual([line.partition(":")[0] for line in lines_of(found["episodes"])],
                         ["node lost n1", "crashed s", "outage s", "crashed t"])
        self.assertEqual((found["gaps"], found["filled"]), ([], [{**gap(100, 200, "isolated"), "url": peer.url}]))

    def test_the_absence_of_one_of_two_nodes_is_no_gap_at_either(self):
        away = [histories.node(103, "n2", "unreachable", 99), histories.node(201, "n2", "back")]
        first = self.enterContext(EventNode([*away, *blips(120)], [gap(99, 201, "isolated")]))
        second = self.enterContext(EventNode(name="n2", peers=[first.url]))
        first.peers, first.expected, second.expected = [second.url], 1, 1
        for reason in "stopped", "ended", "paused":
            second.gaps = [gap(100, 200, reason)]
            for node, lines in (first, ["node lost n2", "crashed s"]), (second, ["crashed s"]):
                found = self.history("--nodes", node.url)
                self.assertEqual(([line.partition(":")[0] for line in lines_of(found["episodes"])], found["gaps"]),
                                 (lines, []))
        second.gaps = [gap(150, 200)]
        self.assertEqual(self.history("--nodes", first.url)["gaps"], [gap(99, 150, "isolated")])
        second.gaps = [gap(100, 200, "isolated")]
        self.assertEqual(self.history("--nodes", first.url)["gaps"], first.gaps, "they were cut off from each other")
        second.gaps, first.expected = [gap(99, 201)], 2
        self.assertEqual(self.history("--nodes", first.url)["gaps"], first.gaps, "a third node may have run")

    def test_a_node_that_was_cut_off_is_the_last_choice_to_fill_a_gap(self):
        cut_off = self.enterContext(EventNode([], [gap(100, 200, "isolated")], name="n2"))
        whole = self.enterContext(EventNode(blips(120), name="n3"))
        self.serve([], [gap(100, 200)], peers=[cut_off.url, whole.url])
        self.assertEqual(self.history()["filled"], [{**gap(100, 200), "url": whole.url}])

    def test_the_first_own_instance_is_no_failback_among_the_events(self):
        self.serve([ended(0, None, "no_own", what="failover")])
        self.assertRegex(self.muster("events").stdout, "first own instance +s")

    def test_a_young_cluster_lacks_nothing_unless_a_node_cannot_be_asked(self):
        nodes = [self.enterContext(EventNode([comes(0, "a")], name=name)).url for name in ("n1", "n2")]
        for named in nodes[0], ",".join(nodes):
            self.assertEqual(self.muster("history", "--nodes", named).stderr, "")
        self.assertIn("may have earlier events", self.text("--nodes", f"{nodes[0]},{closed_url()}"))

    def test_a_period_has_ages_or_times(self):
        self.serve([comes(second, f"a{second}") for second in (0, 3600, 7200)])
        for since, until in ("11h30m", "10h30m"), (at(1), at(7200)), (at(60)[:16], at(3660)[11:19]):
            words = "--since", since, "--until", until
            self.assertEqual(lines_of(self.json("history", *words, TZ="UTC")["episodes"]), ["registered s: a3600"])
            self.assertEqual(self.json("events", *words, TZ="UTC")["id"], "a3600")
        # A night that has begun ends at a time that is still to come.
        night = self.json("history", "--since", at(11 * 3600)[11:16], "--until", at(13 * 3600)[11:16], TZ="UTC")
        self.assertEqual(night["until"][:16], at(13 * 3600)[:16])
        for words, error in [("history --until soon", "--until must be"), ("history --since 2027-02-30", "must be"),
                             ("history --since 1h --until 2h", "must be earlier"),
                             ("events --until 1h --follow", "cannot be combined")]:
            self.assertIn(error, self.muster(*words.split(), code=2).stderr)

    def test_a_terminal_has_local_times_and_a_pipe_keeps_those_of_the_api(self):
        self.serve([comes(0, "a")])
        local = (histories.START + timedelta(hours=5)).strftime("%T")
        for words in ["events"], ["history"], ["why", "s", "a"]:
            self.assertIn(local, self.terminal(binary(), *words, TZ="ABC-5").read())
        self.assertIn(at(0), self.muster("events", TZ="ABC-5").stdout)
        self.assertIn(" ABC, as seen by", self.muster("history", TZ="ABC-5").stdout)

    def test_other_nodes_fill_a_gap_as_far_as_they_were_there(self):
        evictions = [event(300, name, "expired", "DOWN", None) for name in "bc"]
        truth = [*blips(50, 150, 200, 350, 500), crashes(210, "b"), crashes(211, "c"), *evictions]
        own = [*blips(50), *({**one, "old_status": "UP"} for one in evictions), *blips(500),
               event(461, "c", "expired", "UP", None, reason="it left earlier", finding="cause_unknown"),
               histories.node(460, "n1", "started", 100)]
        seen = [histories.node(103, "n1", "unreachable", 100), histories.node(460, "n1", "back"),
                histories.node(450, "n4", "left"), histories.node(455, "n5", "unreachable"),
                histories.node(470, "n4", "back")]
        first = self.enterContext(EventNode([*truth, *seen], [gap(250, 400)], name="n2"))
        second = self.enterContext(EventNode([*truth, *seen], name="n3", kept_since=at(240)))
        node = self.serve(own, [gap(100, 460)])
        node.peers = [closed_url(), node.url.replace("127.0.0.1", "localhost"), first.url]
        self.assertEqual(self.history()["gaps"], [gap(250, 400)])
        self.assertRegex(self.text(), "(?s)crashed at least 4 times.*no other node could fill")
        node.peers.append(second.url)
        found = self.history()
        self.assertEqual([line.partition(". Last")[0].partition("; back")[0] for line in lines_of(found["episodes"])], [
            "flapping s: a crashed 5 times", "node lost n1: it ended without a shutdown", "crashed s: b, c failed",
            "node shut down n4: back after at most 20s",
            "node lost n5: it died, hung or was cut off; no return is recorded"])
        self.assertEqual((found["gaps"], {one["url"] for one in found["filled"]}), ([], {first.url, second.url}))
        second.in_file, second.failures = len(truth), 100
        self.assertEqual(self.history()["gaps"], [gap(250, 400)], "what a peer cannot read fills nothing")

    def test_a_node_that_cannot_read_its_file_is_asked_for_only_one_gap(self):
        peer = self.enterContext(EventNode(BURIED, name="n2"))
        peer.in_file, peer.failures = len(BURIED), 100
        self.serve(gaps=[gap(start, start + 20) for start in (0, 30, 60)], peers=[peer.url])
        self.assertEqual((len(self.history()["gaps"]), 100 - peer.failures), (3, 4))

    def test_the_named_nodes_add_what_the_first_has_not_kept_or_cannot_read(self):
        whole = self.enterContext(EventNode(BURIED, name="n2"))
        young = self.enterContext(EventNode(BURIED[5:], kept_since=at(90)))
        for nodes in (young.url, whole.url), (whole.url, young.url):
            found = self.history("--nodes", ",".join(nodes))
            self.assertEqual(([one["kind"] for one in found["episodes"]], found["since"]),
                             (["flapping", "registered"], at(0)))
        node = self.serve(BURIED, peers=[whole.url])
        node.in_file, node.failures = 6, 100
        self.assertRegex(self.text(), f"(?s)crashed 3 times.*{UNREADABLE}", "its file may reach further back")
        self.assertNotIn(UNREADABLE, self.text("--since", at(0)))

    def test_events_come_in_order_whatever_the_pages(self):
        node = self.serve([comes(number // 10, "a") for number in range(1300)])
        node.in_file = 200
        for node.failures, node.searched_max in (2, 0), (0, 70):
            self.assertEqual(self.numbers("--since", "1d"), list(range(1, 1301)))
        self.assertEqual(self.numbers("--limit", "1250"), list(range(51, 1301)))
        node.failures = 100
        self.assertEqual(self.numbers("--since", "1d"), list(range(301, 1301)), "the newest page, without a hole")
        self.assertIn(UNREADABLE, self.muster("events", "--since", "1d").stderr)

    def test_events_and_why_do_not_take_a_partial_page_for_none(self):
        node = self.serve([comes(0, "a"), leaves(9, "a")], [gap(3, 5)])
        node.in_file = 2
        for words, code in ("events s", 0), ("why s", 1), ("why s a", 1), ("history s", 0):
            node.failures = 100
            errors = self.muster(*words.split(), code=code).stderr
            self.assertIn(UNREADABLE, errors)
            self.assertNotRegex(errors, "no event|no service|left before")
            node.failures = 1
            done = self.muster(*words.split())
            self.assertIn("deregistered", done.stdout)
            self.assertNotIn("recorded nothing", done.stderr)

    def test_ten_times_the_events_take_little_more_memory(self):
        """As JSON trees, the further events would take 36 MB. The peak of a child begins at that of its parent, so a
        small process starts the command."""
        script = ("import resource, subprocess, sys; "
                  "subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL, check=True); "
                  "print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)")
        node = self.serve()
        environment = self.environment(ASAN_OPTIONS="quarantine_size_mb=0")  # a sanitizer would keep freed memory
        for words in ["history", "--json"], ["events", "--since", "1d", "--json"]:
            kilobytes = []
            for count in 2_000, 20_000:
                node.events = [comes(0, f"app-{number}") for number in range(count)]
                kilobytes.append(int(subprocess.run([sys.executable, "-S", "-c", script, binary(), *words], check=True,
                                                    env=environment, capture_output=True).stdout))
            self.assertLess(kilobytes[1] - kilobytes[0], 8_000, words)


if __name__ == "__main__":
    musterd.main()
