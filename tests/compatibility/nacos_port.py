"""Talks to the Nacos API of a daemon that has CONFIG."""
import sys
from pathlib import Path
from urllib.parse import urlencode

sys.path += [str(Path(__file__).resolve().parents[1] / folder) for folder in ("functional", "support")]

import http_exchange
from nacos_grpc import NacosConnection

CONFIG = '[nacos]\nlisten = "127.0.0.1:0"\n'
INSTANCE = "/nacos/v1/ns/instance"


def ports(daemon):
    return [int(port) for port in daemon.wait_for_log(r"nacos address=\S+ http_port=(\d+) grpc_port=(\d+)").groups()]


def request(daemon, method, path, parameters, headers=None):
    """The parameters of a POST are a form, and all others a query."""
    text, headers = urlencode(parameters), headers or {}
    with http_exchange.Connection(ports(daemon)[0]) as connection:
        if method != "POST":
            return connection.exchange(method, f"{path}?{text}", headers)
        headers = {"Content-Type": "application/x-www-form-urlencoded", **headers}
        return connection.exchange(method, path, headers, text.encode())


def connect(daemon):
    """A gRPC connection without a setup."""
    return NacosConnection(ports(daemon)[1])
