"""Events that would take hours to cause, with the episodes that a node must make of them."""
from datetime import UTC, datetime, timedelta

START = datetime.now(UTC).replace(microsecond=0) - timedelta(hours=12)
KILLED = "it ended without a shutdown, at an unknown time; back after at most"
RESTORED = "it has started from a backup, which undid all later changes"
REFUSED = "10.0.0.1:80 refuses connections from n1"


def at(second):
    return f"{START + timedelta(seconds=second):%Y-%m-%dT%H:%M:%S}.000Z"


def event(second, name, cause, before, after, **more):
    return {"at": at(second), "service": "s", "id": name, "cause": cause, "old_status": before, "new_status": after,
            "address": "10.0.0.1", **more}


def comes(second, name, status="UP", **more):
    return event(second, name, "registered", None, status, **more)


def leaves(second, name, status="UP", **more):
    return event(second, name, "cancelled", status, None, **more)


def crashes(second, name, **more):
    return event(second, name, "unreachable", "UP", "DOWN", reason=REFUSED, finding="crashed", **more)


def blips(*seconds, name="a", **more):
    return [one for second in seconds
            for one in (crashes(second, name, **more), event(second + 5, name, "changed", "DOWN", "UP", **more))]


def restarts(second, name, status="UP", **more):
    return event(second, name, "changed", status, status, changed=["incarnation"], **more)


def drains(second, name, **more):
    return event(second, name, "drained", "UP", "OUT_OF_SERVICE", **more)


def undrains(second, name, **more):
    return event(second, name, "undrained", "OUT_OF_SERVICE", "UP", **more)


def gap(start, end, reason="ended"):
    return {"from": at(start), "until": at(end), "reason": reason}


def node(second, name, cause, since=None):
    return {"at": at(second), "kind": "node", "name": name, "cause": f"node_{cause}", "away_since": since and at(since)}


GAPS = [{"from": at(100), "until": at(110), "reason": "stopped"},
        {"from": at(900), "until": at(930), "reason": "ended"}]
