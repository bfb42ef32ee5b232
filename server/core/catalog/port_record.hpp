#pragma once

#include <cstdint>

#include "server/core/values/probe.hpp"

// The members of a Slot that belong to failure detection. Each is written by the one class that it names.
namespace muster::core {

/// Which port of an instance this node probes, and whether it has ever got through.
class PortRecord {
 public:
  bool was_reached() const { return was_reached_; }
  /// A process may register before it listens, so only then does a refusal mean that it has ended.
  bool was_reached_since_registration() const { return was_reached_since_registration_; }
  /// Whether probes go to the second of the instance's two ports.
  bool is_second() const { return is_second_; }
  /// Whether the instance has called from the host that it registered, which allows probes outside the allowed
  /// networks.
  bool is_at_own_address() const { return is_at_own_address_; }

 private:
  friend class Ports;

  std::uint32_t obstacle_since_s_ = 0;            ///< wall clock
  ProbeObstacle obstacle_ = ProbeObstacle::none;  ///< why the home node has not reached the port
  std::uint8_t failures_ = 0;                     ///< first probes of the home node since the registration
  bool was_reached_ : 1 = false;
  bool was_reached_since_registration_ : 1 = false;
  bool is_second_ : 1 = false;
  bool has_tried_other_port_ : 1 = false;
  bool is_at_own_address_ : 1 = false;
  bool is_note_due_ : 1 = false;  ///< the record does not have `obstacle_` yet
};

/// What probes or checks say of a port.
enum class Port : std::uint8_t { unknown, open, silent, refused };

inline bool is_closed(Port port) {
  return port == Port::silent || port == Port::refused;
}

/// What the probes of an overdue lease have found. Read it through Slot::port_state().
class PortFindings {
 public:
  /// Whether the instance was hidden while others of its service worked, and has not responded since.
  bool was_found_dead() const { return was_found_dead_; }

 private:
  friend class Suspects;
  friend struct Slot;

  Port state_ = Port::unknown;
  bool was_found_dead_ = false;
};

/// Whether a probe of the instance waits.
class ProbeRequests {
  friend class Prober;

  std::uint8_t urgencies_ = 0;  ///< a bit for each queue that has the instance
  bool spares_port_ = false;
};

/// The connection over which the instance last renewed at this node.
class ClientConnection {
 public:
  /// 0 if it is unknown, or if the client has closed it.
  std::uint64_t id() const { return id_; }
  /// Whether the lease lasts as long as the connection. The node then makes the renewals itself.
  bool is_kept() const { return is_kept_; }

 private:
  friend class Connections;

  std::uint64_t id_ = 0;
  std::uint8_t short_ones_ : 2 = 0;  ///< how many the client has closed after one request, up to 3
  bool is_reused_ : 1 = false;       ///< the client has renewed more than once over a connection
  bool is_followed_ : 1 = false;
  bool is_kept_ : 1 = false;
};

}  // namespace muster::core
