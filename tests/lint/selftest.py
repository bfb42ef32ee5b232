#!/usr/bin/env python3
"""Goal: every lint can fail. Method: each lint checks a sample that breaks a rule, and one that does not."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import format as layout_of_code
import layers
import scripts
import text


def found(check, *arguments):
    return list(check(*arguments))


class Layers(unittest.TestCase):
    def judge(self, path, line):
        body = ("#pragma once\n" if path.endswith(".hpp") else "") + line + "\n"
        return found(layers.findings, path, body)

    def test_only_one_folder_knows_the_encodings(self):
        for line in ('#include "server/core/encoding/extensions.hpp"', 'record.extensions->find("drains");',
                     "for (auto& each : *entry->record.extensions) {}", 'Field<Version> own{"own"};',
                     "model::read_stored_check(text);", "record.override_ = model::ShownOverride(drain);",
                     'reason = "Consul maintenance: " + text;', "drain->by.starts_with(prefix);",
                     'event.reason == "gone";'):
            with self.subTest(line=line):
                self.assertTrue(self.judge("server/api/v1/a.cpp", line))
                self.assertFalse(self.judge("server/core/encoding/a.cpp", line))

    def test_includes_between_folders(self):
        forbidden = [
            ("proto/model/a.cpp", "server/core/node.hpp"), ("config/a.cpp", "server/app/b.hpp"),
            ("server/core/a.cpp", "server/api/http/http.hpp"), ("server/api/a.cpp", "server/net/server.hpp"),
            ("server/api/a.cpp", "config/settings.hpp"), ("server/net/a.cpp", "config/settings.hpp"),
            ("server/store/a.cpp", "server/api/http/http.hpp"), ("server/net/a.cpp", "server/app/b.hpp"),
            ("client/src/a.cpp", "server/core/node.hpp"), ("server/app/a.cpp", "muster/client.hpp"),
            ("server/app/a.cpp", "tests/support/b.hpp"), ("client/src/a.cpp", "deploy/b.hpp"),
            ("server/api/v1/a.cpp", "server/api/eureka/eureka_api.hpp"), ("server/core/a.cpp", "../api/http.hpp"),
        ]
        for path, include in forbidden:
            with self.subTest(path=path, include=include):
                self.assertTrue(self.judge(path, f'#include "{include}"'))
        allowed = [
            ("config/a.cpp", "proto/model/limits.hpp"), ("server/app/a.cpp", "config/settings.hpp"),
            ("server/net/a.cpp", "server/api/http/http.hpp"), ("server/api/v1/a.cpp", "server/api/common/registry.hpp"),
            ("server/api/http/router.cpp", "server/api/http/http.hpp"), ("server/store/a.cpp", "server/core/values/record.hpp"),
            ("client/src/a.cpp", "muster/client.hpp"), ("tests/unit/a.cpp", "server/core/node.hpp"),
        ]
        for path, include in allowed:
            with self.subTest(path=path, include=include):
                self.assertEqual(self.judge(path, f'#include "{include}"'), [])

    def test_the_code_of_the_core_names_no_api(self):
        for line in ("if (view.native) f();", "has_eureka_override(r);", "Api api;", 'find("nacos-name");'):
            with self.subTest(line=line):
                self.assertTrue(self.judge("server/core/a.cpp", line))
                self.assertEqual(self.judge("server/api/a.cpp", line), [])
        self.assertEqual(self.judge("server/core/a.cpp", "consult(alternative, rapid);  // as Eureka does"), [])

    def test_the_core_uses_no_clock_socket_or_file(self):
        for line in ("#include <thread>", "#include <boost/asio/io_context.hpp>", "#include <spdlog/spdlog.h>",
                     "#include <sys/socket.h>", "auto t = std::chrono::steady_clock::now();", "std::random_device r;"):
            with self.subTest(line=line):
                self.assertTrue(self.judge("server/core/a.cpp", line))
        self.assertEqual(self.judge("server/core/a.cpp", "#include <chrono>"), [])
        self.assertEqual(self.judge("server/app/a.cpp", "#include <thread>"), [])

    def test_slow_headers_stay_in_cpp_files(self):
        self.assertTrue(self.judge("server/net/a.hpp", "#include <boost/beast/http.hpp>"))
        self.assertTrue(self.judge("proto/v1/a.hpp", "#include <nlohmann/json.hpp>"))
        self.assertEqual(self.judge("proto/v1/a.hpp", "#include <nlohmann/json_fwd.hpp>"), [])
        self.assertEqual(self.judge("server/net/a.cpp", "#include <boost/beast/http.hpp>"), [])

    def test_order_of_subfolders(self):
        for low, high in (("core/base", "core/values"), ("core/node", "core"), ("api/watch", "api/v1/search"),
                          ("net/io", "net/peers"), ("parts/interface", "parts/dns"), ("app/cluster", "app/status")):
            with self.subTest(low=low, high=high):
                self.assertTrue(self.judge(f"server/{low}/a.cpp", f'#include "server/{high}/b.hpp"'))
                self.assertEqual(self.judge(f"server/{high}/a.cpp", f'#include "server/{low}/b.hpp"'), [])
        self.assertTrue(self.judge("server/parts/dns/a.cpp", '#include "server/parts/nacos/part.hpp"'))
        self.assertTrue(self.judge("server/core/unlisted/a.cpp", ""))

    def test_headers_are_guarded(self):
        self.assertTrue(found(layers.findings, "proto/model/a.hpp", "struct A {};\n"))


class Text(unittest.TestCase):
    def judge(self, path, body):
        return found(text.findings, path, body)

    def test_white_space(self):
        self.assertTrue(self.judge("a.md", "word \n"))
        self.assertTrue(self.judge("a.toml", "a\tb\n"))
        self.assertTrue(self.judge("a.md", "no end"))
        self.assertEqual(self.judge("a.md", "word\n"), [])

    def test_markers_of_unfinished_work_and_paths_of_one_machine(self):
        for word in ("TO" + "DO: later", "FIX" + "ME", "see /wo" + "rk/main", "../sha" + "red/a.md", "/tmp/" + "a"):
            with self.subTest(word=word):
                self.assertTrue(self.judge("a.md", word + "\n"))
        self.assertEqual(self.judge("a.md", "network/worker, it works\n"), [])

    def test_long_functions(self):
        for head in ("void f() {", "int A::f(int a) const noexcept {", "auto f() -> std::vector<int> {",
                     'TEST_CASE("a, b") {', "A::A(int a) : a_(a), b_{a} {", "namespace n {\nclass A {\nint f() override {"):
            closing = "}\n" * head.count("{") if head.startswith("namespace") else "}\n"
            with self.subTest(head=head):
                self.assertTrue(self.judge("a.cpp", head + "\n" + "  g();\n" * text.FUNCTION_LINES_MAX + closing))
                self.assertEqual(self.judge("a.cpp", head + "\n" + "  g();\n" * 20 + closing), [])
        self.assertEqual(self.judge("a.cpp", "struct A {\n" + "  int a;\n" * 100 + "};\n"), [])
        with_attribute = "[[gnu::noinline]] void f() {\n" + "  g();\n" * 30 + "}\n"
        self.assertEqual(self.judge("a.cpp", with_attribute * 3), [])
        self.assertTrue(self.judge("a.py", "def f():\n" + "    g()\n" * (text.FUNCTION_LINES_MAX + 1)))


class Scripts(unittest.TestCase):
    def shell(self, body):
        with tempfile.TemporaryDirectory() as folder:
            with open(os.path.join(folder, "a.sh"), "w", encoding="utf-8") as file:
                file.write("#!/usr/bin/env bash\n" + body + "\n")
            return found(scripts.shell_findings, ["a.sh"], folder)

    def test_shell(self):
        self.assertTrue(self.shell("if true; then"))
        self.assertTrue(self.shell("rm -rf $1/data"))
        self.assertEqual(self.shell('rm -rf "$1/data"'), [])

    def test_python_and_data(self):
        self.assertTrue(found(scripts.python_findings, "a.py", "def f(:\n"))
        self.assertTrue(found(scripts.data_findings, "a.json", "{,}"))
        self.assertTrue(found(scripts.data_findings, "a.toml", "a = \n"))
        self.assertEqual(found(scripts.data_findings, "a.json", "{}"), [])


@unittest.skipUnless(shutil.which(layout_of_code.TOOL), f"{layout_of_code.TOOL} is not installed")
class Format(unittest.TestCase):
    EARLIER = "int  a = 1;\nint b = 2;\n"

    def setUp(self):
        """Makes a repository in which old.cpp is an old file with an earlier layout."""
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        self.enterContext(mock.patch.dict(os.environ, environment, clear=True))
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write("old.cpp", self.EARLIER)
        self.write(layout_of_code.new_files.MOVED_FILES, "moved/old.cpp <- old.cpp\n")
        for command in ("init", "add --all", "-c user.name=test -c user.email=test@localhost -c commit.gpgsign=false "
                                             "commit --no-verify --message=sample"):
            layout_of_code.tools.git(self.root, *command.split())
        self.enterContext(mock.patch.object(layout_of_code, "EARLIER_FORMAT", "HEAD"))
        self.enterContext(mock.patch.object(layout_of_code.new_files, "BASE_COMMIT", "HEAD"))

    def write(self, path, body):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(body, encoding="utf-8")

    def judge(self, path, body):
        self.write(path, body)
        return [int(finding.split(":")[1]) for finding in layout_of_code.run([path], False, self.root)]

    def test_format(self):
        self.assertEqual(self.judge("a.cpp", "int  f( ){return 1 ;}\n"), [1])
        self.assertEqual(self.judge("a.cpp", "int a = 1;\n"), [])

    def test_only_an_old_file_keeps_its_earlier_layout(self):
        self.assertEqual(self.judge("old.cpp", self.EARLIER), [])
        self.assertEqual(self.judge("moved/old.cpp", self.EARLIER), [])
        self.assertEqual(self.judge("new/old.cpp", self.EARLIER), [1])

    def test_an_edit_of_an_old_file_is_judged_and_repaired_alone(self):
        self.assertEqual(self.judge("old.cpp", self.EARLIER + "int  c = 3;\n"), [3])
        layout_of_code.run(["old.cpp"], True, self.root)
        self.assertEqual((self.root / "old.cpp").read_text(encoding="utf-8"), self.EARLIER + "int c = 3;\n")


class MissingFormatter(unittest.TestCase):
    def test_without_the_tool_the_check_is_skipped(self):
        with tempfile.TemporaryDirectory() as empty:
            done = subprocess.run([sys.executable, layout_of_code.__file__], env={**os.environ, "PATH": empty},
                                  capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 77)
        self.assertIn("clang-format-22 is not installed", done.stdout)


if __name__ == "__main__":
    sys.exit(unittest.main(verbosity=1))
