#!/usr/bin/env python3
"""Checks that each folder includes only files of allowed folders, that the core uses no clock, socket or file,
that its code names no API, and that only one folder knows how facts are encoded in a record."""
import re
import sys

import cpp_tokens
import project

# Files of the folder on the left may include only files of the folders on the right.
ARROWS = {
    "proto": {"proto"},
    "config": {"config", "proto"},
    "client": {"client", "proto"},
    "server/core": {"server/core", "proto"},
    "server/store": {"server/store", "server/core", "proto"},
    "server/api": {"server/api", "server/core", "proto"},
    "server/net": {"server/net", "server/api", "server/core", "proto"},
    "server/parts": {"server/parts", "server/net", "server/api", "server/core", "config", "proto"},
    "server/app": {"server/app", "server/parts", "server/net", "server/api", "server/store", "server/core", "config",
                   "proto"},
}
FREE = {"tests"}  # may include everything
# The subfolders of a layer, the lowest first. A file may include its own subfolder and those of earlier entries.
# Subfolders in one entry may not include each other. "." stands for the files directly in the layer.
ORDER = {
    "server/core": ["base", "encoding", "values", "merge", "catalog", "cluster", "records", "leases", "health", "node", "."],
    "server/api": ["http", "common", "access", "watch", "lists", "calls", "eureka v1 nacos consul dns prometheus ops", "."],
    "server/net": ["io", "tls", "overload", "pauses", "http", "grpc dns peers checks", "."],
    "server/parts": ["interface", "nacos consul dns prometheus eureka_peers", "."],
    "server/app": ["process", "settings", "releases", "events", "registry", "history", "memory", "cluster", "attention", "status", "."],
}
# The core gets the time and all input from its caller. It has no clock, socket or file of its own.
CORE_HEADERS = ("boost/asio", "boost/beast", "spdlog/", "thread", "future", "fstream", "iostream", "filesystem",
                "unistd.h", "sys/", "netinet/", "ctime", "time.h")
CORE_WORDS = re.compile(r"::now\s*\(|\brandom_device\b|\bsleep_for\b|\bgetenv\b")
# An API states the habits of its clients as rules: see server/core/values/command.hpp. Comments may name it.
API_NAMES = re.compile(r"eureka|nacos|consul(?!t)|(?<![a-z])(?:native|api)(?![a-z])", re.IGNORECASE)
ENCODING = "server/core/encoding/"
# Code that knows how a fact is stored, and where that is allowed besides ENCODING.
ENCODED = [
    (re.compile(r"encoding/extensions\.hpp|\b(?:find_|set_|version_of_)extensions?\(|\bField<[^<>]*>\s*\w*[{(]"), ()),
    (re.compile(r"\bextensions->|:\s*\*[\w.>-]+extensions\)"), ("server/core/base/record.cpp",)),  # for versions
    (re.compile(r"\b(?:read_)?stored_checks?\(|\bPackedChecks\("), ("proto/model/",)),
    (re.compile(r"\bShownOverride[({]"), ("server/core/merge/", "proto/model/", "proto/peer/")),
    (re.compile(r'"(?:owners: |via |Consul (?:node )?maintenance: |inherited from |disabled through )'), ()),
    (re.compile(r'(?:\.|->)(?:reason|by|cancelled_by)(?:\.(?:r?find|starts_with|ends_with|substr)\(| [!=]= ")'), ()),
]
SLOW_HEADERS = ("boost/beast", "nlohmann/json.hpp")  # expensive to compile: in .cpp files only
INCLUDE = re.compile(r'^\s*#\s*include\s*(?:"([^"]+)"|<([^>]+)>)')


def room_of(path):
    parts = path.split("/")
    if parts[0] == "muster":  # public headers of the client
        return "client"
    return "/".join(parts[:2]) if parts[0] == "server" else parts[0]


def subfolder_of(path):
    parts = path.split("/")
    return parts[2] if len(parts) > 3 else "."


def rank_of(path):
    """Returns the place of the file's subfolder in ORDER, or -1 if it has none."""
    return next((rank for rank, names in enumerate(ORDER[room_of(path)]) if subfolder_of(path) in names.split()), -1)


def includes(text):
    for number, line in enumerate(text.splitlines(), 1):
        match = INCLUDE.match(line)
        if match:
            yield number, match.group(1), match.group(2)


def findings(path, text):
    room = room_of(path)
    if room in ORDER and rank_of(path) < 0:
        yield f"{path}:1: give the folder {subfolder_of(path)} a place in ORDER, in tests/lint/layers.py"
        return
    if path.endswith(".hpp") and "#pragma once" not in text:
        yield f"{path}:1: the header has no #pragma once"
    for number, own, foreign in includes(text):
        yield from _own_include(path, number, room, own)
        yield from _foreign_include(path, number, room, foreign)
    if path.startswith(("server/", "proto/")) and not path.startswith(ENCODING):
        yield from _encodings(path, text)
    if room == "server/core":
        for number, line in enumerate(text.splitlines(), 1):
            if CORE_WORDS.search(line.split("//")[0]):
                yield f"{path}:{number}: the core must not read clocks, the environment or random numbers"
        for token in cpp_tokens.tokens(text):
            is_stored_text = path.startswith(ENCODING) and token.text.startswith('"')
            if API_NAMES.search(token.text) and not is_stored_text:
                yield f"{path}:{token.line}: the core must not ask which API was used; give it a rule: {token.text}"


def _encodings(path, text):
    for pattern, allowed in ENCODED:
        for match in () if path.startswith(allowed) else pattern.finditer(text):
            before = text[:match.start()].split("\n")
            if "//" not in before[-1]:
                yield f"{path}:{len(before)}: only {ENCODING} may know how a fact is stored: {match[0]}"


def _own_include(path, number, room, own):
    if own is None or room in FREE:
        return
    if own.startswith("."):
        yield f"{path}:{number}: include \"{own}\" by its path from the project's top"
    elif room_of(own) not in ARROWS.get(room, set()):
        yield f"{path}:{number}: {room} may not include {own}"
    elif room in ORDER and room_of(own) == room and subfolder_of(own) != subfolder_of(path):
        if rank_of(own) >= rank_of(path):
            yield f"{path}:{number}: {room}/{subfolder_of(path)} may not include {own}; see ORDER in tests/lint/layers.py"


def _foreign_include(path, number, room, foreign):
    if foreign is None:
        return
    if path.endswith(".hpp") and foreign.startswith(SLOW_HEADERS):
        yield f"{path}:{number}: <{foreign}> belongs in .cpp files"
    matches = [name for name in CORE_HEADERS if foreign == name or (foreign.startswith(name) and "/" in name)]
    if room == "server/core" and matches:
        yield f"{path}:{number}: the core may not include <{foreign}>"


def main():
    sources = [path for path in project.files() if path.endswith(project.CPP)]
    return project.report(found for path in sources for found in findings(path, project.read(path)))


if __name__ == "__main__":
    sys.exit(main())
