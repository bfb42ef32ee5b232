#pragma once

#include <map>

#include <boost/intrusive/list.hpp>

#include "server/net/io/coarse_clock.hpp"

namespace muster::net {

/// Knows at which tick each connection must be checked, so that a tick costs nothing for the many quiet ones.
///
/// A connection whose deadline changes only asks for the next tick, which is cheap enough for each request. That check
/// then says how long it can rest.
class DeadlineChecks {
 public:
  using Hook = boost::intrusive::list_base_hook<boost::intrusive::tag<DeadlineChecks>,
                                                boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;
  class Checked : public Hook {
    friend DeadlineChecks;
    bool is_due_ = false;
  };

  void at_next_tick(Checked& checked) {
    if (checked.is_due_) return;
    checked.is_due_ = true;
    checked.unlink();
    due_.push_back(checked);
  }
  /// Does nothing if it has asked for the next tick.
  void at(Checked& checked, CoarseClock::Duration time) {
    if (checked.is_due_) return;
    checked.unlink();
    resting_[time].push_back(checked);
  }

  /// Removes all that are due, and calls `check(Checked&)` for each. It may add or destroy any of them.
  template <class Check>
  void run(CoarseClock::Duration now, Check&& check) {
    List taken;
    for (auto first = resting_.begin(); first != resting_.end() && first->first <= now; first = resting_.erase(first))
      taken.splice(taken.end(), first->second);
    taken.splice(taken.end(), due_);
    while (!taken.empty()) {
      Checked& checked = taken.front();
      taken.pop_front();
      checked.is_due_ = false;
      check(checked);
    }
  }

 private:
  using List =
      boost::intrusive::list<Checked, boost::intrusive::base_hook<Hook>, boost::intrusive::constant_time_size<false>>;

  List due_;
  std::map<CoarseClock::Duration, List> resting_;
};

}  // namespace muster::net
