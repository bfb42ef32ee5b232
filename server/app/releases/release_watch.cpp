#include "server/app/releases/release_watch.hpp"

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>

#include "server/core/encoding/splits.hpp"

namespace muster::app {
namespace {

/// Further callers are not heard: for one split, and for all portions of all splits.
constexpr std::size_t split_callers_max = 2'000, witnesses_max = 50'000;

}  // namespace

void ReleaseWatch::take(const model::CallerReport& report, bool is_from_peer) {
  for (const model::ServiceReport& one : report.services) {
    avoided_.add(registry_.core(), report.caller, one, registry_.monotonic());
    if (one.calls.empty()) continue;
    count_calls(report.caller, one);
    if (!is_from_peer) guard(one.service);
  }
}

void ReleaseWatch::count_calls(const std::string& caller, const model::ServiceReport& report) {
  const std::optional<JudgedSplit> present = judged(report.service);
  if (!present) return;
  std::vector<PortionCalls>& by_portion = calls_.at(report.service).by_portion;
  if (const VersionJudge& any = by_portion.front().judge; !any.knows(caller)) {
    if (any.callers() >= split_callers_max || witnesses_ + by_portion.size() > witnesses_max) return;
    witnesses_ += by_portion.size();
  }
  std::vector<model::CallCounts> reported(by_portion.size());
  for (const auto& [version, counts] : report.calls) reported[present->split.portions->place_of(version)] += counts;
  const std::vector<core::Portion>& portions = present->split.portions->all();
  for (std::size_t at = 0; at < by_portion.size(); ++at) {
    model::CallCounts others;
    for (std::size_t other = 0; other < by_portion.size(); ++other)
      if (other != at && portions[other].has_share()) others += reported[other];
    by_portion[at].counts += reported[at];
    by_portion[at].judge.add(caller, reported[at], others, registry_.monotonic());
  }
}

void ReleaseWatch::guard(const std::string& service) {
  const std::optional<JudgedSplit> present = judged(service);
  if (!present || !present->split.asked.is_guarded) return;
  model::TakenBack taken_back = present->split.taken_back;
  for (const auto& [portion, calls] : std::views::zip(present->split.portions->all(), *present->calls))
    if (is_failing(portion, calls)) taken_back.emplace(portion.version, calls.judge.comparison());
  if (taken_back.size() == present->split.taken_back.size()) return;
  core::PutFact command{core::key_of_fact(core::FactKind::take_back, service),
                        core::text_of_take_back(present->split.fact.version, taken_back)};
  const auto author = std::make_shared<const core::Caller>(core::Caller{.identity = "the guard"});
  registry_.execute(author, std::move(command), [](const core::Outcome&) {});
}

void ReleaseWatch::review() {
  const core::Monotonic now = registry_.monotonic();
  avoided_.forget_old(now);
  for (const std::string& service : avoided_.take_services_to_count(now))
    count_watchers_(service, [this, service](std::uint64_t watchers) { avoided_.set_watchers(service, watchers); });
  std::erase_if(calls_, [this](const auto& item) { return !registry_.core().split(item.first); });
  witnesses_ = 0;
  for (Calls& calls : calls_ | std::views::values) {
    for (PortionCalls& portion : calls.by_portion) {
      portion.judge.forget_silent_callers(now);
      witnesses_ += portion.judge.callers();
    }
  }
}

std::optional<JudgedSplit> ReleaseWatch::judged(const std::string& service) const {
  std::optional<core::ServiceSplit> split = registry_.core().split(service);
  if (!split) return std::nullopt;
  Calls& calls = calls_[service];
  if (calls.split != split->fact.version)
    calls = {split->fact.version, std::vector<PortionCalls>(split->portions->all().size())};
  return JudgedSplit{*std::move(split), &calls.by_portion};
}

std::vector<AvoidedInstance> ReleaseWatch::avoided(const api::ServiceFilter& readable) const {
  std::vector<AvoidedInstance> out = avoided_.list(registry_.core());
  std::erase_if(out, [&](const AvoidedInstance& one) { return !readable.shows(one.key.service); });
  return out;
}

std::vector<JudgedSplit> ReleaseWatch::splits(const api::ServiceFilter& readable) const {
  std::vector<JudgedSplit> out;
  for (const core::Fact& fact : registry_.core().facts(core::FactKind::split))
    if (auto one = readable.shows(fact.name) ? judged(fact.name) : std::nullopt) out.push_back(*std::move(one));
  std::ranges::sort(out, {}, [](const JudgedSplit& one) -> const std::string& { return one.split.fact.name; });
  return out;
}

std::string ReleaseWatch::split_document(const std::string& service) const {
  std::string text;
  v1::JsonWriter out(text);
  if (const std::optional<JudgedSplit> present = judged(service)) write_split(out, *present);
  return text;
}

std::vector<parts::Metric> ReleaseWatch::metrics() const {
  std::map<std::string, double> avoided_by_service;
  for (const AvoidedInstance& one : avoided_.list(registry_.core()))
    if (one.is_avoided_by_half()) ++avoided_by_service[one.key.service];
  parts::Metric avoided{.name = "muster_instances_avoided",
                        .help = "Instances that are UP, but that at least half of their callers have ejected.",
                        .label = "service",
                        .series = {avoided_by_service.begin(), avoided_by_service.end()}};
  parts::Metric failing{.name = "muster_versions_failing",
                        .help = "Versions in the service's split that fail clearly more often than the others.",
                        .label = "service",
                        .series = {}};
  for (const JudgedSplit& one : splits(api::ServiceFilter()))
    failing.series.emplace_back(one.split.fact.name, static_cast<double>(failures_of(one).size()));
  std::vector out{std::move(avoided), std::move(failing)};
  std::erase_if(out, [](const parts::Metric& metric) { return metric.series.empty(); });
  return out;
}

std::vector<std::string> ReleaseWatch::warnings() const {
  if (splits(api::ServiceFilter()).empty()) return {};
  const std::string node = node_without_splits_();
  if (node.empty()) return {};
  return {"the node " + node + " runs a release without splits, so its callers also call versions with a share of 0"};
}

}  // namespace muster::app
