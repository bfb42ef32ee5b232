#include "tests/sim/cluster/healing/trial.hpp"

#include "tests/sim/cluster/healing/faults.hpp"
#include "tests/sim/cluster/healing/readers/consul.hpp"
#include "tests/sim/cluster/healing/readers/dns.hpp"
#include "tests/sim/cluster/healing/readers/eureka.hpp"
#include "tests/sim/cluster/healing/readers/nacos.hpp"
#include "tests/sim/cluster/healing/readers/native.hpp"
#include "tests/sim/cluster/healing/writers/workload.hpp"

namespace muster::sim::healing {
namespace {

constexpr int rounds = 3;

ClusterOptions draw_cluster(Random& random) {
  ClusterOptions options = quick_cluster(random.pick<std::size_t>({1, 1, 2, 2, 3, 3, 3, 3, 3, 5}));
  options.seed = random.next();
  options.drift_ppm_max = 20;
  options.snapshot_period = random.pick<Time>({5s, 30s});
  core::Settings& settings = options.settings;
  settings.crash_detection.enabled = random.permille(800);
  if (random.permille(300)) settings.tombstone_retention = 600s;
  if (random.permille(300)) settings.limits.changes = 4;
  if (random.permille(200)) settings.limits.tombstones = 2;
  if (random.permille(200)) settings.limits.memory.whole_archive_bytes = 0;
  return options;
}

Time sure_memory(const core::Settings& settings) {
  if (settings.limits.tombstones < core::CoreLimits{}.tombstones) return 0s;
  return std::min(settings.tombstone_retention, 60s) - 2 * interval;
}

class Trial {
 public:
  Trial(std::uint64_t seed, Tally& tally, std::ostream* story)
      : random_(seed),
        has_rare_round_(seed % 5 == 0),
        has_overload_round_(seed % 5 == 1),
        proxy_{.names_clients = random_.permille(700), .balances = random_.permille(400)},
        skew_(random_.permille(100) ? 2s : 80ms),
        site_{draw_cluster(random_),
              {seed % 2 == 0 ? 20s : 0s, proxy_.names_clients && random_.permille(500) ? Proxy::address : "",
               seed % 3 == 0 ? Workload::teams : std::map<std::string, std::string>{}},
              story},
        judge_(site_, model_, fleet_, readers_, tally) {
    site_.closed_ports_are_silent = random_.permille(300);
  }

  void run() {
    describe();
    for (int i = 0; i < 7; ++i) {
      site_.cluster().run_for(300ms);
      workload_.add_instance();
    }
    add_readers();
    // A new cluster counts as refilling for its first 40 s.
    random_.permille(500) ? judge_.await_healing(interval) : site_.cluster().run_for(interval);
    for (int round = 1; round <= rounds; ++round) {
      run_round(random_.pick<Time>({3s, 8s, 18s, 18s, 30s}));
      // Some faults show only when a timer ends.
      judge_.await_healing(round < rounds ? 2 * interval : random_.permille(30) ? 70s : lease + interval);
    }
    if (!has_rare_round_ && !has_overload_round_) return;
    has_rare_round_ ? run_rare_round() : run_overload_round();
    judge_.await_healing(lease + interval);
  }

 private:
  void describe() {
    const core::Settings& settings = site_.cluster().machine(0).settings();
    site_.tell("SITE of " + std::to_string(site_.cluster().size()) + " nodes, " +
               std::to_string(settings.limits.changes) + " changes, " + std::to_string(settings.limits.tombstones) +
               " tombstones for " + std::to_string(settings.tombstone_retention / 1s) + " s, skew " +
               std::to_string(skew_ / 1ms) + " ms" + (settings.crash_detection.enabled ? "" : ", no probes") +
               (settings.limits.memory.whole_archive_bytes == 0 ? ", bare archive" : "") +
               (site_.closed_ports_are_silent ? ", silent ports" : "") + (proxy_.balances ? ", balancing proxy" : "") +
               (site_.apis().trusted_proxy.empty() ? "" : ", trusted proxy") +
               (site_.apis().roles_by_token.empty() ? "" : ", teams") + (proxy_.names_clients ? "" : ", hidden proxy"));
  }

  template <class Kind, class... Arguments>
  void add_reader(const Arguments&... arguments) {
    hosts_.push_back("10.0.5." + std::to_string(readers_.size() + 1));
    readers_.push_back(std::make_unique<Kind>(site_, hosts_.back(), arguments...));
  }

  void add_readers() {
    Proxy* const proxy = random_.permille(500) ? &proxy_ : nullptr;
    add_reader<EurekaReader>(true, nullptr);
    add_reader<EurekaReader>(false, proxy);
    add_reader<EurekaReader>(true, proxy);
    const auto nacos_kind = static_cast<NacosReader::Kind>(random_.below(3));
    add_reader<NacosReader>(random_.pick(services), nacos_kind);
    add_reader<ConsulReader>(random_.pick(services), proxy);
    add_reader<DnsReader>(random_.pick(services));
    add_reader<WatchReader>(random_.permille(500) ? random_.pick(services) : "");
    add_reader<PollReader>(random_.pick(services), proxy);
  }

