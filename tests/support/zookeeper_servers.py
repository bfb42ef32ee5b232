"""Debian's ZooKeeper as a child process: one server, or an ensemble. It needs `zookeeper_packages` of
deploy/packages.sh. A server listens only on its own host, and has no admin server.
"""
import socket
import subprocess
from pathlib import Path

from servers import Group, Process, free_port

# The last two are for TLS.
CLASS_PATH = ":".join(f"/usr/share/java/{name}.jar"
                      for name in ("zookeeper", "slf4j-simple", "netty-codec", "netty-resolver"))
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx256m"]
# Sends the command `srvr` from inside a network namespace.
ASK = 'exec 3<>"/dev/tcp/$0/$1" && printf srvr >&3 && exec cat <&3'


class ZooKeeper(Process):
    """One server. It keeps its port and its data over a restart.

    It grants sessions of 2 to 20 ticks. `settings` are further lines of zoo.cfg, `properties` those of the JVM, such as
    {"readonlymode.enabled": "true"}. `prefix` runs it somewhere else, such as ["ip", "netns", "exec", NAME].
    """

    name = "zookeeper"

    def __init__(self, directory, core=None, port=None, *, host="127.0.0.1", tick_ms=500, settings=None,
                 properties=None, prefix=()):
        super().__init__(directory, core, port or free_port())
        self.host = host
        self.prefix = list(prefix)
        self.properties = {"org.slf4j.simpleLogger.showDateTime": "true", **(properties or {})}
        self.data = self.directory / "data"
        self.data.mkdir(exist_ok=True)
        self.settings = {"tickTime": tick_ms, "initLimit": 20, "syncLimit": 5, "dataDir": self.data,
                         "clientPortAddress": host, "clientPort": self.port, "maxClientCnxns": 0, "preAllocSize": 1024,
                         "admin.enableServer": "false", "4lw.commands.whitelist": "srvr",
                         **(settings or {})}

    @property
    def address(self):
        return f"{self.host}:{self.port}"

    def command(self):
        configuration = self.directory / "zoo.cfg"
        configuration.write_text("".join(f"{key}={value}\n" for key, value in self.settings.items()), encoding="utf-8")
        defines = [f"-D{key}={value}" for key, value in self.properties.items()]
        return [*self.prefix, *JAVA, *defines, "-cp", CLASS_PATH, "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                str(configuration)]

    def mode(self):
        """`standalone`, `leader`, `follower` or `read-only`. None while it serves no clients."""
        try:
            if self.prefix:
                reply = subprocess.run([*self.prefix, "bash", "-c", ASK, self.host, str(self.port)],
                                       capture_output=True, timeout=2, check=False).stdout
            else:
                with socket.create_connection((self.host, self.port), timeout=2) as connection:
                    connection.sendall(b"srvr")
                    reply = connection.makefile("rb").read()
        except (OSError, subprocess.TimeoutExpired):
            return None
        modes = [line.removeprefix("Mode: ") for line in reply.decode().splitlines() if line.startswith("Mode: ")]
        return modes[0] if modes else None

    def ready(self):
        return self.mode() in ("standalone", "leader", "follower")


class Ensemble(Group):
    """One server for each host, with the prefix of the same index. `options` are those of ZooKeeper."""

    def __init__(self, directory, hosts=("127.0.0.1",) * 3, prefixes=None, **options):
        unused = set()
        while len(unused) < 3 * len(hosts):
            unused.add(free_port())
        members = {f"server.{number}": f"{host}:{unused.pop()}:{unused.pop()}" for number, host in enumerate(hosts, 1)}
        super().__init__([])
        for number, host in enumerate(hosts, 1):
            server = ZooKeeper(Path(directory) / f"zookeeper-{number}", port=unused.pop(), host=host,
                               prefix=prefixes[number - 1] if prefixes else (), **options)
            server.settings.update(members)
            (server.data / "myid").write_text(f"{number}\n", encoding="utf-8")
            self.nodes.append(server)

    def leader(self):
        """The server that leads now, or None."""
        return next((server for server in self.nodes if server.started and server.mode() == "leader"), None)

    def __exit__(self, *_):
        self.clean()
