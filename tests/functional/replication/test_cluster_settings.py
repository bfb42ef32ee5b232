#!/usr/bin/env python3
"""Goal: routine changes to the secret, the list of peers and the tokens keep a cluster together, and nodes show where
their settings differ.
Method: real nodes. The test changes their files as an operator does, and plays the proxies in front of them."""
import signal
import socket
import ssl
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import cluster
import musterd
from musterd import eventually
from secured import SOON_S, SecuredTest
from test_cluster_peers import Nodes

OLD, NEW = "the old secret of this cluster", "the new secret of this cluster"
SECRET = f'[cluster]\nsecret = "{OLD}"\n'


class ClusterTest(Nodes, SecuredTest):
    def write(self, name, text):
        (self.folder / name).write_text(text, encoding="utf-8")
        return self.folder / name

    def reload(self, node):
        def reloads():
            return sum("reloaded changed=" in line for line in node.lines)
        before = reloads()
        node.signal(signal.SIGHUP)
        eventually(SOON_S, lambda: self.assertGreater(reloads(), before), "the reload")


class Secrets(ClusterTest):
    def test_a_secret_is_replaced_by_reloads(self):
        own, accepted = self.write("own", OLD), self.write("accepted", "")
        config = f'[cluster]\nsecret_file = "{own}"\naccepted_secret_file = "{accepted}"\n'
        with cluster.Cluster(2, config=config) as nodes:
            for step, secrets in enumerate(((OLD, NEW), (NEW, OLD), (NEW, ""))):
                own.write_text(secrets[0])
                accepted.write_text(secrets[1])
                for number, node in enumerate(nodes):
                    self.reload(node)
                    name = f"i{step}{number}"
                    node.put(f"/v1/services/orders/instances/{name}", {})
                    other = nodes[1 - number]
                    eventually(SOON_S, lambda name=name, other=other: self.assertIn(name, other.ids("orders")))
            self.assertNotRegex(str([(node.lines, node.get("/v1/node").text) for node in nodes]),
                                "secret of this cluster|needs_restart=1")
            thief, member = (self.node(peers=[nodes[0].address], config=f'[cluster]\nsecret = "{secret}"\n')
                             .start(wait_ready=False) for secret in (OLD, NEW))
            self.linked(1, member)
            eventually(SOON_S, lambda: self.assertEqual(thief.entry(nodes[0].address)["state"], "refused"))

    def test_a_comment_is_not_the_secret(self):
        def start(name, text, *peers):
            config = f'[cluster]\nsecret_file = "{self.write(name, text)}"\n'
            return self.node(peers=peers, config=config).start(wait_ready=False)
        first = start("first", f"\ufeff# Ansible managed\r\n{OLD}\r\n")
        stranger = start("stranger", f"\ufeff# Ansible managed\r\n{NEW}\r\n", first.address)
        self.linked(1, start("plain", OLD, first.address))
        eventually(SOON_S, lambda: self.assertEqual(stranger.entry(first.address)["state"], "refused"))


class Lists(ClusterTest):
    def test_a_flag_may_have_a_list_of_eureka_urls(self):
        nodes = [self.node(), self.node()]
        for node in nodes:
            node.options = ["--peer", ",".join(f"http://{one.address}/eureka/" for one in nodes)]
            node.start(wait_ready=False)
        self.linked(1, *nodes)

    def test_a_half_written_file_cuts_no_link(self):
        nodes = [self.node(), self.node()]
        whole = "".join(f"{node.address}\n" for node in nodes)
        path = self.write("peers", whole)
        for node in nodes:
            node.config = f'[cluster]\npeers_file = "{path}"\n'
            node.start(wait_ready=False)
        self.linked(1, *nodes)
        path.write_text(whole[:whole.rindex(":") + 1])
        for node in nodes:
            self.reload(node)
            node.wait_for_log("warning .*may be half written")
        eventually(SOON_S, lambda: self.assertEqual([node.peers()["expected"] for node in nodes], [0, 1]))
        self.one_registry(*nodes)
        self.linked(1, *nodes)

    def test_a_half_written_file_does_not_end_an_isolation(self):
        nodes = [self.node(), self.node()]
        whole = "".join(f"{node.address}\n" for node in nodes)
        path = self.write("peers", whole)
        for node in nodes:
            node.config = f'[cluster]\npeers_file = "{path}"\n'
            node.start(wait_ready=False)
        self.linked(1, *nodes)
        nodes[1].stop()
        nodes[0].wait_for_log("warning .*isolated: less than half")
        path.write_text(whole[:whole.rindex(":") + 1])
        self.reload(nodes[0])
        nodes[0].wait_for_log("warning .*may be half written")
        self.assertEqual(nodes[0].peers()["expected"], 1)


