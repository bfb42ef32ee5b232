#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cluster/chronicle.hpp"
#include "tests/sim/cluster/oracles/no_false_eviction.hpp"
#include "tests/sim/cluster/oracles/roaming_reader.hpp"

namespace muster::sim {

/// Generates a whole cluster from a seed: nodes, clients and faults. While faults happen, nodes must not break a rule.
/// When the faults stop, the nodes must agree within a limited time, and then become idle.
class RandomCluster {
 public:
  explicit RandomCluster(std::uint64_t seed);

  /// Throws std::runtime_error when an oracle finds a broken rule.
  void run();

  std::size_t deaths() const { return chronicle_.deaths(); }
  std::size_t writes() const { return chronicle_.writes().size(); }
  std::size_t excused() const { return chronicle_.excused(); }
  std::size_t moves() const;       ///< of readers, to another node or boot
  std::size_t full_lists() const;  ///< of these, how often the reader got everything anew

 private:
  static ClusterOptions deal(std::uint64_t seed, Random& random);

  void be_in_trouble();
  void come_to_agree();
  void come_to_rest();

  void disturb();
  void disturb_links(std::size_t a, std::size_t b);
  void disturb_process(std::size_t index);
  void change_members();
  void touch(Tenant& tenant);
  void oversee(const core::Key& key, Machine& machine);
  void settle_one();
  void calm();
  void look();
  void roam(bool everywhere);
  void log_changes();
  void expect_agreement();
  bool preserves(std::size_t index, const core::Key& key);
  void expect_tenants();

  std::size_t any();
  Tenant& tenant() { return *tenants_[random_.below(tenants_.size())]; }

  Random random_;
  Cluster cluster_;
  Chronicle chronicle_;
  NoFalseEviction no_false_eviction_;
  /// Readers that move between machines, with the machine that each reads from.
  std::vector<std::pair<RoamingReader, std::size_t>> roamers_;
  std::vector<std::unique_ptr<Tenant>> tenants_;
};

}  // namespace muster::sim
