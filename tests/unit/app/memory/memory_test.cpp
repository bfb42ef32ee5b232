// Goal: a node finds its memory limit wherever it runs, and acts on it. Method: a folder stands for /proc and /sys.
#include <filesystem>
#include <fstream>
#include <new>
#include <string>

#include <catch2/catch.hpp>

#include "server/app/memory/memory_watch.hpp"
#include "server/app/process/allocation_guard.hpp"
#include "server/app/status/near_limits.hpp"
#include "tests/unit/store/store_support.hpp"

namespace muster::app::memory_test {

constexpr std::size_t mib = 1 << 20;
constexpr const char* version_2_mount = "30 24 0:26 / /cg rw,nosuid shared:4 - cgroup2 cgroup2 rw\n";

struct System {
  System(const std::string& mounts, const std::string& groups) {
    put("proc/self/mountinfo", "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n" + mounts);
    put("proc/self/cgroup", groups);
  }
  void put(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root / name).parent_path());
    std::ofstream(root / name) << text;
  }
  /// Each group also has 30 MiB that the kernel can reclaim.
  void group_2(const std::string& folder, const std::string& limit, std::size_t used) const {
    const std::string third = std::to_string(10 * mib) + "\n";
    put(folder + "/memory.max", limit + "\n");
    put(folder + "/memory.current", std::to_string(used + 30 * mib) + "\n");
    put(folder + "/memory.stat",
        "anon 1\ninactive_file " + third + "active_file " + third + "slab_reclaimable " + third);
  }
  void group_1(const std::string& folder, const std::string& limit, std::size_t used) const {
    put(folder + "/memory.stat", "rss 1\nhierarchical_memory_limit " + limit + "\ntotal_cache 999\ntotal_rss_huge 9\n" +
                                     "total_rss " + std::to_string(used - 5) + "\ntotal_shmem 5\n");
  }
  std::pair<std::size_t, std::size_t> read() const {
    const MemoryUse use = Cgroup(root.path).read().use;
    return {use.limit, use.used};
  }

  store::testing::TemporaryDirectory root;
};
using Use = std::pair<std::size_t, std::size_t>;

TEST_CASE("in cgroups of version 2, the limit with the least room counts") {
  const System system(version_2_mount, "0::/pod/node:1\n");
  system.group_2("cg/pod/node:1", "max", 100);
  CHECK(system.read() == Use{0, 0});
  system.group_2("cg/pod", "5000", 300);
  CHECK(system.read() == Use{5000, 300});
  system.group_2("cg/pod/node:1", "5000", 100);
  CHECK(system.read() == Use{5000, 300});
  system.put("cg/pod/node:1/memory.high", "4000\n");
  CHECK(system.read() == Use{4000, 100});
  system.group_2("cg/pod", "5000", 4500);
  CHECK(system.read() == Use{5000, 4500});
}

TEST_CASE("the memory controller of version 1 is found beside a mount of version 2") {
  const std::string mount = "31 24 0:27 / /v1 rw - cgroup cgroup rw,memory\n";
  const System system(GENERATE(true, false) ? mount + version_2_mount : version_2_mount + mount,
                      "5:cpu:/x\n4:memory:/a/b\n0::/\n");
  for (const char* folder : {"v1", "v1/a", "v1/a/b"}) system.group_1(folder, "9223372036854771712", 100);
  CHECK(system.read() == Use{0, 0});
  system.group_1("v1/a/b", "5000", 100);
  CHECK(system.read() == Use{5000, 100});
  system.group_1("v1/a", "5000", 300);
  CHECK(system.read() == Use{5000, 300});
  system.group_1("v1/a", "8000", 300);
  system.group_1("v1", "9000", 8500);
  CHECK(system.read() == Use{9000, 8500});
}

TEST_CASE("the lowest CPU limit of the cgroups gives the whole cores") {
  const System second(version_2_mount, "0::/pod/node\n");
  second.put("cg/pod/node/cpu.max", "max 100000\n");
  CHECK(Cgroup::whole_cores(second.root.path) == SIZE_MAX);
  second.put("cg/pod/cpu.max", "350000 100000\n");
  CHECK(Cgroup::whole_cores(second.root.path) == 3);
  second.put("cg/pod/node/cpu.max", "50000 100000\n");
  CHECK(Cgroup::whole_cores(second.root.path) == 0);

  const System first(std::string(version_2_mount) + "31 24 0:27 / /v1 rw - cgroup cgroup rw,cpu,cpuacct\n",
                     "6:cpuset:/\n5:cpu,cpuacct:/a\n0::/\n");
  first.put("v1/a/cpu.cfs_period_us", "100000\n");
  first.put("v1/a/cpu.cfs_quota_us", "-1\n");
  CHECK(Cgroup::whole_cores(first.root.path) == SIZE_MAX);
  first.put("v1/a/cpu.cfs_quota_us", "200000\n");
  CHECK(Cgroup::whole_cores(first.root.path) == 2);
  CHECK(Cgroup::whole_cores(System("", "").root.path) == SIZE_MAX);
}

