#!/usr/bin/env python3
"""Goal: CI drops no check, gives every commit the same parts and seeds, runs them side by side within the machine's
limits, and resumes only with the same inputs.
Method: the list of parts and the schedule are read directly. `.ci/run` runs in a small repository, where the test makes
the commits and a script stands in for the commands."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests/functional"), str(ROOT / ".ci")]

import checkout
import costs
import musterd
import namespaces
import parts
from part import Pace, Part, Stage, with_needs
from schedule import Schedule

RECORD = "tests/linters/last_full_check.txt"
# It notes its call, and then runs the commands in $STEP.
STAND_IN = '#!/bin/sh\necho "${SEED:-}${MUSTER_SIM_SEED:-}:$*" >>build/calls\neval "${STEP:-}"\n'
FEW_PARTS = """
from part import Pace, Part, Stage
build = Part("build", "tests/run build", reads=("server/",), pace=Pace.COMPUTES, stage=Stage.WHOLE)
EVERY_COMMIT = [Part("unit", "tests/run unit", (build,), reads=("tests/unit/",)),
                Part("lint", "tests/run lint", reads=("",))]
ALL = [*EVERY_COMMIT, Part("nacos", "tests/run nacos", (build,), ("server/nacos/", "docs/nacos.md")),
       Part("helm", "tests/run helm", subject=("deploy/helm/",)),
       Part("portable", "tests/run portable", subject=("tests/portable/",), clones=True)]
