#!/usr/bin/env python3
"""Checks that each folder includes only files of allowed folders, that the core uses no clock, socket or file,
and that its code names no API."""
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
    "server/bridges": {"server/bridges", "server/net", "server/api", "server/core", "config", "proto"},
    "server/app": {"server/app", "server/bridges", "server/net", "server/api", "server/store", "server/core", "config",
                   "proto"},
}
FREE = {"tests"}  # may include everything
# An API is a folder of server/api that has a header such as eureka_api.hpp.
APIS = tuple({path.rpartition("/")[0] for path in project.files() if re.fullmatch(r"server/api/\w+/\w+_api\.hpp", path)})
# The core gets the time and all input from its caller. It has no clock, socket or file of its own.
CORE_HEADERS = ("boost/asio", "boost/beast", "spdlog/", "thread", "future", "fstream", "iostream", "filesystem",
                "unistd.h", "sys/", "netinet/", "ctime", "time.h")
CORE_WORDS = re.compile(r"::now\s*\(|\brandom_device\b|\bsleep_for\b|\bgetenv\b")
# An API states the habits of its clients as rules: see server/core/command.hpp. Comments may name it.
API_NAMES = re.compile(r"eureka|nacos|consul(?!t)|(?<![a-z])(?:native|api)(?![a-z])", re.IGNORECASE)
SLOW_HEADERS = ("boost/beast", "nlohmann/json.hpp")  # expensive to compile: in .cpp files only
INCLUDE = re.compile(r'^\s*#\s*include\s*(?:"([^"]+)"|<([^>]+)>)')


def room_of(path):
    parts = path.split("/")
    if parts[0] == "muster":  # public headers of the client
        return "client"
    return "/".join(parts[:2]) if parts[0] == "server" else parts[0]


def includes(text):
    for number, line in enumerate(text.splitlines(), 1):
        match = INCLUDE.match(line)
        if match:
            yield number, match.group(1), match.group(2)


def findings(path, text):
    room = room_of(path)
    if path.endswith(".hpp") and "#pragma once" not in text:
        yield f"{path}:1: the header has no #pragma once"
    for number, own, foreign in includes(text):
        yield from _own_include(path, number, room, own)
        yield from _foreign_include(path, number, room, foreign)
    if room == "server/core":
        for number, line in enumerate(text.splitlines(), 1):
            if CORE_WORDS.search(line.split("//")[0]):
                yield f"{path}:{number}: the core must not read clocks, the environment or random numbers"
        for token in cpp_tokens.tokens(text):
            if API_NAMES.search(token.text):
                yield f"{path}:{token.line}: the core must not ask which API was used; give it a rule: {token.text}"


def _own_include(path, number, room, own):
    if own is None or room in FREE:
        return
    if own.startswith("."):
        yield f"{path}:{number}: include \"{own}\" by its path from the project's top"
    elif room_of(own) not in ARROWS.get(room, set()):
        yield f"{path}:{number}: {room} may not include {own}"
    for api in APIS:
        if own.startswith(APIS) and path.startswith(api + "/") and not own.startswith(api + "/"):
            yield f"{path}:{number}: one API may not include another: {own}"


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