TEST_CASE("a limit that cannot be read is reported, and the others still count") {
  const System system(version_2_mount, "0::/pod/node\n");
  const auto problem = [&] { return Cgroup(system.root.path).read().problem; };
  CHECK_THAT(problem(), Catch::Contains("cg/pod/node/memory.max: No such file"));
  system.group_2("cg/pod/node", "5000", 100);
  CHECK(problem().empty());
  system.group_2("cg/pod", "much", 100);
  CHECK_THAT(problem(), Catch::Contains("cg/pod/memory.max: its content is not understood"));
  CHECK(system.read() == Use{5000, 100});
  system.put("proc/self/mountinfo", "");
  CHECK_THAT(problem(), Catch::Contains("is not mounted"));
}

TEST_CASE("a node that is alone under its limit is exhausted from 90 % until it uses less than 85 %") {
  MemoryPlan plan;
  const auto is_exhausted_at = [&](std::size_t percent) {
    plan = plan.after({1000 * mib, (100 - percent) * 10 * mib, percent * 10 * mib}, 0, {});
    return plan.is_exhausted;
  };
  CHECK_FALSE(is_exhausted_at(89));
  CHECK(is_exhausted_at(91));
  CHECK(is_exhausted_at(86));
  CHECK_FALSE(is_exhausted_at(84));
}

TEST_CASE("a node keeps 6 MiB free under a small limit") {
  const std::size_t limit = GENERATE(24U, 32U, 48U) * mib;
  CHECK(MemoryPlan{}.after({limit, 6 * mib, limit - 6 * mib}, 0, {}).is_exhausted);
  CHECK_FALSE(MemoryPlan{}.after({limit, 7 * mib, limit - 7 * mib}, 0, {}).is_exhausted);
}

TEST_CASE("connections stay capped while only the free heap has room, which sockets cannot use") {
  const auto with_room = [](std::size_t room, std::size_t for_sockets) {
    return MemoryMeasurement{100 * mib, room * mib, (100 - room) * mib, for_sockets * mib};
  };
  const MemoryPlan full = MemoryPlan{}.after(with_room(8, 8), 3200, {});
  CHECK(full.connections == 3300);
  const MemoryPlan with_free_buffers = full.after(with_room(20, 8), 3300, {});
  CHECK_FALSE(with_free_buffers.is_exhausted);
  CHECK(with_free_buffers.connections == 3300);
  const MemoryPlan trimmed = with_free_buffers.after(with_room(20, 20), 3300, {});
  CHECK_FALSE(trimmed.caps_connections());
  CHECK(trimmed.after(with_room(20, 9), 6400, {}).connections == 6600);
}

TEST_CASE("a node divides what its neighbours leave, and forgets no removal because of them") {
  const EndedBytes ended{.archive = 40 * mib};
  const MemoryPlan shared = MemoryPlan{}.after({2048 * mib, 150 * mib, 50 * mib}, 0, ended);
  CHECK_FALSE(shared.is_exhausted);
  CHECK(shared.registry_bytes({}) == 50 * mib);
  CHECK(shared.overhead_bytes({}) == 80 * mib);
  CHECK(shared.overhead_bytes({.registry_percent = 60}) == 10 * mib);
  CHECK(MemoryPlan{.limit = 32 * mib}.overhead_bytes({}) / mib == 7);
  CHECK(MemoryPlan{.limit = 8 * mib}.overhead_bytes({}) == 0);
  CHECK(shared.overhead_bytes({.registry_percent = 80}) == 0);
  CHECK(shared.api_shares({}).cache_bytes == 50 * mib);
  CHECK(shared.after({2048 * mib, 140 * mib, 50 * mib}, 0, {}) == shared);
  const MemoryPlan crowded = shared.after({2048 * mib, 10 * mib, 50 * mib}, 0, ended);
  CHECK(crowded.is_exhausted);
  CHECK(crowded.core_limits({}).archive_bytes / mib == 40);
}

TEST_CASE("memory is returned to the system when a quarter of a large part is gone") {
  SizePeak peak;
  CHECK_FALSE(peak.fell_to(100 * mib));
  CHECK_FALSE(peak.fell_to(80 * mib));
  CHECK(peak.fell_to(70 * mib));
  CHECK_FALSE(peak.fell_to(60 * mib));
  CHECK(peak.fell_to(mib / 2));
  CHECK_FALSE(peak.fell_to(0));
}

TEST_CASE("a container that sees only its own cgroup finds its limit") {
  const System docker("31 24 0:27 /docker/1f /v1 ro - cgroup cgroup rw,memory\n", "4:memory:/docker/1f\n");
  docker.group_1("v1", "5000", 100);
  CHECK(docker.read() == Use{5000, 100});
  const System with_namespace(version_2_mount, "0::/\n");
  with_namespace.group_2("cg", "5000", 100);
  CHECK(with_namespace.read() == Use{5000, 100});
  CHECK(System("", "").read() == Use{0, 0});
}

