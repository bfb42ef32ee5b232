"""Lists the parts of CI: first the builds that they share, then what every commit must pass, then the rest."""
from part import Pace, Part, Stage

# ------------------------------------------------------------------------------------------------------------- paths

EVERYTHING = ("",)
SCRIPTS = ("tests/run", "deploy/*.sh", "tests/support/*.sh", "tests/support/isolated")
HARNESS = ("tests/support/", "tests/functional/*.py", "tests/functional/thin_clients/")
CMAKE = ("CMakeLists.txt", "CMakePresets.json", "deploy/runtime/")
DAEMON = (*CMAKE, "proto/", "config/", "server/", "docs/troubleshooting.md")  # the console includes that page
CPP_CLIENT = (*CMAKE, "proto/", "client/cpp/", "client/cli/")
LIBRARIES = ("client/python/", "client/node/", "client/go/", "client/testdata/", "package.json")
CPP_TESTS = ("tests/CMakeLists.txt", "tests/support/", "tests/unit/", "tests/net/", "tests/sim/", "tests/balancing/",
             "tests/fuzz/", "tests/bench/*/*pp", "tests/bench/*/CMakeLists.txt", "client/CMakeLists.txt",
             "client/testdata/", "tests/interop/transcripts/", "tests/interop/intended.json")
# What the clients of every API depend on.
CORE = ("server/core/", "server/api/lists/", "server/api/common/", "proto/model/", "tests/support/*.py")
EUREKA = (*CORE, "proto/eureka/", "server/api/eureka/", "tests/interop/clients/", "tests/interop/eureka-server/",
          "tests/interop/*.py", "tests/interop/*.json", "tests/interop/transcripts/")
JAVA_PEERS = (*EUREKA, "server/parts/eureka_peers/", "tests/interop/migration/")
NATIVE_API = (*CORE, "proto/v1/", "server/api/v1/", "server/api/watch/")
NATIVE = (*NATIVE_API, *LIBRARIES, "tests/interop/*.py", "tests/interop/clients/python/")
NACOS = (*CORE, "proto/nacos/", "server/api/nacos/", "server/parts/nacos/", "server/net/grpc/", "tests/interop/nacos/")
CONSUL = (*CORE, "proto/consul/", "server/api/consul/", "server/api/watch/", "server/parts/consul/",
          "tests/interop/consul/", "docs/reference/consul-api.md", "docs/guides/proxy.md")
# What only some of the parts with real clients put to the test.
ACCESS = ("server/api/access/", "server/net/tls/")
HTTP = ("server/api/http/", "server/net/http/", "proto/http/")
PROBES = ("server/net/checks/",)
REPLICATION = ("server/app/cluster/", "server/app/registry/", "server/net/peers/", "proto/peer/")
STARTER = ("client/spring/", "tests/interop/spring/")
SPRING_BALANCER = ("client/spring/balancer/", "client/spring/pom.xml", "tests/interop/spring_balancer/")
INTEROP_PACKAGES = "tests/interop/requirements.txt"  # PyYAML and ZooKeeper's client
SYNC = ("client/sync/", "tests/interop/sync/")
MANUAL = ("README.md", "docs/*.md", "docs/*/*.md")
FUNCTIONAL = ("tests/functional/", "tests/compatibility/", "tests/interop/transcripts/", "tests/interop/intended.json",
              "deploy/", *LIBRARIES)
RECORDINGS = ("tests/compatibility/", "docs/upgrading.md", "CHANGELOG.md")  # they list the releases and their breaks
RELEASES = (*RECORDINGS, "tests/functional/durability/", "client/spring/", "deploy/helm/", *LIBRARIES)
PACKAGED = (*FUNCTIONAL, "LICENSE", "deploy/README.md", "docs/upgrading.md", "docs/reference/muster-sync.md",
            "tests/archive/", "tests/demo/dockerfile.py")
DEMO = ("deploy/compose/", "deploy/image/", "tests/demo/")

# ---------------------------------------------------------------------------------------------------- kinds of parts

# Parts that run many test suites in parallel share this lock. Two at once would overload the CPU, and tests time out.
MANY_SUITES = "many-suites"


def build(name: str, targets: str, reads: tuple[str, ...], *needs: Part, subject: tuple[str, ...] = ()) -> Part:
    """`targets` are those of `tests/run build`. The builds in one folder take turns."""
    return Part(f"build-{name}", f"tests/run build {targets}", (packages, *needs), subject, (*SCRIPTS, *reads),
                pace=Pace.COMPUTES, stage=Stage.WHOLE, lock=targets.partition(":")[0])


