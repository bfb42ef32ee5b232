#!/usr/bin/env python3
"""Goal: a node tells its events as episodes, the CLI and the console print them in its words, and none of them claims
anything about what it could not read.
Method: real nodes start with the scenarios of histories.py in their files. Stand-ins have the gaps and the faults that
the CLI must weigh. The console's modules run in Node."""
import json
import re
import shutil
import subprocess
import sys
import tempfile
from datetime import timedelta
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import histories
import musterd
import outage_histories
import stored_events
from event_node import EventNode
from histories import AHEAD, END, at, blips, comes, crashes, event, gap, leaves, lines_of, marked_lines_of
from muster_command import CommandTest, binary, closed_url, url
from outage_histories import NOBODY, began, ended, failover, outage

HERE = Path(__file__).resolve().parent
UNREADABLE = "cannot read its stored events"


def node_with(events, gaps=(), kept_since=None, config=None):
    node = musterd.Daemon(config=config)
    stored_events.store(node.data_dir, events, gaps, kept_since or at(0), END)
    return node


def told(node, query=""):
    """Leaves out the node's start."""
    return node.get(f"/v1/history?until={END}{query}").json()


class HistoryTest(CommandTest):
    def serve(self, *arguments, **options):
        node = self.enterContext(node_with(*arguments, **options))
        self.nodes = url(node)
        return node

    def stand_in(self, *arguments, **options):
        node = self.enterContext(EventNode(*arguments, **options))
        self.nodes = node.url
        return node

    def history(self, *words):
        return self.json("history", "--until", END, *words)

    def text(self, *words):
        done = self.muster("history", "--until", END, *words)
        return done.stdout + done.stderr


class Rules(HistoryTest):
    def test_events_are_summed_up_as_episodes(self):
        for name, (events, expected) in histories.CASES.items():
            with self.subTest(name), node_with(events, histories.GAPS) as node:
                self.assertEqual(lines_of(told(node)["episodes"]), expected)

    def test_the_summary_has_problems_first_and_folds_the_rest(self):
        for name, (events, gaps, expected) in (histories.SUMMARIES | outage_histories.SUMMARIES).items():
            with self.subTest(name), node_with(events, gaps) as node:
                self.assertEqual(marked_lines_of(told(node)["summary"]), expected)

    def test_an_outage_that_began_before_the_period_is_told_whole_however_many_others_there_were(self):
        early = -13 * 3600
        others = [one for number in range(2500) for one in outage(early + 30, early + 60, service=f"o{number}")]
        node = self.serve([*outage(early - 90, early - 60), began(early), began(early, service="t"), *others,
                           began(early, "deregistered", service="job"), ended(0, early, service="t"),
                           ended(5, early, "forgotten", service="job")], kept_since=at(2 * early))
        self.assertEqual(lines_of(told(node)["summary"]), [
            "outage s: it has been out for 1d1h, because its instances failed; nobody has served its callers",
            f"outage t: it was out for 13h, because its instances failed; {NOBODY}"])

    def test_a_node_that_has_started_empty_tells_the_outages_that_still_lasted_then(self):
        self.serve([*outage(-50, -40, service="over"), began(-13 * 3600, service="old"), *failover(-20, 10),
                    ended(3600, -13 * 3600, service="old")])
        self.assertEqual([line.partition(", because")[0] for line in lines_of(self.history()["summary"])][:-1],
                         ["outage old: it was out for 14h", "failover s: it was out for 30s"])

    def test_each_event_counts_once_whether_it_is_in_memory_or_in_the_file(self):
        for events_in_memory in 3, 5_000, 20_000:
            with node_with(blips(*range(0, 36_000, 6)), config=f"[limits]\nevents = {events_in_memory}\n") as node:
                found = told(node)
                self.assertEqual(found["totals"]["events"], 12_000)
                self.assertIn("a crashed 6000 times", found["summary"][0]["text"])

    def test_a_clock_that_was_ahead_hides_nothing(self):
        node = self.serve([*blips(20, 40, 60), histories.node(AHEAD, "n1", "started", 10), comes(AHEAD, "b")])
        lost, flapping, *_, registered = lines_of(node.get("/v1/history").json()["episodes"])
        self.assertRegex(lost, "^node lost n1: .*back at an unknown time, since the clock was ahead")
        self.assertEqual((flapping, registered),
                         (f"flapping s: a crashed 3 times. {histories.CRASHED}", "registered s: b"))

    def test_a_line_names_what_it_is_about_and_filters_select_instances(self):
        node = self.serve([*blips(0, service="dev@@shop@@pay"), *outage(0, 5, service="dev@@shop@@pay"),
                           *(histories.drains(9, "d", service=name, address="10.0.1.4") for name in "tu"),
                           histories.node(50, "n2", "unreachable", 40)])
        self.assertEqual([(one["subject"], one["about"], one.get("service", one.get("host")))
                          for one in told(node)["summary"]],
                         [*[("dev/shop/pay", "service", "dev@@shop@@pay")] * 2, ("host 10.0.1.4", "host", "10.0.1.4"),
                          ("n2", "registry", None)])
        for query, kinds in [("service=dev/shop/pay", ["crashed", "outage"]), ("id=a", ["crashed"]),
                             ("host=10.0.1.4", ["drained"] * 2), ("episode_limit=1", ["outage"])]:
            self.assertEqual([one["kind"] for one in told(node, "&" + query)["episodes"]], kinds)
        for query in "limit=1", "summary_limit=50001", "complete=soon", f"since={END}", "reserves=1":
            self.assertEqual(node.get(f"/v1/history?until={END}&{query}").status, 400, query)


