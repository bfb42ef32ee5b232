#!/usr/bin/env python3
"""Goal: the clients for Python, Go and Node install outside the checkout, from a package and from a git URL, and run
the first example of their page. Method: a new repository has the files of the work tree, and each installation has its
own folder and daemon. It needs pip in the Python that runs it. NODE_MODULES names a folder with the packages of
install_packages.txt; without it, the test downloads them.

The C++ client takes a minute to compile. tests/package/test_client_package.py tests its packages, and
tests/functional/libraries/test_subproject.py its git URL."""
import functools
import http.server
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / "support"), str(ROOT / "tests" / "functional")]

import musterd
from thin_clients import languages

PIP = (sys.executable, "-m", "pip", "--disable-pip-version-check")
NPM = ("npm", "--offline", "--no-audit", "--no-fund", "--no-update-notifier", "--cache", "npm-cache")
GO_MODULE = "muster.internal/muster"
TYPED_PROGRAM = """import { Client } from 'muster';
export const closed: Promise<unknown> = new Client({ nodes: [] }).close();
// @ts-expect-error: tsc reports this comment if the client has no types
new Client({ nodes: 1 });
"""
# Programs must find only what was installed.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not re.match("MUSTER|GIT_|NODE_PATH", name)}
ENVIRONMENT.update(PYTHONPATH="packages", GOFLAGS="-modcacherw", GOPROXY="off", GOSUMDB="off", GOWORK="off",
                   GOTOOLCHAIN="local", CGO_ENABLED="0")


