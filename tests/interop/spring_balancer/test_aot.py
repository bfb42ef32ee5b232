#!/usr/bin/env python3
"""Goal: an application with the starter can be prepared for Spring's AOT mode, and then has muster's balancer.
Method: runs Spring's AOT processor on a caller, starts that with the generated code, and gives an instance a fault."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from test_balancer import DEFAULTS, SCENES_MAX, Scenes

# isort: split
from spring_program import JAVA  # test_balancer has put its folder into the path

# As Spring Cloud requires, the application names its services, and has no refresh scope.
SERVICES = ",".join(f"scene-{number}" for number in range(SCENES_MAX - 6, SCENES_MAX))
SETTINGS = (*DEFAULTS, "spring.cloud.refresh.enabled=false", f"spring.cloud.loadbalancer.eager-load.clients={SERVICES}")


def prepare(build, into):
    """Makes a build with the generated classes."""
    classes, sources = into / "classes", into / "sources"
    shutil.copytree(build / "classes", classes)
    (into / "lib").symlink_to(build / "lib")
    path = f"{classes}:{into}/lib/*"
    generated = into / "generated"
    subprocess.run([*JAVA, "-cp", path, "org.springframework.boot.SpringApplicationAotProcessor",
                    "muster.interop.Caller", sources, generated / "resources", generated / "classes", "muster",
                    "caller", *(f"--{one}" for one in SETTINGS)], check=True, stdout=subprocess.DEVNULL)
    for folder in generated.iterdir():
        shutil.copytree(folder, classes, dirs_exist_ok=True)
    subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "-nowarn", "-proc:none", "-cp", path, "-d", classes,
                    *sources.rglob("*.java")], check=True)
    (classes / "spring.properties").write_text("spring.aot.enabled=true\n", encoding="ascii")


class Prepared:
    settings = SETTINGS

    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        prepare(Path(os.environ["BUILDS"], cls.kind), folder)
        cls.kind = folder
        super().setUpClass()

    def test_a_post_leaves_an_instance_that_refuses(self):
        self.assertIn("Starting AOT-processed", self.caller.log())
        self.assertNotIn(f"scene-{SCENES_MAX - 1} keep their own balancer", self.caller.log())
        for client in self.clients:
            name, (bad, good) = self.working_service(client, 2)
            bad.set_fault("refuse")
            self.assertEqual(self.caller.call(client, name, 20, "X-Post", "N"), [good.name] * 20)
            self.assertIn(f"Ejected {bad.name} of {name} ", self.caller.log())


class Servlet(Prepared, Scenes):
    kind, clients = "servlet", ("RestTemplate", "Feign", "MVC-gateway")


class Reactive(Prepared, Scenes):
    kind, clients = "reactive", ("WebClient", "WebFlux-gateway")


if __name__ == "__main__":
    unittest.main()
