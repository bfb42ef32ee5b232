#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "tests/sim/cluster/cluster.hpp"

namespace muster::sim::durable {

/// The clocks of the machines differ by less than this.
inline constexpr Time skew = 100ms;

struct Tally {
  std::size_t acknowledged = 0;
  // Those of them that are exempt, each for one reason.
  std::size_t destroyed = 0, warned = 0, within_skew = 0, ended_with_instance = 0;
};

/// Records the writes to each part of each instance, and demands that all nodes show the last acknowledged one.
class Judge {
 public:
  using Values = std::map<std::string, std::string>;  ///< by part: see shown()

  Judge(Cluster& cluster, Tally& tally) : cluster_(cluster), tally_(tally) {}

  /// Sends a command that gives the parts these values.
  void write(std::size_t machine, core::Command command, Values values, const std::function<void()>& acknowledged);
  /// Call it after a disk was replaced, with what it had before.
  void destroyed(const Disk& disk);
  /// Call it after healing. Throws std::runtime_error.
  void verify();

 private:
  struct Write {
    std::string id;
    Values values;
    Time at;

    bool removes = false;
    core::Version version = {};
    bool binding = false;    ///< otherwise it may count or not
    bool destroyed = false;  ///< so may this one
    bool counted_as_exempt = false;
  };

  std::set<std::string> allowed(const std::string& id, const std::string& part);
  static void count_exempt(Write& write, std::size_t& count) {
    count += std::exchange(write.counted_as_exempt, true) ? 0 : 1;
  }

  Cluster& cluster_;
  Tally& tally_;
  std::deque<Write> writes_;
};

/// Runs random writes and faults under a judge.
void run_random_history(std::uint64_t seed, Tally& tally);

}  // namespace muster::sim::durable