class Proxies(ClusterTest):
    def dialed_by_name(self, **options):
        """Returns a node, the entry of its list, and its connection to that entry."""
        proxy = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        proxy.settimeout(SOON_S)
        name = f"localhost:{proxy.getsockname()[1]}"
        node = self.node(peers=[name], config=f'[cluster]\nsecret = "{OLD}"\n', **options).start(wait_ready=False)
        return node, name, self.enterContext(proxy.accept()[0])

    def test_a_balancer_without_a_ready_node_does_not_count_as_a_refusal(self):
        node, name, connection = self.dialed_by_name()
        with connection.makefile("rb") as request:
            self.assertIn(f"Host: {name}\r\n".encode(), list(iter(request.readline, b"\r\n")))
        connection.sendall(b"HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n")
        node.wait_for_log("state=WARMING")
        self.assertEqual(node.peers()["refused"], [])

    def test_the_reason_for_426_says_what_a_proxy_must_pass_on(self):
        node, _, connection = self.dialed_by_name()
        with connection.makefile("rb") as request:
            self.assertIn(b"Upgrade: websocket\r\n", list(iter(request.readline, b"\r\n")))
        connection.sendall(b"HTTP/1.1 426 Upgrade Required\r\nContent-Length: 0\r\n\r\n")
        eventually(SOON_S, lambda: self.assertRegex(str(node.peers()["refused"]), "426.* proxy .* pass on .*Upgrade"),
                   "the reason")

    def test_the_name_is_sent_as_sni(self):
        """The callback runs for each hello. A server asks for a second one if the first has no key for its group, and
        the system's OpenSSL settings may prefer any group. So the test chooses it."""
        for group, hellos in ("X25519", 1), ("P-384", 2):
            names, context = [], ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.set_groups(group)
            context.load_cert_chain(self.credentials.certificate, self.credentials.key)
            context.sni_callback = lambda _socket, name, _context, names=names: names.append(name)
            context.wrap_socket(self.dialed_by_name(credentials=self.credentials)[2], server_side=True).close()
            self.assertEqual(names, ["localhost"] * hellos, group)

    def test_nodes_list_the_urls_that_their_peers_announce(self):
        config = f'[cluster]\nsecret = "{OLD}"\nadvertise_url = '
        first = self.node(config=config + '"https://First.example/"').start()
        second = self.node(peers=[first.address], config=config + '"http://[::1]:80"').start()
        self.linked(1, first, second)
        self.assertEqual((first.peers()["url"], first.peers()["nodes"]), ("https://first.example", ["http://[::1]:80"]))
        self.assertEqual(second.peers()["nodes"], ["https://first.example"])


class Differences(ClusterTest):
    def differ(self, nodes, names):
        def check(node):
            self.assertEqual([peer["differing_settings"] for peer in node.peers()["peers"]], [names])
            self.assertRegex(node.get("/metrics").text, rf"\nmuster_peer_differing_settings{{.*}} {len(names)}\n")
        for node in nodes:
            eventually(SOON_S, lambda node=node: check(node), "the comparison")

    def test_nodes_show_which_settings_differ(self):
        config = f'[cluster]\nsecret = "{OLD}"\n'
        first = self.node(config=config, credentials=self.credentials).start()
        copy = self.write("copy", "# a copy\n" + (self.folder / "tokens").read_text())
        second = self.node(peers=[first.address], config=config, credentials=self.credentials)
        second.options[second.options.index("--tokens-file") + 1] = str(copy)
        nodes = first, second.start()
        self.differ(nodes, [])
        self.credentials.token("shop", "read")
        self.differ(nodes, ["access.tokens_file"])
        self.assertRegex(first.get("/v1/alerts").text, "has other tokens.*Copy the tokens file")
        copy.write_text((self.folder / "tokens").read_text())
        second.write_config(config + "[lease]\ndoubled_leases = true\n")
        self.reload(second)
        self.differ(nodes, ["lease.doubled_leases"])

    def pair(self, *second_options, credentials=None):
        first = self.node(config=SECRET, credentials=credentials).start()
        return first, self.node(*second_options, peers=[first.address], config=SECRET, credentials=credentials)

    def test_tokens_differ_if_only_one_file_gives_the_role_replicate(self):
        first, second = self.pair(credentials=self.credentials)
        copy = self.write("copy", (self.folder / "tokens").read_text() + "java cert:java read replicate\n")
        second.options[second.options.index("--tokens-file") + 1] = str(copy)
        nodes = first, second.start()
        for roles, names in ("read replicate", []), ("read", ["access.tokens_file"]):
            self.credentials.lines["java"] = f"java cert:java {roles}"
            self.credentials.write()
            self.differ(nodes, names)

    def test_no_pattern_reaches_another_namespace_at_a_node_with_or_without_nacos(self):
        token = {"Authorization": "Bearer " + self.credentials.token("shop", "register:shop-*")}
        first, second = self.pair("--nacos-listen", "127.0.0.1:0", credentials=self.credentials)
        nodes = first, second.start()
        for node in nodes:
            response = node.request("PUT", "/v1/services/shop-dev@@g@@pay/instances/a", token, {"port": 9})
            self.assertEqual(response.status, 403)
        self.differ(nodes, [])


if __name__ == "__main__":
    musterd.main()
