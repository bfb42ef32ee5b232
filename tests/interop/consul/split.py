"""The set-up of "Keep Consul for keys", from the guide's own text: a real Consul with ACLs, a node with tokens, and
HAProxy in front of both. Every connection uses TLS."""
import contextlib
import re
import ssl
import subprocess
import tempfile
import unittest
import uuid
from pathlib import Path

from programs import CHECKS, PROGRAMS, TESTS, Program, servers

# isort: split
from consul_calls import Consul, consul_port
from consul_servers import ConsulServer
from credentials import Authority, Credentials
from musterd import Daemon, eventually

GUIDES = TESTS.parent / "docs" / "guides"
NODE = CHECKS + '[consul]\nlisten = "127.0.0.1:0"\n[http]\ntrusted_proxies = ["127.0.0.1"]\n'
POLICY = """key_prefix "config/" { policy = "read" }  key_prefix "orders/" { policy = "write" }
session "server" { policy = "write" }  event "deploy" { policy = "write" }
service "orders" { policy = "write" }  node_prefix "" { policy = "read" }"""


def blocks(language, page="migrating-from-consul.md"):
    return re.findall(rf"```{language}\n(.*?)```", (GUIDES / page).read_text(encoding="utf-8"), re.DOTALL)


def proxy_recipe():
    """The plain load balancer with TLS, and with the guide's lines for keys."""
    (plain,), (keys,) = blocks("haproxy", "proxy.md"), blocks("haproxy")
    rule, backend = keys.split("\n", 1)
    plain = plain.replace("bind :8500", "bind :8500 ssl crt proxy.pem")
    plain = plain.replace("  server a ", "  default-server ssl ca-file ca.pem\n  server a ")
    return plain.replace("  use_backend", f"{rule}\n  use_backend", 1) + backend


def run(words, **options):
    """Returns the output of a command that succeeds."""
    done = subprocess.run(words, check=False, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300,
                          **options)
    assert done.returncode == 0, f"{words}: {done.stdout}"
    return done.stdout


class Leaderless(ConsulServer):
    """A server that waits for a cluster, and so responds as one behind a partition does."""

    def __init__(self, directory, settings, tls):
        super().__init__(directory, settings={**settings, "bootstrap": False}, tls=tls)

    def ready(self):
        with contextlib.suppress(OSError):
            return self.api.get("status/leader").json() == ""
        return False


class SplitTest(unittest.TestCase):
    """`token` is the one that Consul has issued to the application `orders`, and `client` sends it to the proxy."""

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.start_consul()
        cls.credentials = Credentials(cls.folder / "muster")
        cls.muster_token = cls.credentials.token("orders-discovery", "read", "register:orders")
        check_token = cls.credentials.token("haproxy", "read:haproxy")
        (cls.folder / "orders.token").write_text(cls.token + "\n", encoding="ascii")
        (accept_token,) = blocks("sh")
        run(["sh", "-ec", accept_token.replace("/etc/muster/tokens", cls.credentials.tokens_file)], cwd=cls.folder)
        cls.node = cls.enterClassContext(Daemon(config=NODE, credentials=cls.credentials))
        cls.start_proxy(check_token)

    @classmethod
    def start_consul(cls):
        for words in ("ca", "create"), ("cert", "create", "-server"):
            run([PROGRAMS / "consul", "tls", *words], cwd=cls.folder)
        cls.consul_ca = (cls.folder / "consul-agent-ca.pem").rename(cls.folder / "consul-ca.pem")
        trust = ssl.create_default_context(cafile=cls.consul_ca)
        root = str(uuid.uuid4())
        settings = {"cert_file": str(cls.folder / "dc1-server-consul-0.pem"),
                    "key_file": str(cls.folder / "dc1-server-consul-0-key.pem"),
                    "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": root, "agent": root}}}
        cls.consul = cls.enterClassContext(ConsulServer(cls.folder / "consul", None, settings, root, trust))
        cls.leaderless = cls.enterClassContext(Leaderless(cls.folder / "leaderless", settings, trust))
        cls.consul.api.put("acl/policy", {"Name": "orders", "Rules": POLICY})
        cls.token = cls.consul.api.put("acl/token", {"Policies": [{"Name": "orders"}]}).json()["SecretID"]
        cls.consul.api.put("kv/config/orders/data", "greeting: hello")

    @classmethod
    def start_proxy(cls, check_token):
        """Of the three servers in each backend, only the first works."""
        cls.proxy_ca = Authority(cls.folder, "proxy-ca")
        certificate, key = (Path(name).read_bytes() for name in cls.proxy_ca.issue("proxy"))
        (cls.folder / "proxy.pem").write_bytes(certificate + key)
        (cls.folder / "ca.pem").write_bytes(Path(cls.credentials.authority.file).read_bytes())
        ports = {"10.0.0.1:8500": consul_port(cls.node), "10.0.1.1:8501": cls.consul.port,
                 "10.0.1.2:8501": cls.leaderless.port}
        recipe = re.sub(r"10\.0\.[\d.:]+", lambda at: f"127.0.0.1:{ports.get(at[0]) or servers.free_port()}",
                        proxy_recipe())
        (cls.folder / "haproxy.cfg").write_text(recipe, encoding="utf-8")
        proxy = cls.enterClassContext(Program(cls.folder, "haproxy", [
            "env", "-C", cls.folder, f"MUSTER_TOKEN={check_token}", "/usr/sbin/haproxy", "-db", "-f", "haproxy.cfg"]))

        def knows_the_servers():
            log = proxy.log.read_text(encoding="utf-8")
            down = set(re.findall(r"Server (\S+) is DOWN", log))
            assert down == {f"{pool}/{name}" for pool in ("keys", "connected", "ready") for name in "bc"}, log
        eventually(60, knows_the_servers)
        cls.client = cls.caller({"X-Consul-Token": cls.token})

    @classmethod
    def caller(cls, headers=None):
        return Consul(8500, source="127.0.0.7", tls=cls.proxy_ca.context(), headers=headers)
