"""Plays each run in a process and a network of its own. Runs overlap, but their starts and overloads, which need most
of the CPU time, do not."""
import collections
import contextlib
import json
import multiprocessing
import multiprocessing.connection
import os
import shutil
import tempfile
from pathlib import Path

import score
import world
from agent import Failed
from routed_hosts import Network
from servers import StartFailed
from story import Story
from surroundings import Progress, of_this_run
from systems import SYSTEMS

DISK_MEGABYTES = 2048  # etcd reserves 128 for each node
REPEATS_MAX = 3  # of runs that lost their pace
CALM = "calm"


def keep_logs(folder, target):
    shutil.rmtree(target, ignore_errors=True)
    target.mkdir(parents=True)
    for log in [*folder.glob("*.log"), *folder.glob("*/*.log")]:
        shutil.copy(log, target / "-".join(log.relative_to(folder).parts))


def play(name, number, options, progress, parent):
    """Sends CALM, and at last the results or a Failed."""
    os.setsid()  # Ctrl-C reaches only the parent, which ends this process once
    with contextlib.suppress(PermissionError):
        os.nice(-10)  # the run needs little CPU time, but needs it on time
    folder = Path(tempfile.mkdtemp(prefix="muster-ap-or-cp-"))
    try:
        world.enter(str(folder), DISK_MEGABYTES)
        network, surroundings = Network(), of_this_run()
        system = SYSTEMS[name](folder, [network.add_host() for _ in range(3)], options.program)
        story = Story(system, network, folder, options.faults)
        run = story.play(lambda text: progress(f"{name} {number}, {text}"), lambda: parent.send(CALM))
        (folder / "results.log").write_text(json.dumps(run))  # also of a run that does not count
        parent.send({**surroundings, **run})
    except world.Impossible as problem:
        parent.send(Failed(f"this needs root and network namespaces: {problem}"))
    except (Failed, StartFailed, OSError) as problem:
        parent.send(Failed(f"{name} {number}: {problem}"))
    finally:
        keep_logs(folder, options.out / "ap-or-cp-logs" / f"{name}-{number}")
        world.leave(str(folder))


def measure(options):
    """Yields the results of each run. A run that lost its pace is repeated. Any other failure is raised once the runs
    under way have ended."""
    waiting = collections.deque((name, number + 1) for number in range(options.rounds) for name in options.servers)
    progress, playing, busy, repeats, failures = Progress(), {}, None, 0, []
    while playing or (waiting and not failures):
        if waiting and not failures and busy is None:
            name, number = waiting.popleft()
            progress(f"{name} {number}, starting")
            busy, sender = multiprocessing.Pipe(duplex=False)
            process = multiprocessing.get_context("fork").Process(
                target=play, args=(name, number, options, progress, sender), daemon=True)
            process.start()
            sender.close()
            playing[busy] = (name, number, process)
        for pipe in multiprocessing.connection.wait(playing):
            try:
                message = pipe.recv()
            except EOFError:
                message = Failed("a run has ended without results")
            busy = None if pipe is busy else busy
            if message == CALM:
                continue
            name, number, process = playing.pop(pipe)
            process.join()
            problem = message if isinstance(message, Failed) else score.lost_pace(message)
            if not problem:
                yield message
                continue
            progress(str(problem))
            if problem is not message and repeats < REPEATS_MAX:
                repeats += 1
                waiting.append((name, number))
            else:
                failures.append(problem)
    if failures:
        raise Failed(failures[0])