def installation(name: str, command: str, *needs: Part) -> Part:
    """Installs what the command needs. apt, Maven and the cache of tools allow one at a time."""
    return Part(f"install-{name}", command, needs, reads=SCRIPTS, pace=Pace.INSTALLS, stage=Stage.INSTALL,
                lock="install")


def test(name: str, words: str, *needs: Part, subject: tuple[str, ...] = (), reads: tuple[str, ...] = (),
         pace: Pace = Pace.WAITS, stage: Stage = Stage.RUN, lock: str = "", clones: bool = False) -> Part:
    """`tests/run WORDS`, with a part before it that installs its tools."""
    command = f"tests/run {words}"
    return Part(name, command, (installation(name, command, packages), *needs), subject, (*HARNESS, *reads), pace,
                stage, lock, clones)


def suite(name: str, words: str, *needs: Part, subject: tuple[str, ...] = (), reads: tuple[str, ...] = (),
          pace: Pace = Pace.WAITS, lock: str = "") -> Part:
    """`tests/run WORDS` for a set that needs no tools beyond the packages of its build."""
    return Part(name, f"tests/run {words}".strip(), needs, subject, (*HARNESS, *reads), pace, lock=lock)


def interop(name: str, subject: tuple[str, ...], *needs: Part, reads: tuple[str, ...] = (),
            pace: Pace = Pace.WAITS, stage: Stage = Stage.RUN) -> Part:
    return test(name, f"interop {name}", cli, *needs, subject=subject, pace=pace, stage=stage,
                reads=("tests/interop/run", "tests/interop/*/needs.sh", INTEROP_PACKAGES, *reads))


# ------------------------------------------------------------------------------------------------------------ builds

# It comes first, so that it must install its packages by itself.
quickstart = Part("quickstart", "deploy/quickstart --check", reads=(*DAEMON, "deploy/*.sh", "deploy/quickstart"),
                  pace=Pace.COMPUTES, stage=Stage.WHOLE)
packages = installation("packages", "tests/run all", quickstart)
cli = build("clients", "release:functional", (*CPP_CLIENT, "tests/balancing/calls.cpp"), quickstart)
test_programs = build("tests", "release:test_programs", CPP_TESTS, cli)
simulators = build("simulators", "release:simulators", (*CPP_CLIENT, *CPP_TESTS), quickstart)
benchmarks = build("benchmarks", "release:all_programs", (), test_programs, simulators, subject=("tests/bench/*/*pp",))
sync_packages = installation("sync", "tests/run interop sync-unit", packages)
sync = build("sync", "release:muster_sync release:muster_sync_tests", (*CPP_CLIENT, "client/sync/"), sync_packages)
release = (benchmarks, sync)  # after these, a script that builds by itself finds nothing to do or to wait for
shipped = build("shipped", "shipped", (*DAEMON, *CPP_CLIENT, "client/sync/", "deploy/archive/"), sync_packages)
previous_daemon = Part("build-previous-daemon", "tests/run upgrade", (packages,), reads=SCRIPTS,
                       pace=Pace.COMPUTES, stage=Stage.INSTALL)

clang = installation("clang", "tests/run sanitized net", packages)
asan_daemon = build("asan-daemon", "asan:musterd", DAEMON, clang)
asan_cli = build("asan-clients", "asan:functional", (*CPP_CLIENT, "tests/balancing/calls.cpp"), asan_daemon)
asan_tests = build("asan-tests", "asan:test_programs asan:simulators", CPP_TESTS, asan_cli)
asan_sync = build("asan-sync", "asan:muster_sync asan:muster_sync_tests", ("client/sync/",), asan_cli, sync_packages)
tsan = build("tsan", "tsan", (*DAEMON, *CPP_CLIENT, *CPP_TESTS), clang)
fuzzers = build("fuzzers", "fuzz", (*DAEMON, "tests/fuzz/", "tests/support/"), clang)

# ------------------------------------------------------------------------------------------------------ every commit

