"""Events that would take hours to cause, with the episodes that `muster history` and the console must make of them."""
from datetime import UTC, datetime, timedelta

START = datetime.now(UTC).replace(microsecond=0) - timedelta(hours=12)
REFUSED = "10.0.0.1:80 refuses connections from n1"


def at(second):
    return f"{START + timedelta(seconds=second):%Y-%m-%dT%H:%M:%S}.000Z"


def event(second, name, cause, before, after, **more):
    return {"at": at(second), "service": "s", "id": name, "cause": cause, "old_status": before, "new_status": after,
            "address": "10.0.0.1", **more}


def comes(second, name, status="UP"):
    return event(second, name, "registered", None, status)


def leaves(second, name, status="UP", **more):
    return event(second, name, "cancelled", status, None, **more)


def crashes(second, name):
    return event(second, name, "unreachable", "UP", "DOWN", reason=REFUSED, finding="crashed")


def blips(*seconds):
    return [one for second in seconds
            for one in (crashes(second, "a"), event(second + 5, "a", "changed", "DOWN", "UP"))]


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
        ["node shut down n2: back after at most 41s", "node lost n1: it ended without a shutdown; back after 30s"]),
    "a drain of an absent instance": (
        [event(0, None, "drained", None, None, absent_id="a", by="alice", reason="disk")],
        ["drained s: a, by alice: disk"]),
    "a rolling restart, and lost nodes": (
        [node(50, "n2", "left"), node(55, "n2", "back"), node(110, "n1", "started", 100),
         node(930, "n1", "started", 900), node(1003, "n2", "unreachable", 1000)],
        ["rolling restart 2 nodes: n2, n1 shut down and came back, one after the other",
         "node lost n1: it ended without a shutdown; back after 30s",
         "node lost n2: it died, hung or was cut off; no return is recorded"]),
    "a stop after a rolling restart is no part of it": (
        [node(10, "n1", "left"), node(15, "n1", "back"), node(50, "n2", "left"), node(55, "n2", "back"),
         {**node(110, "n1", "started", 100), "reason": "it has started from a backup", "finding": "restored"}],
        ["rolling restart 2 nodes: n1, n2 shut down and came back, one after the other",
         "node shut down n1: back after 10s", "restore n1: it has started from a backup"]),
    "nodes that are away together do not roll": (
        [node(0, "n2", "left"), node(1, "n3", "left"), node(9, "n2", "back"), node(9, "n3", "back")],
        ["node shut down n2: back after 9s", "node shut down n3: back after 8s"]),
}
# These need more than a node of 0.5.0 sends.
LATER_CASES = {
    "the finding decides, whatever the reason says": (
        [event(0, "a", "unreachable", "UP", "DOWN", reason="gone", finding="crashed"),
         event(9, "a", "changed", "DOWN", "UP", reason="too few", finding="no_response")],
        ["crashed s: a: gone; no recovery is recorded"]),
    "a forwarded drain": (
        [event(0, "a", "drained", "UP", "OUT_OF_SERVICE", by="from java", forwarded=True)],
        ["drained s: a, from java"]),
    "removals with unknown causes are no failures of a host": (
        [event(0, "a", "unknown", "UP", None), event(1, "b", "moved_away", "UP", None)],
        ["removed s: a", "moved away s: b"]),
}


def as_of_0_5(events):
    return [{key: one[key] for key in one.keys() - {"finding", "remark", "forwarded"}} for one in events]


def lines_of(episodes):
    """The console writes a space before a unit."""
    return [f"{one['kind']} {one['subject']}: {one['text']}".replace("\u00a0", "") for one in episodes]
