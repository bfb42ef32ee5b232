"""Starts the programs that the tests of this folder share. They use their default ports, so the tests run in
tests/support/isolated, where no program can call home either."""
import http.client
import re
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "functional")]

import servers
from consul_calls import consul_port
from consul_servers import PROGRAMS

CHECKS = '[checks]\nallow = ["127.0.0.0/8", "192.0.2.0/24", "198.18.0.1/32"]\n'  # see tests/support/isolated


def fetch(port, path, host=None):
    """Returns the text of a response with status 200."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
    try:
        connection.request("GET", path, headers={"Host": host} if host else {})
        response = connection.getresponse()
        text = response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        raise AssertionError(f"{host or port}{path}: {error!r}") from None
    finally:
        connection.close()
    assert response.status == 200, f"{host or port}{path}: {response.status} {text}"
    return text


class Program(servers.Process):
    """It is ready when `path` gets 200, or at once. `{port}` in the command stands for its port."""

    ready_within = 180.0

    def __init__(self, folder, name, words, path=None, port=None):
        super().__init__(folder, port=port or servers.free_port())
        self.name, self.path = name, path
        self.words = [str(word).replace("{port}", str(self.port)) for word in words]

    def command(self):
        return self.words

    def ready(self):
        return self.path is None or self.answers(self.path)


def haproxy(folder, nodes, token=None):
    """Serves port 8500 with the manual's configuration."""
    page = (TESTS.parent / "docs" / "guides" / "proxy.md").read_text(encoding="utf-8")
    recipe = re.search(r"```haproxy\n(.*?)```", page, re.DOTALL)[1]
    for number, node in enumerate(nodes, 1):
        recipe = recipe.replace(f"10.0.0.{number}:8500", f"127.0.0.1:{consul_port(node)}")
    config = folder / "haproxy.cfg"
    config.write_text(recipe, encoding="utf-8")
    variable = f"MUSTER_TOKEN={token}" if token else "--unset=MUSTER_TOKEN"
    return Program(folder, "haproxy", ["env", variable, "/usr/sbin/haproxy", "-db", "-f", config],
                   "/v1/status/leader", 8500)


def traefik(folder, *options):
    """Routes by the header Host, which is the name of a service."""
    return Program(folder, "traefik", [
        PROGRAMS / "traefik", "--global.checknewversion=false", "--global.sendanonymoususage=false",
        "--entrypoints.web.address=127.0.0.1:{port}", "--ping.entrypoint=web", "--providers.consulcatalog=true",
        *options], "/ping")
