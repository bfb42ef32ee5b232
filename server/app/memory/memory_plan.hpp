#pragma once

#include <cstddef>
#include <cstdint>

#include "config/load.hpp"
#include "server/api/common/api_memory.hpp"
#include "server/core/base/settings.hpp"
#include "server/net/io/limits.hpp"

namespace muster::app {

/// The state of the limit that leaves the least room, in bytes.
struct MemoryMeasurement {
  std::size_t limit = 0;  ///< 0 if there is none
  std::size_t room = 0;
  std::size_t own = 0;  ///< what this process uses
  /// `room` includes the free heap of this process. This leaves it out, since the kernel cannot put sockets there.
  std::size_t room_for_sockets = room;

  /// The part of the limit that other processes leave to this one.
  std::size_t usable() const;
  /// With less room than this, the memory is exhausted. It depends on the size of the node, not of its neighbours.
  std::size_t margin() const;
};

/// The memory of the records of instances that have ended, in bytes.
struct EndedBytes {
  std::size_t tombstones = 0, archive = 0, orphans = 0;

  bool operator==(const EndedBytes&) const = default;
};

/// The one budget of a node: it gives a share to everything that callers can grow. README.md has the table. Without a
/// limit, it changes nothing.
struct MemoryPlan {
  std::size_t limit = 0;               ///< in bytes; 0 if there is none
  std::size_t usable = limit;          ///< what is divided; it follows only large changes of the other processes
  bool is_exhausted = false;           ///< nearly no room is left
  std::size_t connections = SIZE_MAX;  ///< while sockets lack room, a new connection must replace a quiet one
  EndedBytes ended = {};               ///< when this plan was made

  bool caps_connections() const { return connections != SIZE_MAX; }
  /// What the instances may take while the memory is not exhausted.
  std::size_t registry_bytes(const config::Memory& settings) const { return usable / 100 * settings.registry_percent; }
  /// What their services, checks and indexes may take beside that. README.md explains the figures.
  std::size_t overhead_bytes(const config::Memory& settings) const;
  core::MemoryLimits core_limits(const config::Memory& settings) const;
  api::MemoryShares api_shares(const config::Memory& settings) const;
  std::size_t audit_bytes() const { return limit == 0 ? SIZE_MAX : usable / 32; }

  // These lower only settings that have their default.

  /// Also lowers the number of connections.
  void fit_buffers(const config::Loaded& configuration, net::Limits& limits) const;
  std::size_t changes(const config::Loaded& configuration) const;
  std::size_t events(const config::Loaded& configuration) const;

  /// The plan after this measurement.
  MemoryPlan after(const MemoryMeasurement& now, std::size_t open_connections, const EndedBytes& ended_now) const;

  bool operator==(const MemoryPlan&) const = default;
};

}  // namespace muster::app
