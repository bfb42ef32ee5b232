"""Finds the package under test, and makes an earlier and a later version from it."""
import os
import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CONFIG = "/etc/muster/musterd.toml"
UNIT = "/lib/systemd/system/musterd.service"
STATE = "/var/lib/muster"
MANUAL = "/usr/share/muster/musterd.toml"
CERTIFICATE = "/etc/muster/node.pem"
ADMIN_TOKEN = "/etc/muster/admin.token"
LATER_COMMENT = "# Written by a later release.\n"


def package():
    """Returns the path in the environment variable MUSTER_PACKAGE. If it is not set, returns the path of the package in
    build/package."""
    return os.environ.get("MUSTER_PACKAGE") or made("musterd", "deploy/package")


def made(name, command):
    """Returns the path of a package that `command` made."""
    found = sorted((ROOT / "build" / "package").glob(f"{name}_*.deb"))
    if len(found) != 1:
        raise SystemExit(f"Make the package first: {command}")
    return str(found[0])


def later_package(folder):
    """Makes a copy of the package with the version 99.0-1, and one more line in the manual of the settings."""
    tree = _extract(folder, "99.0-1")
    with open(tree / MANUAL[1:], "a", encoding="utf-8") as file:
        file.write(LATER_COMMENT)
    return _build(tree)


def package_without_tls(folder):
    """Makes a package like those before TLS: its configuration is a conffile that sets only data_dir."""
    tree = _extract(folder, "0.0.1-1")
    (tree / CONFIG[1:]).write_text(f'data_dir = "{STATE}"\n', encoding="utf-8")
    with open(tree / "DEBIAN" / "conffiles", "a", encoding="utf-8") as file:
        file.write(CONFIG + "\n")
    return _build(tree)


def _extract(folder, version):
    tree = Path(folder) / f"musterd_{version}"
    subprocess.run(["dpkg-deb", "--raw-extract", package(), tree], check=True)
    control = tree / "DEBIAN" / "control"
    text, count = re.subn(r"^Version: .*$", f"Version: {version}", control.read_text(encoding="utf-8"), flags=re.MULTILINE)
    assert count == 1
    control.write_text(text, encoding="utf-8")
    (tree / "DEBIAN" / "md5sums").unlink()  # dpkg then computes them
    return tree


def _build(tree):
    subprocess.run(["dpkg-deb", "--root-owner-group", "-Znone", "--build", tree, f"{tree}.deb"], check=True,
                   stdout=subprocess.DEVNULL)
    return f"{tree}.deb"


def field(name, path=None):
    return subprocess.run(["dpkg-deb", "--field", path or package(), name], check=True, capture_output=True, text=True).stdout.strip()


def listing(of=None):
    """{path: (permissions, owner)} of all files in the package."""
    out = subprocess.run(["dpkg-deb", "--contents", of or package()], check=True, capture_output=True, text=True).stdout
    entries = {}
    for line in out.splitlines():
        rights, owner, _, _, _, path = line.split(None, 5)
        entries[path[1:]] = (rights, owner)
    return entries
