#!/usr/bin/env python3
"""Shows that each check can fail, and only in new files. It runs the real tools on small sample projects."""
import contextlib
import io
import json
import os
import re
import shutil
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import checks
import full_check
import new_files
import run
import tools

COMPILER = shutil.which("g++")  # a whole path, as CMake writes it. With it, clang-tidy chooses the standard library
# Each sample has one fault for the linter in line 1, and one for the type checker in line 2.
PYTHON = 'import os\nCOUNT: int = "one"\n'
JAVASCRIPT = "debugger;\n/** @type {number} */ export const count = 'one';\n"
CPP = "inline int* NAME() { return 0; }\n"
GO = 'package app\n\nimport "fmt"\n\nfunc NAME() { fmt.Printf("%d", "one") }\n'
JAVA = "import java.util.List;\nclass Sample {}\n"
WORKFLOW = "on: push\njobs:\n  test:\n    runs-on: ubuntu-24.04\n    steps:\n      - run: echo ${{ github.nothing }}\n"
RUST = {"crate/Cargo.toml": '[package]\nname = "sample"\nversion = "0.0.0"\n',
        "crate/Cargo.lock": 'version = 3\n\n[[package]]\nname = "sample"\nversion = "0.0.0"\n',
        "crate/src/main.rs": "fn main() {\n    return;\n}\n"}


def commit(root):
    """Commits all files, and returns the id."""
    tools.git(root, "add", "--all")
    tools.git(root, "-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false",
              "commit", "--quiet", "--allow-empty", "--no-verify", "--message=sample")
    return tools.git(root, "rev-parse", "HEAD").strip()