# tests/README.md gives the limit on their time.
EVERY_COMMIT = [
    quickstart,
    suite("quick", "", test_programs, reads=EVERYTHING, lock=MANY_SUITES),
    suite("functional-slow", "functional --with slow --without alone", cli, reads=EVERYTHING, lock=MANY_SUITES),
    suite("functional-alone", "functional --with alone", cli, reads=("tests/functional/",), pace=Pace.ALONE),
    suite("prometheus", "prometheus", cli, reads=EVERYTHING, pace=Pace.ALONE),
    suite("unit-slow", "unit --with slow", test_programs, reads=LIBRARIES),
    suite("net", "net", test_programs),
    suite("sim", "sim", simulators, pace=Pace.COMPUTES),
    test("linters", "linters", reads=EVERYTHING, pace=Pace.COMPUTES, stage=Stage.WHOLE, lock="linters"),
    test("instructions", "instructions", quickstart, reads=("tests/bench/*.py", "tests/bench/instructions.json")),
    test("previous", "previous", cli, reads=RELEASES, lock=MANY_SUITES),
    interop("clients", EUREKA),
    interop("nacos-quick", NACOS),
    interop("consul-quick", CONSUL),
    interop("grpc", ("client/go/", "tests/interop/grpc_module.py")),
    # Maven downloads while it runs the starter's tests.
    Part("starter-unit", "tests/run interop starter-unit", (packages,), ("client/spring/",),
         ("client/testdata/", "tests/interop/run"), stage=Stage.WHOLE, lock="install"),
]

# ---------------------------------------------------------------------------------------------------------- the rest

SANITIZERS = [
    suite("asan-unit", "sanitized unit", asan_tests, reads=("docs/reference/evidence.md",),
          subject=("proto/", "config/", "server/", "client/cpp/", "tests/unit/")),
    suite("asan-net", "sanitized net", asan_tests, subject=("server/net/", "proto/", "tests/net/")),
    # ASan is slow, and more seeds reach little new code. The parts `sim` and `sim-1000` run more, without ASan.
    Part("asan-sim", "env MUSTER_SIM_SEEDS=30 tests/run sanitized sim", (asan_tests,), reads=HARNESS,
         subject=("server/core/", "server/api/", "proto/peer/", "tests/sim/", "tests/balancing/"), pace=Pace.COMPUTES),
    suite("asan-functional", "sanitized functional --without alone", asan_cli, reads=EVERYTHING,
          subject=("server/", "client/cli/", "client/cpp/", "tests/functional/"), lock=MANY_SUITES),
    suite("asan-alone", "sanitized functional --with alone", asan_cli, pace=Pace.ALONE, reads=("tests/functional/",),
          subject=("server/net/", "server/app/", "tests/functional/operation/")),
    suite("asan-prometheus", "sanitized prometheus", asan_cli, subject=("server/", "tests/functional/monitoring/"),
          reads=(*FUNCTIONAL, *MANUAL), pace=Pace.ALONE),
    test("asan-sync", "sanitized sync", asan_sync, cli, subject=SYNC,
         reads=(*RECORDINGS, "tests/interop/run")),
    suite("tsan", "tsan", tsan, subject=("server/app/", "server/net/", "client/cpp/"), reads=FUNCTIONAL),
    suite("fuzz", "fuzz 30", fuzzers, pace=Pace.ALONE,
          subject=("proto/", "config/", "server/net/", "server/api/access/", "server/api/dns/", "tests/fuzz/")),
]

