"""Outages and failovers of services, with the summaries that a node must make of them."""
from histories import REFUSED, at, blips, comes, crashes, event, gap, leaves

Event = dict[str, object]
NOBODY = "nobody served its callers"
WEST = "the reserve west served its callers"
LEFT = "because all its instances were deregistered"
FAILBACK = "failback s: its own instances have taken over from the reserve west"


def began(second: float, finding: str = "failed", service: str = "s", served_by: str = "") -> Event:
    """Of a failover if `served_by` is given, and otherwise of an outage."""
    return {"at": at(second), "kind": "service", "name": service, "finding": finding,
            **({"cause": "failover_began", "served_by": served_by} if served_by else {"cause": "outage_began"})}


def repeated(second: float, since: float, finding: str = "failed", served_by: str = "") -> Event:
    return {**began(second, finding, served_by=served_by), "began_at": at(since)}


def ended(second: float, since: float | None, finding: str = "", service: str = "s", what: str = "outage") -> Event:
    return {"at": at(second), "kind": "service", "name": service, "cause": f"{what}_ended",
            **({} if since is None else {"began_at": at(since)}), **({"finding": finding} if finding else {})}


def outage(start: float, end: float, finding: str = "failed", service: str = "s") -> list[Event]:
    return [began(start, finding, service), ended(end, start, service=service)]


def on_reserve(start: float, end: float, finding: str = "too_few", ending: str = "", service: str = "s") -> list[Event]:
    return [began(start, finding, service, "west"), ended(end, start, ending, service, "failover")]


def failover(start: float, end: float, finding: str = "failed", service: str = "s") -> list[Event]:
    return in_order(*outage(start, end, finding, service), *on_reserve(start, end, finding, service=service))


def in_order(*events: Event) -> list[Event]:
    return sorted(events, key=lambda one: str(one["at"]))