  /// Plans up to `most` actions, half of them early in the round. Each is told how much of the round is left.
  void scatter(std::int64_t least, std::int64_t most, Time length, const std::function<void(Time)>& action) {
    for (std::int64_t left = random_.between(least, most); left > 0; --left) {
      const Time at = site_.any_time(0s, random_.permille(500) ? length / 5 : length);
      site_.after(at, [action, rest = length - at] { action(rest); });
    }
  }

  Time part_of(Time rest) { return random_.permille(500) ? rest : site_.any_time(0s, rest); }

  void step_a_clock() {
    const std::size_t node = site_.any_node();
    const auto offset = std::chrono::duration_cast<std::chrono::milliseconds>(site_.any_time(0s, skew_));
    site_.cluster().machine(node).clock().step_wall(offset - std::exchange(clock_offsets_[node], offset));
  }

  /// Deltas are short only while the log is long. The second burst keeps it so until the dropped changes have left it.
  void run_round_of_short_deltas() {
    workload_.patch_often();
    site_.cluster().run_for(interval);
    for (const auto& reader : readers_) reader->drop_an_update(2 * interval);
    scatter(1, 2, interval, [this](Time rest) { workload_.act(rest); });
    site_.cluster().run_for(2 * interval);
    workload_.patch_often();
  }

  void run_overload_round() {
    const Time length = random_.pick<Time>({8s, 18s});
    workload_.patch_often();
    overload_nodes(site_, length);
    run_writes(length);
  }

  /// No node is killed beside a broken disk, since the manual allows the loss of what no disk has stored.
  void run_rare_round() {
    if (random_.permille(300)) return run_round(90s);  // longer than Nacos's lease, and its memory of a removal
    constexpr Time length = 18s;
    random_.permille(500) ? disturb_disks(site_, length) : drop_large_packets(site_, length);
    scatter(0, 2, length, [this](Time rest) { disturb_network(site_, hosts_, part_of(rest)); });
    run_writes(length);
  }

  /// Quiet rounds matter too: among many changes, one soon gives a wrong Eureka list a wrong hash, which repairs it.
  void run_round(Time length) {
    if (random_.permille(30) && !fleet_.is_writing()) {
      fleet_.give_up_durable_data();
      destroy_all_disks(site_, length);
    } else if (random_.permille(700)) {
      if (site_.cluster().size() > 1 && random_.permille(150)) destroy_node(site_, part_of(length));
      scatter(0, 2, length, [this](Time rest) { disturb_nodes(site_, part_of(rest)); });
      scatter(0, 3, length, [this](Time rest) { disturb_network(site_, hosts_, part_of(rest)); });
      scatter(0, 2, length, [this](Time) { step_a_clock(); });
    } else if (random_.permille(200)) {
      return run_round_of_short_deltas();
    }
    run_writes(length);
  }

  void run_writes(Time length) {
    for (const auto& reader : readers_)
      scatter(0, 1, length, [this, &reader](Time rest) { disturb_reader(site_, *reader, part_of(rest)); });
    scatter(1, random_.permille(400) ? 3 : 20, length, [this](Time rest) { workload_.act(rest); });
    site_.cluster().run_for(length);
  }

  Random random_;
  const bool has_rare_round_, has_overload_round_;
  Proxy proxy_;
  const Time skew_;  ///< the most by which the nodes' wall clocks are stepped apart
  Site site_;
  Model model_{sure_memory(site_.cluster().machine(0).settings())};
  Fleet fleet_{site_, model_, skew_ + 40ms};
  Workload workload_{site_, model_, fleet_};
  Readers readers_;
  Judge judge_;
  std::vector<std::string> hosts_ = Workload::hosts;
  std::map<std::size_t, std::chrono::milliseconds> clock_offsets_;
};

}  // namespace

ClusterOptions quick_cluster(std::size_t nodes) {
  ClusterOptions options;
  options.machines = nodes;
  core::Settings& settings = options.settings;
  settings.has_disk = true;
  if (const auto network = model::parse_ip_network("10.0.0.0/8")) settings.checks.allow = {*network};
  settings.change_retention = 6 * interval;
  settings.tombstone_retention = 7 * interval;
  settings.self_preservation.preserve_max_service = 4 * interval;
  settings.self_preservation.preserve_max_infrastructure = 8 * interval;
  return options;
}

void run_trial(std::uint64_t seed, Tally& tally, std::ostream* story) {
  Trial(seed, tally, story).run();
}

}  // namespace muster::sim::healing