REAL_PROGRAMS = [
    *(interop(name, EUREKA) for name in ("late-readers", "repairs", "short-deltas", "python-refusals", "steeltoe")),
    *(interop(name, (*EUREKA, *REPLICATION)) for name in ("cluster", "cut-off")),
    interop("crash", (*EUREKA, *PROBES)),
    interop("silent-hosts", (*EUREKA, *NACOS, *CONSUL, *PROBES, *HTTP, *REPLICATION, "tests/interop/silent_hosts/"),
            reads=("tests/cluster/world.py",)),
    interop("secure", (*EUREKA, *ACCESS)),
    interop("differential", (*EUREKA, *HTTP, "tests/interop/differential/")),
    interop("programs", (*EUREKA, "tests/interop/programs/")),
    *(interop(name, JAVA_PEERS) for name in ("java-peer", "replacement")),
    interop("requests", NATIVE),
    interop("proxies", (*NATIVE, *HTTP, "server/net/pauses/", "tests/functional/operation/test_pauses.py",
                        "docs/guides/proxy.md"), reads=("tests/compatibility/",)),
    interop("schemathesis", (*NATIVE, *HTTP, "tests/interop/schemathesis/")),
    interop("python-frameworks", (*NATIVE, "tests/interop/python_frameworks/"), reads=("docs/clients/*.md",)),
    interop("node-hosts", (*NATIVE, "tests/interop/node_hosts/"), reads=("docs/clients/*.md",)),
    interop("java", (*NATIVE, "tests/functional/repository/test_readme.py", "docs/clients/*.md",
                     "client/PLAIN-HTTP.md"), reads=MANUAL),
    interop("own-tests", (*NATIVE, "tests/interop/own_tests/", "docs/guides/testing-your-application.md",
                          "deploy/image/", "tests/functional/repository/test_tutorial.py", INTEROP_PACKAGES)),
    interop("install", (*LIBRARIES, "tests/interop/install", "docs/clients/*.md"), *release, reads=("LICENSE",),
            stage=Stage.WHOLE),
    interop("starter-all", (*STARTER, *EUREKA), reads=("client/testdata/", "docs/clients/*.md")),
    interop("newest-openssl", ("server/net/tls/", "server/net/checks/", "tests/interop/newest/")),
    interop("newest-spring", (*STARTER, "tests/interop/newest/"),
            reads=(*EUREKA, "client/testdata/", "docs/clients/*.md")),
    # They count calls that time out, and a caller that has just started needs a whole core to avoid that.
    *(interop(f"{prefix}spring-balancer", (*SPRING_BALANCER, *more), pace=Pace.ALONE,
              reads=("client/spring/", "client/testdata/", "tests/interop/nacos/pom.xml"))
      for prefix, more in (("", ()), ("newest-", ("tests/interop/newest/",)))),
    interop("spring-calls", ("client/spring/", "tests/bench/spring_calls/"), pace=Pace.ALONE,
            reads=(*EUREKA, "client/testdata/", "tests/interop/nacos/pom.xml", "tests/cluster/world.py",
                   "tests/bench/surroundings.py")),
    interop("spring-lists", (*SPRING_BALANCER, "tests/interop/spring_lists/", "tests/interop/newest/"),
            reads=("client/spring/", "client/testdata/", "tests/interop/nacos/pom.xml")),
    interop("spring-lifecycle", ("client/spring/", "tests/interop/spring_lifecycle/", "tests/interop/newest/"),
            reads=("client/testdata/", "tests/interop/nacos/pom.xml", "tests/interop/spring_balancer/")),
    interop("dns", (*CORE, "proto/dns/", "server/api/dns/", "server/net/dns/", "server/parts/dns/",
                    "tests/interop/dns/", "docs/guides/finding-by-dns.md", "docs/reference/dns.md")),
    *(interop(f"nacos{name}", NACOS) for name in ("", "-frameworks", "-go-frameworks")),
    *(interop(f"nacos-{name}", (*NACOS, *REPLICATION)) for name in ("failover", "cut-off", "restarts")),
    interop("nacos-secure", (*NACOS, *ACCESS)),
    interop("nacos-moving", ("tests/interop/nacos/moving", "tests/interop/nacos/server/", "tests/interop/nacos/spring/",
                             "docs/guides/migrating-from-nacos.md"), reads=(*NACOS, "docs/zh-CN.md")),
    *(interop(f"consul-{name}", CONSUL) for name in ("java", "spring", "dialogues")),
    interop("consul-programs", (*CONSUL, *PROBES)),
    *(interop(f"consul-{name}", (*CONSUL, "docs/guides/migrating-from-consul.md")) for name in ("keys", "terraform")),
    interop("consul-import", (*SYNC, "tests/interop/consul/"), sync),
    suite("sync-unit", "interop sync-unit", sync, subject=(*CPP_CLIENT, "client/sync/"),
          reads=("tests/interop/run", "tests/interop/sync/needs.sh")),
    interop("sync-quick", (*SYNC, *NATIVE_API, "tests/compatibility/sync/"), sync, reads=RECORDINGS),
    interop("sync-regions", (*SYNC, *NATIVE_API), sync),
    interop("sync-etcd", SYNC, sync),
    interop("sync-zookeeper", (*SYNC, INTEROP_PACKAGES), sync),
    interop("sync-frameworks", SYNC, sync, reads=("tests/interop/nacos/",)),
    interop("sync-kubernetes", (*SYNC, "tests/helm/control_plane", "tests/support/kubernetes.sh",
                                "docs/guides/importing-pods.md"), sync,
            reads=("tests/helm/", "deploy/", "docs/reference/muster-sync.md")),
    interop("sync-reserves", (*SYNC, "server/core/catalog/", "server/core/values/reserve"), sync,
            reads=(*STARTER, "tests/interop/nacos/")),
    interop("sync-zones", SYNC, sync, reads=(*STARTER, *LIBRARIES)),
]

