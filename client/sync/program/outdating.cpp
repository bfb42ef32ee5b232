#include "client/sync/program/outdating.hpp"

#include <algorithm>
#include <string>

#include "client/sync/log.hpp"

namespace muster::sync {
namespace {

constexpr std::chrono::milliseconds repeat_min = std::chrono::seconds(30);  // more often, it would be a dispute
constexpr std::chrono::milliseconds look_at_trials{250};

}  // namespace

Time Outdating::pass_time(Time now) {
  if (news_.reachable(Side::other) || !news_.reachable(Side::muster)) return Time::max();
  const Time lost = news_.reach(Side::other).lost;
  return std::min(limit_ ? outdate_all(*limit_, lost, now) : Time::max(),
                  link_.tries_ports_after ? outdate_by_ports(lost, now) : Time::max());
}

Time Outdating::outdate_all(std::chrono::milliseconds limit, Time lost, Time now) {
  const Time due = outdated_at_ < lost ? lost + limit : outdated_at_ + std::max(limit, repeat_min);
  if (now < due) return due;
  log_warning("cannot read " + news_.name(Side::other) + " for longer than --unreachable-limit, so its copies are " +
              "stale, and get calls only while their service has no other working instance");
  news_.mirror().outdate_imports();
  return outdated_at_ = now;
}

Time Outdating::outdate_by_ports(Time lost, Time now) {
  if (!trials_ || tried_at_ < lost) {  // trials of an earlier outage are too old
    const Time due = tried_at_ < lost ? lost + *link_.tries_ports_after : tried_at_ + repeat_min;
    if (now < due) return due;
    trials_.emplace(news_.mirror().imports_to_try());
    tried_at_ = now;
  }
  const bool has_ended = trials_->has_ended();
  const std::vector<CopyAddress> failed = news_.mirror().ports_tried(trials_->take_results());
  if (!failed.empty())
    log_warning("cannot read " + news_.name(Side::other) + ", and cannot connect to " + std::to_string(failed.size()) +
                " of its instances, such as " + address_of({.host = failed[0].ip, .port = failed[0].port}) +
                "; their copies are stale, and get calls only while their service has no other working instance");
  if (has_ended) trials_.reset();
  return now + look_at_trials;
}

}  // namespace muster::sync
