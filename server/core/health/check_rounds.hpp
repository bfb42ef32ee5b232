#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "server/core/health/node_part.hpp"
#include "server/core/values/check_run.hpp"

namespace muster::core {

/// What the nodes have seen in one round of a check.
struct RoundResults {
  model::Key key;
  std::uint64_t target_hash = 0;
  std::vector<std::pair<std::uint64_t, model::CheckResult>> by_node;  ///< this node first; `untried` for a silent one
};

/// Runs checks at this node, for itself and for its peers. In a *round*, this node runs the check. Unless that passes,
/// it asks the witnesses to run it too. The round ends with the first pass, or when all have answered.
class CheckRounds : NodePart {
 public:
  /// Each needs a file descriptor. Rounds leave half of them to the requests of peers.
  static constexpr std::size_t in_flight_max = 2'000;

  explicit CheckRounds(const NodePart& node) : NodePart(node) {}

  bool may_begin() const { return running_.size() < in_flight_max / 2; }
  /// See CheckTarget::skipped. The witnesses skip the same checks.
  void begin(const model::Key& key, const CheckTarget& target, std::uint8_t skipped,
             std::vector<model::Origin> witnesses);
  /// A peer asks for a check. `target` is null if this node does not know that check.
  void witness(const model::Origin& peer, const model::Key& key, const peer::CheckNote& note,
               const CheckTarget* target);
  /// A witness answers.
  void receive(const model::Origin& peer, const peer::CheckNote& note);
  void receive(Checked checked);
  void pass_time();

  /// Return what has begun and ended since the last call.
  std::vector<CheckRun> take_runs() { return std::exchange(begun_, {}); }
  std::vector<RoundResults> take_ended() { return std::exchange(ended_, {}); }
  /// Returns the instance of each round once: when its run has lasted for this time, or has timed out earlier.
  std::vector<model::Key> take_slow(Monotonic after);
  std::uint64_t total() const { return total_; }

 private:
  /// A check that runs here.
  struct Run {
    model::Origin asked_by;
    model::Key key;
    std::uint64_t round = 0;  ///< of that node
    std::uint8_t skipped = 0;
    Monotonic began{0};
  };
  struct Round {
    RoundResults results;
    std::vector<model::Origin> awaited;
    Monotonic patience{0};  ///< for the witnesses
  };
  using Rounds = std::map<std::uint64_t, Round>;

  void run(Run run, const CheckTarget& target);
  void finish(const Run& run, model::CheckResult result);
  void end(Rounds::iterator round);

  std::map<std::uint64_t, Run> running_;
  Rounds rounds_;
  std::multimap<Monotonic, std::uint64_t> deadlines_;  ///< of rounds that have asked witnesses, in awake time
  std::map<model::Origin, std::vector<std::pair<model::Key, peer::CheckNote>>> to_send_;
  std::vector<CheckRun> begun_;
  std::vector<RoundResults> ended_;
  std::vector<model::Key> slow_;
  std::uint64_t next_slow_ = 0;  ///< the runs with lower ids are too old to become slow
  std::uint64_t last_round_ = 0;
  std::uint64_t total_ = 0;
};

}  // namespace muster::core
