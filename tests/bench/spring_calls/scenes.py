"""The scenes, in the order in which they are played, and the starter's goal for each."""
import contextlib
import functools
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

import goals
from goals import Outcome
from registries import send
from slow_link import SlowLink

DELAY_S = 0.1
FAULT_S = 20
AFTER_RESTART_S = 5


def replace(stage, load) -> Outcome:
    """Replaces all instances as Kubernetes does without a readiness probe: once the port of a new one is open, an old
    one gets SIGTERM, and the next new one starts."""
    began, old, stage.instances = time.monotonic(), stage.instances, []
    with ThreadPoolExecutor(len(old)) as ending:
        for instance in old:
            new = stage.launch_instance()
            new.wait_for_start(new.port_is_open)
            ending.submit(instance.stop)
    for instance in stage.instances:
        instance.wait_ready()
    return Outcome(load, began, stage.recovers(load))


def replacement(stage, size: int) -> Outcome:
    stage.prepare(size)
    with stage.steady_load() as load:
        return replace(stage, load)


def replacement_with_far_node(stage) -> Outcome:
    stage.prepare(2)
    links = [stage.enter_context(contextlib.closing(SlowLink(node, DELAY_S))) for node in stage.registry]
    with stage.steady_load([link.url for link in links]) as load:
        return replace(stage, load)


def replacement_with_hung_node(stage) -> Outcome:
    """The callers can reach only one node at first, so that it is theirs. The instances choose freely."""
    stage.prepare(2)
    node, *others = stage.registry
    with stage.steady_load(hidden_nodes=others) as load:
        node.pause()
        try:
            return replace(stage, load)
        finally:
            node.resume()


def death(stage, loses_power: bool) -> Outcome:
    stage.prepare(2)
    with stage.steady_load() as load:
        began, victim = time.monotonic(), stage.instances.pop(0)
        if loses_power:
            stage.network.unplug([victim.place])
        victim.kill()
        died = time.monotonic()
        return Outcome(load, began, stage.recovers(load), died)


def bad_instance(stage, fault: str, size: int) -> Outcome:
    stage.prepare(2, stand_ins=size - 2)
    victim = stage.instances[0]
    with stage.steady_load(time_limit=fault == "HANG") as load:
        began = time.monotonic()
        with contextlib.suppress(ConnectionError):  # a port that closes may take the response with it
            send(victim, "PUT", f"/fault/{fault}")
        time.sleep(FAULT_S)
    if fault == "REFUSE":
        assert not victim.port_is_open(), "the instance does not refuse"
        stage.instances.pop(0).kill()
    else:
        send(victim, "PUT", "/fault/NONE")
    return Outcome(load, began)


def restart_without_registry(stage) -> Outcome:
    stage.prepare(2)
    with stage.steady_load():
        stage.registry.clean()
    for caller in stage.callers:
        caller.stop()
    stage.start_callers()
    began = time.monotonic()
    with stage.load(stage.rate) as load:
        time.sleep(AFTER_RESTART_S)
    return Outcome(load, began)


class Scene(NamedTuple):
    play: object
    goal: object


def bad(fault: str, size: int, bound: int) -> Scene:
    return Scene(functools.partial(bad_instance, fault=fault, size=size), functools.partial(goals.few_fail, bound))


SCENES = {
    "replace-single": Scene(functools.partial(replacement, size=1), goals.none_fails),
    "replace-two": Scene(functools.partial(replacement, size=2), goals.none_fails),
    "replace-far-node": Scene(replacement_with_far_node, goals.none_fails),
    "replace-hung-node": Scene(replacement_with_hung_node, goals.none_fails),
    "kill": Scene(functools.partial(death, loses_power=False), goals.only_received_posts_fail),
    "power": Scene(functools.partial(death, loses_power=True), goals.no_get_fails_and_none_waits),
    "500-of-two": bad("ERROR", 2, bound=40),
    "500-of-ten": bad("ERROR", 10, bound=8),
    "hang-of-two": bad("HANG", 2, bound=40),
    "hang-of-ten": bad("HANG", 10, bound=12),
    "refuse-of-two": bad("REFUSE", 2, bound=40),
    "refuse-of-ten": bad("REFUSE", 10, bound=8),
    "restart": Scene(restart_without_registry, goals.none_fails),
}
