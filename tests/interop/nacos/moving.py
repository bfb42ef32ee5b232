"""Goal: with the steps of docs/guides/migrating-from-nacos.md, programs of neighbouring steps call each other, and keep
their configuration.
Method: the settings are read from the guide. Nacos's own server has a password and the configuration, and three nodes
have TLS and tokens. For each pair of neighbouring steps, a caller of each step must reach the providers of both. That
covers the way back too."""
import os
import re
import shutil
import subprocess
import unittest
from pathlib import Path

from agents import GROUP, HERE, JAVA, Host, Refused, addresses, cluster, nacos_node, next_port, settles, statuses
from credentials import Authority, Credentials
from frameworks import SPRING_ADDRESS, FrameworkTest
from nacos_servers import Nacos

DOCS = HERE.parents[2] / "docs"
GUIDE = (DOCS / "guides" / "migrating-from-nacos.md").read_text(encoding="utf-8")
NACOS_PASSWORD = "password-of-nacos"
TRUST_FILE = "nacos.remote.client.rpc.tls.trustCollectionChainPath"
TLS_OF_NACOS = """\
nacos.remote.server.rpc.tls.enableTls=true
nacos.remote.server.rpc.tls.compatibility=true
nacos.remote.server.rpc.tls.certChainFile=file:/etc/nacos/nacos.pem
nacos.remote.server.rpc.tls.certPrivateKey=file:/etc/nacos/nacos.key
"""
PLAIN_JAVA = """\
serverAddr=https://node1:8848,https://node2:8848,https://node3:8848
username=app
password=TOKEN
nacos.remote.client.rpc.tls.enable=true
nacos.remote.client.rpc.tls.trustAll=false
nacos.remote.client.rpc.tls.trustCollectionChainPath=file:/etc/muster/ca.pem
"""
# On a busy machine, a new JVM needs more than the default 3 s to connect and to log in.
PATIENCE = " ".join(f"-D{name}=30000" for name in (
    "nacos.remote.client.grpc.timeout", "nacos.remote.client.grpc.server.check.timeout", "NACOS.READ.TIMEOUT",
    "NACOS.CONNECT.TIMEOUT", "namingRequestTimeout", "dubbo.consumer.timeout", "spring.cloud.nacos.config.timeout"))


def blocks(heading, language):
    """The guide's blocks of code in this language, from a heading to the next one."""
    section = re.split(r"\n#+ ", GUIDE.split(f"# {heading}\n")[1])[0]
    return re.findall(rf"```{language}\n(.*?)```", section, re.DOTALL)


def as_settings(block):
    return dict(line.split("=", 1) for line in block.splitlines())


def without(prefix, settings):
    return {key: value for key, value in settings.items() if not key.startswith(prefix)}


class Translation(unittest.TestCase):
    def test_the_chinese_page_has_the_same_settings(self):
        found = re.findall(r"```properties\n(.*?)```", (DOCS / "zh-CN.md").read_text(encoding="utf-8"), re.DOTALL)
        self.assertEqual(found, blocks("Spring Cloud Alibaba", "properties") + blocks("Dubbo", "properties"))


