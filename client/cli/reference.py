#!/usr/bin/env python3
"""Rewrites the manual's reference of the CLI from its help."""
import argparse
import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs" / "reference" / "cli.md"
HEAD = """# The CLI

This page has the help of every command of `muster`, and the [roles](roles.md) that it needs on a node with
tokens. [Using the CLI](../guides/using-the-cli.md) explains how to connect it and use it in scripts, and the
[tutorial](../tutorial.md) shows its output. `client/cli/reference.py` generates this page."""
COMMANDS_BY_ROLES = {
    "none": ["whoami", "completion", "help"],
    "`read`": ["status", "nodes", "diff", "services", "instances", "why", "history", "events", "watchers", "watch",
               "wait", "preservation list"],
    "`register` for the service": ["register"],
    "`read`, and `register` for the services": ["apply"],
    "`read`, and either `operate` or `register` for the service": ["weight", "cancel"],
    "`read` and `operate`": ["drain", "undrain", "enable", "preservation release", "snapshot save"],
    "`read`, and for a change `operate` for the service": ["split", "restore"],
    "`operate`": ["retire", "stop-waiting"],
}
FILTERS = ("--address", "--host", "--zone", "--status", "--meta", "--renews-at", "--drained")
OPTION = re.compile(r"^  (--[\w-]+).*\n(?: {3,}.*\n)*", re.MULTILINE)


def help_of(muster: str, command: str = "") -> str:
    return subprocess.run([muster, *command.split(), "--help"], env={}, capture_output=True, text=True, timeout=30,
                          check=True).stdout


def without_repetition(details: str, general: str, filters: str) -> str:
    """The help of a command, less the options that the page shows once for all."""
    shared = [option[0].split() for option in OPTION.finditer(general)]
    details = OPTION.sub(lambda option: "" if option[0].split() in shared else option[0], details)
    return details.replace(filters, '  FILTER...         See "Filters" above\n').replace("Arguments:\n\n", "")


def updated_page(muster: str) -> str:
    roles = {command: needed for needed, commands in COMMANDS_BY_ROLES.items() for command in commands}
    listed, _, general = help_of(muster).partition("Commands:\n")[2].partition("\n\n")
    filters = "".join(one[0] for one in OPTION.finditer(help_of(muster, "instances")) if one[1] in FILTERS)
    rows, sections = ["| command | purpose |", "|---|---|"], []
    for command in re.findall(r"^  ([\w-]+(?: \w+)?)  ", listed, re.MULTILINE):
        if command not in roles:
            raise SystemExit(f"Add the command {command} to COMMANDS_BY_ROLES in {__file__}.")
        summary, _, details = help_of(muster, command).partition("\n\n")
        details = without_repetition(details, general, filters)
        rows.append(f"| [`{command}`](#muster-{command.replace(' ', '-')}) | {' '.join(summary.split())} |")
        sections += [f"## muster {command}", f"{summary}\nRoles: {roles[command]}.", f"```text\n{details}```"]
    return "\n\n".join([HEAD, "\n".join(rows), "## For all commands", f"```text\n{general}```",
                        "## Filters", f"```text\n{filters}```", *sections]) + "\n"


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("muster", nargs="?", default=str(ROOT / "build/release/bin/muster"), help="the CLI to ask")
    PAGE.write_text(updated_page(parser.parse_args().muster), encoding="utf-8")
