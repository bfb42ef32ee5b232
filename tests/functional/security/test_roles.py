#!/usr/bin/env python3
"""Goal: roles and their patterns hold alike on every route. Method: each route of routes.txt gets a request about the
service payroll with each kind of token. The test fails if a table of the server has a route that is missing there."""
import json
import re
from pathlib import Path

from teams import TeamsTest

# isort: split
import eureka
import musterd
from event_stream import Watcher
from http_exchange import Connection
from java_server import JavaServer
from nacos_grpc import NacosConnection

APIS = Path(__file__).resolve().parents[3] / "server/api"
ROUTES = [line.split() for line in Path(__file__).with_name("routes.txt").read_text(encoding="ascii").splitlines()[1:]]
# Readers of everything come first, so that the others would get their cached lists.
ROLES = {"reader": "read", "star": "read:* operate:*", "own-reader": "read:PAY*", "own-operator": "operate:pay*",
         "own-writer": "register:pay*", "operator": "operate read:shop-*", "server": "replicate",
         "neighbour": "read:shop-* operate:shop-* register:shop-*"}
READERS = {"reader", "star", "own-reader"}
OPERATORS = {"operator", "star", "own-operator"}
ALLOWED = {
    "open": set(ROLES),
    "read_any": READERS | {"operator", "neighbour"},
    "filtered": READERS | {"operator", "neighbour"},  # and READERS must get payroll
    "read": READERS,
    "read_all": {"reader", "star"},
    "register": {"own-writer"},
    "register_or_operate": OPERATORS | {"own-writer"},
    "operate": OPERATORS,
    "operate_all": {"operator", "star"},
    "backup": {"star"},
    "replicate": {"server"},
}
ADDRESS = "127.0.0.66"
PLACEHOLDERS = {"id": "p1", "vip": "shared", "kind": "service", "version": "v1", "state": "any", "node": ADDRESS,
                "file": "index.html"}
IN_CONSUL = {"Name": "payroll", "ID": "p1", "Address": ADDRESS, "Check": {"CheckID": "p1", "TTL": "1h"}}
BODIES = {
    "/v1/services/{service}/split": {"shares": {"2.0": 5}},
    "/v1/reports": {"caller": "c", "services": [{"service": "payroll", "ejected": ["p1"]}]},
    "/v1/renew": {"instances": [{"service": "payroll", "id": "p1"}]},
    "/eureka/apps/{app}": eureka.an_instance("PAYROLL", "e1", ipAddr="127.0.0.1", vipAddress="payroll",
                                             secureVipAddress="payroll"),
    "/eureka/peerreplication/batch": {"replicationList": []},
    "/v1/catalog/register": {"Node": "n1", "Address": "127.0.0.67", "Service": {"Service": "payroll"}},
    "/v1/catalog/deregister": {"Node": ADDRESS},
    "/v1/agent/service/register": IN_CONSUL,
    "/v1/agent/check/register": {"Name": "more", "ServiceID": "p1", "TTL": "1h"},
    "/v1/agent/check/update/{id...}": {"Status": "passing"},
}
NACOS_QUERY = ("?serviceName=payroll&key=payroll&ip=127.0.0.68&port=80&pageNo=1&pageSize=50&healthy=true"
               "&clusterName=DEFAULT&checkPort=80&useInstancePort4Check=true&healthChecker=x&metadata=a%3Db")


def served_routes() -> set[tuple[str, str, str]]:
    found = set()
    for source in APIS.glob("*/*.cpp"):
        text = source.read_text(encoding="utf-8")
        port = source.parent.name if source.parent.name in ("consul", "nacos") else "main"
        rows = [(method, path) for path, method in re.findall(r'"(/[^"]*)",\s+Method::([a-z]+)', text)]
        rows += re.findall(r'\b(get|put)\(\s*"(/[^"]*)"', text)
        rows += [("get", path) for path in re.findall(r'request.path\(\) != "(/[^"]*)"', text)]
        found |= {(port, method.upper(), path) for method, path in rows}
        found |= {("grpc", "CALL", path) for path in re.findall(r'\{"(/\w+Request)"', text)}
    return found


