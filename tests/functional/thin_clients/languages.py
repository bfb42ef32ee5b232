"""The languages, and how to run their agents and examples. A language is tested as soon as its agent exists."""
import glob
import os
import re
import shutil
import subprocess

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
CLIENT = os.path.join(ROOT, "client")
BUILD_SECONDS = 300
PRELOAD_SANITIZERS = "LD_PRELOAD=$(gcc -print-file-name=libasan.so):$(gcc -print-file-name=libubsan.so)"


def _need(program):
    found = shutil.which(program)
    if not found:
        raise SystemExit(f"{program} is missing; install it, and put it on the PATH.")
    return found


def _python(_folder):
    return [_need("python3"), os.path.join(CLIENT, "python", "examples", "agent.py")]


def _go_run(arguments, folder):
    environment = {**os.environ, "GOFLAGS": "-mod=mod", "GOPROXY": "off", "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"}
    environment.setdefault("GOCACHE", os.path.join(ROOT, "build", "go-cache"))
    done = subprocess.run([_need("go"), *arguments], cwd=folder, env=environment, capture_output=True, text=True,
                          timeout=BUILD_SECONDS, check=False)
    if done.returncode:
        raise SystemExit(f"go {' '.join(arguments)} fails:\n{done.stdout}{done.stderr}")


def _go(folder):
    program = os.path.join(folder, "agent")
    _go_run(["build", "-o", program, "./examples/agent"], os.path.join(CLIENT, "go"))
    return [program]


def _node(_folder):
    return [_need("node"), os.path.join(CLIENT, "node", "examples", "agent.mjs")]


def _build():
    """The build folder of musterd, which also has the C++ client. MUSTER_BUILD names another one."""
    musterd = os.path.abspath(os.environ.get("MUSTERD", ""))
    return os.environ.get("MUSTER_BUILD") or os.path.dirname(os.path.dirname(musterd))


def _cpp(_folder):
    program = os.path.join(_build(), "bin", "client_agent")
    if not os.path.exists(program):
        raise SystemExit(f"{program} is missing; build the target client_agent.")
    return [program]


def _python_example(file):
    return [_need("python3"), file], {"PYTHONPATH": os.path.join(CLIENT, "python")}


def _go_example(file):
    """Creates a module that finds the client as docs/clients/go.md explains."""
    folder, program = os.path.dirname(file), os.path.join(os.path.dirname(file), "example")
    for command in (["mod", "init", "example"], ["mod", "edit", "-require", "muster.internal/muster@v0.0.0", "-replace",
                                                 "muster.internal/muster=" + os.path.join(CLIENT, "go")], ["build", "-o", program, "."]):
        _go_run(command, folder)
    return [program], {}


def _node_example(file):
    """Makes the package available as if it was installed."""
    modules = os.path.join(os.path.dirname(file), "node_modules")
    os.mkdir(modules)
    os.symlink(os.path.join(CLIENT, "node"), os.path.join(modules, "muster"))
    return [_need("node"), file], {}


def cpp_library(folder):
    """Installs the C++ library in the folder, as its users do. Returns the environment in which compilers and programs find it."""
    for part in ("libmuster-dev", "libmuster0"):
        subprocess.run([_need("cmake"), "--install", _build(), "--prefix", folder, "--component", part], check=True,
                       stdout=subprocess.DEVNULL, timeout=BUILD_SECONDS)
    with open(os.path.join(_build(), "CMakeCache.txt"), encoding="utf-8") as cache:
        sanitizers = [line.partition("=")[2].strip() for line in cache if line.startswith("MUSTER_SANITIZE:")]
    options = " ".join(f"-fsanitize={one}" for one in sanitizers if one)
    libraries = glob.glob(os.path.join(folder, "lib*", "**", "libmuster.so.0"), recursive=True)[0]
    return {"PKG_CONFIG_PATH": os.path.join(os.path.dirname(libraries), "pkgconfig"), "CMAKE_PREFIX_PATH": folder,
            "LD_LIBRARY_PATH": os.path.dirname(libraries), "CFLAGS": options, "CXXFLAGS": options}


def example(language, fence, containing=""):
    """The only code block in docs/clients/LANGUAGE.md that is marked as `fence` and contains the given text."""
    page = f"docs/clients/{language}.md"
    with open(os.path.join(ROOT, page), encoding="utf-8") as file:
        blocks = re.findall(rf"^```{fence}\n(.*?)^```$", file.read(), re.MULTILINE | re.DOTALL)
    found = [block for block in blocks if containing in block]
    if len(found) != 1:
        raise AssertionError(f"{page} has {len(found)} blocks of {fence} that contain {containing!r}; expected one")
    return found[0]


def cpp_project(cmake_command="find_package"):
    """The CMake project of docs/clients/cpp.md that gets the client with this command, as {file name: text}."""
    head = "cmake_minimum_required(VERSION 3.16)\nproject(shop LANGUAGES CXX)\nadd_executable(shop shop.cpp)\n"
    return {"shop.cpp": example("cpp", "cpp", "muster/client.hpp"), "CMakeLists.txt": head + example("cpp", "cmake", cmake_command)}


def _cpp_example(file):
    """Compiles the example with the command in docs/clients/cpp.md."""
    folder = os.path.dirname(file)
    environment = cpp_library(os.path.join(folder, "installed"))
    command = example("cpp", "sh", "pkg-config").replace("shop.cpp", file)
    done = subprocess.run(["sh", "-c", command.replace("g++", "g++ $CXXFLAGS")], env={**os.environ, **environment}, cwd=folder,
                          capture_output=True, text=True, timeout=BUILD_SECONDS, check=False)
    if done.returncode:
        raise SystemExit(f"{command} fails:\n{done.stderr}")
    return [os.path.join(folder, "shop")], environment


# name: (the path of the agent below client/, a function that returns the command to run it; it gets a folder for files)
LANGUAGES = {
    "python": ("python/examples/agent.py", _python),
    "go": ("go/examples/agent", _go),
    "node": ("node/examples/agent.mjs", _node),
    "cpp": ("cpp/examples/agent.cpp", _cpp),
}


# The languages whose clients follow streams of changes. The others only poll, and have no option --watch.
WATCHING = ("python", "go", "node", "cpp")


def command(language, folder):
    if language not in LANGUAGES:
        raise SystemExit(f"There is no language {language!r}; use one of {', '.join(LANGUAGES)}.")
    path, make = LANGUAGES[language]
    if not os.path.exists(os.path.join(CLIENT, path)):
        raise SystemExit(f"client/{path} does not exist; README.md explains what an agent does.")
    return make(folder)


# name: (the file name of an example, a function that returns the command to run it and the environment)
EXAMPLES = {"python": ("example.py", _python_example), "go": ("example.go", _go_example), "node": ("example.mjs", _node_example),
            "cpp": ("example.cpp", _cpp_example)}


def present():
    """The languages that have an agent."""
    return [language for language, (path, _) in LANGUAGES.items() if os.path.exists(os.path.join(CLIENT, path))]


if __name__ == "__main__":
    print(";".join(present()))  # the format of a CMake list
