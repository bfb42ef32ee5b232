"""A test of an application, which test_guide.py runs with pytest."""
import socket

import muster
import pytest


@pytest.fixture
def port():
    with socket.create_server(("127.0.0.1", 0)) as server:    # stands in for your service
        yield server.getsockname()[1]


def test_a_caller_finds_the_instance(muster_url, port):
    with muster.Client(nodes=[muster_url], drain_ms=0) as client:
        client.register("orders", "o1", port=port, status="UP")
        assert client.pick("orders").port == port