class Moving(FrameworkTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.credentials = Credentials(cls.folder)
        cls.token = cls.credentials.token("app", "read", "register:*")
        cls.trust = cls.trust_store()
        # Only Dubbo with TLS uses this certificate. A client that is given muster's TLS by mistake must not get
        # through, so another CA signs it.
        cls.nacos_authority = Authority(cls.folder / "nacos-ca")
        certificate, key = cls.nacos_authority.issue("nacos")
        tls = TLS_OF_NACOS.replace("/etc/nacos/nacos.pem", certificate).replace("/etc/nacos/nacos.key", key)
        cls.nacos = cls.enterClassContext(Nacos(cls.folder / "nacos", password=NACOS_PASSWORD,
                                                settings=as_settings(tls), jvm=[*JAVA[1:], "-Xmx512m"]))

    @classmethod
    def trust_store(cls):
        """Runs the guide's commands. Returns the variable that they set."""
        [commands] = blocks("Prepare TLS and tokens", "sh")
        commands = commands.replace("/etc/muster/ca.pem", cls.credentials.authority.file)
        variables = {"PATH": os.environ["PATH"], "JAVA_HOME": Path(shutil.which("java")).resolve().parents[1],
                     "JAVA_TOOL_OPTIONS": PATIENCE}
        done = subprocess.run(["sh", "-ec", commands + "printenv JAVA_TOOL_OPTIONS"], cwd=cls.folder, env=variables,
                              check=True, capture_output=True, text=True)
        return {"JAVA_TOOL_OPTIONS": done.stdout.strip()}

    def start_nodes(self, config=""):
        ports = [next_port() for _ in range(3)]
        peers = [f"127.0.0.1:{port}" for port in ports]
        config += '[cluster]\nsecret = "the secret of this test"\n'
        self.nodes = self.enterContext(cluster.Group(
            nacos_node(port, peers=peers, credentials=self.credentials, config=config) for port in ports)).nodes

    def settings(self, heading):
        return [self.local_settings(block) for block in blocks(heading, "properties")]

    def local_settings(self, block):
        """A block of properties, with the addresses and the CA of this test."""
        ours = {"nacos:8848": addresses(self.nacos), "/etc/muster/ca.pem": self.credentials.authority.file,
                **{f"node{number}:8848": addresses(node) for number, node in enumerate(self.nodes, 1)}}
        return as_settings(re.sub("|".join(ours), lambda found: ours[found[0]], block))

    def move(self, launch, steps, check):
        """`check` gets the programs of a step, while those of the step before still run."""
        before = []
        for number, settings in enumerate(steps):
            print(f"\n  step {number}", end=" ", flush=True)
            now = provider, caller = self.started([launch(name, settings) for name in ("provider", "caller")])
            running = before + now
            for one in running[1::2]:
                self.reaches(one, *running[::2])
            check(number, now)
            if before:
                before[1].kill()
                before[0].quit()
            before = now
            self.assert_registered(provider, in_nacos=number < 3, in_muster=number > 0)
            self.reaches(caller, provider)
        for node in self.nodes:
            self.assertNotIn("configuration requested", "".join(node.lines))
        provider.kill()
        caller.kill()

    def assert_registered(self, provider, in_nacos, in_muster):
        def at_nacos():
            reply = self.nacos.request("GET", "client/ns/instance/list", serviceName="provider")
            return [one["port"] for one in reply["data"]]
        settles(at_nacos, [provider.port] if in_nacos else [], "the providers in Nacos")
        settles(lambda: statuses(self.nodes[0], "provider"), {provider.port: "UP"} if in_muster else {},
                "the providers in muster")

    def test_spring(self):
        """The program's own settings have three traps. Its configuration follows the address of discovery, as in pig.
        They are system properties, as in SpringBlade. And both clients share a user and a password."""
        self.start_nodes()
        own = {SPRING_ADDRESS: addresses(self.nacos), "spring.cloud.nacos.config.server-addr": f"${{{SPRING_ADDRESS}}}",
               "spring.cloud.nacos.username": "nacos", "spring.cloud.nacos.password": NACOS_PASSWORD,
               "spring.cloud.nacos.config.enabled": "true", "spring.config.import": "nacos:shop.properties"}
        variables = {**self.trust, "NACOS_PASSWORD": NACOS_PASSWORD, "MUSTER_TOKEN": self.token}
        pinned, both, swapped = self.settings("Spring Cloud Alibaba")
        self.nacos.publish("shop.properties", "shop.step=0")

        def launch(name, settings):
            return self.spring(name, own, environment=variables,
                               arguments=[f"--{key}={value}" for key, value in {**pinned, **settings}.items()])

        def reads_and_follows_its_configuration(number, programs):
            self.assertEqual([one.ask("setting", "shop.step") for one in programs], [[str(number)]] * 2)
            self.nacos.publish("shop.properties", f"shop.step={number + 1}")
            settles(lambda: [one.ask("setting", "shop.step") for one in programs], [[str(number + 1)]] * 2,
                    "the change")

        self.move(launch, [{}, both, swapped, without("second-registry", swapped)], reads_and_follows_its_configuration)

    def move_dubbo(self, tls):
        """Their configuration in Nacos tells the providers to register only as applications. So callers also need
        the map from interfaces to applications, which Nacos keeps."""
        def with_passwords(settings):
            return {key: value.replace("${NACOS_PASSWORD}", NACOS_PASSWORD).replace("${MUSTER_TOKEN}", self.token)
                    for key, value in settings.items()}

        pinned, both = map(with_passwords, self.settings("Dubbo"))
        pinned["dubbo.consumer.check"] = "false"  # the first caller may start before its provider
        first = {"dubbo.registry.address": f"nacos://{addresses(self.nacos)}", "dubbo.registry.username": "nacos",
                 "dubbo.registry.password": NACOS_PASSWORD}
        both |= tls
        swapped = {**without("dubbo.registries.nacos.preferred", both), "dubbo.registries.muster.preferred": "true"}
        self.nacos.publish("dubbo.properties", "dubbo.application.register-mode=instance", group="dubbo")

        def has_read_its_configuration(*_):
            self.assertEqual(statuses(self.nodes[0], "providers:muster.interop.Greeter::"), {})

        self.move(lambda name, settings: self.dubbo(name, {**pinned, **settings}, environment=self.trust),
                  [first, both, swapped, without("dubbo.registries.nacos", swapped)], has_read_its_configuration)

    def test_dubbo_without_tls(self):
        self.start_nodes(*blocks("Clients that cannot use TLS for muster alone", "toml"))
        self.move_dubbo({})

    def test_dubbo_with_tls(self):
        self.start_nodes()
        authorities = self.folder / "both.pem"
        authorities.write_bytes(b"".join(Path(one.file).read_bytes()
                                         for one in (self.credentials.authority, self.nacos_authority)))
        self.move_dubbo({**self.settings("Dubbo with TLS")[0], TRUST_FILE: f"file:{authorities}"})

    def test_plain_java_has_tls_for_one_client_and_checks_the_certificate(self):
        self.start_nodes()
        settings = self.local_settings(PLAIN_JAVA)
        settings["password"] = self.token

        def launch(own):
            return self.launch("java-2.5.1", environment=self.trust,
                               arguments=[f"{key}={value}" for key, value in own.items()])

        another_ca = {TRUST_FILE: f"file:{self.nacos_authority.file}"}
        right, wrong = self.started([launch(settings), launch(settings | another_ca)])
        right.ask("register", GROUP, "plain", Host(right.port))
        with self.assertRaises(Refused):
            wrong.ask("register", GROUP, "plain", Host(wrong.port))
        settles(lambda: statuses(self.nodes[0], "plain"), {right.port: "UP"}, "the registration")
        right.kill()
        wrong.kill()


if __name__ == "__main__":
    unittest.main(verbosity=2)