CASES = {
    "a deployment soon after the first start": (
        [comes(0, "a"), comes(1, "b"), comes(60, "c"), leaves(65, "a"), leaves(70, "b"), comes(75, "d")],
        ["registered s: a, b", "deployment s: c, d replaced a, b"]),
    "scaling down is no deployment": (
        [comes(0, "a"), comes(1, "b"), leaves(60, "a")], ["registered s: a, b", "deregistered s: a"]),
    "the shutdown of Spring is no failure": (
        [event(0, "a", "changed", "UP", "DOWN"), leaves(3, "a", "DOWN"), comes(20, "a")],
        ["deployment s: a restarted"]),
    "a crash loop": (blips(0, 60, 120), [f"flapping s: a crashed 3 times. Last cause: {REFUSED}; up again after 5s"]),
    "rare crashes are no flapping": (blips(0, 4000, 8000), [f"crashed s: a: {REFUSED}; up again after 5s"] * 3),
    "a program that never comes up": (
        [one for second in (0, 10, 20)
         for one in (comes(second, "a", "STARTING"),
                     leaves(second + 1, "a", "STARTING", by="ci (exit 3)", remark="exit 3"))],
        ["registered s: a", "flapping s: a crashed 3 times. Last cause: exit 3; deregistered, and not up since"]),
    "restarts that no node has seen": (
        [event(second, "a", "changed", "UP", "UP", changed=["incarnation"]) for second in (0, 30)],
        ["registered anew s: a: 2 times, without a deregistration"]),
    "crashes are not blamed on their host, and a removal is no recovery": (
        [crashes(0, "a"), crashes(1, "b"), *(event(90, name, "expired", "DOWN", None) for name in "ab")],
        [f"crashed s: a, b failed. Last cause: {REFUSED}; evicted, and not up since"]),
    "a lost host": (
        [event(0, "a", "expired", "UP", None), event(20, "b", "expired", "UP", None, service="t"), comes(400, "a")],
        [("failures on host 10.0.0.1: s a, t b failed. Last cause: "
          "it had fallen silent earlier, and its lease ran out; 1 of 2 up again")]),
    "a hang, learned in the wrong order": (
        [event(40, "a", "check_passing", "UP", "UP"), event(0, "a", "check_failing", "UP", "UP")],
        ["late s: a: its check timed out, but it stayed in the lists; up again after 40s"]),
    "failing open is no recovery": (
        [event(0, "a", "unreachable", "UP", "DOWN", reason="silent"), event(9, "a", "check_failing", "DOWN", "UP")],
        ["late s: a: its check timed out, but it stayed in the lists; no recovery is recorded"]),
    "the end of a drain is no recovery": (
        [event(0, "a", "check_failing", "UP", "UP"), event(5, "a", "drained", "UP", "OUT_OF_SERVICE"),
         event(9, "a", "undrained", "OUT_OF_SERVICE", "UP"), event(40, "a", "check_passing", "UP", "UP")],
        ["late s: a: its check timed out, but it stayed in the lists; up again after 40s", "drained s: a",
         "drain ended s: a"]),
    "a recovery that the node has missed does not join two outages": (
        [crashes(90, "a"), *blips(9000)],
        [f"crashed s: a: {REFUSED}; up again {when}" for when in ("at an unknown time", "after 5s")]),
    "removals that the node has missed are no failures of a host": (
        [event(931, name, "expired", "UP", None, reason="it left earlier", finding="cause_unknown") for name in "ab"],
        ["removed s: a, b: it left earlier"]),
    "a node that is back before it is missed": (
        [{**node(second, "n2", "back"), "reason": "it has restarted", "finding": "restarted"} for second in (0, 60)],
        ["node restarted n2: 2 times, and this node recorded no shutdown"]),
    "a node that may have returned while this one was away": (
        [node(890, "n2", "left"), node(930, "n1", "started", 900), node(931, "n2", "back")],
        ["node shut down n2: back after at most 41s", f"node lost n1: {KILLED} 30s"]),
    "a drain of an absent instance": (
        [event(0, None, "drained", None, None, absent_id="a", by="alice", reason="disk")],
        ["drained s: a, by alice: disk"]),
    "a rolling restart, and lost nodes": (
        [node(50, "n2", "left"), node(55, "n2", "back"), node(110, "n1", "started", 100),
         node(930, "n1", "started", 900), node(1003, "n2", "unreachable", 1000)],
        ["rolling restart 2 nodes: n2, n1 shut down and came back, one after the other",
         f"node lost n1: {KILLED} 30s",
         "node lost n2: it died, hung or was cut off; no return is recorded"]),
    "a stop after a rolling restart is no part of it": (
        [node(10, "n1", "left"), node(15, "n1", "back"), node(50, "n2", "left"), node(55, "n2", "back"),
         {**node(110, "n1", "started", 100), "reason": RESTORED, "finding": "restored"}],
        ["rolling restart 2 nodes: n1, n2 shut down and came back, one after the other",
         "node shut down n1: back after 10s", f"restore n1: {RESTORED}"]),
    "a stop of all nodes is no part of the restart before it": (
        [node(50, "n2", "left"), node(55, "n2", "back"), node(110, "n1", "started", 100), node(111, "n2", "back", 100),
         node(111, "n3", "back", 100)],
        ["node shut down n2: back after 5s", "node shut down n1: back after 10s; down at the same time: n2, n3"]),
    "nor is it if this node has seen the others leave": (
        [node(50, "n1", "left"), node(55, "n1", "back"), node(99, "n2", "left"), node(110, "n1", "started", 100),
         node(111, "n2", "back")],
        ["node shut down n1: back after 5s", "node shut down n2: back after at most 12s",
         "node shut down n1: back after 10s"]),
    "nodes that are away together do not roll": (
        [node(0, "n2", "left"), node(1, "n3", "left"), node(9, "n2", "back"), node(9, "n3", "back")],
        ["node shut down n2: back after 9s", "node shut down n3: back after 8s"]),
    "a crashed instance that callers get again has not recovered": (
        [crashes(0, "a"), event(9, "a", "changed", "DOWN", "UP", reason="too few", finding="no_response")],
        [f"crashed s: a: {REFUSED}; no recovery is recorded"]),
    "a forwarded drain": (
        [event(0, "a", "drained", "UP", "OUT_OF_SERVICE", by="via java")],
        ["drained s: a, via java"]),
    "an override of UP is no drain": (
        [event(0, "a", "drained", "OUT_OF_SERVICE", "UP", by="ops"),
         event(9, "a", "undrained", "UP", "OUT_OF_SERVICE")],
        ["put in service s: a, by ops", "override ended s: a"]),
    "an instance that runs again has not been replaced": (
        [leaves(0, "b1"), comes(5, "b3"), comes(9, "b1"), comes(2000, "c2"), leaves(2060, "c1"), comes(2061, "c1")],
        ["deployment s: b1 restarted", "registered s: b3", "registered s: c2", "deployment s: c1 restarted"]),
    "a dead instance that a snapshot has listed as UP has not recovered": (
        [crashes(895, "a"), event(1020, "a", "expired", "UP", None)],
        [f"crashed s: a: {REFUSED}; evicted, and not up since"]),
    "removals with unknown causes are no failures of a host": (
        [event(0, "a", "unknown", "UP", None), event(1, "b", "unknown", "UP", None)], ["removed s: a, b"]),
}

