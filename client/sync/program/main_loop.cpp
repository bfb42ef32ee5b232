#include "client/sync/program/main_loop.hpp"

#include <algorithm>
#include <utility>

#include "client/sync/compare/registration.hpp"
#include "client/sync/log.hpp"

namespace muster::sync {
namespace {

constexpr std::size_t tasks_of_a_turn = 400;  // then the news is read again
constexpr std::chrono::minutes error_repeats_after(10);

Time clock_now() {
  return std::chrono::steady_clock::now();
}

/// New copies count too: during a long import, the next comparison of their service may be more than a lease away.
/// Refused ones do not, since a young cluster takes the heartbeat of an unknown instance for a sign of lost data.
std::vector<std::string> renewed_ids(const Plan& plan) {
  std::vector<std::string> ids = plan.kept;
  for (const Step& step : plan.steps)
    if (step.write.kind == Write::Kind::create && !plan.skipped.contains(step.source)) ids.push_back(step.write.key);
  return ids;
}

}  // namespace

MainLoop::MainLoop(const Link& link, std::optional<std::chrono::milliseconds> limit, News& news, Writer& writer,
                   Connection connection)
    : link_(link),
      limit_(limit),
      news_(news),
      writer_(writer),
      renewer_(std::move(connection), std::chrono::seconds(renewal_interval_s(link.lease_s.muster)),
               !link.imports_pods) {
  if (link.keeps_stale || link.tries_ports_after) outdating_.emplace(link, limit, news);
  report(clock_now());
}

void MainLoop::turn() {
  const Time limit = must_adopt_abandoned() ? Time() : apply_limit(clock_now());
  const bool has_notes = !notes_.empty() && news_.reachable(Side::other);
  news_.receive(
      std::min({limit, news_.mirror().next_time(), next_adoption(), has_notes ? paused_until_.other : limit}));
  const Time now = clock_now();
  if (news_.reachable(Side::muster) && news_.reachable(Side::other) && !std::exchange(both_read_, true))
    news_.warn_of_nothing_to_copy();
  BySide<std::vector<Task>> tasks;
  compare_next(tasks, now);
  if (news_.mirror().take_list_request()) writer_.list_again();
  renewer_.shorten_interval(news_.interval());
  if (!news_.reachable(Side::muster)) renewed_ = false;
  const bool idle = news_.mirror().next_time() > now;
  renew_copies(write(Side::muster, tasks.muster));
  if (idle && news_.reachable(Side::muster) && !std::exchange(renewed_, true)) renewer_.renew_now();
  write(Side::other, tasks.other);
  adopt_copies(now);
  write_notes(now);
  report(now);
}

void MainLoop::hand_over() {
  std::vector<std::string> keys;
  for (const auto& of_service : news_.mirror().keys_of_copies(Side::other))
    keys.insert(keys.end(), of_service.begin(), of_service.end());
  if (link_.writes.other) writer_.hand_over(keys);
}

void MainLoop::write_notes(Time now) {
  if (now < paused_until_.other || !news_.reachable(Side::other)) return;
  if (notes_.empty()) notes_ = news_.mirror().forms().take_new_notes();
  const auto written = writer_.write_notes(notes_);
  if (!written && written.error().kind == ErrorKind::unavailable) {
    paused_until_.other = clock_now() + backoff_.other.next();
    return;
  }
  notes_.clear();
  if (written) return;
  log_error_of_write("cannot write notes under " + link_.notes + ", so a restart may forget the spelling and shape " +
                         "of a service that has no entry: " + written.error().message,
                     now);
}

/// An adoption that runs is not begun again, or its last copies might never have their turn.
bool MainLoop::must_adopt_abandoned() const {
  return link_.writes.other && news_.has_abandoned() && news_.reachable(Side::other) && !adopts_abandoned();
}

void MainLoop::adopt_copies(Time now) {
  if (!link_.writes.other) return;
  const bool abandoned = must_adopt_abandoned();
  if (abandoned || (!adopts_abandoned() && both_read_ && !adopted_at_start_)) {
    news_.forget_abandoned();
    adoption_.emplace(news_.mirror().keys_of_copies(Side::other), std::chrono::seconds(link_.lease_s.other));
    for_abandoned_ = abandoned;
    adopted_at_start_ = adopted_at_start_ || both_read_;
  }
  if (now < next_adoption()) return;
  const auto moved = writer_.adopt(adoption_->batch());
  if (!moved && moved.error().kind == ErrorKind::unavailable) {
    paused_until_.other = clock_now() + backoff_.other.next();
  } else {
    adoption_->finish_batch(!moved || *moved, clock_now());  // a part of a refused batch may have moved
  }
  if (moved) return;
  ++status_.of.other.write_errors;
  log_error_of_write("cannot adopt copies in the other registry: " + moved.error().message, now);
}

Time MainLoop::next_adoption() const {
  if (!adoption_ || !(for_abandoned_ || news_.reachable(Side::muster)) || !news_.reachable(Side::other))
    return Time::max();
  return std::max(adoption_->next_time(), paused_until_.other);
}

Time MainLoop::apply_limit(Time now) {
  if (outdating_) return outdating_->pass_time(now);
  Time next = limit_ && link_.writes.muster ? news_.mirror().give_up_hidden(*limit_, now) : Time::max();
  for (const Side side : sides) {
    if (!limit_ || !link_.writes[opposite(side)] || news_.mirror().source(side) != Source::unreachable) continue;
    const Time end = news_.reach(side).lost + *limit_;
    next = std::min(next, end);
    if (now < end) continue;
    log_warning("cannot read " + news_.name(side) + " for longer than --unreachable-limit, so its copies end");
    news_.mirror().set_source(side, Source::given_up);
  }
  return next;
}

void MainLoop::compare_next(BySide<std::vector<Task>>& tasks, Time now) {
  Mirror& mirror = news_.mirror();
  while (tasks.muster.size() + tasks.other.size() < tasks_of_a_turn) {
    const auto service = mirror.next_service(now);
    if (!service) return;
    for (const Side side : sides) {
      if (!link_.writes[side]) continue;
      Plan plan = mirror.plan(side, *service);
      // Until muster is read, no copy is written, so nothing has shown which of them it refuses.
      if (side == Side::muster && (both_read_ || news_.reachable(side))) to_renew_[*service] = renewed_ids(plan);
      for (const std::string& text : plan.advice) log_warning(text);
      if (!news_.reachable(side)) continue;
      forget_refusals(side, *service, plan);
      if (now < paused_until_[side] && !plan.steps.empty()) {
        mirror.compare_at(*service, paused_until_[side]);
        continue;
      }
      for (Step& step : mirror.pace(side, *service, std::move(plan.steps), now))
        tasks[side].push_back({*service, std::move(step)});
    }
  }
}

void MainLoop::renew_copies(const Outcome& outcome) {
  std::map<std::string, std::set<std::string>> absent;
  for (const Task* task : outcome.untried)
    if (task->step.write.kind == Write::Kind::create) absent[task->service].insert(task->step.write.key);
  for (const auto& [task, why] : outcome.skipped_imports)
    if (task->step.write.kind == Write::Kind::create) absent[task->service].insert(task->step.write.key);
  for (auto& [service, ids] : std::exchange(to_renew_, {})) {
    std::set<std::string>& left_out = absent[service];
    if (const auto refusals = refused_.muster.find(service); refusals != refused_.muster.end())
      left_out.insert(refusals->second.keys.begin(), refusals->second.keys.end());
    std::erase_if(ids, [&](const std::string& id) { return left_out.contains(id); });
    renewer_.keep(service, std::move(ids));
  }
}

Outcome MainLoop::write(Side side, std::vector<Task>& tasks) {
  if (tasks.empty()) return {};
  // Services that were never refused come first, and the others take turns.
  const auto last_refusal = [&](const Task& task) {
    const auto refusals = refused_[side].find(task.service);
    return refusals == refused_[side].end() ? Time() : refusals->second.last;
  };
  if (!refused_[side].empty()) {
    std::stable_sort(tasks.begin(), tasks.end(),
                     [&](const Task& one, const Task& other) { return last_refusal(one) < last_refusal(other); });
  }
  Outcome outcome = writer_.write(side, tasks, /*in_a_hurry=*/true);
  const Time now = clock_now();
  Status::OfSide& status = status_.of[side];
  status.writes += outcome.made;
  status.write_errors += outcome.failed;
  status.writable = !outcome.unavailable;
  if (outcome.unavailable) {
    paused_until_[side] = now + backoff_[side].next();
  } else {
    backoff_[side].reset();
  }
  for (const Task* task : outcome.untried) {
    news_.mirror().untried(side, task->service, task->step.write.key);
    news_.mirror().compare_at(task->service, paused_until_[side]);
  }
  for (const auto& [task, why] : outcome.skipped_imports)
    news_.mirror().skip_import(task->service, task->step.write.key, why);
  // The watch needs a moment to show which writes of a refused batch were made.
  if (status.refused == 0 && !outcome.refused.empty()) next_progress_ = now + std::chrono::milliseconds(500);
  for (const Task* task : outcome.refused) {
    Refusals& refusals = refused_[side][task->service];
    refusals.last = now;
    if (refusals.keys.insert(task->step.write.key).second) ++status.refused;
  }
  if (!outcome.errors.empty()) std::erase_if(logged_, [&](const auto& one) { return one.second < now; });
  for (const std::string& error : outcome.errors) log_error_of_write(error, now);
  return outcome;
}

void MainLoop::log_error_of_write(const std::string& error, Time now) {
  if (logged_.emplace(error, now + error_repeats_after).second) log_warning(error);
}

void MainLoop::forget_refusals(Side side, const std::string& service, const Plan& plan) {
  const auto refusals = refused_[side].find(service);
  if (refusals == refused_[side].end()) return;
  std::set<std::string>& keys = refusals->second.keys;
  const std::set<std::string> before = std::exchange(keys, {});
  for (const Step& step : plan.steps)
    if (before.contains(step.write.key)) keys.insert(step.write.key);
  status_.of[side].refused -= before.size() - keys.size();
  if (keys.empty()) refused_[side].erase(refusals);
}

void MainLoop::report(Time now) {
  const Mirror& mirror = news_.mirror();
  bool usable = true;
  for (const Side side : sides) {
    Status::OfSide& status = status_.of[side];
    status.reachable = news_.reachable(side);
    status.unreachable_since = news_.reach(side).lost;
    status.copies = mirror.copies(side);
    status.skipped = mirror.skipped(side) + (side == Side::muster ? status_.of.other.refused : 0);
    if (mirror.next_time() == Time::max()) status.writable = true;  // nothing is left to write
    usable = usable && status.reachable && status.writable;
  }
  // Any team can label a Service, so one that is refused or skipped says nothing about a link for pods.
  status_.refused = link_.imports_pods ? 0 : status_.of.muster.refused + status_.of.other.refused;
  status_.unnamed_ports = mirror.unnamed_ports();
  status_.exports_held = mirror.exports_held();
  status_.hidden_service_key = both_read_ ? mirror.hidden_service_key() : "";
  const auto is_unused = [this](Side side) { return status_.of[side].copies + status_.of[side].writes == 0; };
  if (mirror.next_time() > now && !link_.imports_pods) {
    status_.copies_nothing = both_read_ && link_.writes.muster && !mirror.resolves() && status_.of.other.skipped != 0 &&
                             std::ranges::all_of(sides, is_unused);
  }
  const bool has_skipped = status_.of.muster.skipped + status_.of.other.skipped != 0;
  if (const std::string obstacle = why_not_in_sync(status_); !obstacle.empty()) {
    status_.copied = false;
    if (obstacle != logged_obstacle_ && (now >= next_progress_ || mirror.next_time() == Time::max())) {
      log_warning(obstacle);
      logged_obstacle_ = obstacle;
      next_progress_ = now + std::chrono::seconds(1);
    }
  } else if (status_.copied && usable && had_skipped_ && !has_skipped) {
    log_progress(now);
  } else if (!status_.copied && usable) {
    logged_obstacle_.clear();
    status_.copied =
        mirror.next_time() > now && next_adoption() == Time::max() && !(link_.writes.muster && mirror.resolves());
    log_progress(now);
  }
  if (usable) had_skipped_ = has_skipped;
  const std::lock_guard lock(mutex_);
  published_ = status_;
}

void MainLoop::log_progress(Time now) {
  const auto failed = status_.of.muster.write_errors + status_.of.other.write_errors;
  const std::string counts = std::to_string(status_.of.muster.writes) + " writes to muster, " +
                             std::to_string(status_.of.other.writes) + " to " + news_.name(Side::other) +
                             (failed == 0 ? "" : ", " + std::to_string(failed) + " failed");
  if (status_.copied) {
    const auto skipped = status_.of.muster.skipped + status_.of.other.skipped;
    log_info(skipped == 0 ? "in sync after " + counts
                          : "copied all but " + std::to_string(skipped) + " skipped, after " + counts);
  } else if (now >= next_progress_) {
    log_info("copying: " + counts);
    next_progress_ = now + std::chrono::seconds(1);
  }
}

Status MainLoop::status() const {
  const std::lock_guard lock(mutex_);
  Status status = published_;
  status.of.muster.write_errors += renewer_.errors();
  status.renewals_failing = renewer_.failing();
  return status;
}

}  // namespace muster::sync
