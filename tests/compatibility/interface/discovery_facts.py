"""Asks for each form of DNS name and for the targets of Prometheus, and condenses the responses to facts."""
import guarded
import musterd
from dig import dig, dns_port
from json_facts import json_facts, word
from muster_command import register

CONFIG = '[dns]\nlisten = "127.0.0.1:0"\n[consul]\nlisten = "127.0.0.1:0"\n[prometheus]\nhttp_sd = true\n'
QUESTIONS = """
orders.service.muster A
ORDERS.Service.Muster A +tcp
orders.service.muster AAAA
orders.service.muster SRV
_orders._tcp.service.muster SRV
user.rpc.service.muster SRV
cart.web.dev.nacos.muster A
_cart._tcp.web.dev.nacos.muster SRV
c0000201.addr.muster A
20010db8000000000000000000000001.addr.muster AAAA
orders.service.consul SRV
orders.service.dc1.consul A
blue.orders.service.consul A
_orders._blue.service.consul SRV
c0000201.addr.dc1.consul A
db.service.muster AAAA
unknown.service.muster A
other.example A
"""


def fill(daemon):
    """The daemon probes only the address that a request came from, so it never connects to these."""
    register(daemon, "orders", "a", address="192.0.2.1", host_name="a.example", port=1, secure_port=2, zone="a",
             metadata={"weight": "50", "consul-tags": "blue", "management.port": "9"})
    register(daemon, "orders", "secure", address="2001:db8::1", secure_port=3)
    register(daemon, "orders", "plain", address="192.0.2.2", port=4)
    register(daemon, "orders", "down", address="192.0.2.3", port=5, status="DOWN")
    register(daemon, "orders", "weightless", address="192.0.2.4", port=6, metadata={"weight": "0"})
    register(daemon, "user.rpc", "a", address="192.0.2.5", port=7)
    register(daemon, "dev@@web@@cart", "a", address="192.0.2.6", port=8)
    register(daemon, "portless", "a", address="192.0.2.7")
    daemon.put("/v1/services/db/instances/a", {"address": "192.0.2.8", "port": 9, "check": {"kind": "none"}})
    # A node that has started without data denies no name for some minutes.
    daemon.stop()
    daemon.start()

    def complete():
        assert daemon.get("/prometheus/targets?service=unknown").status == 200
    musterd.eventually(musterd.START_SECONDS, complete, "a complete list")


def dns_facts(daemon):
    for question in QUESTIONS.strip().splitlines():
        reply = dig(dns_port(daemon), *question.split())
        facts = [reply.status, *reply.flags, *(f"ttl={ttl}" for ttl in reply.ttls),
                 word([answer.split() for answer in reply.answers])]
        yield from ((question, fact) for fact in facts)


def target_facts(daemon):
    for query in ("", "?service=db&service=user.rpc", "?service=unknown"):
        place = f"GET /prometheus/targets{query}"
        reply = daemon.get(f"/prometheus/targets{query}")
        yield from ((place, str(reply.status)), (place, reply.headers["content-type"].partition(";")[0]),
                    (place, f"groups={len(reply.json())}"))
        for group in reply.json():
            yield from json_facts(f"{place} {','.join(group['targets'])}", group["labels"], lambda _: True)


def discovery_facts():
    """The facts by the name of their fixture."""
    with guarded.daemon(CONFIG) as daemon:
        fill(daemon)
        return {"dns.txt": set(dns_facts(daemon)), "http_sd.txt": set(target_facts(daemon))}
