#pragma once

#include <cstdint>

#include "server/core/values/probe.hpp"

namespace muster::core {

/// How far the home node is in watching an instance for a crash, since its registration. Only CrashDetector writes it.
class CrashWatch {
 public:
  /// The connection of the last renewal; 0 if it is unknown, or if the client has closed it.
  std::uint64_t connection() const { return connection_; }
  /// Whether the detector is probing the port, or will do so again.
  bool has_check() const { return check_ != 0; }

 private:
  friend class CrashDetector;

  std::uint64_t connection_ = 0;
  std::uint64_t check_ = 0;                       ///< id of the check that runs; 0 if there is none
  std::uint32_t open_in_ = 0;                     ///< the last round in which both nodes have connected to the port
  std::uint32_t obstacle_since_s_ = 0;            ///< wall clock
  ProbeObstacle obstacle_ = ProbeObstacle::none;  ///< why the last try to learn the port failed
  std::uint8_t failures_ = 0;                     ///< how often no port accepted connections from both nodes
  std::uint8_t postponements_ = 0;                ///< how often the witness had no result since its last success
  std::uint8_t short_connections_ : 2 = 0;        ///< how many the instance has closed after one request, up to 3
  bool keeps_connections_ : 1 = false;            ///< it has renewed more than once over a connection
  bool followed_ : 1 = false;                     ///< the detector waits for the end of this connection
  bool note_due_ : 1 = false;                     ///< the record does not have `obstacle_` yet
  bool queued_ : 1 = false;                       ///< its first probe waits for the allowance
};

}  // namespace muster::core
