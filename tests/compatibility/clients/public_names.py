"""Lists the public names of the clients in a checkout. Each function takes the folder client/ of that checkout."""
import re
import shutil
import sys
import tempfile
from pathlib import Path

from releases import GO_ENVIRONMENT, HERE, run

PYTHON_PAGES = ("clients/python", "clients/overview", "clients/load-balancing", "reference/client-libraries")


def python(client):
    """All names that a program can reach."""
    return run([sys.executable, "-B", HERE / "names" / "of_python.py"], PYTHONPATH=client / "python").splitlines()


def documented_python(client):
    """What the package exports, and those members of its exported classes that the manual names in code."""
    pages = [client.parent / "docs" / f"{name}.md" for name in PYTHON_PAGES] + [client / "CONTRACT.md"]
    code = re.findall(r"```python.*?```|`[^`\n]+`", "".join(page.read_text(encoding="utf-8") for page in pages),
                      re.DOTALL)
    documented = set(re.findall(r"\w+", " ".join(code)))
    names = python(client)
    exported = {name for name in names if name.isidentifier()}
    for name in names:
        owner, member = re.match(r"(\w+)\.?(\w*)", name).groups()
        if owner in exported and (not member or member in documented):
            yield name


def node(client):
    """All names that exist at run time."""
    return run(["node", HERE / "names" / "of_node.mjs", client / "node" / "index.js"]).splitlines()


def declared_node(client):
    return set(node(client)) & set(typescript(client))


def typescript(client):
    """The declarations of index.d.ts, their members, and the texts that their types allow."""
    text = re.sub(r"/\*.*?\*/", "", (client / "node" / "index.d.ts").read_text(encoding="utf-8"), flags=re.DOTALL)
    for declaration in text.split("\nexport ")[1:]:
        owner = re.match(r"\w+ (\w+)", declaration)[1]
        yield owner
        for name in re.findall(r"^  (?:readonly |get )?(\w+)\??[:(]", declaration, re.MULTILINE):
            yield f"{owner}.{name}"
        yield from (f"{owner} {literal}" for literal in re.findall(r"'\w+'", declaration))


def go(client):
    return go_package(client / "go")


def go_grpc(client):
    """Reads a copy without go.mod's requirements, which need the network."""
    with tempfile.TemporaryDirectory() as folder:
        for source in (client / "go" / "mustergrpc").glob("*.go"):
            shutil.copy(source, folder)
        Path(folder, "go.mod").write_text("module mustergrpc\n", encoding="utf-8")
        yield from go_package(folder)


def go_package(folder):
    """Functions with the types of their parameters, and types, fields, constants and variables."""
    text = run(["go", "doc", "-all", "."], folder, **GO_ENVIRONMENT)
    block = ""
    for line in re.sub(r" *//.*| `.*`", "", text).splitlines():
        line = re.sub(r"((?<=\()|(?<=, ))[a-z]\w*(?=(, [a-z]\w*)* [\w*.\[<])", "_", line)  # the names of parameters
        if line.startswith("\t") and line.strip():
            names, kind = re.match(r"\t(\w+(?:, \w+)*) *([^=]*)", line).groups()
            yield from (f"{block} {name} {kind}".strip() for name in names.split(", "))
        elif line.startswith(("func ", "type ", "const ", "var ")):
            block = line.partition(" =")[0].rstrip(" {(")
            if " " in block:
                yield block


def c(client):
    """The functions of muster.h with the types of their parameters, and the values of its constants."""
    text = (client / "cpp" / "include" / "muster" / "muster.h").read_text(encoding="utf-8")
    for declaration in re.findall(r"^\w.*muster_\w+\(.*\)(?=;)|MUSTER_\w+ = \d+", text, re.MULTILINE):
        yield re.sub(r"(?<=[ *])\w+(?=[,)])", "_", declaration)


def cpp(client):
    """Needs Universal Ctags. Only recording uses it: the test asks the compiler, with `cpp_uses`."""
    headers = sorted((client / "cpp" / "include" / "muster").glob("*.hpp"))
    yield from (f"header muster/{header.name}" for header in headers)
    listing = run(["ctags", "-x", "--_xformat=%K|%{access}|%s|%N", "--kinds-C++=cefgmpstv", *headers])
    tags = [line.split("|") for line in listing.splitlines()]
    hidden = tuple(f"{scope}::{name}" for _, access, scope, name in tags if access == "private")
    for kind, access, scope, name in tags:
        is_special = name.startswith(("operator", "~", "__anon")) or scope.endswith(f"::{name}")
        is_public = access != "private" and scope not in hidden and not re.search("detail|registry|__anon", scope)
        if is_public and not is_special:
            yield f"{'enumerator' if kind == 'enumerator' else 'name'} {scope}::{name}"


def cpp_uses(names):
    """C++ source that compiles only if all these names exist and are public."""
    pairs = [line.split() for line in names]
    yield from (f"#include <{name}>\n" for kind, name in pairs if kind == "header")
    for number, (kind, name) in enumerate(pair for pair in pairs if pair[0] != "header"):
        scope, _, member = name.rpartition("::")
        scope = scope.replace("::Result", "::Result<int>")
        if kind == "enumerator" or scope == "muster":
            yield f"namespace use_{number} {{ using {name}; }}\n"
        else:
            yield f"struct Use{number} : {scope} {{ using {scope}::{member}; }};\n"


LISTERS = {"python": python, "node": node, "typescript": typescript, "go": go, "go_grpc": go_grpc, "c": c}
# A release promises only what it documents or exports as its API.
RECORDED = {**LISTERS, "python": documented_python, "node": declared_node, "cpp": cpp}
