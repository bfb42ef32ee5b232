#include "server/app/memory/memory_plan.hpp"

#include <algorithm>
#include <string_view>

#include "server/app/events/event_ring.hpp"

namespace muster::app {
namespace {

/// A small node can grow by this much between two measurements.
constexpr std::size_t margin_bytes_min = 16 << 20;
/// What a node of any size needs beyond its measured memory: its running code, the kernel's tables, and the allocations
/// that AllocationGuard does not check.
constexpr std::size_t unmeasured_bytes = 6 << 20;
/// The heap of a node without instances, and its least margin.
constexpr std::size_t empty_node_bytes = (8 << 20) + unmeasured_bytes;
/// However little its neighbours leave, a node needs buffers for usual requests.
constexpr std::size_t usable_bytes_min = 32 << 20;

std::size_t lowered_default(const config::Loaded& configuration, std::string_view key, std::size_t value,
                            std::size_t share) {
  const bool is_default = configuration.sources.find(key)->second.kind == config::Source::Kind::default_;
  return is_default && share != 0 ? std::min(value, share) : value;
}

}  // namespace

std::size_t MemoryMeasurement::usable() const {
  // A node that is alone under its limit still shares it with the kernel and with health checks.
  if (own + room >= limit - limit / 4) return limit;
  return std::max(own + room, std::min(limit, usable_bytes_min));
}

std::size_t MemoryMeasurement::margin() const {
  return std::max({usable() / 10, std::min(limit / 10, margin_bytes_min), std::min(limit / 4, unmeasured_bytes)});
}

std::size_t MemoryPlan::overhead_bytes(const config::Memory& settings) const {
  // In a small node, a sixth of what the empty node leaves is needed for a list or a backup.
  const std::size_t with_content_max =
      std::min(usable / 100 * 65, (usable - std::min(usable, empty_node_bytes)) / 6 * 5);
  return std::min(usable / 100 * 40, with_content_max - std::min(with_content_max, registry_bytes(settings)));
}

core::MemoryLimits MemoryPlan::core_limits(const config::Memory& settings) const {
  if (limit == 0) return {};
  if (!settings.refuse_growth) return {.overhead_bytes = overhead_bytes(settings)};  // it still warns
  const std::size_t share = registry_bytes(settings);
  // A large share gets a smaller reserve, so that the node can still load its data when it restarts.
  const std::size_t with_rollouts = std::clamp(usable / 100 * 69, share + share / 15, share + share / 2);
  // A lack of room stops their growth. It makes the node forget no removal, since it may end in a moment.
  const auto of_ended = [this](std::size_t divisor, std::size_t present) {
    return std::min(limit / divisor, std::max(present + usable / 128, is_exhausted ? 0 : usable / divisor));
  };
  return {.registry_bytes = is_exhausted ? 0 : share,
          .rollout_bytes = is_exhausted ? 0 : with_rollouts,
          .tombstone_bytes = of_ended(16, ended.tombstones),
          .archive_bytes = of_ended(8, ended.archive),
          .whole_archive_bytes = usable / 128,
          .small_changes_bytes = usable / 64,
          .crash_reserve_bytes = usable / (is_exhausted ? 64 : 16),
          .orphan_bytes = of_ended(16, ended.orphans),
          .overhead_bytes = overhead_bytes(settings)};
}

api::MemoryShares MemoryPlan::api_shares(const config::Memory& settings) const {
  if (limit == 0 || !settings.refuse_growth) return {};
  return {.cache_bytes = usable / (is_exhausted ? 32 : 4),
          .table_bytes = usable / (is_exhausted ? 256 : 32),
          .subscription_bytes = usable / 4,
          .is_exhausted = is_exhausted};
}

void MemoryPlan::fit_buffers(const config::Loaded& configuration, net::Limits& limits) const {
  if (limit == 0) return;
  limits.request_bytes = lowered_default(configuration, "http.request_bytes", limits.request_bytes, usable / 8);
  limits.unsent_bytes = lowered_default(configuration, "http.unsent_bytes", limits.unsent_bytes, usable / 4);
  limits.is_capped_by_memory = configuration.settings.memory.refuse_growth && connections < limits.connections;
  if (limits.is_capped_by_memory) limits.connections = connections;
}

std::size_t MemoryPlan::changes(const config::Loaded& configuration) const {
  constexpr std::size_t change_bytes = 72;
  return lowered_default(configuration, "limits.changes", configuration.settings.limits.changes,
                         usable / 32 / change_bytes);
}

std::size_t MemoryPlan::events(const config::Loaded& configuration) const {
  return lowered_default(configuration, "limits.events", configuration.settings.limits.events,
                         usable / 16 / EventRing::bytes_per_event);
}

MemoryPlan MemoryPlan::after(const MemoryMeasurement& now, std::size_t open_connections,
                             const EndedBytes& ended_now) const {
  if (now.limit == 0) return {};
  // The gaps keep the plan from changing at every measurement.
  const auto is_short = [&](std::size_t room, bool was_short) {
    return room <= now.margin() + (was_short ? now.margin() / 2 : 0);
  };
  MemoryPlan next{now.limit, now.usable(), is_short(now.room, is_exhausted)};
  const bool must_cap = is_short(now.room_for_sockets, caps_connections());
  const bool is_as_large =
      next.limit == limit && next.usable > usable - usable / 8 && next.usable < usable + usable / 8;
  if (is_as_large && next.is_exhausted == is_exhausted && must_cap == caps_connections()) return *this;
  next.ended = is_exhausted && next.is_exhausted ? ended : ended_now;
  // So few connections cannot have filled the memory, and a lower cap would only lock clients out.
  constexpr std::size_t connections_min = 1000;
  const std::size_t with_headroom = open_connections + open_connections / 32;  // for probes and other short requests
  if (must_cap) next.connections = caps_connections() ? connections : std::max(with_headroom, connections_min);
  return next;
}

}  // namespace muster::app
