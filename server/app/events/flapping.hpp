#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/app/events/event.hpp"

namespace muster::app {

/// The failures of one instance that have followed each other without a quiet time.
struct FailureSeries {
  std::string id;
  std::uint64_t failures = 0;
  std::uint64_t crashes = 0;  ///< the failures in which its process has ended
  core::WallMs since_ms = 0, last_ms = 0;
  std::string version = {};           ///< that has failed last; empty if it is not known
  std::string previous_version = {};  ///< that a recent deployment has replaced with `version`
  core::WallMs versions_read_ms = 0;  ///< `last_ms` when the two were looked up
};

/// Finds the instances that fail again and again, from the node's events. Nothing that callers get depends on it.
/// server/GUESSES.md says when it is wrong. Call every member on the registry loop.
class Flapping {
 public:
  /// An instance flaps from this failure on, until it has had none for `quiet_time`.
  static constexpr std::uint64_t failures_min = 3;
  /// Well above the five minutes that Kubernetes waits between restarts.
  static constexpr std::chrono::milliseconds quiet_time = std::chrono::minutes(15);
  /// So many series are kept with their names, which takes about 10 MB with the longest. Those with the fewest failures
  /// go to the *shelf*, which keeps only their counts, and return from there at their next failure.
  static constexpr std::size_t series_max = 5'000, series_of_service_max = 100;

  /// How many series the shelf has room for, at about 100 bytes each. Beyond that, the older half is forgotten.
  void set_room(std::size_t series) { room_ = series; }
  /// Call it for each event, the oldest first, also for those that an earlier run has stored.
  void observe(const Event& event);
  /// Takes over what a peer has seen, as far as that is more than this node knows.
  void adopt(const std::string& service, const FailureSeries& series);
  void forget_quiet(core::WallMs now_ms);

  /// Visits the instances that flap, service by service. The visitor may set their versions.
  void for_each(const std::function<void(const std::string& service, FailureSeries& series)>& visit);

 private:
  enum class Condition : std::uint8_t {
    works,
    silent,   ///< it does not respond, so its status may change several times in one failure
    down,     ///< it may still turn out to be shutting down
    crashed,  ///< its process has ended
    left,     ///< it was deregistered while it worked
  };
  struct Followed {
    FailureSeries series;
    Condition condition = Condition::works;
    core::WallMs before_last_ms = 0;    ///< of the failure before the last
    core::WallMs adopted_until_ms = 0;  ///< a peer has counted the failures until then
    std::optional<model::IpAddress> address = {};
    std::string heir = {};  ///< the id that has registered at its address since it crashed
  };
  struct Shelved {
    std::uint64_t failures = 0, crashes = 0;
    core::WallMs since_ms = 0, last_ms = 0, before_last_ms = 0, adopted_until_ms = 0;
    Condition condition = Condition::works;

    static Shelved of(const Followed& followed);
    Followed with_id(std::string_view id) const;
  };
  using Group = std::vector<Followed>;
  struct NameHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view name) const { return std::hash<std::string_view>()(name); }
  };

  /// The condition that the event brings if it is a failure.
  static std::optional<Condition> failure_in(const Event& event);
  static Followed* find(Group& group, std::string_view id);
  Followed& find_or_add(std::string_view service, std::string_view id);
  void shelve(std::string_view service, const Followed& followed);
  void shelve_least();
  void count(const Event& event, Condition condition);
  static void note_heir(Group& group, const Event& event);
  static void follow(Followed& followed, const Event& event);

  std::unordered_map<std::string, Group, NameHash, std::equal_to<>> by_service_;
  std::size_t size_ = 0;
  boost::unordered_flat_map<std::uint64_t, Shelved> shelf_;  ///< by a hash of service and id
  std::size_t room_ = series_max;
  core::WallMs swept_ms_ = 0;
  bool may_flap_ = false;  ///< otherwise for_each(), which each search calls, need not read the series
};

}  // namespace muster::app