class Console(HistoryTest):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        shutil.copytree(HERE.parents[2] / "server/console", folder, dirs_exist_ok=True)
        (folder / "package.json").write_text('{"type": "module"}', encoding="utf-8")
        cls.program = cls.enterClassContext(subprocess.Popen(
            ["node", HERE / "console_history.mjs", folder], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            encoding="utf-8"))

    def shown(self):
        print(self.nodes, file=self.program.stdin, flush=True)
        return json.loads(self.program.stdout.readline())

    def test_the_console_and_the_command_have_the_same_words(self):
        self.serve([*histories.night(40), *failover(700, 900), *outage(700, 900, "deregistered", service="job")])
        console, command = self.shown()["text"].lower(), self.muster("history").stdout
        summary = self.json("history")["summary"]
        self.assertEqual(len(summary), 13)
        for line in summary:
            self.assertIn(line["text"], command)
            self.assertIn(line["text"].lower(), console)

    def test_both_say_what_is_missing_and_what_is_left_out(self):
        for gaps, said in [([gap(9, 11)], None), ([gap(9, 11, "not_stored")], "recorded nothing from"),
                           ([gap(9, 99)], "recorded nothing from"),
                           ([gap(9, 99, "isolated")], "was cut off from the others from .* some events may be")]:
            with node_with(blips(0), gaps) as node:
                known = told(node)["gaps"]
            self.assertEqual(known, [{**gaps[0], "notable": said is not None}])
            self.stand_in(gaps=known)
            for text in self.shown()["text"], self.text():
                self.assertRegex(text, said or "come, failed or left")
                self.assertNotRegex(text, "come, failed or left" if said else "recorded nothing")
        self.stand_in().failures = 100
        for text in self.shown()["text"], self.text():
            self.assertIn(UNREADABLE, text)
            self.assertNotIn("come, failed or left", text)
        self.serve(histories.CROWDED)
        for text in self.shown()["text"], self.text():
            self.assertRegex(text, r"\d+ more problems")

    def test_strips_keep_their_versions_and_a_gap_in_the_future_covers_none(self):
        self.stand_in([leaves(20, "a", version="1"), comes(21, "b", version="2"),
                    histories.restarts(30, "c", version="2", previous_version="1"), comes(40, "d")], [gap(10, AHEAD)])
        self.assertEqual(self.shown()["strips"], {
            "a": {"versions": "1", "states": ["up", "absent"]}, "b": {"versions": "2", "states": ["absent", "up"]},
            "c": {"versions": "1 → 2", "states": ["up", "up"]}, "d": {"versions": "", "states": ["absent", "up"]}})

    def test_strips_get_their_events_although_searches_fail_or_stop_early(self):
        node = self.stand_in([*blips(10), *(comes(100 + number, f"b{number}") for number in range(4))])
        for node.in_file, node.failures, node.searched_max in (2, 2, 0), (6, 2, 0), (4, 0, 1):
            self.assertEqual(self.shown()["strips"]["a"]["states"], ["up", "down", "up"])

    def test_a_reserve_has_no_strip_and_an_isolation_hides_only_what_the_node_has_not_seen(self):
        self.stand_in([comes(0, "r", reserve=True), *blips(120)], [gap(100, 200, "isolated")])
        self.assertEqual({name: strip["states"] for name, strip in self.shown()["strips"].items()},
                         {"a": ["up", "unrecorded", "down", "up"]})


