#!/usr/bin/env python3
"""Goal: the compose file and the Dockerfile do what README.md promises. The test needs no container engine. Method: it
reads both files. If `docker compose config` is installed, it checks the compose file, too. The walk
(deploy/compose/walk) tests the commands, the settings, the order and the health checks."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append("/usr/lib/python3/dist-packages")  # Debian's PyYAML works with any Python

import yaml

import dockerfile

ROOT = Path(__file__).resolve().parents[2]
FOLDER = ROOT / "deploy/compose"
DOCUMENT = yaml.safe_load((FOLDER / "compose.yaml").read_text(encoding="utf-8"))
SERVICES = DOCUMENT["services"]
BUILDS = {one["image"]: one["build"] for one in SERVICES.values() if "build" in one}
LONG_RUNNING = {name: one for name, one in SERVICES.items() if one["restart"] != "no"}
CLIENTS = ("prices", "orders", "shop", "prometheus")
SECRET_NAME = re.compile(r"secret|password|passwd|token|credential|private", re.IGNORECASE)
SECRET_LOOK = re.compile(r"\b[0-9a-fA-F]{24,}\b|muster_[\w-]{40,}|BEGIN [A-Z ]*PRIVATE KEY")
# The keys that compose.yaml may use. The test fails for any other key, since it may be misspelt.
KEYS = {"build", "cap_drop", "command", "depends_on", "deploy", "environment", "healthcheck", "image", "init", "logging", "network_mode",
        "pids_limit", "ports", "pull_policy", "read_only", "restart", "security_opt", "stop_grace_period", "tmpfs", "user", "volumes"}


def seconds(text):
    return int(re.fullmatch(r"(\d+)s", text).group(1))


class Compose(unittest.TestCase):
    def test_the_number_of_instances_of_each_service(self):
        self.assertEqual({name: one.get("deploy", {}).get("replicas", 1) for name, one in SERVICES.items()},
                         {"secret": 1, "node1": 1, "node2": 1, "node3": 1, "prices": 3, "orders": 2, "shop": 1, "cache": 1,
                          "prometheus": 1})

    def test_every_service_is_confined(self):
        for name, one in SERVICES.items():
            with self.subTest(name):
                self.assertLessEqual(set(one), KEYS)
                self.assertIs(one["read_only"], True)
                self.assertNotIn(str(one["user"]).split(":")[0], ("root", "0", ""))
                self.assertEqual(one["cap_drop"], ["ALL"])
                self.assertIn("no-new-privileges:true", one["security_opt"])

    def test_only_loopback_is_published(self):
        published = [port for one in SERVICES.values() for port in one.get("ports", [])]
        self.assertEqual(len(published), 5)
        for port in published:
            self.assertRegex(port, r"^127\.0\.0\.1:\d+:\d+$")

    def test_services_with_several_instances_have_no_fixed_name_or_port(self):
        for name in ("prices", "orders"):
            self.assertNotIn("ports", SERVICES[name])
            self.assertNotIn("container_name", SERVICES[name])

    def test_every_long_running_service_has_a_health_check(self):
        for name, one in LONG_RUNNING.items():
            with self.subTest(name):
                self.assertEqual(one["healthcheck"]["test"][:2], ["CMD", "redis-cli" if name == "cache" else "curl"])
                self.assertGreater(seconds(one["healthcheck"]["timeout"]), 0)

    def test_health_checks_are_rare_after_the_first_success(self):
        """Each health check starts a process in a container."""
        for name, one in LONG_RUNNING.items():
            check = one["healthcheck"]
            self.assertGreaterEqual(seconds(check["interval"]), 30, name)
            self.assertEqual((check["start_interval"], seconds(check["start_period"])), ("1s", 60), name)

    def test_services_have_enough_time_to_drain_after_sigterm(self):
        drain_ms = re.search(r"drain_deadline_ms = (\d+)", (ROOT / "config/musterd.toml").read_text(encoding="utf-8")).group(1)
        for name, one in LONG_RUNNING.items():
            self.assertGreater(seconds(one["stop_grace_period"]), int(drain_ms) / 1000, name)

    def test_the_nodes_differ_only_in_their_volumes_and_ports(self):
        def shared(name):
            return {key: value for key, value in SERVICES[name].items() if key not in ("build", "ports", "volumes")}
        self.assertEqual(shared("node1"), shared("node2"))
        self.assertEqual(shared("node1"), shared("node3"))

    def test_every_volume_is_declared_and_used(self):
        """No container mounts a file of the checkout, because the users of the images may not be able to read it."""
        self.assertEqual({volume.split(":")[0] for one in SERVICES.values() for volume in one.get("volumes", [])}, set(DOCUMENT["volumes"]))

    def test_services_wait_until_their_dependencies_are_healthy_or_have_ended(self):
        for name, one in SERVICES.items():
            for before, how in one.get("depends_on", {}).items():
                wanted = "service_healthy" if before in LONG_RUNNING else "service_completed_successfully"
                self.assertEqual(how["condition"], wanted, f"{name} after {before}")

    def test_docker_compose_accepts_the_file(self):
        if shutil.which("docker") is None or subprocess.run(["docker", "compose", "version"], capture_output=True, check=False).returncode:
            print("docker compose is not installed, so it does not check the file", file=sys.stderr)
            return
        checked = subprocess.run(["docker", "compose", "-f", FOLDER / "compose.yaml", "config", "--quiet"],
                                capture_output=True, text=True, check=False)
        self.assertEqual((checked.returncode, checked.stderr), (0, ""))


class Secret(unittest.TestCase):
    def test_no_file_contains_a_secret(self):
        for path in FOLDER.rglob("*"):
            if path.is_file() and path.suffix not in (".sum", ".png"):
                self.assertIsNone(SECRET_LOOK.search(path.read_text(encoding="utf-8")), path)
        for name, one in SERVICES.items():
            for variable, value in one.get("environment", {}).items():
                if SECRET_NAME.search(variable):
                    self.assertRegex(f"{variable}={value}", r"^\w+_FILE=/run/(muster|access)/[\w.]+$", name)

    def test_only_the_nodes_get_the_secret_and_cannot_change_it(self):
        for name in ("node1", "node2", "node3"):
            self.assertIn("secret:/run/muster:ro", SERVICES[name]["volumes"])
        mounted = {name for name, one in SERVICES.items() if any(volume.startswith("secret:") for volume in one.get("volumes", []))}
        self.assertEqual(mounted, {"secret", "node1", "node2", "node3"})

    def test_each_service_gets_only_its_own_token(self):
        for owner in CLIENTS:
            mounts = {name: volume for name, one in SERVICES.items() for volume in one.get("volumes", []) if volume.startswith(f"{owner}-access:")}
            self.assertEqual(mounts, {"secret": f"{owner}-access:/run/access/{owner}", owner: f"{owner}-access:/run/access:ro"})

    def test_no_node_is_insecure(self):
        self.assertNotRegex(str(SERVICES), r"(?i)insecure|http://node")

    def make_secrets(self, root):
        """Runs the script. Returns the contents of all files by their paths."""
        folders = [Path(root, name) for name in ("nodes", *CLIENTS)]
        for folder in folders:
            folder.mkdir(exist_ok=True)
        subprocess.run([FOLDER / "make-secrets", "node1:8761", *folders], check=True, capture_output=True)
        return {str(path.relative_to(root)): path.read_text(encoding="utf-8") for path in Path(root).glob("*/*")}

    def test_the_secrets_are_created_at_the_first_start_and_kept(self):
        with tempfile.TemporaryDirectory() as root:
            made = self.make_secrets(root)
            self.assertEqual(self.make_secrets(root), made)
            self.assertRegex(made["nodes/secret"], r"^[0-9a-f]{64}\n$")
            self.assertEqual([name for name, text in made.items() if "PRIVATE KEY" in text], ["nodes/node.key"])
            for name in made:
                self.assertEqual(Path(root, name).stat().st_mode & 0o007, 0 if name.startswith("nodes/") else 0o004, name)

    def test_all_secrets_are_created_anew_if_a_volume_was_removed(self):
        with tempfile.TemporaryDirectory() as root:
            before = self.make_secrets(root)
            shutil.rmtree(Path(root, "shop"))
            after = self.make_secrets(root)
            self.assertEqual(before.keys(), after.keys())
            self.assertFalse(before.items() & after.items())


class Images(unittest.TestCase):
    def setUp(self):
        self.stages = dockerfile.read(FOLDER / "Dockerfile")
        production = dockerfile.read(ROOT / "deploy/image/Dockerfile")
        self.assertEqual(production.arguments, self.stages.arguments)
        self.files = {name: "deploy/image/Dockerfile" if name in production else "deploy/compose/Dockerfile"
                      for name in (*self.stages, *production)}
        self.stages.update(production)

    def test_all_stages_have_the_same_base_which_is_an_argument(self):
        self.assertEqual(self.stages.arguments, {"BASE": "debian:12-slim", "MICROMAMBA": "mambaorg/micromamba:2"})
        self.assertEqual(self.stages.pop("micromamba").base, "${MICROMAMBA}")
        for stage in self.stages.values():
            self.assertTrue(stage.base == "${BASE}" or stage.base in self.stages, stage.name)

    def test_every_service_has_its_stage_and_its_user(self):
        for name, one in SERVICES.items():
            with self.subTest(name):
                build = BUILDS[one["image"]]
                self.assertEqual(build["dockerfile"], self.files[build["target"]])
                self.assertEqual((FOLDER / build["context"]).resolve(), ROOT)
                stage = self.stages[BUILDS[one["image"]]["target"]]
                self.assertEqual(stage.last("USER"), "10001:10001" if stage.name == "musterd" else one["user"])
                self.assertLess(max(stage.positions("RUN", "COPY"), default=-1), stage.positions("USER")[-1])

    def test_the_nodes_can_read_what_the_service_secret_writes(self):
        self.assertIn("usermod --uid 10001 muster", self.stages["musterd"].commands())
        self.assertRegex("\n".join(self.stages["secret"].commands()), r"(?m)^useradd --uid 10001 .* muster$")

    def test_one_service_builds_each_image(self):
        """Several builds of one image differ, so every `docker compose up` would recreate the containers."""
        self.assertEqual(len(BUILDS), sum("build" in one for one in SERVICES.values()))
        for name, one in SERVICES.items():
            self.assertTrue("build" in one or one["pull_policy"] == "never", name)

    def test_compose_file_and_image_run_the_same_command(self):
        for name, one in LONG_RUNNING.items():
            self.assertEqual(yaml.safe_load(self.stages[BUILDS[one["image"]]["target"]].last("CMD")), one["command"][:1], name)

    def test_images_of_services_do_not_contain_build_stages(self):
        for one in SERVICES.values():
            stages = self.stages.line_of(BUILDS[one["image"]]["target"])
            self.assertFalse([stage.name for stage in stages if stage.name.startswith("build-")])

    def test_only_apt_and_deploy_toolchain_download(self):
        for stage in self.stages.values():
            self.assertEqual(stage.positions("ADD"), [])
            for command in stage.commands():
                self.assertNotRegex(command, r"\b(curl|wget|git|npm|pip|go)\b (?!.*runtime-of)")

    def test_the_dockerfile_uses_only_scripts_that_are_tested(self):
        """`tests/run package` runs deploy/package, the walk deploy/compose/build, and `tests/run portable` deploy/toolchain.
        The others install packages, or make users and folders."""
        allowed = (r"deploy/package( --sync)?|deploy/compose/build (prices|runtime-of (health|secret|cache|prometheus))"
                   r"|deploy/toolchain /opt/toolchain( go| node| python)?"
                   r"|bash -c 'source deploy/packages\.sh; install_packages [^;]*'|apt-get (update|clean)"
                   r"|DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends /mnt/musterd_\*\.deb /mnt/muster-sync_\*\.deb ca-certificates curl")
        small = r"rm -rf /var/lib/apt/lists/\*( /etc/muster/\*)?|(groupmod|usermod|useradd) --(system|[gu]id 10001) .*|install -d -m 07(00|50|55) .*|chmod -R a\+rX \."
        for stage in self.stages.values():
            for command in stage.commands():
                self.assertRegex(command, rf"^({allowed}|{small})$")
        for script in ("deploy/package", "deploy/toolchain", "deploy/compose/build"):
            self.assertTrue(os.access(ROOT / script, os.X_OK), script)

    def test_an_edit_does_not_repeat_the_whole_build(self):
        """The tools are installed before the sources are copied, and the compilers keep their caches."""
        for name in ("build-musterd", "build-prices"):
            stage = self.stages[name]
            copied = " ".join(stage.all("COPY")).split()
            self.assertFalse({".", "deploy", "client", "tests"} & set(source for source in copied if source != "./"), name)
            tools, compile_step = stage.all("RUN")
            self.assertRegex(tools, "deploy/toolchain")
            self.assertIn("--mount=type=cache,target=/root/.cache/", compile_step)

    def test_cmake_can_configure_the_daemon_with_the_copied_files(self):
        with tempfile.TemporaryDirectory(prefix="muster-image-") as folder:
            for copied in self.stages["build-musterd"].all("COPY"):
                *sources, target = copied.split()
                for source in () if copied.startswith("--from=") else sources:
                    if (ROOT / source).is_dir():
                        shutil.copytree(ROOT / source, os.path.join(folder, target), dirs_exist_ok=True)
                    else:
                        os.makedirs(os.path.join(folder, target), exist_ok=True)
                        shutil.copy(ROOT / source, os.path.join(folder, target))
            configure = 'source deploy/release.sh && configure_build . build --preset shipped'  # as deploy/package does
            configured = subprocess.run(["bash", "-c", configure], cwd=folder, capture_output=True, text=True, check=False)
            self.assertEqual(configured.returncode, 0, configured.stderr)
            script = Path(folder, "build/deploy/cmake_install.cmake").read_text(encoding="utf-8")
            packaged = re.findall(rf'"({re.escape(folder)}/deploy/[^"]+)"', script)
            self.assertTrue(packaged)
            self.assertEqual([path for path in packaged if not os.path.exists(path)], [])

    def test_all_copied_files_exist(self):
        for stage in self.stages.values():
            for copied in stage.all("COPY"):
                *sources, _ = copied.removeprefix("--chmod=755 ").split()
                if sources[0].startswith("--from="):
                    stage_of_it = sources.pop(0).removeprefix("--from=")
                    self.assertIn(stage_of_it, self.stages)
                    sources = [source.removeprefix("/opt/muster/") for source in sources if stage_of_it == "sources"]
                for source in sources:
                    self.assertTrue(source == "." or list(ROOT.glob(source)), source)

    def test_all_users_of_the_images_can_read_the_copied_files(self):
        """COPY keeps the modes of files, and the checkout may be readable for one user only. So a stage first makes the
        files readable for all."""
        sources = self.stages["sources"]
        self.assertEqual(sources.commands(), ["chmod -R a+rX ."])
        self.assertGreater(sources.positions("RUN")[0], sources.positions("COPY")[-1])
        for one in SERVICES.values():
            for stage in self.stages.line_of(BUILDS[one["image"]]["target"]):
                for copied in stage.all("COPY"):
                    self.assertRegex(copied, "^--from=(sources|build-)|^--chmod=755 ", stage.name)

    def test_the_image_sets_the_owner_of_each_volume(self):
        """A new named volume gets the owner of the folder that the image has at its place."""
        for name, one in SERVICES.items():
            stage = self.stages[BUILDS[one["image"]]["target"]]
            made = "\n".join(stage.commands())
            for volume in one.get("volumes", []):
                source, target, *_ = volume.split(":")
                if volume.endswith(":ro"):  # with such a folder, this image would take the empty volume from the service `secret`
                    self.assertNotIn(target, made, name)
                    continue
                mode = "0755" if source.endswith("-access") else "07[05]0"
                self.assertRegex(made, rf"install -d -m {mode} -o {one['user']}( -g \w+)?( /\S+)* {target}(?!\S)", name)


if __name__ == "__main__":
    unittest.main(verbosity=2)
