#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/app/history/coverage.hpp"
#include "server/app/history/downtime.hpp"
#include "server/app/history/packed_events.hpp"

// Sums events up as episodes, such as a deployment or an outage. tests/functional/histories.py has examples.
namespace muster::app::history {

struct Episode {
  enum class About : std::uint8_t { service, host, registry, several };

  Moment from = {};
  Moment until = {};           ///< of its last event
  std::string_view kind = {};  ///< a literal
  std::string subject = {};
  std::string text = {};
  std::shared_ptr<const Downtime> downtime = {};  ///< of an outage, a failover or a failback
  Text service = {};                              ///< if it is about one
  Text version = {};
  Text previous_version = {};
  Text host = {};    ///< of a decision about instances at one address
  Text remark = {};  ///< who has decided, and why
  std::uint32_t instances = 0;
  About about = About::service;
  bool is_problem = false;
  bool is_open = false;    ///< a failure without a recovery, or an outage, failover or drain without an end
  bool is_broken = false;  ///< a deployment that was followed by a crash loop, or that loop
  bool is_detail = false;  ///< a part of another episode, which the summary leaves out
  bool is_in_gap = false;  ///< some of its events may be missing

  /// Whether it is an outage, or a failover that needs attention.
  bool is_outage() const { return downtime && is_problem; }
};

inline constexpr std::size_t episodes_max = 50'000;

struct Episodes {
  std::vector<Episode> list = {};  ///< the oldest first
  std::int64_t left_out = 0;       ///< beyond `episodes_max`; the oldest routine goes first, and an open outage last
};

/// Uses up the events. The result refers to their texts.
Episodes episodes_of(PackedEvents& events, const Coverage& coverage);

}  // namespace muster::app::history