class Command(HistoryTest):
    def numbers(self, *words):
        return [json.loads(line)["number"] for line in self.muster("events", "--json", *words).stdout.splitlines()]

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

    def test_the_night_fits_on_one_screen_and_options_show_more_or_less(self):
        self.serve(histories.CROWDED)
        self.assertLessEqual(len(self.text().splitlines()), 24)
        self.assertEqual(self.text("--problems").count("flapping"), 32)
        self.assertNotIn("registered", self.text("--problems"))
        self.serve(histories.night(40))
        self.assertEqual(self.text("--all").count("by alice"), 17)
        (loop,) = [one for one in self.history("payments")["episodes"] if one["kind"] == "flapping"]
        self.assertEqual((loop["previous_version"], loop["version"], loop["problem"]), ("3.1.0", "3.2.0", True))

    def test_outages_have_fields_for_scripts(self):
        self.serve([*outage(0, 10, "evicted"), *failover(100, 130), began(0, "no_response", service="t")])
        fields = "kind", "times", "seconds", "reserve_seconds", "cause", "served_by", "open"
        episodes = self.json("history", "--until", at(600))["episodes"]
        self.assertEqual([tuple(one.get(name, "-") for name in fields) for one in episodes], [
            ("failover", 2, 40, 30, "failed", "west", False), ("outage", 1, 600, 0, "no_response", None, True),
            ("failback", "-", "-", "-", "-", "west", "-")])

    def test_reserves_are_shown_on_request(self):
        self.serve([comes(9, "r", reserve=True)])
        self.assertRegex(self.text("s"), "(?s)No own instance.*Add --with-reserves")
        self.serve([leaves(0, "a"), comes(9, "r", reserve=True)])
        self.assertNotIn("reserve", self.text())
        self.assertEqual(lines_of(self.history("--with-reserves")["episodes"]),
                         ["deregistered s: a", "registered s (reserve): r"])

    def test_events_name_the_causes_of_services_and_mark_reserves(self):
        self.stand_in([comes(0, "r", reserve=True), *failover(5, 9)])
        self.assertRegex(self.muster("events").stdout,
                         "registered +s +r +- +reserve; as UP\n.*outage began +s .*\n"
                         ".*failover +s .*the reserve west gets calls\n"
                         ".*outage ended +s .*began at.*\n.*failback +s")
        self.assertEqual((self.numbers(), self.numbers("--cause", "outage_began")), ([1, 3, 5], [2]))

    def test_the_first_own_instance_is_no_failback_among_the_events(self):
        self.stand_in([ended(0, None, "no_own", what="failover")])
        self.assertRegex(self.muster("events").stdout, "first own instance +s")

    def test_an_override_of_up_is_no_drain_among_the_events(self):
        self.stand_in([event(0, "a", "drained", "DOWN", "UP"), event(1, "a", "undrained", "UP", "DOWN")])
        self.assertRegex(self.muster("events").stdout, "put in service +s +a .*\n.*override ended +s +a")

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

    def test_events_come_in_order_whatever_the_pages(self):
        node = self.stand_in([comes(number // 10, "a") for number in range(1300)])
        node.in_file = 200
        for node.failures, node.searched_max in (2, 0), (0, 70):
            self.assertEqual(self.numbers("--since", "1d"), list(range(1, 1301)))
        self.assertEqual(self.numbers("--limit", "1250"), list(range(51, 1301)))
        node.failures = 100
        self.assertEqual(self.numbers("--since", "1d"), list(range(301, 1301)), "the newest page, without a hole")
        self.assertIn(UNREADABLE, self.muster("events", "--since", "1d").stderr)

    def test_events_and_why_do_not_take_a_partial_page_for_none(self):
        node = self.stand_in([comes(0, "a"), leaves(9, "a")], [gap(3, 5)])
        node.in_file = 2
        for words, code in ("events s", 0), ("why s", 1), ("why s a", 1):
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
        for words in ["history", "--json"], ["events", "--since", "1d", "--json"]:
            kilobytes = []
            for count in 2_000, 20_000:
                self.serve([comes(0, f"app-{number}") for number in range(count)])
                environment = self.environment(ASAN_OPTIONS="quarantine_size_mb=0")  # ASan would keep freed memory
                kilobytes.append(int(subprocess.run([sys.executable, "-S", "-c", script, binary(), *words], check=True,
                                                    env=environment, capture_output=True).stdout))
            self.assertLess(kilobytes[1] - kilobytes[0], 8_000, words)


class Teller(HistoryTest):
    """Which node the command asks."""

    def other(self, name, *arguments, **options):
        return self.enterContext(EventNode(*arguments, name=name, **options))

    def test_another_node_tells_the_history_of_one_that_was_away_or_cut_off(self):
        for reason in "ended", "isolated":
            peer = self.other("n2")
            node = self.stand_in([], [gap(100, 200, reason)])
            node.peers = [closed_url(), node.url.replace("127.0.0.1", "localhost"), peer.url]
            found = self.history()
            self.assertEqual((found["source"]["url"], found["gaps"], found["filled"]),
                             (peer.url, [], [{**gap(100, 200, reason), "url": peer.url}]))
            self.assertIn(f"as seen by {peer.url}.", self.text())

    def test_a_node_that_was_cut_off_is_better_than_none_and_worse_than_a_whole_one(self):
        cut_off, whole = self.other("n2", [], [gap(100, 200, "isolated")]), self.other("n3")
        node = self.stand_in([], [gap(100, 200)], peers=[cut_off.url, whole.url])
        self.assertEqual(self.history()["source"]["url"], whole.url)
        node.peers.pop()
        self.assertEqual(self.history()["source"]["url"], cut_off.url)

    def test_the_absence_of_one_of_two_nodes_is_no_gap_at_either(self):
        first = self.other("n1", [], [gap(99, 201, "isolated")])
        second = self.other("n2", peers=[first.url])
        first.peers, first.expected, second.expected = [second.url], 1, 1
        for reason in "stopped", "ended", "paused":
            second.gaps = [gap(100, 200, reason)]
            for node in first, second:
                found = self.history("--nodes", node.url)
                self.assertEqual((found["source"]["url"], found["gaps"]), (first.url, []))
        second.gaps = [gap(100, 200, "isolated")]
        self.assertEqual(self.history("--nodes", first.url)["gaps"], second.gaps, "they were cut off from each other")
        second.gaps, first.expected = [gap(99, 201)], 2
        self.assertEqual(self.history("--nodes", first.url)["gaps"], first.gaps, "a third node may have run")

    def test_after_a_rolling_restart_only_a_gap_in_which_the_node_has_missed_something_remains(self):
        peer = self.other("n2", [crashes(120, "a")], [gap(300, 400, "stopped")])
        node = self.stand_in(peer.events, [gap(100, 160, "stopped")], peers=[peer.url])
        found = self.history()
        self.assertEqual((found["gaps"], found["filled"]), ([], [{**node.gaps[0], "url": peer.url}]))
        peer.events = [*blips(105), *peer.events]
        self.assertEqual(self.history()["gaps"], node.gaps)
        advice = re.search("to see what another node has recorded, add (.*)", self.text())[1]
        found = self.json("history", *advice.split())
        self.assertEqual(found["source"]["url"], peer.url)

    def test_a_named_node_tells_what_the_first_has_not_kept_and_any_what_it_cannot_read(self):
        whole, young = self.other("n2"), self.other("n1", kept_since=at(90))
        for nodes in (young.url, whole.url), (whole.url, young.url):
            self.assertEqual(self.history("--nodes", ",".join(nodes))["source"]["url"], whole.url)
        self.stand_in(peers=[whole.url]).failures = 100
        self.assertEqual((self.history()["source"]["url"], self.history()["partial"]), (whole.url, False))

    def test_a_young_cluster_lacks_nothing_unless_a_node_cannot_be_asked(self):
        nodes = [self.enterContext(EventNode([comes(0, "a")], name=name)).url for name in ("n1", "n2")]
        for named in nodes[0], ",".join(nodes):
            self.assertEqual(self.muster("history", "--nodes", named).stderr, "")
        self.assertIn("may have earlier events", self.text("--nodes", f"{nodes[0]},{closed_url()}"))


if __name__ == "__main__":
    musterd.main()
