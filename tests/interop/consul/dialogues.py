"""Checks that dialogues.json has what a real Consul responds to these requests. With --record, it writes that file.
tests/functional/parts/test_consul_replay.py sends the same requests to musterd."""
import json
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import catalog_updates
import documents
from consul_servers import ConsulServer

RECORDED = Path(__file__).with_name("dialogues.json")
# What says where and when Consul has stored something, and what its version or its agent adds.
# documents.py compares their presence and their types.
NOT_COMPARED = {"Node", "CreateIndex", "ModifyIndex", "Definition", "Datacenter", "NodeMeta", "TaggedAddresses",
                "Proxy", "Connect", "ServiceProxy", "ServiceConnect", "ServiceTaggedAddresses", "ContentHash"}
REGISTER = "PUT agent/service/register"
WEB = {"Name": "web", "ID": "web-1", "Address": "192.0.2.1", "Port": 80, "Tags": ["Blue", "a=b,c", "\"é\""],
       "Meta": {"version": "1"}, "Weights": {"Passing": 3, "Warning": 2}}
OTHER = {"Name": "web", "ID": "web-2", "Address": "web.invalid", "Port": 81, "Tags": ["green"]}
TTL = {"TTL": "1h"}


def job(**fields):
    return {"Name": "job", "Address": "192.0.2.2", "Port": 1, **fields}


DIALOGUES = {
    "nothing is registered": [
        "GET health/service/web", "GET catalog/service/web", "GET health/checks/web", "GET catalog/services",
        "GET catalog/datacenters", "GET catalog/node/none", "GET agent/services", "GET agent/checks",
        "GET agent/service/web", "PUT agent/service/deregister/web", "PUT agent/service/maintenance/web?enable=true"],
    "lists and tags": [
        (REGISTER, WEB), (REGISTER, OTHER), "GET health/service/web", "GET health/service/WEB?passing=1&stale&x=y",
        "GET health/service/web?tag=blue", "GET health/service/web?tag=Blue&tag=a%3Db,c",
        "GET health/service/web?tag=Blue&tag=green", "GET catalog/service/web?tag=green", "GET catalog/service/web",
        "GET catalog/services", "GET agent/services", "GET agent/service/web-1", "PUT agent/service/deregister/web-1",
        "GET health/service/web?dc=dc1", "GET catalog/services"],
    "a registration replaces the earlier one": [
        (REGISTER, WEB), (REGISTER, {**WEB, "Port": 82, "Tags": [], "Weights": None}), "GET health/service/web",
        (REGISTER, {**WEB, "Name": "Shop"}), "GET health/service/web", "GET health/service/shop",
        "GET catalog/services"],
    "fields in any case, null and empty": [
        (REGISTER, {"name": "job", "id": "a/b c", "address": "192.0.2.2", "port": 1, "tags": None, "check": {}}),
        "GET health/service/job", "PUT agent/service/deregister/a/b%20c", "GET health/service/job"],
    "a TTL": [
        (REGISTER, job(Check={**TTL, "Notes": "by itself"})), "GET health/service/job",
        "GET health/service/job?passing", "GET health/service/job?passing=false", "GET catalog/service/job",
        "GET health/state/critical",
        "PUT agent/check/pass/service:job?note=fine", "GET health/service/job?passing",
        "PUT agent/check/warn/service:job", "GET health/service/job?passing=true", "GET health/state/warning",
        ("PUT agent/check/update/service:job", {"Status": "passing", "Output": "again"}), "GET agent/checks",
        (REGISTER, job(Check=TTL)), "GET health/checks/job", "PUT agent/check/fail/service%3Ajob?note=full+disk",
        "GET health/state/any", ("PUT agent/check/update/service:job", {"Status": "good"})],
    "the last note": [
        (REGISTER, job(Check=TTL)),
        *(step for state in ("fail", "pass") for note in [*"abcdefga", ""]
          for step in (f"PUT agent/check/{state}/service:job?note={note}", "GET agent/checks"))],
    "several checks": [
        (REGISTER, job(Checks=[{**TTL, "Status": "passing"}, {**TTL, "CheckID": "own", "Name": "Own"}], Check=TTL)),
        "GET health/checks/job", "PUT agent/check/deregister/service:job:1", "PUT agent/check/pass/own",
        "GET health/service/job?passing", ("PUT agent/check/register", {"Name": "late", "ServiceID": "job", **TTL}),
        (REGISTER, job()), "GET health/checks/job",
        (REGISTER + "?replace-existing-checks=true", job(Check={**TTL, "CheckID": "own"})), "GET health/checks/job"],
    "maintenance": [
        (REGISTER, job()), "PUT agent/service/maintenance/job?enable=true&reason=new+disk", "GET health/service/job",
        "GET health/service/job?passing", (REGISTER, job()), "GET health/checks/job",
        "PUT agent/service/maintenance/job?enable=false", "GET health/service/job?passing",
        "PUT agent/service/maintenance/job", "PUT agent/service/maintenance/job?enable=true&reason=x",
        "PUT agent/service/deregister/job", (REGISTER, job()), "GET health/service/job?passing"],
    "mistakes": [
        (REGISTER, {}), (REGISTER, "{"), (REGISTER, job(Address="0.0.0.0")), (REGISTER, job(Meta={"consul-id": "x"})),
        (REGISTER, job(Check={"TTL": "soon"})), (REGISTER, job(Check={"TTL": "1s", "Interval": "1s"})),
        (REGISTER, job(Check={"TCP": "localhost:1"})), (REGISTER, job(Check={**TTL, "Status": "good"})),
        (REGISTER, job(Weights={"Passing": 0, "Warning": 1})), (REGISTER, job(Tags="a")),
        "GET health/service/job?passing=perhaps", "GET health/service/job?index=x",
        "GET health/service/job?index=1&wait=5", "POST agent/service/register", "GET catalog/services"],
}


