#include "server/app/history/downtime.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <utility>

#include "server/app/history/rules.hpp"

namespace muster::app::history {
namespace {

/// A part of a downtime that is shorter than this is not mentioned beside a longer one.
constexpr std::chrono::seconds mentioned_min{1};
constexpr std::size_t services_named_max = 20;
constexpr std::size_t causes_in_order_max = 3;

/// Each continues "its instances".
constexpr std::array<std::pair<Finding, std::string_view>, 9> cause_words{{
    {Finding::failed, "failed"},
    {Finding::evicted, "were evicted"},
    {Finding::cause_unknown, "have been missing since this node was killed"},
    {Finding::no_response, "did not respond"},
    {Finding::preserved, "sent no heartbeats"},
    {Finding::reported_down, "reported DOWN"},
    {Finding::drained, "were drained or out of service"},
    {Finding::deregistered, "were deregistered"},
    {Finding::starting, "were starting"},
}};

std::string length_text(Downtime::Length length) {
  return length < mentioned_min ? "less than a second" : duration_text(length);
}

std::string reserve_text(const Downtime& one) {
  if (one.reserves.empty()) return "a reserve";
  return (one.reserves.size() == 1 ? "the reserve " : "the reserves ") + served_by(one);
}

std::string state_text(const Downtime& one) {
  return one.outages > 0 ? "out" : "on " + reserve_text(one);
}

/// The few causes of a single outage are told in their order. `whose` is `its` or `their`.
std::string because_text(const Downtime& one, const std::string& whose) {
  const bool is_sequence = one.times() == 1 && one.causes.size() <= causes_in_order_max;
  const auto has_cause = [&](Finding cause) { return std::ranges::contains(one.causes, cause); };
  std::vector<std::string> predicates;
  if (is_sequence) {
    for (const Finding cause : one.causes)
      for (const auto& [finding, words] : cause_words)
        if (finding == cause) predicates.emplace_back(words);
  } else {
    for (const auto& [finding, words] : cause_words)
      if (has_cause(finding)) predicates.emplace_back(words);
  }
  const std::string instances = whose + (one.failovers > 0 ? " own instances" : " instances");
  std::vector<std::string> reasons;
  if (!predicates.empty())
    reasons.push_back(instances + " " + joined(predicates, is_sequence ? ", and later " : " or "));
  if (has_cause(Finding::too_few)) reasons.push_back("too few of " + instances + " could take calls");
  return reasons.empty() ? ", for an unknown cause" : ", because " + joined(reasons, ", or ");
}

/// Who served the callers during the outages. Lengths mean nothing if they are the sums of several services.
std::string callers_text(const Downtime& one, const std::string& whose, bool with_lengths) {
  const Downtime::Length longest = std::max({one.on_reserve, one.on_silent, one.unserved});
  std::vector<std::string> parts;
  const auto add = [&](Downtime::Length length, const std::string& text, const std::string& end) {
    if (length == Downtime::Length::zero() || (length < mentioned_min && length < longest)) return;
    const std::string part = " for " + (with_lengths ? length_text(length) : "a time");
    parts.push_back(text + (one.out - length < mentioned_min ? end : part));
  };
  const std::string served = " served " + whose + " callers";
  const std::string has = one.is_out ? " has" : "";
  const bool gets_silent = one.is_out && !one.has_lost_silent && one.out - one.on_silent < mentioned_min;
  add(one.on_reserve, reserve_text(one) + (one.is_out && one.reserves.size() > 1 ? " have" : has) + served, "");
  add(one.on_silent, gets_silent ? "callers still get the silent instances" : "callers still got the silent instances",
      one.has_lost_silent ? " until these were removed" : "");
  add(one.unserved, "nobody" + has + served, "");
  return joined(parts, "; ");
}

/// ` for 40s`, or ` 3 times, for 2m in all`.
std::string amount_text(const Downtime& one, bool lasts) {
  const std::string length = length_text(one.length());
  const bool is_cut_short = one.ending == Finding::forgotten || (one.may_be_older && !one.is_rough);
  const char* const bound = is_cut_short ? "at least " : !one.is_rough ? "" : one.times() > 1 ? "about " : "at most ";
  if (one.times() == 1) return std::string(" for ") + bound + length;
  return " " + counted(one.times(), "time") + ", for " + bound + length + " in all" + (lasts ? ", and still is" : "");
}

std::string ending_text(const Downtime& one, bool is_plural) {
  const std::string its = is_plural ? "their" : "its";
  if (one.is_unconfirmed) return "only this node's stored data shows that, and may be outdated";
  if (one.may_be_hidden) return its + " instances are listed as UP since this node's start";
  if (one.ending == Finding::deregistered) return "then all " + its + " instances were deregistered";
  if (one.ending == Finding::retired)
    return std::string("no instance returned, and ") + (is_plural ? "they were retired" : "it was retired");
  return one.ending == Finding::forgotten ? "no instance returned while this node waited for one" : "";
}

}  // namespace

bool is_planned(Finding cause) {
  return cause == Finding::drained || cause == Finding::deregistered || cause == Finding::starting;
}

bool is_abandonment(Finding ending) {
  return ending == Finding::retired || ending == Finding::forgotten;
}

void Downtime::add_cause(Finding cause) {
  if (cause != Finding::none && (causes.empty() || causes.back() != cause)) causes.push_back(cause);
}

void Downtime::add_reserves(std::string_view names) {
  constexpr std::string_view separator = ", ";
  while (!names.empty()) {
    const std::string_view name = names.substr(0, names.find(separator));
    if (std::ranges::find(reserves, name) == reserves.end()) reserves.push_back(name);
    names.remove_prefix(std::min(names.size(), name.size() + separator.size()));
  }
}

bool Downtime::is_failure() const {
  return causes.empty() || !std::ranges::all_of(causes, is_planned);
}

unsigned Downtime::pattern() const {
  auto bits = static_cast<unsigned>(ending);
  for (const bool bit :
       {outages > 0, is_out, is_failure(), on_silent > unserved, has_lost_reserve, is_unconfirmed, may_be_hidden})
    bits = 2 * bits + (bit ? 1 : 0);
  return bits;
}

std::string served_by(const Downtime& downtime) {
  return few_names(downtime.reserves, [](std::string_view name) { return name; }, std::identity());
}

std::string downtime_text(const Downtime& downtime) {
  const bool lasts = downtime.outages > 0 ? downtime.is_out : downtime.is_on_reserve;
  std::vector<std::string> parts{(lasts ? "it has been " : "it was ") + state_text(downtime) +
                                     amount_text(downtime, lasts) + because_text(downtime, "its"),
                                 callers_text(downtime, "its", /*with_lengths=*/true)};
  const bool is_still_beside_own = downtime.is_on_reserve && !downtime.is_out;
  if (downtime.outages > 0 && (is_still_beside_own || downtime.beside_own >= mentioned_min)) {
    parts.push_back((is_still_beside_own ? "it has also been on " : "it was also on ") + reserve_text(downtime) +
                    " for " + length_text(downtime.beside_own) +
                    ", while too few of its own instances could take calls");
  }
  if (downtime.has_lost_reserve) parts.emplace_back("the reserve was lost meanwhile");
  parts.push_back(ending_text(downtime, /*is_plural=*/false));
  return joined(parts, "; ");
}

std::string stop_text(const Downtime& downtime) {
  const std::string state = downtime.is_out ? "it has been stopped" : "it was stopped";
  return joined({state + amount_text(downtime, downtime.is_out) + ", because all its instances were deregistered",
                 ending_text(downtime, /*is_plural=*/false)},
                "; ");
}

std::string failback_text(const Downtime& downtime) {
  return "its own instances have taken over from " + reserve_text(downtime);
}

Downtime sum_of(const std::vector<ServiceDowntime>& parts) {
  Downtime sum = *parts.front().downtime;
  for (const ServiceDowntime& part : std::span(parts).subspan(1)) {
    const Downtime& one = *part.downtime;
    for (const auto count : {&Downtime::outages, &Downtime::failovers}) sum.*count += one.*count;
    for (const auto length :
         {&Downtime::out, &Downtime::on_reserve, &Downtime::on_silent, &Downtime::unserved, &Downtime::beside_own})
      sum.*length += one.*length;
    for (const Finding cause : one.causes) sum.add_cause(cause);
    for (const std::string_view name : one.reserves) sum.add_reserves(name);
    sum.has_lost_silent = sum.has_lost_silent || one.has_lost_silent;
  }
  return sum;
}

std::string downtime_text(const std::vector<ServiceDowntime>& parts) {
  struct Total {
    Downtime::Length length = {};
    std::int64_t times = 0;
  };
  std::map<std::string_view, Total> by_service;
  for (const auto& [service, downtime] : parts) {
    by_service[service].length += downtime->length();
    by_service[service].times += downtime->times();
  }
  std::vector<std::pair<std::string_view, Total>> totals(by_service.begin(), by_service.end());
  std::ranges::stable_sort(totals, std::greater(), [](const auto& one) { return one.second.length; });
  std::vector<std::string> named;
  for (const auto& [service, total] : std::span(totals).first(std::min(totals.size(), services_named_max))) {
    named.push_back(std::string(service) + " (" + (total.times > 1 ? counted(total.times, "time") + ", " : "") +
                    length_text(total.length) + ")");
  }
  std::string names = joined(named);
  if (totals.size() > named.size()) {
    names += " and " + std::to_string(totals.size() - named.size()) + " more (up to " +
             length_text(totals[named.size()].second.length) + ")";
  }
  const Downtime sum = sum_of(parts);
  const bool lasts = sum.outages > 0 ? sum.is_out : sum.is_on_reserve;
  return joined({names + (lasts ? " are still " : " were ") + state_text(sum) + because_text(sum, "their"),
                 callers_text(sum, "their", /*with_lengths=*/false),
                 sum.has_lost_reserve ? "the reserve was lost meanwhile" : "", ending_text(sum, /*is_plural=*/true)},
                "; ");
}

}  // namespace muster::app::history
