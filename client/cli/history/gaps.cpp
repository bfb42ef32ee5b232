#include "client/cli/history/gaps.hpp"

#include <algorithm>
#include <utility>

#include "client/cli/wording.hpp"
#include "proto/v1/gaps.hpp"

namespace muster::cli::history {
namespace {

std::string times_of(Gaps gaps, bool of_isolation) {
  constexpr std::size_t shown_max = 3;
  std::erase_if(gaps, [&](const Gap& gap) { return !is_notable(gap) || gap.is_isolation() != of_isolation; });
  std::vector<std::string> times;
  for (std::size_t at = gaps.size() - std::min(gaps.size(), shown_max); at < gaps.size(); ++at) {
    times.push_back("from " + clock_text(gaps[at].from) + " to " +
                    clock_text(std::chrono::ceil<std::chrono::seconds>(gaps[at].until)));
  }
  if (gaps.size() > shown_max) times.emplace_back("and at earlier times");
  return joined(times);
}

}  // namespace

bool is_ahead(Moment time) {
  constexpr std::chrono::minutes clock_difference_max{1};
  return time > current_moment() + clock_difference_max;
}

void add_gaps(const Document& page, Gaps& gaps) {
  for (const Document& one : page["gaps"].items()) {
    const auto from = moment_of(one["from"]);
    const auto until = moment_of(one["until"]);
    if (!from || !until) continue;
    const Gap gap{*from, *until, one["reason"].text()};
    // One that lasts until now is longer on each page.
    const auto same = std::ranges::find_if(
        gaps, [&](const Gap& known) { return known.from == gap.from && known.reason == gap.reason; });
    if (same != gaps.end()) {
      same->until = std::max(same->until, gap.until);
    } else {
      gaps.insert(std::ranges::upper_bound(gaps, gap.from, {}, &Gap::from), gap);
    }
  }
}

Gaps credible(Gaps gaps) {
  std::erase_if(gaps, [](const Gap& gap) { return is_ahead(gap.until); });
  return gaps;
}

bool is_notable(const Gap& gap) {
  return v1::is_notable_gap(gap.until - gap.from, gap.reason);
}

Gaps without(Gaps gaps, const Gaps& times) {
  for (const Gap& cut : times) {
    for (const Gap& gap : std::exchange(gaps, {})) {
      if (gap.from < cut.from) gaps.push_back({gap.from, std::min(gap.until, cut.from), gap.reason});
      if (gap.until > cut.until) gaps.push_back({std::max(gap.from, cut.until), gap.until, gap.reason});
    }
  }
  return gaps;
}

Gaps overlaps_of(const Gaps& gaps, const Gaps& times) {
  Gaps out;
  for (const Gap& gap : gaps) {
    for (const Gap& time : times) {
      const Moment from = std::max(gap.from, time.from), until = std::min(gap.until, time.until);
      if (from < until) out.push_back({from, until, gap.reason});
    }
  }
  return out;
}

std::string lack_text(const Gaps& gaps) {
  const std::string away = times_of(gaps, /*of_isolation=*/false), cut_off = times_of(gaps, /*of_isolation=*/true);
  return joined(
      {away.empty() ? "" : "this node recorded nothing " + away,
       cut_off.empty() ? "" : "this node was cut off from the others " + cut_off + ", so some events may be missing"},
      "; ");
}

}  // namespace muster::cli::history
