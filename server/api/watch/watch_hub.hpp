#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "server/api/watch/watch_clients.hpp"
#include "server/api/watch/watch_places.hpp"
#include "server/api/watch/watch_schedule.hpp"

namespace muster::api {

struct WatchSettings {
  std::size_t watchers_max = 20'000;      ///< streams and waiting requests together
  std::size_t services_max = 256;         ///< the most services and VIP addresses that one stream can name
  std::size_t per_identity_max = 15'000;  ///< the most watchers of one identity
  /// With so many different names watched, further names are accepted only if they have instances.
  std::size_t names_max = 100'000;
};

/// For /metrics.
struct WatchCounts {
  std::size_t streams = 0;
  std::size_t polls = 0;    ///< requests that wait for a change
  std::size_t blocked = 0;  ///< streams whose client has yet to read what was sent
  std::uint64_t events = 0;
  std::uint64_t refused = 0;    ///< streams and polls that found no place
  const char* last_limit = "";  ///< the setting that caused the last refusal
};

/// What the watchers of all APIs share: one schedule, one set of limits, and one list for operators.
class WatchHub {
 public:
  /// The references must outlive this object. `settings` may change.
  WatchHub(Registry& registry, const WatchSettings& settings)
      : schedule(registry), registry_(registry), settings_(settings) {}

  /// Returns the setting that leaves no place for another watcher, and counts the refusal. Null if there is a place.
  const char* refuse_if_full(const std::string& identity, const WatchNames& names);
  /// Remembers the client of a request for a service, which waits at most for `time`.
  void note_poll(const Request& request, std::string_view service, core::Monotonic time);
  const RecentPolls& recent_polls() const { return recent_polls_; }

  WatchSchedule schedule;
  WatchCounts counts;
  WatchPlaces stream_places{counts.streams};
  WatchPlaces poll_places{counts.polls};

 private:
  const char* limit_reached(const std::string& identity, const WatchNames& names) const;

  Registry& registry_;
  const WatchSettings& settings_;
  RecentPolls recent_polls_{registry_.memory().shares};
};

}  // namespace muster::api
