"""Puts the tests and examples of a release together with today's programs and libraries."""
import compileall
import filecmp
import os
import re
import shlex
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]

# These folders of the release are replaced with today's, apart from the examples, tests and pages in them.
PRODUCTS = ("client/python", "client/go", "client/node", "client/cpp/include", "client/spring", "deploy/helm",
            "server/console")
OF_THE_RELEASE = shutil.ignore_patterns("examples", "tests", "test", "*_test.go", "*.md")
GENERATED = shutil.ignore_patterns("__pycache__", "node_modules", "target")


class Unusable(Exception):
    """The run cannot begin. The message says why."""


@dataclass(frozen=True)
class CppProgram:
    """A program that uses the C++ library, and that the suites expect in the build folder."""
    name: str
    sources: tuple[str, ...]  # patterns, which also match its headers
    suites: tuple[str, ...]  # those that run it


CPP_PROGRAMS = (
    CppProgram("client_agent", ("client/cpp/examples/agent*", "client/cpp/src/c/documents.*"),
               ("thin_clients_cpp", "compatibility_clients")),
    CppProgram("balancing_calls", ("tests/balancing/calls.cpp",), ("calls",)),
)


def output(*command: str | Path, **variables: str) -> str:
    done = subprocess.run(command, env={**os.environ, **variables}, capture_output=True, text=True, check=False)
    if done.returncode:
        raise Unusable(f"{shlex.join(map(str, command))} fails:\n{done.stdout}{done.stderr}")
    return done.stdout


def find_commit(name: str | None) -> str:
    """The first eight digits of this commit, or else of the latest recorded release."""
    names = [name] if name else [path.name for path in (HERE.parent / "stored" / "releases").iterdir()]
    try:
        return output("git", "-C", ROOT, "rev-list", "--topo-order", "--max-count=1", *names, "--")[:8]
    except Unusable as error:
        raise Unusable(f"{error}If this clone is shallow, run: git fetch --unshallow") from error


class Today:
    """A build, and the checkout from which it was built."""

    def __init__(self, build: Path) -> None:
        self.build = build.resolve()
        if not (self.build / "bin" / "musterd").exists():
            raise Unusable(f"{build} has no bin/musterd; build the target functional.")
        cache = (self.build / "CMakeCache.txt").read_text(encoding="utf-8")
        self.settings: dict[str, str] = dict(re.findall(r"^(\w+):\w+=(.*)$", cache, re.MULTILINE))
        self.source = Path(self.settings["CMAKE_HOME_DIRECTORY"])
        self.version = self.settings["CMAKE_PROJECT_VERSION"]
        self.sanitizers = self.settings.get("MUSTER_SANITIZE", "")


class Release:
    """A folder with the release's files in `tree`, and with `build`, which its tests take for their build folder."""

    def __init__(self, commit: str, folder: Path, today: Today) -> None:
        self.commit, self.folder, self.today = commit, folder, today
        self.tree, self.build = folder / "tree", folder / "build"

    def assemble(self) -> None:
        if self.folder.exists():
            shutil.rmtree(self.folder)
        self.tree.mkdir(parents=True)
        output("bash", "-o", "pipefail", "-c", 'git -C "$0" archive "$1" | tar -x -C "$2"', ROOT, self.commit,
               self.tree)
        for product in PRODUCTS:
            self._replace(product)
        self._show_todays_version()
        # The suites write no bytecode, so each of their many agents would compile the library again.
        compileall.compile_dir(self.tree / "client" / "python" / "muster", quiet=2)
        output("cmake", "-S", HERE, "-B", self.build, f"-DRELEASE={self.tree}", f"-DTODAY_BUILD={self.today.build}",
               f"-DMUSTER_SANITIZE:STRING={self.today.sanitizers}")
        (self.build / "bin").mkdir()
        changed = [program.name for program in self.changed_programs()]
        for program in (self.today.build / "bin").iterdir():
            if program.name not in changed:
                (self.build / "bin" / program.name).symlink_to(program)

    def _replace(self, product: str) -> None:
        """Removes the release's files first, so that none of them can stand in for one that is gone today."""
        for folder, folders, files in os.walk(self.tree / product):
            kept = OF_THE_RELEASE(folder, folders + files)
            folders[:] = set(folders) - kept
            for name in set(files) - kept:
                Path(folder, name).unlink()
        if (self.today.source / product).exists():
            shutil.copytree(self.today.source / product, self.tree / product, dirs_exist_ok=True,
                            ignore=lambda folder, names: OF_THE_RELEASE(folder, names) | GENERATED(folder, names))

    def _show_todays_version(self) -> None:
        """The only edit. The tutorial and the guides show the version in the output of `muster nodes`. Their tests
        would end there, and never reach the later commands."""
        project = (self.tree / "CMakeLists.txt").read_text(encoding="utf-8")
        version, = re.findall(r"^project\(muster VERSION (\S+)", project, re.MULTILINE)
        row = re.compile(rf"^( *[\d.]+:\d+ +ready +){re.escape(version)}(?= )", re.MULTILINE)
        for page in (self.tree / "docs").rglob("*.md"):
            page.write_text(row.sub(rf"\g<1>{self.today.version}", page.read_text(encoding="utf-8")), encoding="utf-8")

    def _sources(self, program: CppProgram) -> list[Path]:
        return sorted(path.relative_to(self.tree) for pattern in program.sources for path in self.tree.glob(pattern))

    def changed_programs(self) -> list[CppProgram]:
        """Those that today's build has from other sources than the release's."""
        return [program for program in CPP_PROGRAMS
                if any(filecmp.cmpfiles(self.tree, self.today.source, self._sources(program), shallow=False)[1:])]

    def compile(self, program: CppProgram) -> None:
        """Builds the release's program with today's installed library."""
        installed = self.folder / "installed"
        output("cmake", "--install", self.build, "--prefix", installed, "--component", "libmuster-dev")
        packages = os.pathsep.join(str(path.parent) for path in installed.rglob("muster.pc"))
        flags, libraries = (shlex.split(output("pkg-config", option, "muster", PKG_CONFIG_PATH=packages))
                            for option in ("--cflags", "--libs"))
        compiler = [self.today.settings["CMAKE_CXX_COMPILER"], "-std=c++20"]
        if self.today.sanitizers:
            compiler.append(f"-fsanitize={self.today.sanitizers}")
        launcher = self.today.settings.get("CMAKE_CXX_COMPILER_LAUNCHER", "").split()
        # One compilation reads the headers only once.
        source, compiled = self.folder / f"{program.name}.cpp", self.folder / f"{program.name}.o"
        source.write_text("".join(f'#include "{path}"\n' for path in self._sources(program) if path.suffix == ".cpp"),
                          encoding="utf-8")
        output(*launcher, *compiler, *flags, "-I", self.tree, "-c", source, "-o", compiled)
        output(*compiler, compiled, *libraries, "-o", self.build / "bin" / program.name)
