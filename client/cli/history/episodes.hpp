#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "client/cli/document.hpp"
#include "client/cli/earlier_releases.hpp"
#include "client/cli/times.hpp"

// Sums events up as episodes, such as a deployment or an outage. The console has the same rules and sentences in
// server/console/history, and both are tested with tests/functional/histories.py.
namespace muster::cli {

struct Episode {
  Moment from = {};
  Moment until = {};  ///< of its last event
  std::string kind = {};
  std::string subject = {};
  std::string text = {};
};

struct TimedEvent {
  Moment from = {};
  Document event = {};
};
/// Ordered by time.
using TimedEvents = std::vector<TimedEvent>;

/// Events of one kind and subject belong together unless they are further apart than this.
inline constexpr std::chrono::minutes episode_pause{5};

/// Returns the oldest first. `gaps` is that member of /v1/events.
std::vector<Episode> episodes_of(const std::vector<Document>& events, const Document& gaps);
void add_outages(const TimedEvents& events, std::vector<Episode>& out);
void add_node_episodes(const TimedEvents& events, const Document& gaps, std::vector<Episode>& out);

/// Whether the instance has left for an unknown cause: while the node was away, or for one of a later release.
bool is_unexplained(const Document& event);
/// Joins the first three distinct names, and counts the others.
std::string few_names(const std::vector<std::string>& names);

/// Groups the items of one key, and begins a new group after each pause. The items must be ordered by `from`.
template <class Item, class KeyOf>
std::vector<std::vector<Item>> bursts_of(const std::vector<Item>& items, std::chrono::seconds pause, KeyOf key_of) {
  std::vector<std::vector<Item>> out;
  std::map<std::string, std::size_t> latest;
  for (const Item& item : items) {
    const auto [place, is_new] = latest.try_emplace(key_of(item));
    if (is_new || item.from - out[place->second].back().from > pause) {
      place->second = out.size();
      out.emplace_back();
    }
    out[place->second].push_back(item);
  }
  return out;
}

}  // namespace muster::cli
