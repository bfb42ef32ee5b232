"""A caller that never retries, and acts on a list that is some seconds old, as if its node were hanging."""
import collections
import http.client
import random
import threading
import time

PAUSE_S = 0.02


def call(port, host="127.0.0.1"):
    """The status of a POST, or the error."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    try:
        connection.request("POST", "/work", headers={"Host": f"{host}:{port}"})
        return connection.getresponse().status
    except (OSError, http.client.HTTPException) as error:
        return repr(error)
    finally:
        connection.close()


class LateCaller(threading.Thread):
    """Calls the ports that `listed` returned `late_s` ago, within a `with` block."""

    def __init__(self, listed, late_s):
        super().__init__()
        self.listed, self.late_s, self.ends = listed, late_s, threading.Event()
        self.served, self.failures = collections.Counter(), []

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.ends.set()
        self.join()

    def run(self):
        lists = collections.deque()
        while not self.ends.wait(PAUSE_S):
            lists.append((time.monotonic(), self.listed()))
            while len(lists) > 1 and lists[0][0] < time.monotonic() - self.late_s:
                lists.popleft()
            port = random.choice([*lists[0][1]] or [None])
            if (result := call(port) if port else "no instance") == 200:
                self.served[port] += 1
            else:
                self.failures.append((port, result))
