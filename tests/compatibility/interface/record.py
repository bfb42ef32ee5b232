#!/usr/bin/env python3
"""Records the interface of a release in releases/NAME, from that release's programs and sources.

    MUSTERD=path/to/musterd tests/compatibility/interface/record.py NAME CHECKOUT
"""
import json
import re
import sys
from pathlib import Path

import interface


def settings():
    """The output of --check-config when each setting comes from its variable. It is also a valid settings file."""
    defaults = re.findall(r"^([\w.]+) = (.*?)  # default", interface.run("--check-config").stdout, re.MULTILINE)
    variables = {interface.variable_of(key): interface.variable_text(json.loads(value)) for key, value in defaults}
    checked = interface.run("--check-config", variables=variables)
    if checked.returncode or not defaults:
        sys.exit(f"--check-config failed: {checked.stderr}")
    return checked.stdout


def main():
    if len(sys.argv) != 3 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    text, offered = settings(), interface.offered_facts(*interface.served_documents(), Path(sys.argv[2]))
    folder = interface.RELEASES / sys.argv[1]
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "settings.toml").write_text(text, encoding="utf-8")
    for name, facts in offered.items():
        interface.write_facts(folder / name, facts)
    print(f"recorded {folder}")


if __name__ == "__main__":
    main()