WHOLE_SYSTEM = [
    suite("sim-1000", "sim --seeds 1000", simulators, pace=Pace.COMPUTES,
          subject=("server/core/", "server/api/", "proto/peer/", "tests/sim/")),
    test("faults", "cluster", asan_daemon, reads=LIBRARIES,
         subject=("server/core/", "server/api/", "server/net/", "server/app/", "server/store/", "proto/peer/",
                  "tests/cluster/")),
    Part("memory", "env ROUNDS=3000 tests/run functional endless_writes", (cli,), reads=(*HARNESS, "tests/functional/"),
         subject=("server/app/memory/", "server/core/node/memory", "server/core/encoding/",
                  "tests/functional/operation/endless")),
    test("previous-rest", "previous --rest", cli, subject=("tests/compatibility/previous/",), pace=Pace.ALONE,
         reads=RELEASES),
    suite("upgrade", "upgrade", cli, previous_daemon, reads=RELEASES,
          subject=("server/", "proto/", "config/", "tests/compatibility/upgrade/")),
    suite("later", "later", cli, pace=Pace.COMPUTES, reads=RELEASES,
          subject=("proto/model/", "server/app/events/", "server/api/v1/event_", "tests/compatibility/later/")),
    test("console", "console", cli, subject=("server/console/", "tests/console/", "docs/reference/ports.md"),
         reads=(*FUNCTIONAL, *DEMO, "tests/bench/*.py")),
    test("night", "night", cli, sync, reads=(*FUNCTIONAL, *DEMO, "tests/console/", "tests/bench/*.py"),
         subject=("server/console/history/", "client/cli/history/", "server/app/events/", "server/app/history/",
                  "tests/console/night.py")),
    test("demo", "demo", *release, subject=("server/console/", *DEMO), reads=(*FUNCTIONAL, *MANUAL, "deploy/*/*.md")),
    test("helm", "helm", cli, reads=(*FUNCTIONAL, *RECORDINGS, "tests/interop/spring/"),
         subject=("deploy/helm/", "tests/helm/", "tests/support/kubernetes.sh", "docs/guides/kubernetes.md")),
]

# They download while they run, and make their own namespaces for the nodes that they start.
PACKAGES_AND_PLATFORMS = [
    # It copies the system, so apt must not run meanwhile.
    test("package", "package", shipped, reads=PACKAGED, stage=Stage.WHOLE, lock="install",
         subject=("deploy/debian/", "deploy/sync/", "deploy/package", "deploy/CMakeLists.txt", "client/cpp/package/",
                  "deploy/musterd.", "server/app/process/service_manager", "tests/package/", *CMAKE)),
    archive := test("archive", "archive", shipped, subject=("deploy/archive/", "deploy/package", "tests/archive/"),
                    reads=PACKAGED, stage=Stage.WHOLE),
    test("arm64", "arm64", archive, reads=PACKAGED, pace=Pace.ALONE, stage=Stage.WHOLE,
         subject=("deploy/archive/arm64", "deploy/toolchain", "tests/archive/test_arm64", "tests/archive/with-arm64")),
    *(test(f"portable-{name}", f"portable {name}", *release, pace=pace, stage=Stage.WHOLE, clones=True,
           subject=(*CMAKE, "client/cpp/CMakeLists.txt", "deploy/install_by_prefix", "tests/portable/",
                    "tests/functional/libraries/test_subproject.py", *more),
           reads=("deploy/", "tests/archive/debian", "tests/functional/libraries/"))
      for name, pace, *more in (("debian-13", Pace.COMPUTES, "deploy/toolchain"), ("subproject", Pace.COMPUTES),
                                ("newest", Pace.ALONE))),
    benchmarks,
]

all_linters = test("linters-all", "linters --all", pace=Pace.COMPUTES, stage=Stage.WHOLE, lock="linters",
                   subject=("tests/linters/new_files", "tests/linters/whole_daemon", "tests/linters/tidy_units"),
                   reads=EVERYTHING)

ALL = [*EVERY_COMMIT, *SANITIZERS, *REAL_PROGRAMS, *WHOLE_SYSTEM, *PACKAGES_AND_PLATFORMS, all_linters]
