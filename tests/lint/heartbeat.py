#!/usr/bin/env python3
"""Checks the list in server/README.md that shows which functions handle a heartbeat, in order.

Each file in the list must define its function, and a file above it must call the function, or name it in a table. The
list must stay short."""
import re
import sys

import project

PAGE = "server/README.md"
HEADING = "## The way of a heartbeat\n"
ROW = re.compile(r"^\| `([\w/]+\.cpp)` \| `([\w:]+)` \|", re.MULTILINE)
FILES_MAX = 13


def findings(page, read):
    """`page` is the text of server/README.md. `read(path)` returns the text of a source file below server/."""
    steps = ROW.findall(page.partition(HEADING)[2].partition("\n## ")[0])
    if not steps:
        yield f'{PAGE}:1: has no list under "{HEADING.strip()}"'
    if len({path for path, _ in steps}) > FILES_MAX:
        yield f"{PAGE}:1: more than {FILES_MAX} files handle a heartbeat; find a shorter way"
    above = []
    for path, function in steps:
        try:
            body = read(path)
        except FileNotFoundError:
            yield f"{PAGE}:1: server/{path} does not exist; correct the list"
            continue
        if not re.search(rf"^\S.*\b{function}\(", body, re.MULTILINE):
            yield f"{PAGE}:1: server/{path} does not define {function}; correct the list"
        # A table of routes names its functions as &Writes::renew.
        call = re.compile(rf"^ .*(\b{function.rpartition(':')[2]}\(|&{function}\b)", re.MULTILINE)
        if above and not any(call.search(text) for text in above):
            yield f"{PAGE}:1: no file above server/{path} calls {function}; correct the list"
        above.append(body)


def main():
    return project.report(findings(project.read(PAGE), lambda path: project.read("server/" + path)))


if __name__ == "__main__":
    sys.exit(main())