class SharedCatalogNode(TeamsTest):
    def test_a_team_changes_only_its_own_services_of_the_node(self) -> None:
        self.serve({"shop": "register:shop-*", "pay": "read register:pay-*"})
        for token, body, status in [
                ("pay", {"Address": "127.0.0.5", "Service": {"Service": "pay-early"}}, 200),
                ("shop", {"Address": "127.0.0.5", "Service": {"Service": "shop-db"}}, 200),
                ("shop", {"Address": "127.0.0.6", "Check": {"Name": "ping"}}, 200),
                ("shop", {"Check": {"Name": "port", "ServiceID": "pay-early"}}, 400),
                ("pay", {"SkipNodeUpdate": True, "Service": {"Service": "pay-late"}}, 200)]:
            reply = self.ask(token, "PUT", "/v1/catalog/register", {"Node": "outside", **body}, "consul")
            self.assertEqual(reply.status, status, body)
        for name in "pay-early", "pay-late":
            entry, = self.ask("pay", "GET", f"/v1/health/service/{name}", None, "consul").json()
            self.assertEqual((entry["Service"]["Address"], entry["Checks"]), ("127.0.0.5", []))


class EveryRoute(TeamsTest):
    def test_no_route_is_missing(self) -> None:
        listed = {(port, method, path.partition("?")[0].replace("/zone/", "/{kind}/"))
                  for port, _, method, path in ROUTES}
        self.assertEqual(listed, served_routes())

    def add_payroll(self) -> None:
        self.add("payroll", "p1", vip_address="shared", secure_vip_address="shared", metadata={"note": "private"})
        self.assertEqual(self.ask("admin", "PUT", "/v1/agent/service/register", IN_CONSUL, "consul").status, 200)

    def call_grpc(self, token: str, kind: str) -> tuple[int, str]:
        host = {"ip": "127.0.0.69", "port": 80}
        body = {"serviceName": "payroll", "subscribe": True, "pageNo": 1, "pageSize": 50}
        body |= ({"type": "batchRegisterInstance", "instances": [host]} if "Batch" in kind else
                 {"type": "registerInstance", "instance": host})
        with NacosConnection(self.ports["grpc"]) as connection:
            answer = connection.set_up().call(kind, body, {"accessToken": token})[1]
        return answer.get("errorCode") or 200, json.dumps(answer)

    def call(self, token: str, port: str, method: str, target: str, body: object) -> tuple[int, str]:
        if port == "grpc":
            return self.call_grpc(token, target[1:])
        if target.partition("?")[0] == "/v1/watch" and self.ask(token, "HEAD", target).status == 200:
            with Watcher(self.node.port, headers={"Authorization": f"Bearer {token}"}) as watcher:
                watcher.query = target.partition("?")[2]
                watcher.open(self.node.port)
                watcher.synced()
                return 200, str(watcher.instances)
        with Connection(self.ports[port], token=token) as connection:
            reply = connection.exchange(method, target, {"Long-Pulling-Timeout-No-Hangup": "true"}, body)
        return reply.status, f"{reply.headers} {reply.body!r}"

    def test_each_role_on_each_route(self) -> None:
        server = self.enterContext(JavaServer())  # without one, a node takes no batches
        self.serve(ROLES, f'dns.services = ["payroll"]\neureka.peers = ["{server.url()}"]\n')
        self.add("shop-cart", vip_address="shared", secure_vip_address="shared")
        self.add("payroll-old")
        self.ask("admin", "PUT", "/v1/services/payroll-old/instances/a/drain", {"reason": "private"})
        self.ask("admin", "DELETE", "/v1/services/payroll-old/instances/a")
        self.add_payroll()
        for port, rule, method, path in ROUTES:
            target = re.sub(r"\{(\w+)\.*\}", lambda match: PLACEHOLDERS.get(match[1], "payroll"), path)
            target += NACOS_QUERY if port == "nacos" else ""
            body = None if method == "GET" else BODIES.get(path)
            for token in ROLES:
                with self.subTest(port=port, method=method, target=target, token=token):
                    status, text = self.call(token, port, method, target, body)
                    if method != "GET" and status != 403 and port in ("main", "consul"):
                        self.add_payroll()
                    self.assertEqual(status not in (401, 403), token in ALLOWED[rule], text)
                    self.assertNotEqual(status, 500, text)
                    if token in READERS and rule == "filtered":
                        self.assertIn("payroll", text.lower())
                    if token == "own-reader":
                        self.assertNotIn("shop-cart", text.lower())
                    if token not in READERS and path != "/openapi.json":
                        self.assertNotIn("private", text)
                        lists_what_it_changed = path.endswith("/metadata/batch") and status == 200
                        if not lists_what_it_changed and (ADDRESS not in target or method == "GET"):
                            self.assertNotIn(ADDRESS, text)
                        if rule == "filtered" or (port != "grpc" and "payroll" not in f"{target}{body}"):
                            self.assertNotIn("payroll", text.lower())


if __name__ == "__main__":
    musterd.main()