END = at(12 * 3600)  # just before the tests began
AHEAD = 20 * 3600  # eight hours from now
CRASHED = f"Last cause: {REFUSED}; up again after 5s"


def night(services):
    """A start, two deployments, two crash loops, a hang, a lost node, a forgotten drain and a rolling restart."""
    names = ["orders", "payments", "db", "mail", *(f"app{number:03}" for number in range(services - 4))]
    events = [comes(place // 20, f"{name}-{host}", service=name, version="3.1.0")
              for place, name in enumerate(names) for host in (1, 2)]
    for second, name in (100, "orders"), (150, "payments"):
        for host in (1, 2):
            start, own = second + 10 * host, f"{name}-{host}"
            events += [drains(start, own, service=name, by="ci", version="3.1.0"),
                       restarts(start + 2, own, "OUT_OF_SERVICE", service=name, version="3.2.0",
                                previous_version="3.1.0"),
                       undrains(start + 4, own, service=name, by="ci", version="3.2.0")]
    events += blips(*range(200, 590, 30), name="payments-2", service="payments", version="3.2.0")
    events += [restarts(second, "payments-2", service="payments", version="3.2.0") for second in (215, 245)]
    events += blips(300, 330, 360, name="mail-1", service="mail", version="3.1.0")
    events += [event(400, "db-1", "check_failing", "UP", "UP", service="db", version="3.1.0"),
               node(413, "n3", "unreachable", 410), node(450, "n3", "back")]
    events += [drains(460, f"{name}-2", service=name, address="10.0.1.4", by="alice", reason="kernel", version="3.1.0")
               for name in names[4:21]]
    events += [node(600, "n2", "left"), node(605, "n2", "back"), node(610, "n3", "left"), node(615, "n3", "back")]
    return sorted(events, key=lambda one: one["at"])


def summary_of_night(services):
    return ["! deployment payments: 3.1.0 → 3.2.0; payments-1, payments-2 restarted; repeated crashes followed",
            ("! flapping payments: 3.1.0 → 3.2.0; crashing since that deployment: payments-2 crashed 13 times. "
             f"{CRASHED}"),
            f"! flapping mail: version 3.1.0; mail-1 crashed 3 times. {CRASHED}",
            "! late db: db-1: its check timed out, but it stayed in the lists; no recovery is recorded",
            "! node lost n3: it died, hung or was cut off; back after 40s",
            ("! drained host 10.0.1.4: 17 instances of app000, app001, app002 and 14 more, by alice: kernel; "
             "no end is recorded"),
            (f"registered {services} services: {2 * services} instances of app000, app001, app002 "
             f"and {services - 3} more"),
            "deployment orders: 3.1.0 → 3.2.0; orders-1, orders-2 restarted",
            "rolling restart 2 nodes: n2, n3 shut down and came back, one after the other"]


# The events, the node's gaps, and the lines of the summary. A problem begins with "!".
SUMMARIES = {
    "a night with 40 services": (night(40), [], summary_of_night(40)),
    "a night with 1,000 services": (night(1000), [], summary_of_night(1000)),
    "a rollback is a deployment of its own": (
        [leaves(0, "a", version="1"), comes(1, "b", version="2"), *blips(20, 40, 60, name="b", version="2"),
         leaves(100, "b", version="2"), comes(101, "c", version="1")], [],
        ["! deployment s: 1 → 2; b replaced a; repeated crashes followed",
         f"! flapping s: 1 → 2; crashing since that deployment: b crashed 3 times. {CRASHED}",
         "deployment s: 2 → 1; c replaced b"]),
    "an id that returns with another version is one deployment": (
        [leaves(0, "a", version="1"), comes(9, "a", version="2", previous_version="1")], [],
        ["deployment s: 1 → 2; a restarted"]),
    "a return after a crash can be a deployment": (
        [crashes(0, "a", version="1"), event(9, "a", "expired", "DOWN", None, version="1"),
         comes(20, "a", version="2")], [],
        [f"! crashed s: a: {REFUSED}; up again after 20s", "deployment s: 1 → 2; a restarted"]),
    "a restart keeps its version, and new metadata is no restart": (
        [leaves(0, "a", version="1"), comes(9, "a", version="1"),
         event(20, "b", "changed", "UP", "UP", changed=["metadata"], version="2", previous_version="1")], [],
        ["deployment s: a restarted, version 1", "deployment s: 1 → 2; b changed in place"]),
    "a rollout that is stuck has replaced nothing": (
        [comes(0, "b", version="1"), comes(1000, "a", version="2"), *blips(1010, 1030, 1050, version="2")], [],
        [f"! flapping s: 1 → 2; crashing since that deployment: a crashed 3 times. {CRASHED}",
         "registered s: b, version 1", "registered s: a, version 2"]),
    "versions that start side by side are no rollout": (
        [comes(0, "b", version="1"), comes(1, "a", version="2"), *blips(10, 30, 50, version="2")], [],
        [f"! flapping s: version 2; a crashed 3 times. {CRASHED}", "registered s: b, a, version 1, 2"]),
    "a deployment did not bring a loop that was there before, or one that began hours later": (
        [*blips(0, 20, 40, version="1"), restarts(60, "a", version="2", previous_version="1"),
         *blips(80, 100, 120, version="2"), *blips(9000, 9020, 9040, version="2")], [],
        [*(f"! flapping s: version {version}; a crashed 3 times. {CRASHED}" for version in "122"),
         "deployment s: 1 → 2; a restarted"]),
    "a loop whose ids change": (
        [restarts(0, "a", version="2", previous_version="1"), crashes(9, "a", version="2"),
         crashes(19, "b", version="2"), crashes(29, "c", version="2")], [],
        ["! deployment s: 1 → 2; a restarted; repeated crashes followed",
         (f"! crashed s: 1 → 2; crashing since that deployment: a, b, c failed. Last cause: {REFUSED}; "
          "no recovery is recorded")]),
    "without versions, a loop still names its deployment": (
        [leaves(0, "a"), comes(5, "a"), *blips(30, 60, 90)], [],
        ["! deployment s: a restarted; repeated crashes followed",
         f"! flapping s: crashing since a deployment: a crashed 3 times. {CRASHED}"]),
    "a drain that a deployment has forgotten": (
        [drains(0, "a"), restarts(1, "a", "OUT_OF_SERVICE"), undrains(2, "a"), drains(3, "b"),
         restarts(4, "b", "OUT_OF_SERVICE"), drains(5, "c"), leaves(6, "c", "OUT_OF_SERVICE"), comes(7, "d")], [],
        ["! drained s: b; no end is recorded", "deployment s: a, b restarted; d replaced c"]),
    "a drain that has ended, or will, is no problem": (
        [*(one for name in "st" for one in (drains(0, "a", service=name), undrains(60, "a", service=name))),
         drains(90, "b", until=at(AHEAD), by="bob")], [],
        ["drained host 10.0.0.1: 2 instances of s, t", "drain ended host 10.0.0.1: 2 instances of s, t",
         "drained s: b, by bob"]),
    "the end of one owner's drain leaves that of the other": (
        [drains(0, "a", by="alice"), event(9, "a", "undrained", "OUT_OF_SERVICE", "OUT_OF_SERVICE", by="ci")], [],
        ["! drained s: a, by alice; no end is recorded", "drain ended s: a, by ci"]),
    "a drain has ended although another goes on, or the instance is out of service by itself": (
        [drains(0, "a", by="alice"), event(5, "a", "drained", "OUT_OF_SERVICE", "OUT_OF_SERVICE", by="ci"),
         event(9, "a", "undrained", "OUT_OF_SERVICE", "OUT_OF_SERVICE", by="alice")], [],
        ["! drained s: a, by ci; no end is recorded", "drained s: a, by alice", "drain ended s: a, by alice"]),
    "a drain has ended if the instance was UP later": (
        [drains(0, "a"), crashes(50, "a")], [],
        [f"! crashed s: a: {REFUSED}; no recovery is recorded", "drained s: a"]),
    "an id that names its service stands alone": (
        [event(0, name, "expired", "UP", None, service="pay") for name in ("pay-1", "payer")], [],
        [("! failures on host 10.0.0.1: pay-1, pay payer failed. Last cause: it had fallen silent earlier, and its "
          "lease ran out; evicted, and not up since")]),
    "crashes of many services are one line": (
        [crashes(0, "a", service=name) for name in "stuvwx"], [],
        ["! crashed 6 services: 6 instances of s, t, u and 3 more; not all are up again"]),
    "a rollback of many services counts no instance twice": (
        [restarts(second, "a", service=name, version=new, previous_version=old)
         for second, old, new in ((0, "1", "2"), (60, "2", "1")) for name in "stuvwx"], [],
        ["deployment 6 services: at least 6 instances of s, t, u and 3 more, with new versions"]),
    "evictions in a gap say nothing of their host": (
        [event(200, "a", "expired", "UP", None, service=name) for name in "st"], [gap(100, 460)],
        [(f"! lost {name}: a: its lease ran out, and what led to that is not recorded; evicted, and not up since "
          "(events may be missing)") for name in "st"]),
    "nor do those of instances that were down before the first event": (
        [event(0, name, "expired", "DOWN", None) for name in "ab"], [],
        ["! lost s: a, b failed. Last cause: it was down, and its lease ran out; evicted, and not up since"]),
    "a later gap may hide a return": (
        [crashes(0, "a"), event(9, "a", "expired", "DOWN", None), *blips(20, service="t")],
        [gap(100, 460, "not_stored")],
        [f"! crashed s: a: {REFUSED}; evicted, and not up since (events may be missing)",
         f"! crashed t: a: {REFUSED}; up again after 5s"]),
    "a count across a gap is only a lower bound": (
        blips(0, 30, 500), [gap(100, 460)],
        [f"! flapping s: a crashed at least 3 times. {CRASHED} (events may be missing)"]),
    "a kill may be minutes later than the node's last record": (
        [node(190, "n1", "started", 10)], [gap(10, 190)],
        [f"! node lost n1: {KILLED} 3m"]),
    "a preservation": (
        [{"at": at(0), "cause": "preservation_began", "kind": "zone", "name": "eu", "reason": "many are late"}], [],
        ["! preservation began zone eu: many are late"]),
}
# Too many problems for a screen, the newest of which are all of one kind. What must still be shown:
CROWDED = night(40) + [one for start in range(5000, 35000, 1000)
                       for one in blips(start, start + 9, start + 18, name=f"f{start}")]
KEPT_IN_CROWD = [line for line in summary_of_night(40) if line.startswith("!") and "mail" not in line]


def lines_of(episodes):
    return [f"{one['kind']} {one['subject']}: {one['text']}" for one in episodes]


def marked_lines_of(summary):
    return [("! " if one.get("problem") else "") + line for one, line in zip(summary, lines_of(summary), strict=True)]