def run(folder, *command, **variables):
    done = subprocess.run(command, cwd=folder, env={**ENVIRONMENT, **variables}, capture_output=True, text=True,
                          timeout=languages.BUILD_SECONDS, check=False)
    if done.returncode:
        raise AssertionError(f"{' '.join(map(str, command))} ended with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def make_repository(folder):
    """Commits the files of the work tree that git does not ignore. The checkout itself may have no history."""
    run(folder, "git", "init")
    git = ("git", "--git-dir", folder / ".git", "--work-tree", ROOT)
    run(ROOT, *git, "add", ".")
    run(ROOT, *git, "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--no-gpg-sign", "-m", "all")
    run(folder, "git", "checkout", ".")


def python_from_package(repository, folder):
    run(folder, *PIP, "wheel", repository / "client/python")
    run(folder, *PIP, "install", "--no-index", "--target", "packages", *folder.glob("*.whl"))
    return sys.executable, "-S", "example.py"


def python_from_git(repository, folder):
    run(folder, *PIP, "install", "--target", "packages", f"git+{repository.as_uri()}#subdirectory=client/python")
    return sys.executable, "-S", "example.py"


def node_from_package(repository, folder):
    run(folder, *NPM, "pack", repository / "client/node")
    return install_for_node(folder, *NPM, "install", *folder.glob("*.tgz"))


def node_from_git(repository, folder):
    return install_for_node(folder, *NPM, "install", f"git+{repository.as_uri()}")


def node_from_git_with_pnpm(repository, folder):
    return install_for_node(folder, node_tool("pnpm"), "add", "--store-dir", "store", "--config.cache-dir=cache",
                            "--config.update-notifier=false", f"git+{repository.as_uri()}")


def node_from_git_with_yarn(repository, folder):
    return install_for_node(folder, node_tool("yarn"), "add", "--cache-folder", "cache", "--non-interactive",
                            f"git+{repository.as_uri()}")


def node_tool(name):
    return Path(os.environ["NODE_MODULES"]).resolve() / ".bin" / name


def download_node_tools(folder):
    packages = Path(__file__).with_name("install_packages.txt").read_text(encoding="utf-8").split()
    run(folder, "npm", "install", "--no-audit", "--no-fund", "--no-update-notifier", "--prefix", folder, *packages)
    os.environ["NODE_MODULES"] = str(folder / "node_modules")


def check_types(folder):
    """The file with the suffix .cts loads the client with `require`, and the other with `import`."""
    for name in "typed.cts", "typed.mts":
        (folder / name).write_text(TYPED_PROGRAM, encoding="utf-8")
    run(folder, node_tool("tsc"), "--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", "--types", "node",
        "--typeRoots", node_tool("tsc").parents[1] / "@types", "typed.cts", "typed.mts")


def install_for_node(folder, *command):
    (folder / "package.json").write_text("{}", encoding="utf-8")
    run(folder, *command, YARN_DISABLE_SELF_UPDATE_CHECK="true")
    installed = folder / "node_modules/muster"
    package = json.loads((installed / "package.json").read_text(encoding="utf-8"))
    assert (installed / package["types"]).is_file(), "the types are missing"
    check_types(folder)
    version = run(folder, "node", "-e", "import('muster').then(({ version }) => console.log(version))")
    assert version.strip() == package["version"], f"package.json has another version than {version}"
    run(folder, "node", "-e", "new (require('muster').Client)().close()")
    return "node", "example.mjs"


def go_from_package(repository, folder):
    """The package of a module is a zip file at a module proxy, which can be a folder."""
    module, versions = repository / "client/go", folder / "proxy" / GO_MODULE / "@v"
    versions.mkdir(parents=True)
    shutil.copy(module / "go.mod", versions / "v0.0.1.mod")
    (versions / "v0.0.1.info").write_text('{"Version": "v0.0.1"}', encoding="utf-8")
    other_modules = {path.parent for path in module.glob("*/**/go.mod")}
    with zipfile.ZipFile(versions / "v0.0.1.zip", "w") as package:
        for path in module.rglob("*"):
            if path.is_file() and other_modules.isdisjoint(path.parents):
                package.write(path, f"{GO_MODULE}@v0.0.1/{path.relative_to(module)}")
    variables = {"GOPROXY": (folder / "proxy").as_uri(), "GOMODCACHE": str(folder / "modules")}
    run(folder, "go", "mod", "init", "example")
    run(folder, "go", "get", f"{GO_MODULE}@v0.0.1", **variables)
    run(folder, "go", "build", "-o", "example", ".", **variables)
    return ("./example",)


def go_from_git(repository, folder):
    page = (ROOT / "docs/clients/go.md").read_text(encoding="utf-8")
    run(folder, "git", "clone", repository.as_uri(), "third_party/muster")
    run(folder, "go", "mod", "init", "example")
    run(folder, *re.search(r"^    (go mod edit .*)", page, re.MULTILINE)[1].split())
    run(folder, "go", "build", "-o", "example", ".")
    return ("./example",)


class Instance(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


def first_example(language):
    page = (ROOT / f"docs/clients/{language}.md").read_text(encoding="utf-8")
    return re.search(r"^```(?:python|go|js)\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)[1]


class Install(unittest.TestCase):
    def install_and_run(self, repository, port, install):
        language = install.__name__.partition("_")[0]
        with tempfile.TemporaryDirectory(prefix="muster-test-") as name, musterd.Daemon() as daemon:
            folder = Path(name)
            text = re.sub(r"\b(8761|8080)\b", lambda found: str(port if found[0] == "8080" else daemon.port),
                          first_example(language))
            (folder / languages.EXAMPLES[language][0]).write_text(text, encoding="utf-8")
            self.assertEqual(run(folder, *install(repository, folder)), "200\n")
            events = daemon.get("/v1/events?service=orders").json()["events"]
            self.assertEqual((events[0]["cause"], events[-1]["cause"]), ("registered", "cancelled"))

    def test_each_client_runs_its_example(self):
        repository = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-test-")))
        make_repository(repository)
        if "NODE_MODULES" not in os.environ:
            download_node_tools(Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-test-"))))
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Instance))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        ways = (python_from_package, python_from_git, go_from_package, go_from_git, node_from_package, node_from_git,
                node_from_git_with_pnpm, node_from_git_with_yarn)
        test = functools.partial(self.install_and_run, repository, server.server_port)
        with ThreadPoolExecutor(len(ways)) as pool:  # each example drains for 6 seconds
            for name, running in [(way.__name__, pool.submit(test, way)) for way in ways]:
                with self.subTest(name):
                    running.result()


if __name__ == "__main__":
    musterd.main()