TEST_CASE("a mount of the host's cgroups in a container does not pass for the absence of a limit") {
  const System beside(std::string("29 24 0:26 /../.. /host rw - cgroup2 cgroup2 rw\n") + version_2_mount, "0::/\n");
  beside.group_2("cg", "5000", 100);
  CHECK(beside.read() == Use{5000, 100});
  const std::string covered = GENERATE(false, true) ? version_2_mount : "";
  const System instead(covered + "31 30 0:26 /../.. /cg rw - cgroup2 cgroup2 rw\n", "0::/\n");
  instead.put("cg/cgroup.procs", "");
  CHECK_THAT(Cgroup(instead.root.path).read().problem, Catch::Contains("another cgroup namespace"));
}

TEST_CASE("the watch follows the limit and the use, and keeps its plan while it cannot read them") {
  constexpr std::size_t gib = 1024 * mib, limit = 100 * gib;  // so that the free heap of this test does not matter
  const System system(version_2_mount, "0::/\n");
  system.group_2("cg", std::to_string(limit), 10 * gib);
  boost::asio::io_context loop(1);
  Log log("error");
  EventLog events(loop, log, 0);
  core::Settings of_core;
  of_core.origin = {1, 1};
  RegistryLoop registry(loop, of_core, 1, events);
  config::Memory settings;
  MemoryWatch watch(loop, log, settings, registry, Cgroup(system.root.path));
  int plans = 0;
  std::size_t connections = 2000;
  watch.start([&] { return connections; }, [&] { ++plans; });
  CHECK(watch.plan() == MemoryPlan{limit});
  CHECK(watch.used() == 10 * gib);
  CHECK(watch.has_room(84 * gib));
  CHECK_FALSE(watch.has_room(86 * gib));

  const auto is_full_at = [&](std::size_t percent) {
    system.group_2("cg", std::to_string(limit), percent * gib);
    watch.check();
    return !watch.faults().empty();
  };
  CHECK_FALSE(is_full_at(99));  // of other processes, which leave a gibibyte
  CHECK(is_full_at(101));
  connections = 1500;
  CHECK(is_full_at(101));
  CHECK(watch.plan().connections == 2062);
  CHECK_FALSE(is_full_at(10));
  CHECK(watch.plan().connections == SIZE_MAX);
  CHECK(plans >= 4);

  settings.refuse_growth = false;
  CHECK_FALSE(is_full_at(101));
  CHECK(watch.has_room(limit));
  CHECK(watch.plan().core_limits(settings) ==
        core::MemoryLimits{.overhead_bytes = watch.plan().overhead_bytes(settings)});

  is_full_at(10);
  std::filesystem::remove(system.root / "cg/memory.stat");
  watch.check();
  CHECK(watch.plan().limit == limit);
  system.group_2("cg", "max", gib);
  watch.check();
  CHECK(watch.plan() == MemoryPlan{});
}

TEST_CASE("a memory limit lowers the defaults of buffers, but no explicit setting") {
  config::Inputs inputs;
  inputs.environment = {{"MUSTER_HTTP_UNSENT_BYTES", std::to_string(net::Limits{}.unsent_bytes)}};
  const auto fitted = [](std::size_t limit, const config::Inputs& given) {
    net::Limits limits;
    MemoryPlan{limit}.fit_buffers(std::get<config::Loaded>(config::load(given)), limits);
    return Use{limits.request_bytes / mib, limits.unsent_bytes / mib};
  };
  CHECK(fitted(128 * mib, {}) == Use{16, 32});
  CHECK(fitted(128 * mib, inputs) == Use{16, 256});
  CHECK(fitted(4096 * mib, {}) == Use{128, 256});
  CHECK(fitted(0, {}) == Use{128, 256});
}

TEST_CASE("an allocation guard fails large allocations of its thread only while it exists") {
  const AllocationGuard::HasRoom has_room = [](std::size_t bytes) { return bytes < 8 * mib; };
  {
    const AllocationGuard guard(has_room);
    CHECK_NOTHROW(AllocationGuard::check(4 * mib));
    CHECK_THROWS_AS(AllocationGuard::check(8 * mib), std::bad_alloc);
  }
  CHECK_NOTHROW(AllocationGuard::check(8 * mib));
}

TEST_CASE("a limit raises an alert at three quarters") {
  const NearLimits limits([] {
    return std::vector<LimitUse>{{"a", "limits.a", 74, 100}, {"b", "limits.b", 75, 100}, {"c", "none", 5, 0}};
  });
  REQUIRE(limits.faults().size() == 1);
  CHECK(limits.faults()[0].detail == "it uses at least 75 % of limits.b, which is 100");
  CHECK(limits.metrics()[0].series.size() == 2);
}

}  // namespace muster::app::memory_test
