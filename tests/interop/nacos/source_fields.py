"""Writes source_fields.json from a git repository of Nacos: source_fields.py REPOSITORY

The file has the fields that Jackson writes for Nacos's classes, with their types in Java.
tests/functional/parts/test_nacos_documents.py compares musterd's documents with them."""
import json
import re
import subprocess
import sys
from pathlib import Path

CLASSES = {
    "2.5.1": """Instance ServiceInfo ServiceDetailInfo ClusterInfo ServiceView IpAddressInfo InstanceDetailInfoVo
        ServiceNameView Cluster Result InstanceResponse BatchInstanceResponse QueryServiceResponse ServiceListResponse
        SubscribeServiceResponse ServerCheckResponse HealthCheckResponse ErrorResponse NotifySubscriberRequest
        SetupAckRequest ConfigChangeBatchListenResponse InstanceMetadataBatchOperationVo AbstractHealthChecker""",
    "3.0.3": "Instance ServiceDetailInfo ClusterInfo ServiceView Page Result AbstractHealthChecker",
}
GETTER = re.compile(r"(@JsonIgnore\s+)?public (?:abstract )?(\w+(?:<[\w, ]+>)?) (?:get|is)(\w+)\(\)")


def git(*words: str) -> str:
    return subprocess.check_output(["git", "-C", sys.argv[1], *words], encoding="utf-8")


def fields_of(tag: str, name: str) -> dict[str, str]:
    paths = git("ls-tree", "-r", "--name-only", tag, "api/src/main", "naming/src/main").split()
    source = git("show", f"{tag}:" + next(path for path in paths if path.endswith(f"/{name}.java")))
    parent = re.search(rf"class {name} extends (\w+)", source)
    ignored_members = re.findall(r"@JsonIgnore\s+(?:private|protected) [\w ]+ (\w+)(?: =|;)", source)
    own = {field[0].lower() + field[1:]: kind
           for ignored, kind, field in GETTER.findall(source.partition("static class")[0]) if not ignored}
    own = {field: kind for field, kind in own.items() if field not in ignored_members}
    own |= dict.fromkeys(re.findall(r'@JsonTypeInfo\(.*property = "(\w+)"', source), "String")
    return (fields_of(tag, parent[1]) if parent else {}) | own


if __name__ == "__main__":
    lines = [f'"{tag} {name}": {json.dumps(fields_of(tag, name), sort_keys=True)}'
             for tag, names in CLASSES.items() for name in names.split()]
    Path(__file__).with_suffix(".json").write_text("{" + ",\n".join(lines) + "}\n", encoding="ascii")
