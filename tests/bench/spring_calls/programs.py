"""Runs the Spring applications. Their only properties are their name, their address, and the URLs of the nodes."""
import contextlib
import os
import socket
import subprocess
from pathlib import Path

import servers
from registries import JAVA

KINDS = {"servlet": ("RestClient", "RestTemplate", "Feign", "MVC-gateway"),
         "reactive": ("WebClient", "WebFlux-gateway")}


def class_path(kind: str, with_starter: bool) -> str:
    """muster's jars come last, so that one archive of classes is valid with and without them."""
    build = Path(os.environ["APPLICATIONS"], kind)
    jars = sorted(build.glob("lib/*.jar"))
    ours = [jar for jar in jars if jar.name.startswith("muster-")]
    others = [jar for jar in jars if jar not in ours]
    return ":".join(map(str, [build / "application.jar", *others, *(ours if with_starter else [])]))


def archive(kind: str) -> Path:
    return Path(os.environ["APPLICATIONS"], kind, "classes.jsa")


def make_archive(kind: str):
    """Saves the classes that the application loads, once for each build. Later starts then take less CPU time."""
    file = archive(kind)
    if not file.exists() or file.stat().st_mtime < file.with_name("application.jar").stat().st_mtime:
        with file.with_suffix(".log").open("wb") as log:
            subprocess.run([*JAVA, f"-XX:ArchiveClassesAtExit={file}", "-Dspring.context.exit=onRefresh",
                            "-cp", class_path(kind, with_starter=False), f"muster.bench.{kind}.Application"],
                           env={**os.environ, "POSTS": os.devnull}, stdout=log, stderr=log, check=True)


class Application(servers.Process):
    """It has a host and a home folder of its own, and keeps both when it starts again."""

    ready_within, look_s = 300.0, 0.1
    stop_within = 30.0  # from SIGTERM to SIGKILL, as in Kubernetes

    def __init__(self, stage, kind: str, service: str, urls: list[str], *options: str):
        self.place = stage.network.add_host()
        self.name, self.host, self.wrapper = kind, self.place.address, self.place.inside
        super().__init__(stage.folder / f"{kind}-{self.host}", port=servers.free_port())
        self.with_starter = stage.with_starter
        self.environment = {"HOME": str(self.directory), "XDG_CACHE_HOME": "", "POSTS": str(self.directory / "posts")}
        self.options = (f"--spring.application.name={service}", f"--server.port={self.port}",
                        f"--eureka.instance.hostname={self.host}",
                        f"--eureka.client.service-url.defaultZone={','.join(urls)}", *options)

    def command(self):
        return [*JAVA, f"-XX:SharedArchiveFile={archive(self.name)}", "-cp", class_path(self.name, self.with_starter),
                f"muster.bench.{self.name}.Application", *self.options]

    def port_is_open(self) -> bool:
        with contextlib.suppress(OSError), socket.create_connection((self.host, self.port), timeout=1):
            return True
        return False


class Instance(Application):
    def __init__(self, stage):
        super().__init__(stage, "instance", "orders", stage.urls)

    def ready(self):
        return self.answers("/ready")

    def posts(self) -> list[int]:
        """The ids of the POSTs that have arrived."""
        return [int(line) for line in (self.directory / "posts").read_text().split()]


class Caller(Application):
    def __init__(self, stage, kind: str, urls: list[str], time_limit: bool):
        super().__init__(stage, kind, kind, urls, *(["--spring.profiles.active=time-limit"] if time_limit else []))

    def ready(self):
        return self.port_is_open()

    def request_for(self, call) -> tuple[str, str]:
        """The path and the body that make it do this call."""
        path = "orders" if call.client.endswith("-gateway") else call.client
        return f"/{path}/{call.id}", '{"item":1}' if call.method == "POST" else ""
