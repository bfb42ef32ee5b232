"""Runs the tools, and installs the pinned ones from PyPI, npm, Maven Central and conda-forge on first use."""
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
INSTALLED = ROOT / "build" / "linters"


class ToolError(Exception):
    """A tool is missing, has crashed, or could not read its input."""


def execute(command, folder, exit_codes=(0,), environment=None):
    """Runs the command. Raises ToolError unless it ends with one of `exit_codes`."""
    try:
        done = subprocess.run(command, cwd=folder, env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                              encoding="utf-8", errors="replace", check=False)
    except OSError as error:
        raise ToolError(f"cannot run {command[0]}: {error.strerror}") from error
    if done.returncode not in exit_codes:
        raise failure(done)
    return done


def failure(done):
    command = " ".join(map(str, done.args))
    return ToolError(f"`{command}` ended with {done.returncode}:\n{done.stdout}{done.stderr}".rstrip())


def git(root, *arguments):
    return execute(["git", "-c", "safe.directory=*", *arguments], root).stdout


def git_paths(root, *arguments):
    """Returns the paths that a command with the option -z prints."""
    return set(git(root, *arguments).split("\0")) - {""}


def python_tool(name):
    """Returns the path of ruff or mypy."""
    folder = INSTALLED / "python"
    install(folder, ["requirements.txt"], sys.version, [
        [sys.executable, "-m", "venv", "."],
        [folder / "bin" / "pip", "install", "--quiet", "--requirement", "requirements.txt"],
    ])
    return folder / "bin" / name


def node_modules():
    """Returns the folder with eslint and typescript."""
    folder = INSTALLED / "node"
    install(folder, ["package.json", "package-lock.json"], "", [
        ["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"],
    ])
    return folder / "node_modules"


def java_libraries():
    """Returns the folder with checkstyle's jars."""
    folder = INSTALLED / "java"
    install(folder, ["pom.xml"], "", [
        ["mvn", "--quiet", "--batch-mode", "-Dmaven.repo.local=repository", "-DoutputDirectory=jars",
         "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"],
    ])
    return folder / "jars"


def actionlint():
    folder = INSTALLED / "conda"
    install(folder, ["conda.txt"], "", [
        ["micromamba", "create", "--quiet", "--yes", "--prefix", folder / "tools", "--override-channels",
         "--channel", "conda-forge", "--file", "conda.txt"],
    ])
    return folder / "tools" / "bin" / "actionlint"


def install(folder, manifests, interpreter_version, commands):
    """Runs the commands in a fresh folder with the manifests, unless that has already succeeded with the same input."""
    stamp = folder / "installed.txt"
    wanted = f"{folder}\n{interpreter_version}\n"
    wanted += "".join((HERE / name).read_text(encoding="utf-8") for name in manifests)
    if stamp.is_file() and stamp.read_text(encoding="utf-8") == wanted:
        return
    print(f"Installing the tools of {manifests[0]} into {folder}", flush=True)
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for name in manifests:
        shutil.copy(HERE / name, folder)
    for command in commands:
        execute(command, folder)
    stamp.write_text(wanted, encoding="utf-8")
