"""Prints the bill of materials of an archive's folder in CycloneDX 1.5, from its files and its list LIBRARIES."""
import argparse
import datetime
import email.utils
import hashlib
import json
import platform
import uuid
from collections import defaultdict
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import quote

COMPILED_IN = "(compiled-in)"  # in LIBRARIES, in place of a file
RUNTIME = "libstdc++"  # in LIBRARIES, the only package that is not Debian's

Json = dict[str, Any]


class Package(NamedTuple):
    name: str
    version: str
    source: str  # NAME=VERSION


def packages_in(top: Path) -> dict[Package, list[str]]:
    """Returns the files of each package. One that is only compiled in has none."""
    files: dict[Package, list[str]] = defaultdict(list)
    for row in (top / "LIBRARIES").read_text(encoding="utf-8").splitlines()[1:]:
        file, *package = row.split()
        files[Package(*package)] += [] if file == COMPILED_IN else [file]
    return files


def file_component(top: Path, name: str) -> Json:
    checksum = hashlib.sha256((top / name).read_bytes()).hexdigest()
    return {"type": "file", "name": name, "hashes": [{"alg": "SHA-256", "content": checksum}]}


def debian_origin(package: Package, system: dict[str, str]) -> Json:
    """Debian files its advisories by source package. Grype reads that from `upstream`, and Trivy from properties."""
    source, source_version = package.source.split("=")
    version, upstream = (quote(text, safe=":") for text in (package.version, f"{source}@{source_version}"))
    url = (f"pkg:deb/{system['ID']}/{quote(package.name)}@{version}"
           f"?distro={system['ID']}-{system['VERSION_ID']}&upstream={upstream}")
    return {"purl": url, "supplier": {"name": system["NAME"]},
            "properties": [{"name": "aquasecurity:trivy:SrcName", "value": source},
                           {"name": "aquasecurity:trivy:SrcVersion", "value": source_version}]}


def gcc_origin(package: Package) -> Json:
    return {"purl": f"pkg:generic/gcc@{package.version}", "supplier": {"name": "GNU Project"},
            "cpe": f"cpe:2.3:a:gnu:gcc:{package.version}:*:*:*:*:*:*:*"}


def package_component(top: Path, package: Package, files: list[str], system: dict[str, str]) -> Json:
    origin = gcc_origin(package) if package.name == RUNTIME else debian_origin(package, system)
    return {
        "type": "library", "bom-ref": origin["purl"], "name": package.name, "version": package.version, **origin,
        "description": "bundled" if files else "compiled into the programs",
        "externalReferences": [{"type": "license", "url": f"licenses/{quote(package.name)}"}],
        "components": [file_component(top, file) for file in files],
    }


def bill(top: Path, version: str, architecture: str, date: datetime.datetime) -> Json:
    system = {"VERSION_ID": "unstable", **platform.freedesktop_os_release()}
    libraries = [package_component(top, package, files, system) for package, files in sorted(packages_in(top).items())]
    programs = sorted(f"{folder}/{file.name}" for folder in ("bin", "libexec") for file in (top / folder).iterdir()
                      if file.is_file())
    url = f"pkg:generic/muster@{version}?arch={architecture}"
    content = {
        "metadata": {
            "timestamp": date.isoformat(),
            "authors": [{"name": "The muster authors"}],
            "component": {"type": "application", "bom-ref": url, "name": "muster", "version": version, "purl": url,
                          "licenses": [{"license": {"id": "Apache-2.0"}}],
                          "components": [file_component(top, file) for file in programs]},
        },
        "components": [{"type": "operating-system", "bom-ref": "system", "name": system["ID"],
                        "version": system["VERSION_ID"], "description": "the origin of the libraries"}, *libraries],
        "dependencies": [{"ref": url, "dependsOn": [library["bom-ref"] for library in libraries]}],
    }
    # It follows from the content, so that the same files give the same archive.
    serial = uuid.uuid5(uuid.NAMESPACE_URL, json.dumps(content))
    return {"bomFormat": "CycloneDX", "specVersion": "1.5", "serialNumber": serial.urn, "version": 1, **content}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("version")
    parser.add_argument("architecture")
    parser.add_argument("date", type=email.utils.parsedate_to_datetime, help="as in Debian's changelog")
    given = parser.parse_args()
    print(json.dumps(bill(given.folder, given.version, given.architecture, given.date), indent=2))


if __name__ == "__main__":
    main()
