"""The checks. Each takes paths relative to `root`, and returns what its tool finds in these files only."""
import json
import os
import re
import shutil
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from typing import NamedTuple

import tidy_results
import tidy_units
import tools

QUIET_SECONDS = 20  # a longer check shows its progress
CLANG_LINE = re.compile(r"^(.+?):(\d+):\d+: (?:error|warning): (.*)$", re.MULTILINE)
RUFF_LINE = re.compile(r"^(.+?):(\d+):\d+: (.*)$", re.MULTILINE)
MYPY_LINE = re.compile(r"^(.+?):(\d+): error: (.*)$", re.MULTILINE)
GO_LINE = re.compile(r"^(?:vet: )?(.+?\.go):(\d+):\d+: (.*)$", re.MULTILINE)
CHECKSTYLE_LINE = re.compile(r"^\[ERROR\] (.+?):(\d+):(?:\d+:)? (.*)$", re.MULTILINE)
RUST_LINE = re.compile(r"^(.+?\.rs):(\d+):\d+: (.*)$", re.MULTILINE)
ACTIONLINT_LINE = re.compile(r"^(.+?\.ya?ml):(\d+):\d+: (.*)$", re.MULTILINE)
TSC_LINE = re.compile(r"^(\S.*?)\((\d+),\d+\): error (.*(?:\n .*)*)", re.MULTILINE)


class Finding(NamedTuple):
    path: str
    line: int
    message: str

    def __str__(self):
        return f"{self.path}:{self.line}: {self.message}"


def relative(root, path):
    return os.path.relpath((root / path).resolve(), root)


def parse(done, pattern, root, folder=Path()):
    """Returns the findings in the output of a tool that ran in `folder`. One that fails without any has crashed."""
    findings = [Finding(relative(root, folder / path), int(line), text)
                for path, line, text in pattern.findall(done.stdout + done.stderr)]
    if done.returncode and not findings:
        raise tools.failure(done)
    return findings


def only_in(paths, findings):
    return sorted({finding for finding in findings if finding.path in paths})


def clang_tidy(root, build, paths, included=()):
    """Also returns findings in the headers `included`. A file without a compile command gets a neighbour's.

    The static analyzer runs in its shallow mode. The deep one follows more calls, which takes hours.
    """
    database = build / "compile_commands.json"
    try:
        commands = json.loads(database.read_text(encoding="utf-8"))
    except (OSError, ValueError) as error:
        raise tools.ToolError(f"cannot read {database}: {error}") from error
    if not commands:  # clang-tidy would skip every file, and succeed
        raise tools.ToolError(f"{database} has no commands")
    # The commands are for g++, which also judges the compiler warnings. -w turns clang's own off.
    command = ["clang-tidy-22", "--quiet", f"--config-file={tools.ROOT / '.clang-tidy'}",
               "--header-filter=.*", "--extra-arg=-w", "--extra-arg=-Wno-unknown-warning-option",
               *(f"--extra-arg={word}" for word in ("-Xclang", "-analyzer-config", "-Xclang", "mode=shallow"))]

    def check(unit):
        # A header's using-declarations are for the files that include it.
        is_header = unit.file.suffix in tidy_units.HEADERS
        options = ["--checks=-misc-unused-using-decls,-misc-unused-alias-decls"] if is_header else []
        done = tools.execute([*command, "-p", scratch, *options, unit.file], root, (0, 1))
        findings = parse(done, CLANG_LINE, build)
        if "[clang-diagnostic-error]" in done.stdout:  # in whichever file: the analysis is incomplete
            raise tools.failure(done)
        places = [(*unit.origin((build / item.path).resolve(), item.line), item.message) for item in findings]
        return [Finding(relative(root, file), line, message) for file, line, message in places]

    with tempfile.TemporaryDirectory() as name, ThreadPoolExecutor(os.cpu_count()) as pool:
        scratch = Path(name).resolve()
        units = tidy_units.prepare(commands, [(root / path).resolve() for path in paths], scratch)
        results = tidy_results.Results(build / "tidy-results", scratch, command)
        began, jobs = time.monotonic(), [pool.submit(results.of, unit, check) for unit in units]
        while left := wait(jobs, QUIET_SECONDS).not_done:
            print(f"  clang-tidy: {len(jobs) - len(left)} of {len(jobs)} runs after {time.monotonic() - began:.0f} s; "
                  "the longest come first", flush=True)
    found = only_in({*paths, *included}, (Finding(*row) for job in jobs for row in job.result()))
    return [finding for finding in found if not is_about_default_of_member(root, finding)]


def is_about_default_of_member(root, finding):
    """The `{}` in `std::string name{};` is needed: without it, g++ warns of each initializer that omits the member.

    No option limits the check to the lists of constructors.
    """
    if "[readability-redundant-member-init" not in finding.message:
        return False
    return b"{};" in (root / finding.path).read_bytes().splitlines()[finding.line - 1]