@contextlib.contextmanager
def sample_project(old):
    """Yields the root of a repository whose base commit has these files."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    with tempfile.TemporaryDirectory() as name, mock.patch.dict(os.environ, environment, clear=True):
        root = Path(name).resolve()
        tools.git(root, "init", "--quiet")
        write(root, {**old, "origin": "", new_files.MOVED_FILES: ""})
        with mock.patch.object(new_files, "BASE_COMMIT", commit(root)):
            yield root


def run_in(root, is_full=False):
    """Returns the exit code and the output."""
    with contextlib.redirect_stdout(io.StringIO()) as output:
        return run.run_all(root, root / "out", is_full), output.getvalue()


def lint(new, old=None, moved=None, in_one_batch=False, is_full=False):
    """Checks a sample project. Each dictionary maps paths to contents."""
    old, moved = old or {}, moved or {}
    with sample_project(old) as root:
        sources = [path for path in {**new, **old, **moved} if path.endswith(".cpp")]
        if in_one_batch:
            write(root, {"out/Unity/all.cxx": "".join(f'#include "{root / path}"\n' for path in sources)})
            sources = ["out/Unity/all.cxx"]
        commands = [{"directory": str(root / "out"), "file": str(root / path),
                     "command": f"{COMPILER} -std=c++23 -Werror -Wno-maybe-uninitialized -I{root} -c {root / path}"}
                    for path in sources]
        write(root, {
            **new, **moved,
            "out/compile_commands.json": json.dumps(commands),
            "out/generated.py": PYTHON,
            new_files.MOVED_FILES: "".join(f"{path} <- origin\n" for path in moved),
        })
        return run_in(root, is_full)


def write(root, files):
    for path, content in files.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(content, encoding="utf-8")


def faulty(stem):
    """One file with faults for each language."""
    function = CPP.replace("NAME", Path(stem).name)
    return {f"{stem}.py": PYTHON, f"{stem}.mjs": JAVASCRIPT, f"{stem}.hpp": function, f"{stem}.cpp": function}


IMPORTERS = {
    "app/user.py": "import moved\nimport old\n\nTOTAL: int = old.COUNT + moved.COUNT\n",
    "app/user.mjs": "export { count } from './old.mjs';\nexport { count as other } from './moved.mjs';\n",
    "app/user.cpp": '#include "app/moved.hpp"\n#include "app/old.hpp"\n',
}


class Faults(unittest.TestCase):
    """All tests read the output of one run, because each tool is slow to start."""

    @classmethod
    def setUpClass(cls):
        scripts = {"app/python-script": "#!/usr/bin/env python3\n" + PYTHON,
                   "app/node-script": "#!/usr/bin/env node\n" + JAVASCRIPT + "export * from './old.mjs';\n"}
        new = {**faulty("app/fresh"), **faulty("tests/sample"), **scripts, **IMPORTERS, **RUST,
               "go/fresh.go": GO.replace("NAME", "Fresh"), "go/untidy.go": "package  app\n", "app/Fresh.java": JAVA,
               "tests/compatibility/clients/0123abc/recorded.py": PYTHON, ".github/workflows/fresh.yml": WORKFLOW}
        old = {**faulty("app/old"), "go/go.mod": "module app\n", "go/old.go": GO.replace("NAME", "Old"),
               "app/old.java": JAVA, "app/includer.cpp": '#include "app/fresh.hpp"\n'}
        cls.code, cls.output = lint(new, old, faulty("app/moved"))

    def assert_reported(self, path, line, rule):
        self.assertRegex(self.output, rf"(?m)^{re.escape(path)}:{line}: .*({rule})")

    def test_each_check_fails_on_a_new_file(self):
        self.assert_reported("app/fresh.py", 1, "F401|unused-import")
        self.assert_reported("app/fresh.py", 2, "assignment")
        self.assert_reported("app/fresh.mjs", 1, "no-debugger")
        self.assert_reported("app/fresh.mjs", 2, "TS2322")
        self.assert_reported("app/fresh.cpp", 1, "modernize-use-nullptr")
        self.assert_reported("go/fresh.go", 5, "wrong type")
        self.assert_reported("go/untidy.go", 1, "gofmt")
        self.assert_reported("app/Fresh.java", 1, "UnusedImports")
        self.assert_reported("crate/src/main.rs", 2, "return")
        self.assert_reported(".github/workflows/fresh.yml", 6, "nothing")
        self.assertTrue(self.output.endswith("\n1 passed, 9 failed\n"), self.output)
        self.assertEqual(self.code, 1)

    def test_a_header_that_only_an_old_source_includes_is_checked(self):
        self.assert_reported("app/fresh.hpp", 1, "modernize-use-nullptr")

    def test_scripts_without_a_suffix_are_checked(self):
        self.assert_reported("app/python-script", 2, "F401|unused-import")
        self.assert_reported("app/python-script", 3, "assignment")
        self.assert_reported("app/node-script", 2, "no-debugger")
        self.assert_reported("app/node-script", 3, "TS2322")
        self.assertNotIn("app/node-script:4", self.output)

    def test_tests_get_linters_but_no_type_check(self):
        self.assert_reported("tests/sample.py", 1, "F401|unused-import")
        self.assert_reported("tests/sample.mjs", 1, "no-debugger")
        self.assert_reported("tests/sample.cpp", 1, "modernize-use-nullptr")
        self.assertNotRegex(self.output, r"tests/sample\.\w+:2:")

    def test_old_moved_recorded_and_generated_files_are_not_reported(self):
        self.assertNotRegex(self.output, r"/old|app/moved|app/user|generated|recorded")


class Verdicts(unittest.TestCase):
    def test_faults_in_imported_old_files_do_not_fail_a_check(self):
        code, output = lint(IMPORTERS, faulty("app/old"), faulty("app/moved"))
        self.assertEqual((code, output.splitlines()[-1]), (0, "6 passed, 0 failed"), output)

    def test_a_check_without_files_says_so_and_is_not_counted(self):
        code, output = lint({}, faulty("app/old"))
        self.assertEqual((code, output.count(": no files"), output.splitlines()[-1]), (0, 9, "1 passed, 0 failed"))

    def test_a_missing_or_crashing_tool_fails(self):
        for ending in (None, "exit 1", "kill -KILL $$"):
            with self.subTest(ending=ending), tempfile.TemporaryDirectory() as name:
                folder = Path(name)
                (folder / "git").symlink_to(shutil.which("git"))
                programs = ("clang-tidy-22", "node", "ruff", "mypy", "gofmt", "go", "java", "cargo")
                for program in programs if ending else ():
                    write(folder, {program: f"#!/bin/sh\n{ending}\n"})
                    (folder / program).chmod(0o755)
                with (mock.patch.dict(os.environ, PATH=name),
                      mock.patch.multiple(tools, python_tool=folder.joinpath, node_modules=folder.absolute,
                                          java_libraries=folder.absolute)):
                    code, output = lint({"a.py": "", "a.js": "", "a.cpp": "", "a.go": "", "A.java": "", "a.rs": ""})
                self.assertEqual((code, output.count(" could not run: ")), (1, 8), output)

    def test_a_three_way_comparison_passes(self):
        source = "#include <compare>\nstruct A {\n  int a;\n  auto operator<=>(const A&) const = default;\n};\n"
        code, output = lint({"a.cpp": source + "bool differ(A x, A y) { return x < y || (x <=> y) > 0; }\n"})
        self.assertEqual((code, output.splitlines()[-1]), (0, "2 passed, 0 failed"), output)

    def test_a_member_may_have_an_empty_default_but_no_redundant_initializer_in_a_constructor(self):
        source = "struct A {\n  A();\n};\nstruct B {\n  A a{};\n};\nstruct C {\n  C() : a{} {}\n  A a;\n};\n"
        _, output = lint({"a.cpp": source})
        self.assertEqual(re.findall(r"(?m)^a.cpp:(\d+): .*redundant-member-init", output), ["8"], output)

    def test_findings_in_a_batch_name_their_own_file_and_line(self):
        new = {"a/first.cpp": '#include "first.hpp"\n' + CPP.replace("NAME", "first").rstrip(),
               "a/first.hpp": "#pragma once\n\n" + CPP.replace("NAME", "in_header"),
               "b/second.cpp": "int second() {\n  int* none = nullptr;\n  return *none;\n}\n"}
        code, output = lint(new, {"old.cpp": CPP.replace("NAME", "old")}, in_one_batch=True)
        self.assertEqual((code, re.findall(r"(?m)^(\S+:\d+): .*\[([\w.-]+)", output)), (1, [
            ("a/first.cpp:2", "modernize-use-nullptr"), ("a/first.hpp:3", "modernize-use-nullptr"),
            ("b/second.cpp:3", "clang-analyzer-core.NullDereference")]), output)

    def test_a_full_check_shows_the_findings_in_old_files_of_the_daemon_but_fails_only_for_new_ones(self):
        old = {"server/old.cpp": CPP.replace("NAME", "old"), "client/old.cpp": CPP.replace("NAME", "old")}
        for text, expected_code in (("", 0), (CPP.replace("NAME", "fresh"), 1)):
            code, output = lint({"server/fresh.cpp": text}, old, is_full=True)
            shown = re.findall(r"(?m)^In an old file: ([^:]+)", output)
            self.assertEqual((code, shown), (expected_code, ["server/old.cpp"]), output)

    def test_clang_tidy_fails_if_it_cannot_compile(self):
        broken_include = lint({"a.cpp": '#include "old.hpp"\n'}, {"old.hpp": "not C++\n"})
        no_commands = lint({"a.hpp": ""})
        for code, output in (broken_include, no_commands):
            self.assertEqual((code, output.count("clang-tidy could not run")), (1, 1), output)


class KeptResults(unittest.TestCase):
    def setUp(self):
        self.root = self.enterContext(sample_project({}))
        write(self.root, {"a.cpp": '#include "a.hpp"\n', "a.hpp": "", "b.cpp": CPP.replace("NAME", "b")})
        self.configure("")

    def configure(self, options):
        commands = [{"directory": str(self.root / "out"), "file": str(self.root / path),
                     "command": f"{COMPILER} {options} -o {path}.o -c {self.root / path}"}
                    for path in ("a.cpp", "b.cpp")]
        write(self.root, {"out/compile_commands.json": json.dumps(commands)})

    def read_and_found(self):
        with mock.patch.object(tools, "execute", wraps=tools.execute) as execute:
            findings = checks.clang_tidy(self.root, self.root / "out", ["a.cpp", "b.cpp"], ["a.hpp"])
        read = [call.args[0][-1].name for call in execute.call_args_list if "-p" in call.args[0]]
        return sorted(read), [finding.path for finding in findings]

    def test_a_source_is_read_again_only_if_it_or_a_header_has_changed(self):
        self.assertEqual(self.read_and_found(), (["a.cpp", "b.cpp"], ["b.cpp"]))
        self.assertEqual(self.read_and_found(), ([], ["b.cpp"]))
        write(self.root, {"a.hpp": CPP.replace("NAME", "a")})
        self.assertEqual(self.read_and_found(), (["a.cpp"], ["a.hpp", "b.cpp"]))
        write(self.root, {"b.cpp": ""})
        self.assertEqual(self.read_and_found(), (["b.cpp"], ["a.hpp"]))

    def test_other_options_of_the_compiler_need_a_new_reading(self):
        self.read_and_found()
        self.configure("-DOTHER")
        self.assertEqual(self.read_and_found()[0], ["a.cpp", "b.cpp"])


class FullCheck(unittest.TestCase):
    def setUp(self):
        self.root = self.enterContext(sample_project({}))
        self.paths = ["a/one.cpp", "a/one.hpp", "a/two.cpp", "b/user.cpp"]
        write(self.root, {"a/one.cpp": '#include "one.hpp"\n', "a/one.hpp": "", "a/two.cpp": "",
                          "b/user.cpp": '#include "a/one.hpp"\n'})
        full_check.record(self.root, commit(self.root))

    def unchecked(self):
        return sorted(full_check.unchecked(self.root, self.paths))

    def test_a_change_counts_whether_it_is_committed_or_not(self):
        self.assertEqual(self.unchecked(), [])
        write(self.root, {"a/two.cpp": "int two;\n", "a/three.cpp": ""})
        self.paths.append("a/three.cpp")
        self.assertEqual(self.unchecked(), ["a/three.cpp", "a/two.cpp"])
        commit(self.root)
        commit(self.root)
        self.assertEqual(self.unchecked(), ["a/three.cpp", "a/two.cpp"])

    def test_a_changed_header_brings_the_files_that_include_it(self):
        write(self.root, {"a/one.hpp": "int one();\n"})
        self.assertEqual(self.unchecked(), ["a/one.cpp", "a/one.hpp", "b/user.cpp"])

    def test_everything_is_checked_after_a_change_of_the_settings(self):
        write(self.root, {".clang-tidy": ""})
        self.assertEqual(self.unchecked(), self.paths)

    def test_everything_is_checked_if_the_record_names_no_commit(self):
        for text in ("0" * 40, ""):
            full_check.record(self.root, text)
            self.assertEqual(self.unchecked(), self.paths)
        (self.root / full_check.RECORD).unlink()
        self.assertEqual(self.unchecked(), self.paths)

    def recorded_after(self, check, is_full=False):
        with mock.patch.object(run, "CHECKS", [run.Check("sample", lambda *_: check(), ("C++",), is_slow=True)]):
            run_in(self.root, is_full)
        return full_check.recorded_commit(self.root)

    def test_a_commit_is_recorded_only_if_it_passes(self):
        for is_full in (False, True):
            before = full_check.recorded_commit(self.root)
            write(self.root, {"a/two.cpp": f"// {is_full}\n"})
            head = commit(self.root)
            self.assertEqual(self.recorded_after(lambda: ["a finding"], is_full), before)
            self.assertEqual(self.recorded_after(list, is_full), head)

    def test_a_commit_is_not_recorded_if_the_files_differ_before_or_after_the_check(self):
        def edit():
            write(self.root, {"a/two.cpp": "int not_committed;\n"})
            return []

        before = full_check.recorded_commit(self.root)
        commit(self.root)
        self.assertEqual(self.recorded_after(edit, is_full=True), before)
        self.assertEqual(self.recorded_after(list), before)

    def test_the_record_stays_if_the_slow_linters_had_nothing_to_read(self):
        before = full_check.recorded_commit(self.root)
        commit(self.root)
        self.assertEqual(self.recorded_after(list), before)

    def test_a_record_that_was_moved_by_hand_is_refused_until_a_full_check(self):
        line = (self.root / full_check.RECORD).read_text(encoding="utf-8")
        head = commit(self.root)
        for text in (head + "\n", head + line[len(head):]):
            write(self.root, {full_check.RECORD: text})
            with self.assertRaisesRegex(tools.ToolError, "edited by hand"):
                self.recorded_after(list)
        self.assertEqual(self.recorded_after(list, is_full=True), head)


class Lists(unittest.TestCase):
    def test_a_move_needs_an_old_origin_and_an_existing_file(self):
        with sample_project({"a.py": ""}) as root:
            write(root, {"b.py": "", new_files.MOVED_FILES: "# comment\nb.py <- a.py\n"})
            self.assertEqual(list(new_files.findings_in_moves(root)), [])
            for line in ("b.py\n", "b.py <- c.py\n", "c.py <- a.py\n"):
                write(root, {new_files.MOVED_FILES: line})
                self.assertTrue(list(new_files.findings_in_moves(root)), line)

    def test_a_clone_without_the_base_commit_is_told_how_to_get_it(self):
        with (sample_project({}) as root, mock.patch.object(new_files, "BASE_COMMIT", "0" * 40),
              self.assertRaisesRegex(tools.ToolError, "git fetch --unshallow")):
            new_files.find(root, root / "out")

    def test_which_paths_are_tests(self):
        for path in ("tests/run", "client/node/test/a.js", "client/python/tests/a.py", "client/go/testing/a.py",
                     "deploy/a_test.py", "deploy/test_a.py", "server/console/a.test.js"):
            self.assertTrue(new_files.is_test(path), path)
        for path in ("client/node/lib/latest.js", "deploy/contest/a.py", "client/python/muster/testing.py"):
            self.assertFalse(new_files.is_test(path), path)


if __name__ == "__main__":
    unittest.main()
