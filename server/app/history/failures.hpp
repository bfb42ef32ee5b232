#pragma once

#include <deque>
#include <functional>
#include <vector>

#include "server/app/history/rules.hpp"

namespace muster::app::history {

/// One failure of one instance.
struct InstanceFailure {
  enum class Kind : std::uint8_t { none, late, crashed, lost, down };
  enum class End : std::uint8_t { none, up_again, evicted, deregistered, removed };

  Moment from = {};
  Moment until = {};
  const InstanceEvent* event = nullptr;     ///< the first
  const InstanceEvent* decisive = nullptr;  ///< the one that has decided its kind
  Kind kind = Kind::none;                   ///< none if it has turned out to be a shutdown
  End end = End::none;
  bool is_called = false;  ///< it was UP after its last event
  bool has_ended_unseen = false;
};

/// Makes episodes of failures. Those that may be the fault of a host wait until all services have been added.
class InstanceFailures {
 public:
  InstanceFailures(const Texts& texts, const Gaps& gaps) : texts_(texts), gaps_(gaps) {}

  /// Adds the service's crashes, its flapping instances, and the ids that were registered anew.
  void add(ServiceEvents& service);
  /// Passes the remaining episodes.
  void finish(const std::function<void(Episode)>& take) const;

 private:
  bool may_be_of_host(const InstanceFailure& failure) const;
  std::string cause_text(const InstanceFailure& failure) const;
  std::string outcome_of(Burst<InstanceFailure> group) const;
  Episode episode_of(Burst<InstanceFailure> group, bool with_services) const;
  Episode flapping_episode(Burst<InstanceFailure> group) const;

  const Texts& texts_;
  const Gaps& gaps_;
  std::deque<InstanceFailure> waiting_;
};

}  // namespace muster::app::history
