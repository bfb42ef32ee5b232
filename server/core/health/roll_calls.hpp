#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "server/core/health/port_watch.hpp"
#include "server/core/health/probes.hpp"

namespace muster::core {

/// Whether an instance is one of its service's own that were UP, and has not been found dead long ago.
bool counts_in_roll_call(const Slot& slot);

/// Tells whether this node can still reach a service of which some instances are silent. If it cannot, its own network
/// may be at fault. A *roll call* takes up to 32 of the other instances for a sample of all, and probes them until
/// enough have accepted. One that cannot be probed has not accepted.
class RollCalls {
 public:
  enum class Result : std::uint8_t {
    pending,
    passed,  ///< at least half of the service accepts connections, and it is not below the floor of self-preservation
    failed,
  };
  struct Status {
    Result result = Result::failed;
    Monotonic began = never;  ///< of the roll call
  };

  /// The references must outlive this object. `settings` may change.
  RollCalls(const Settings& settings, const RunningTime& time, const Catalog& catalog, const PortWatch& ports,
            Probes& probes)
      : settings_(settings), time_(time), catalog_(catalog), ports_(ports), probes_(probes) {}

  /// Whether so few of `all` instances fail that their silence may hide them.
  bool are_few(std::size_t failing, std::size_t all) const;
  /// Returns the status for a service with this many silent instances. It calls the roll again if the last one is old,
  /// or began before `wanted_since`.
  Status review(const Service& service, std::size_t silent, Monotonic wanted_since);
  /// Forgets the services that were not reviewed since this time.
  void forget_unused(Monotonic since);

  void receive(const Probed& probed);
  void begin_probes();

 private:
  enum class Response : std::uint8_t { not_called, pending, accepted, none };
  struct Called {
    std::uint64_t key_hash = 0;
    Response response = Response::not_called;
    unsigned attempts = 0;
  };
  struct Roll {
    Status status = {};
    Monotonic reviewed{0};
    bool has_probed = false;
    bool is_repetition = false;  ///< nobody waits for it
    std::uint64_t number = 0;
    std::uint64_t revision = 0;  ///< of the service
    std::size_t others = 0;      ///< the instances that were not silent
    std::vector<Called> sample = {};
  };
  struct Call {
    std::string service;
    std::uint64_t roll = 0;  ///< its number
    std::size_t place = 0;   ///< in the sample
  };

  bool is_other(const Slot* slot) const;
  void draw_sample(const Service& service, Roll& roll);
  Result advance(const Service& service, Roll& roll, std::size_t silent);
  void begin_probes(std::deque<Call>& waiting, Probes::Urgency urgency);
  std::deque<Call>& queue_of(const Roll& roll) { return roll.is_repetition ? repeating_ : waiting_; }
  Called* find(const Call& call);

  const Settings& settings_;
  const RunningTime& time_;
  const Catalog& catalog_;
  const PortWatch& ports_;
  Probes& probes_;
  std::map<std::string, Roll, std::less<>> rolls_;  ///< by service
  std::uint64_t last_number_ = 0;
  std::deque<Call> waiting_, repeating_;
  std::map<std::uint64_t, Call> running_;  ///< by the id of the probe
};

}  // namespace muster::core