"""


def output_of(*command, folder=ROOT, **variables):
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("GIT_", "CI_"))}
    return subprocess.run(command, cwd=folder, env={**environment, **variables}, text=True, timeout=60, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


class Coverage(unittest.TestCase):
    steps = tuple(re.sub(r"^env \S+ ", "", part.command).split() + [""] for part in with_needs(parts.ALL)
                  if "tests/run" in part.command.split() and part.stage is not Stage.INSTALL)

    def selected_by(self, *files):
        return {part.name for part in parts.ALL if checkout.covered(part.subject, files)}

    def test_every_set_but_the_benchmarks_runs(self):
        sets = set(re.findall(r"(?m)^tests/run ([a-z0-9]+)", output_of("tests/run", "help").stdout))
        self.assertEqual(sets - {step[1] for step in self.steps}, {"all", "bench", "help"})

    def test_every_commit_gets_both_commands_of_the_readme_and_all_that_they_leave_out(self):
        commands = {part.command for part in parts.EVERY_COMMIT}
        self.assertLessEqual({"deploy/quickstart --check", "tests/run", "tests/run unit --with slow", "tests/run sim",
                              "tests/run functional --with slow --without alone", "tests/run functional --with alone",
                              "tests/run net", "tests/run prometheus", "tests/run previous"}, commands)

    def test_every_part_of_interop_runs(self):
        parts = set(re.findall(r"(?m)^  ([a-z-]+) ", output_of("tests/interop/run", "help").stdout))
        run = {part for step in self.steps if step[1] == "interop" for part in step[2:-1]}
        larger_parts = {"starter": "starter-all"}
        self.assertEqual({larger_parts.get(part, part) for part in parts}, run)

    def test_every_set_of_cpp_runs_with_sanitizers(self):
        self.assertEqual({step[2] for step in self.steps if step[1] == "sanitized"},
                         {"unit", "net", "sim", "functional", "prometheus", "sync"})

    def test_wrong_arguments_start_no_set(self):
        for words in ("bogus", "sanitized bogus", "sanitized demo", "all unit", "demo --help", "sanitized sync x"):
            done = output_of("tests/run", *words.split())
            self.assertEqual(done.returncode, 2, words)
            self.assertRegex(done.stdout, r"^There is no set|takes no arguments")

    def test_each_path_covers_a_file(self):
        files = output_of("git", "ls-files", "--cached", "--others", "--exclude-standard").stdout.splitlines()
        paths = {path for part in with_needs(parts.ALL) for path in part.subject + part.reads}
        self.assertEqual([path for path in paths if not checkout.covered([path], files)], [])

    def test_each_file_of_interop_selects_a_part(self):
        files = checkout.covered(["tests/interop/"], output_of("git", "ls-files").stdout.splitlines())
        paths = {path for part in parts.ALL for path in part.subject}
        self.assertEqual(set(files) - set(checkout.covered(paths, files)), {"tests/interop/run"})  # CI always runs it

    def test_a_change_of_the_core_selects_the_real_clients_and_a_readme_selects_nothing(self):
        for file in ("server/core/node.cpp", "server/api/lists/a.cpp"):
            self.assertLessEqual({"clients", "cluster", "nacos", "nacos-frameworks", "consul-programs", "consul-spring",
                                  "dns", "starter-all"}, self.selected_by(file))
        self.assertEqual(self.selected_by("server/core/README.md"), set())

    def test_a_change_outside_the_core_selects_the_real_clients_that_test_it(self):
        for file, names in (("server/net/tls/a.cpp", {"secure", "nacos-secure"}),
                            ("server/net/checks/a.cpp", {"crash"}),
                            ("server/net/peers/a.cpp", {"cluster", "nacos-failover"}),
                            ("server/api/v1/a.cpp", {"schemathesis", "sync-regions"}),
                            ("client/PLAIN-HTTP.md", {"java"}), ("docs/guides/importing-pods.md", {"sync-kubernetes"})):
            self.assertLessEqual(names, self.selected_by(file), file)

    def test_a_change_selects_the_newest_spring_and_openssl_and_the_manual_names_those(self):
        self.assertIn("newest-spring", self.selected_by("client/spring/a"))
        self.assertIn("newest-openssl", self.selected_by("server/net/tls/a"))
        self.assertEqual([part.name for part in parts.EVERY_COMMIT if part.name.startswith("newest-")], [])
        pinned = re.findall(r"(?m)^newest_(\w+)=(.+)", (ROOT / "tests/interop/newest/needs.sh").read_text("utf-8"))
        self.assertEqual(len(pinned), 3)
        page = (ROOT / "docs/reference/tested.md").read_text("utf-8").lower()
        for name, version in pinned:
            self.assertIn(f"{name.replace('_', ' ')} {version}", page)

    def test_each_part_has_a_name_of_its_own_and_each_recorded_cost_a_part(self):
        names = [part.name for part in with_needs(parts.ALL)]
        self.assertCountEqual(names, set(names))
        self.assertLessEqual(set(costs.read(costs.USUAL)), set(names))


class Scheduling(unittest.TestCase):
    def schedule(self, *rows, memory_mib=10_000):
        """Each row has a part, its CPU seconds, its wall seconds and its memory."""
        self.subject = Schedule({part: costs.Cost(*cost) for part, *cost in rows}, 2, memory_mib)

    def started(self):
        return [part.name for part in self.subject.start()]

    def test_parts_that_wait_run_side_by_side_while_the_cores_suffice_and_the_longest_start_first(self):
        a, b, c, d = (Part(name, "") for name in "abcd")
        self.schedule((a, 50, 100, 1), (b, 100, 200, 1), (c, 150, 300, 1), (d, 200, 400, 1))
        self.assertEqual(self.started(), ["d", "c", "b"])
        self.assertEqual(self.started(), [])
        self.subject.end(c, True)
        self.assertEqual(self.started(), ["a"])

    def test_memory_limits_them_too_but_one_always_runs(self):
        a, b, c = Part("a", ""), Part("b", "", pace=Pace.COMPUTES), Part("c", "")
        self.schedule((a, 1, 300, 600), (b, 400, 200, 5000), (c, 1, 100, 400), memory_mib=1000)
        self.assertEqual(self.started(), ["a", "c"])
        self.subject.end(a, True)
        self.assertEqual(self.started(), [])
        self.subject.end(c, True)
        self.assertEqual(self.started(), ["b"])

    def test_only_parts_that_compute_run_beside_one_that_measures(self):
        alone, waits = Part("alone", "", pace=Pace.ALONE), Part("waits", "")
        computing = [Part(name, "", pace=Pace.COMPUTES) for name in "xyz"]
        self.schedule((alone, 1, 300, 1), (waits, 1, 200, 1), *((part, 9, 9, 1) for part in computing))
        self.assertEqual(self.started(), ["alone", "x", "y"])
        self.subject.end(alone, True)
        self.assertEqual(self.started(), ["waits"])

    def test_an_installation_starts_although_all_cores_compute(self):
        computing = [Part(name, "", pace=Pace.COMPUTES) for name in "xyz"]
        self.schedule(*((part, 900, 500, 1) for part in computing), (Part("tools", "", pace=Pace.INSTALLS), 9, 9, 1))
        self.assertEqual(self.started(), ["x", "y", "tools"])

    def test_a_lock_goes_first_to_the_part_with_the_most_work_behind_it(self):
        long, short = (Part(name, "", pace=Pace.COMPUTES, lock="folder") for name in ("long", "short"))
        self.schedule((long, 100, 50, 1), (short, 10, 5, 1), (Part("test", "", (short,)), 1, 500, 1))
        self.assertEqual(self.started(), ["short"])
        self.subject.end(short, True)
        self.assertEqual(self.started(), ["test", "long"])


class Skips(unittest.TestCase):
    def test_a_skipped_case_fails_in_ci_and_is_reported_elsewhere(self):
        suite = ("import musterd, unittest\n"
                 "class Sample(unittest.TestCase):\n"
                 "    def test(self): self.{}('why')\n"
                 "musterd.main()")
        for call, ci, code in (("skipTest", "true", 1), ("skipTest", "", musterd.SKIPPED), ("fail", "", 1),
                               ("assertTrue", "true", 0)):
            done = output_of(sys.executable, "-Bc", suite.format(call), folder=ROOT / "tests/functional", CI=ci)
            self.assertEqual(done.returncode, code, done.stdout)

    def test_every_functional_suite_uses_the_shared_main(self):
        self.assertEqual([file.name for file in ROOT.glob("tests/functional/*/test_*.py")
                          if re.search(r"unittest\.main\(", file.read_text())], [])


class Runs(unittest.TestCase):
    def setUp(self):
        namespaces.unshare("--net")
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / ".ci", self.root / ".ci")
        self.write(".ci/parts.py", FEW_PARTS)
        for path in ("deploy/packages.sh", "deploy/build.sh", "tests/support/isolated"):
            self.write(path, (ROOT / path).read_text())
        self.write("tests/run", STAND_IN)
        self.write(".gitignore", "/build/\n")
        self.write(RECORD, "first")
        self.git("init", "--quiet")
        self.commit()

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)
        (self.root / path).chmod(0o755)

    def git(self, *words):
        done = output_of("git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words, folder=self.root,
                         GIT_CONFIG_GLOBAL=os.devnull)
        self.assertEqual(done.returncode, 0, done.stdout)

    def commit(self, message="change"):
        self.git("add", "--all")
        self.git("commit", "--quiet", "--allow-empty", "--message", message)

    def ci(self, *words, **variables):
        return output_of("bash", ".ci/run", *words, folder=self.root, **variables)

    def calls(self, *words, **variables):
        """Returns SEED:ARGUMENTS for each step that runs."""
        self.write("build/calls", "")
        self.ci(*words, **variables)
        return sorted((self.root / "build/calls").read_text().splitlines())

    def table(self, done):
        """Returns the verdict and the figures of each part."""
        rows = re.findall(r"(?m)^ *(ok|ok earlier|FAIL|NOT RUN) ([ \d]+)  (\S+)$", done.stdout)
        return {name: (verdict, *map(int, figures.split())) for verdict, figures, name in rows}

    def test_every_commit_gets_the_same_parts_and_seeds(self):
        first = self.calls()
        self.assertEqual(first, [":build", ":lint", ":unit"])
        self.assertEqual(self.calls(SEED="7", MUSTER_SIM_SEED="7"), first)
        self.write("deploy/helm/values.yaml", "")
        self.commit()
        self.assertEqual(self.calls(), first)

    def test_a_name_or_a_pattern_chooses_parts_with_what_they_need(self):
        self.assertEqual(self.calls("na*", "helm", "--seed", "7"), ["7:build", "7:helm", "7:nacos"])
        self.assertEqual(self.calls("all", "--plan"), [])

    def test_parts_run_at_the_same_time_and_each_has_a_network_of_its_own(self):
        # Each opens one end of a pipe, which blocks until the other has started.
        step = ('readlink /proc/self/ns/net >build/$1.network; ip route show default >>build/routes; '
                'if [ $1 = helm ]; then echo >build/pipe; else cat build/pipe; fi')
        self.write(".ci/costs.txt", "head\nhelm 0 1 1\nlint 0 1 1\n")
        self.write("build/routes", "")
        os.mkfifo(self.root / "build/pipe")
        self.assertEqual(self.ci("helm", "lint", STEP=step).returncode, 0)
        networks = {file.read_text().strip() for file in self.root.glob("build/*.network")}
        self.assertEqual(len(networks - {os.readlink("/proc/self/ns/net")}), 2)
        self.assertEqual((self.root / "build/routes").read_text(), "")

    def test_since_adds_every_part_whose_subject_has_changed(self):
        self.write("tests/portable/run", "moved")
        self.write("server/nacos/a.cpp", "")
        self.commit()
        self.git("tag", "before")
        self.assertEqual(self.calls("--since", "before"), [":build", ":lint", ":unit"])
        self.git("mv", "tests/portable/run", "elsewhere")
        self.commit()
        self.write("server/nacos/a.cpp", "not committed")
        self.write("deploy/helm/untracked.yaml", "")
        self.assertEqual(self.calls("--since", "before"), [":build", ":helm", ":lint", ":nacos", ":portable", ":unit"])

    def test_a_long_run_resumes_with_the_parts_that_have_not_passed(self):
        stopped = self.ci("all", STEP='[ "$1" != build ] || { kill $PPID; sleep infinity; }')
        self.assertEqual(stopped.returncode, 128 + 15, stopped.stdout)
        self.assertIn(":unit", self.calls("all", STEP='[ "$1" != nacos ]'))
        self.commit("the same files")
        self.assertEqual(self.calls("all"), [":build", ":nacos"])
        done = self.ci("all")
        self.assertEqual((done.returncode, self.table(done)["helm"][0]), (0, "ok earlier"), done.stdout)

    def test_the_run_of_a_release_resumes_in_another_clone(self):
        self.ci("all")  # these passes stay in the build folder
        self.assertEqual(self.calls("--release", "lint", "helm", "portable", STEP='[ "$1" != helm ]'),
                         [":helm", ":lint", ":portable"])
        self.commit()
        self.git("clean", "-dffx")
        self.assertEqual(self.calls("--release", "all"), [":build", ":helm", ":nacos", ":unit"])
        self.write("deploy/helm/a", "new")
        self.assertEqual(self.calls("--release", "all"), [":helm", ":lint"])
        self.assertEqual(len(costs.read(self.root / ".ci/passed.txt")), 6)

    def test_a_part_runs_again_only_if_its_own_inputs_or_those_of_its_build_have_changed(self):
        self.ci("all")
        for path, again in (("deploy/helm/a", "helm"), ("tests/unit/a", "build unit"), ("server/README.md", ""),
                            ("docs/nacos.md", "build nacos"), ("server/a", "build nacos unit")):
            self.write(path, "new")
            self.assertEqual(self.calls("all"), sorted(f":{name}" for name in ["lint", *again.split()]), path)
        (self.root / "deploy/helm/a").chmod(0o644)
        self.assertEqual(self.calls("all"), [":helm", ":lint"])
        self.write(".ci/parts.py", FEW_PARTS.replace("run helm", "run helm --more"))
        self.assertEqual(self.calls("all"), [":helm --more", ":lint"])
        self.assertEqual(len(self.calls("all", "--seed", "2")), 6)

    def test_a_part_that_tests_a_clone_runs_again_after_the_commit(self):
        self.write("tests/portable/run", "new")
        self.ci("all")
        self.commit()
        self.assertEqual(self.calls("all"), [":portable"])

    def test_a_failure_ends_the_mark_of_an_earlier_pass(self):
        self.ci()
        self.ci(STEP='[ "$1" != lint ]')
        self.assertEqual(self.calls("--since", "HEAD"), [":lint"])

    def test_a_part_leaves_no_mark_if_an_input_changes_meanwhile(self):
        self.ci("lint", STEP="touch a")
        (self.root / "a").unlink()
        self.assertEqual(self.calls("lint", "--since", "HEAD"), [":lint"])

    def test_the_record_of_the_linters_is_no_change(self):
        self.assertEqual(self.ci(STEP=f"echo second >{RECORD}").returncode, 0)
        self.assertEqual(self.calls("--since", "HEAD"), [])
        self.commit()
        self.assertEqual(self.calls("--since", "HEAD~"), [])

    def test_each_run_keeps_its_reports(self):
        for code in (1, 0):
            self.ci("helm", STEP=f'touch "$CI_REPORTS/set.xml"; echo said {code}; exit {code}')
        kept = [(file.with_name("parts.txt").read_text().splitlines()[2].split()[0],
                 file.with_name("helm.log").read_text()) for file in self.root.glob("build/ci/reports/*/set.xml")]
        self.assertCountEqual(kept, [("FAIL", "said 1\n"), ("ok", "said 0\n")])

    def test_the_costs_include_the_processes_that_a_part_has_started(self):
        self.write("build/work.py", "import time\nheld = b'x' * 200 * 2**20\nwhile time.process_time() < 1: pass")
        earlier = costs.Cost(1, 2, 3)
        costs.write(self.root / ".ci/costs.txt", {"nacos": earlier, "removed-part": earlier})
        done = self.ci("helm", "--record", STEP="python3 build/work.py; true")
        _, cpu_s, wall_s, memory_mib = self.table(done)["helm"]
        self.assertTrue(1 <= cpu_s <= wall_s and memory_mib >= 200, (cpu_s, wall_s, memory_mib))
        self.assertEqual(costs.read(self.root / ".ci/costs.txt"),
                         {"helm": (cpu_s, wall_s, memory_mib), "nacos": earlier})

    def test_a_build_that_is_only_repeated_keeps_its_recorded_cost(self):
        self.ci("unit")
        first = costs.Cost(500, 600, 700)
        costs.write(self.root / ".ci/costs.txt", {"build": first, "unit": first})
        self.ci("unit", "--record")
        recorded = costs.read(self.root / ".ci/costs.txt")
        self.assertEqual((recorded["build"], recorded["unit"].cpu_s < first.cpu_s), (first, True))

    def test_a_failure_is_shown_and_stops_only_the_parts_that_need_it(self):
        done = self.ci("all", STEP='[ "$1" != build ] || { echo the cause; false; }')
        self.assertEqual({name: row[0] for name, row in self.table(done).items()},
                         {"build": "FAIL", "unit": "NOT RUN", "nacos": "NOT RUN", "lint": "ok", "helm": "ok",
                          "portable": "ok"})
        self.assertIn("\nthe cause\n", done.stdout)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (1, "3 passed, 3 failed"))

    def test_a_wrong_argument_is_named(self):
        for words, message in (("unit hlem", "no part 'hlem'"), ("--since mian", "no commit 'mian'"),
                               ("--since", "--since: expected one argument"), ("all --seed x", "needs a number"),
                               ("--sead 1", "unrecognized arguments: --sead")):
            done = self.ci(*words.split())
            self.assertEqual(done.returncode, 2, words)
            self.assertIn(message, done.stdout)


if __name__ == "__main__":
    musterd.main()