def ruff(root, _build, paths):
    command = [tools.python_tool("ruff"), "check", "--config", tools.HERE / "ruff.toml", "--no-cache", "--quiet",
               "--output-format=concise", "--color=never", "--", *paths]
    return only_in(paths, parse(tools.execute(command, root, (0, 1)), RUFF_LINE, root))


def mypy(root, _build, paths):
    """One run for each file, because mypy refuses two scripts of the same name."""
    command = [tools.python_tool("mypy"), "--config-file", tools.HERE / "mypy.ini", "--no-color-output",
               "--cache-dir", tools.INSTALLED / "python" / "mypy-cache"]
    runs = (tools.execute([*command, path], root, (0, 1)) for path in paths)
    return only_in(paths, (finding for done in runs for finding in parse(done, MYPY_LINE, root)))


def eslint(root, _build, paths):
    modules = tools.node_modules()
    command = ["node", modules / "eslint/bin/eslint.js", "--config", tools.HERE / "eslint.config.cjs",
               "--format=json", "--", *paths]
    done = tools.execute(command, root, (0, 1), {**os.environ, "NODE_PATH": str(modules)})
    try:
        reports = json.loads(done.stdout)
    except ValueError as error:
        raise tools.failure(done) from error
    return only_in(paths, (
        Finding(relative(root, report["filePath"]), item.get("line", 1), f"{item['message']} [{item['ruleId']}]")
        for report in reports for item in report["messages"]))


def tsc(root, _build, paths):
    modules = tools.node_modules()
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name).resolve()
        originals = {relative(root, with_suffix(root, path, scratch)): path for path in paths}
        settings = {
            "extends": str(tools.HERE / "tsconfig.json"),
            "files": [os.path.normpath(root / path) for path in originals],
            "compilerOptions": {
                "typeRoots": [str(modules / "@types")],
                "rootDirs": [str(root), str(scratch)],  # a copy finds the imports of its original
                "skipLibCheck": not any(".d." in path for path in paths),  # it would skip our declarations, too
            },
        }
        (scratch / "tsconfig.json").write_text(json.dumps(settings), encoding="utf-8")
        command = ["node", modules / "typescript/bin/tsc", "--project", scratch, "--pretty", "false"]
        done = tools.execute(command, root, (0, 1, 2))
    findings = parse(done, TSC_LINE, root)
    # After an error in its settings, tsc checks no types.
    if re.search(r"^error TS", done.stdout, re.MULTILINE) or any(item.path.endswith(".json") for item in findings):
        raise tools.failure(done)
    return [finding._replace(path=originals[finding.path]) for finding in only_in(originals, findings)]


def with_suffix(root, path, scratch):
    """Returns the file, or a copy in `scratch` if it is a script without a suffix that tsc accepts."""
    if re.search(r"\.[cm]?[jt]s$", path):
        return root / path
    copy = scratch / f"{path}.mjs"
    copy.parent.mkdir(parents=True, exist_ok=True)
    return shutil.copy(root / path, copy)


def folder_with(manifest, root, path):
    """Returns the nearest folder above the file that has this manifest, or None."""
    return next((folder for folder in Path(path).parents if (root / folder / manifest).is_file()), None)


def go_vet(root, _build, paths):
    """Also checks the format. A file outside every module is a program that uses the client's module."""
    unformatted = tools.execute(["gofmt", "-l", *paths], root).stdout.splitlines()
    findings = [Finding(path, 1, "is not formatted; run gofmt -w") for path in unformatted]
    environment = {**os.environ, "GOFLAGS": "-mod=readonly", "GOWORK": "off", "GOTOOLCHAIN": "local"}
    modules = {path: folder_with("go.mod", root, path) for path in paths}
    runs = {(module, "./...") if module else (Path("client/go"), root / path) for path, module in modules.items()}
    for module, packages in runs:
        done = tools.execute(["go", "vet", packages], root / module, (0, 1, 2), environment)
        found = parse(done, GO_LINE, root, module)
        if re.search(r"(?m)^(vet|go): (?!downloading)|no required module", done.stderr):  # the analysis is incomplete
            raise tools.failure(done)
        findings += found
    return only_in(paths, findings)


def checkstyle(root, _build, paths):
    command = ["java", "--class-path", tools.java_libraries() / "*", "com.puppycrawl.tools.checkstyle.Main",
               "-c", tools.HERE / "checkstyle.xml", *paths]
    return only_in(paths, parse(tools.execute(command, root, range(256)), CHECKSTYLE_LINE, root))


def actionlint(root, _build, paths):
    command = [tools.actionlint(), "-oneline", "-no-color", *paths]
    return only_in(paths, parse(tools.execute(command, root, (0, 1)), ACTIONLINT_LINE, root))


def clippy(root, _build, paths):
    command = ["cargo", "clippy", "--quiet", "--locked", "--all-targets", "--message-format=short",
               "--target-dir", tools.INSTALLED / "rust"]
    findings = []
    for crate in {folder_with("Cargo.toml", root, path) or Path() for path in paths}:
        findings += parse(tools.execute(command, root / crate, (0, 101)), RUST_LINE, root, crate)
    return only_in(paths, findings)