def comparable(value):
    """Leaves out what NOT_COMPARED names, and Consul's own service and check. Lists lose their order."""
    if isinstance(value, list):
        items = [comparable(one) for one in value if not (isinstance(one, dict) and one.get("CheckID") == "serfHealth")]
        return sorted(items, key=lambda one: json.dumps(one, sort_keys=True))
    if not isinstance(value, dict):
        return value
    left_out = NOT_COMPARED | {"consul"} | ({"ID", "Address"} if "ServiceAddress" in value else set())  # of the node
    return {key: comparable({} if item is None and key.endswith("Meta") else item)
            for key, item in value.items() if key not in left_out}


def play(consul, steps):
    """Returns the responses, and removes what the steps have registered."""
    out = []
    for step in steps:
        request, body = (step, None) if isinstance(step, str) else step
        reply = consul.send(*request.split(" "), body)()
        out.append({"request": request, "status": reply.status})
        if reply.status == 200 and reply.text:
            out[-1]["body"] = comparable(reply.json())
    for name in consul.get("agent/services").json():
        consul.put(f"agent/service/deregister/{name}")
    return out


def responses_of_consul():
    with tempfile.TemporaryDirectory() as folder, ConsulServer(folder) as server:
        parts = [f'"consul": "{server.version()}"']
        played = {name: play(server.api, steps) for name, steps in DIALOGUES.items()}
        played |= {"catalog updates": catalog_updates.play(server.api), "documents": documents.play(server.api)}
        for name, responses in played.items():
            lines = ",\n".join(" " + json.dumps(one, sort_keys=True) for one in responses)
            parts.append(f'"{name}": [\n{lines}]')
    return "{" + ",\n".join(parts) + "}\n"


if __name__ == "__main__":
    if sys.argv[1:] == ["--record"]:
        RECORDED.write_text(responses_of_consul(), encoding="ascii")
    elif RECORDED.read_text(encoding="ascii") != responses_of_consul():
        sys.exit(f"Consul responds otherwise. Run {__file__} --record, and read the diff.")
