"""The program of the keeper: see keeper.py. It ends with its standard input: when the server ends or reloads."""
import contextlib
import json
import os
import socket
from typing import Any

from .client import Client
from .errors import SettingError
from .keeper import DECLINED, LENGTH_BYTES, TAKEN, warn_of_absence
from .registration import Registration
from .workers import Workers


def serve(server: socket.socket) -> None:
    while True:
        length, files, _, _ = socket.recv_fds(server, LENGTH_BYTES, 1)
        if not length:
            return
        description = json.loads(server.recv(int.from_bytes(length, "big"), socket.MSG_WAITALL))
        server.sendall(_take(description, files[0]))


def _take(description: dict[str, Any], shared_file: int) -> bytes:
    try:
        client = Client(**description["settings"])
    except SettingError as error:  # the application may have removed the file of its token
        warn_of_absence(str(error))
        return DECLINED
    copy = Registration(client.settings, client._caller, client.clock, client._rng, *description["arguments"])
    copy.start_in_keeper(description["progress"], Workers(file=shared_file))
    return TAKEN


if __name__ == "__main__":
    with contextlib.suppress(ConnectionError):
        serve(socket.socket(fileno=0))
    os._exit(0)
