"""Servers for Nacos's clients. They, and the clients, run only under tests/support/isolated."""
import base64
import itertools
import json
import secrets
import socket
import urllib.parse
import urllib.request

from servers import CACHE, Musterd, Process, StartFailed

GRPC_OFFSET = 1000

# Nothing else runs in the namespace, and the kernel uses higher ports for outgoing connections.
_ports = itertools.count(10_000)


def next_port():
    """An unused port. So are the ports that Nacos derives from it."""
    if "isolated" not in dict(socket.if_nameindex()).values():
        raise StartFailed("this program must run under tests/support/isolated")
    return next(_ports)


class NacosNode(Musterd):
    """A musterd that also serves Nacos's clients."""

    def __init__(self, directory, core=None, options=()):
        self.nacos_port = next_port()
        super().__init__(directory, core, next_port(), ["--nacos-listen", f"{self.host}:{self.nacos_port}", *options])


class Nacos(Process):
    """Nacos's own server, standalone and without its console. `need_nacos_server` installs it. With a `password`,
    clients must log in as `nacos`. `settings` go into its application.properties, and `jvm` are options for Java."""

    name = "nacos"
    ready_within, look_s = 600.0, 0.2

    def __init__(self, directory, core=None, *, port=None, password=None, settings=None, jvm=()):
        super().__init__(directory, core, port or next_port())
        next_port()  # its second port for gRPC is the one that a server on the next port would use
        self.nacos_port, self.password, self.jvm = self.port, password, jvm
        self.login = {}
        self.settings = {
            "nacos.server.main.port": self.port, "nacos.server.contextPath": "/nacos", "server.address": self.host,
            "db.pool.config.connectionTimeout": 300_000,  # on a busy machine, Derby needs more than the default 3 s
            "management.defaults.metrics.export.enabled": "false",
            "nacos.core.auth.system.type": "nacos",
            "nacos.core.auth.caching.enabled": "false",  # so that a new user can log in at once
            **{f"nacos.core.auth.{part}enabled": str(bool(password)).lower() for part in ("", "admin.", "console.")},
            "nacos.core.auth.server.identity.key": "identity",
            "nacos.core.auth.server.identity.value": secrets.token_hex(16),
            "nacos.core.auth.plugin.nacos.token.secret.key": base64.b64encode(secrets.token_bytes(48)).decode(),
            **(settings or {})}

    def command(self):
        home, built = self.directory.absolute(), CACHE / "nacos-server"
        (home / "conf").mkdir(exist_ok=True)
        (home / "conf" / "application.properties").write_text(
            "".join(f"{key}={value}\n" for key, value in self.settings.items()), encoding="utf-8")
        defines = {"nacos.standalone": "true", "nacos.home": home, "user.home": home,
                   "derby.stream.error.file": home / "derby.log", "nacos.server.ip": self.host,
                   "nacos.inetutils.ip-address": self.host, "nacos.remote.grpc.listen.ip": self.host,
                   "spring.config.additional-location": f"file:{home}/conf/"}
        opened = [f"--add-opens=java.base/java.{package}=ALL-UNNAMED" for package in ("lang", "lang.reflect", "util")]
        # Nacos needs two libraries named hessian. For the classes that both have, it needs those of version 4.
        [hessian] = built.glob("lib/hessian-4.*.jar")
        return ["java", *self.jvm, *opened, *(f"-D{key}={value}" for key, value in defines.items()),
                "-cp", f"{built}/classes:{hessian}:{built}/lib/*", "muster.interop.Server"]

    def ready(self):
        return self.answers("/nacos/v3/admin/core/state/readiness")

    def wait_ready(self):
        super().wait_ready()
        if self.password:
            self.request("POST", "auth/user/admin", password=self.password)
            user = self.request("POST", "auth/user/login", username="nacos", password=self.password)
            self.login = {"accessToken": user["accessToken"]}
        return self

    def request(self, method, path, **parameters):
        """The JSON with which a route below /nacos/v3/ responds."""
        url, form = f"http://{self.host}:{self.port}/nacos/v3/{path}", urllib.parse.urlencode(parameters)
        request = (urllib.request.Request(f"{url}?{form}", headers=self.login) if method == "GET" else
                   urllib.request.Request(url, form.encode(), self.login, method=method))
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.load(response)

    def publish(self, data_id, content, group="DEFAULT_GROUP"):
        """Stores configuration."""
        reply = self.request("POST", "admin/cs/config", dataId=data_id, groupName=group, content=content)
        assert reply["data"] is True, reply