# The events, the node's gaps, and the lines of the summary. A problem begins with "!".
SUMMARIES = {
    "an outage comes before the failure that has caused it": (
        [*blips(0), *outage(1, 5)], [],
        [f"! outage s: it was out for 4s, because its instances failed; {NOBODY}",
         f"! crashed s: a: {REFUSED}; up again after 5s"]),
    "a run of outages is one line, and a pause of over an hour ends it": (
        [*(one for start in range(0, 800, 100) for one in outage(start, start + 20)), *outage(900, 920, "evicted"),
         *outage(4600, 4600, "drained")], [],
        [f"! outage s: it was out 9 times, for 3m in all, because its instances failed or were evicted; {NOBODY}",
         "! outage s: it was out for less than a second, because its instances were drained or out of service"]),
    "a restart is routine if it is over within a second": (
        [*outage(0, 0, "starting"), *outage(0, 2, "starting", service="t")], [],
        [f"! outage t: it was out for 2s, because its instances were starting; {NOBODY}",
         "outage s: it was out for less than a second, because its instances were starting"]),
    "a hang": (
        outage(0, 240, "no_response"), [],
        [("! outage s: it was out for 4m, because its instances did not respond; callers still got the silent "
          "instances")]),
    "a hang that outlasts its instances": (
        [began(0, "no_response"), event(900, "a", "unreachable", "UP", "DOWN", reason="silent")], [],
        [("! outage s: it has been out for 12h, because its instances did not respond; callers still got the silent "
          "instances until these were removed"), "! down s: a: silent; no recovery is recorded"]),
    "a run that goes on": (
        [*outage(0, 5), began(5)], [],
        [("! outage s: it has been out 2 times, for 12h in all, and still is, because its instances failed; nobody has "
          "served its callers")]),
    "a failover is one line with its outage, and the copies make no deployment": (
        [comes(0, "r1", reserve=True), *blips(1, 10, 20, name="r1", reserve=True), leaves(30, "a"),
         *failover(30, 50, "deregistered")], [],
        [f"! failover s: it was out for 20s, because its own instances were deregistered; {WEST}", "deregistered s: a",
         FAILBACK]),
    "a run of failovers has one failback": (
        [*failover(0, 20), *failover(60, 80)], [],
        [f"! failover s: it was out 2 times, for 40s in all, because its own instances failed; {WEST}", FAILBACK]),
    "a reserve that is lost": (
        in_order(*outage(0, 50), *on_reserve(0, 20, "failed", "reserve_lost")), [],
        [(f"! failover s: it was out for 50s, because its own instances failed; {WEST} for 20s; {NOBODY} for 30s; "
          "the reserve was lost meanwhile")]),
    "a reserve that comes hours late": (
        in_order(*outage(0, 10800), *on_reserve(7200, 10800, "failed")), [],
        [f"! failover s: it was out for 3h, because its own instances failed; {WEST} for 1h; {NOBODY} for 2h",
         FAILBACK]),
    "a partial failover is no outage": (
        on_reserve(0, 300), [],
        ["! failover s: it was on the reserve west for 5m, because too few of its own instances could take calls",
         FAILBACK]),
    "a partial failover around an outage": (
        in_order(*on_reserve(0, 50), *outage(10, 30)), [],
        [(f"! failover s: it was out for 20s, because its own instances failed; {WEST}; it was also on the reserve "
          "west for 30s, while too few of its own instances could take calls"), FAILBACK]),
    "a failover that lasts": (
        [began(0), began(0, served_by="west")], [],
        [("! failover s: it has been out for 12h, because its own instances failed; the reserve west has served its "
          "callers")]),
    "ends without their beginnings": (
        [ended(30, 0), ended(30, 0, what="failover"), ended(30, 10, service="t")], [],
        ["! failover s: it was out for 30s, for an unknown cause; a reserve served its callers",
         "! outage t: it was out for 20s, for an unknown cause",
         "failback s: its own instances have taken over from a reserve"]),
    "repeated beginnings and ends": (
        [began(0), began(10, "starting"), ended(30, 10), ended(31, 0)], [],
        [f"! outage s: it was out for 30s, because its instances failed; {NOBODY}"]),
    "an end that the node has missed does not join two outages": (
        [began(0), comes(50, "a"), *outage(5000, 5010)], [gap(20, 60)],
        [f"! outage s: it was out for at most 50s, because its instances failed; {NOBODY} (events may be missing)",
         f"! outage s: it was out for 10s, because its instances failed; {NOBODY}",
         "registered s: a (events may be missing)"]),
    "a service that was taken away on purpose had no outage, also if it reported DOWN first": (
        [event(0, "a", "changed", "UP", "DOWN"), began(0, "reported_down"), leaves(3, "a", "DOWN"),
         repeated(3, 0, "deregistered"), began(0, "drained", service="t"), ended(90, 0, "retired"),
         ended(90, 0, "retired", service="t")], [],
        [f"stopped s: it was stopped for 1m30s, {LEFT}; no instance returned, and it was retired"]),
    "the end of a job is one line, but an earlier deregistration keeps its own": (
        [leaves(0, "a"), leaves(900, "b"), began(900, "deregistered")], [],
        ["deregistered s: a", f"stopped s: it has been stopped for 11h45m, {LEFT}"]),
    "a service that has deregistered is stopped, and not out": (
        [*outage(0, 20, "deregistered"), *outage(60, 100, "deregistered"), began(0, "deregistered", service="t")], [],
        [f"stopped s: it was stopped 2 times, for 1m in all, {LEFT}",
         f"stopped t: it has been stopped for 12h, {LEFT}"]),
    "a stop ends an outage, and a failure ends a stop": (
        [began(0), repeated(600, 0, "deregistered"), repeated(9000, 0), ended(9030, 0)], [],
        [(f"! outage s: it was out for 10m, because its instances failed; {NOBODY}; then all its instances were "
          "deregistered"), f"! outage s: it was out for 30s, because its instances failed; {NOBODY}",
         f"stopped s: it was stopped for 2h20m, {LEFT}"]),
    "many stops are one line": (
        [began(0, "deregistered", service=name) for name in "abcd"], [],
        ["stopped 4 services: all instances of a, b, c and 1 more were deregistered"]),
    "a node that has stopped waiting does not say that the outage has ended": (
        [began(0, "evicted"), ended(600, 0, "forgotten")], [],
        [(f"! outage s: it was out for at least 10m, because its instances were evicted; {NOBODY}; no instance "
          "returned while this node waited for one")]),
    "one that had failed had one": (
        [began(0), ended(600, 0, "retired")], [],
        [(f"! outage s: it was out for 10m, because its instances failed; {NOBODY}; no instance returned, and it was "
          "retired")]),
    "a service that has moved to its reserve for good": (
        [began(0, "deregistered"), began(0, "deregistered", served_by="west"), ended(600, 0, "retired")], [],
        [("failover s: it was on the reserve west for 10m, because its own instances were deregistered; no instance "
          "returned, and it was retired")]),
    "the first own instance of a service is no end of a failover": (
        [ended(0, None, "no_own", what="failover")], [], []),
    **{f"a return after a retirement is a failback, also {when}": (
        [began(0), began(0, served_by="west"), ended(600, 0, "retired"), repeated(700, 0, "no_own", "west"), end], [],
        [(f"! failover s: it was out for 10m, because its own instances failed; {WEST}; no instance returned, and it "
          "was retired"), FAILBACK])
       for when, end in (("hours later", ended(9000, 0, what="failover")),
                         ("at a node that has forgotten the failover", ended(900, None, "no_own", what="failover")))},
    "an outage that changes its cause is one outage": (
        [began(0, "drained"), repeated(20, 0, "no_response"), ended(50, 0)], [],
        [("! outage s: it was out for 50s, because its instances were drained or out of service, and later did not "
          f"respond; callers still got the silent instances for 30s; {NOBODY} for 20s")]),
    "a failure after a drain is no planned end": (
        [began(0, "drained"), repeated(20, 0), ended(50, 0, "retired")], [],
        [("! outage s: it was out for 50s, because its instances were drained or out of service, and later failed; "
          f"{NOBODY}; no instance returned, and it was retired")]),
    "each reserve that has served is named once": (
        in_order(*failover(0, 50), repeated(10, 0, served_by="east, west"), repeated(20, 0, served_by="east")), [],
        [("! failover s: it was out for 50s, because its own instances failed; the reserves west, east served its "
          "callers"), "failback s: its own instances have taken over from the reserves west, east"]),
    "an outage that the node has learned from its peers has its true beginning": (
        [repeated(10, -590), ended(610, -590)], [],
        [f"! outage s: it was out for 20m, because its instances failed; {NOBODY}"]),
    "but the node cannot say that nobody served the callers before it knew of the failover": (
        in_order(repeated(10, -590), *on_reserve(10, 610, "failed"), ended(610, -590)), [],
        [f"! failover s: it was out for 20m, because its own instances failed; {WEST} for 10m", FAILBACK]),
    "ends that come only after a rollback and a new upgrade do not hide the recovery": (
        [began(0), began(0, served_by="west"), comes(50, "a"), ended(9002, 0), ended(9002, 0, what="failover")],
        [gap(20, 22, "stopped"), gap(9000, 9002, "stopped")],
        [f"! failover s: it was out for 50s, because its own instances failed; {WEST}", FAILBACK, "registered s: a"]),
    "nor does a repeated beginning": (
        [began(0, "drained"), comes(50, "a"), repeated(9002, 0), ended(9012, 0)],
        [gap(20, 22, "stopped"), gap(9000, 9002, "stopped")],
        [f"! outage s: it was out for 10s, because its instances failed; {NOBODY}",
         f"! outage s: it was out for 50s, because its instances were drained or out of service; {NOBODY}",
         "registered s: a"]),
    "nor do nodes that disagree about the beginning": (
        [*outage(0, 30), repeated(100, 0), ended(120, 0)], [],
        [f"! outage s: it was out 2 times, for 50s in all, because its instances failed; {NOBODY}"]),
    "nor does a peer that has missed the recovery": (
        [comes(50, "a"), crashes(100, "a"), repeated(100, 0), ended(120, 0)], [],
        [f"! outage s: it was out for 20s, because its instances failed; {NOBODY}",
         f"! crashed s: a: {REFUSED}; no recovery is recorded", "registered s: a"]),
    "a failover goes on as a partial one after a restart of the node": (
        in_order(*outage(0, 30), *on_reserve(0, 50, "failed"), comes(30, "a")), [gap(10, 12, "stopped")],
        [(f"! failover s: it was out for 30s, because its own instances failed; {WEST}; it was also on the reserve "
          "west for 20s, while too few of its own instances could take calls"), "registered s: a", FAILBACK]),
    "many services that are out together are named, the longest first": (
        in_order(*(one for number in range(22) for one in outage(0, 50 - number, service=f"s{number}")),
                 *outage(55, 58, service="s0"), *outage(0, 9, "no_response", service="db")), [],
        [("! outage 22 services: s0 (2 times, 53s), " + ", ".join(f"s{at} ({50 - at}s)" for at in range(1, 20))
          + " and 2 more (up to 30s) were out, because their instances failed; nobody served their callers"),
         ("! outage db: it was out for 9s, because its instances did not respond; callers still got the silent "
          "instances")]),
    "so are many that fail over": (
        in_order(*(one for name in "abcdef" for one in failover(0, 20, service=name))), [],
        [("! failover 6 services: a (20s), b (20s), c (20s), d (20s), e (20s), f (20s) were out, because their own "
          "instances failed; the reserve west served their callers"),
         "failback 6 services: the own instances of a, b, c and 3 more have taken over from their reserves"]),
}
