#include "server/api/watch/watch_hub.hpp"

namespace muster::api {

const char* WatchHub::limit_reached(const std::string& identity, const WatchNames& names) const {
  if (counts.streams + counts.polls >= settings_.watchers_max) return "v1.watchers";
  const std::size_t used = stream_places.used_by(identity) + poll_places.used_by(identity);
  if (!identity.empty() && used >= settings_.per_identity_max) return "v1.watchers_per_identity";
  if (!schedule.topics().has_room(names, settings_.names_max, registry_.core())) return "v1.watched_names";
  // A watcher of few names costs little more than its connection, and the connections have their own limit.
  constexpr std::size_t name_bytes = 800, few_names_max = 16;
  const MemoryShares& shares = registry_.memory().shares;
  if (names.services.size() + names.vips.size() <= few_names_max) return nullptr;
  const bool fits = !shares.is_exhausted &&
                    schedule.topics().has_room(names, shares.subscription_bytes / name_bytes, registry_.core());
  return fits ? nullptr : core::memory_limit_name;
}

const char* WatchHub::refuse_if_full(const std::string& identity, const WatchNames& names) {
  const char* const limit = limit_reached(identity, names);
  if (!limit) return nullptr;
  ++counts.refused;
  counts.last_limit = limit;
  return limit;
}

void WatchHub::note_poll(const Request& request, std::string_view service, core::Monotonic time) {
  recent_polls_.note(service, watch_client_of(request), time,
                     {.monotonic = registry_.monotonic(), .wall_ms = registry_.wall_ms()});
}

}  // namespace muster::api
