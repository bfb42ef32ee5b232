#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "server/core/values/command.hpp"

// Detects two hosts that register with the same id, for example because of a copied configuration. The host that
// registered last is listed. A heartbeat that seems to come from the other one does not renew the lease. Since that is
// only a guess, the host gets no error. But once the lease is late, it is asked to register, so that a host that is
// alive stays listed.
namespace muster::core {

struct Slot;

/// Other hosts that registered with the same id. Another host replaced them, or their registration came too late.
struct OtherHosts {
  static constexpr std::size_t max = 4;  ///< if there are more, the oldest is dropped

  struct Host {
    std::int64_t dirty_ms = 0;  ///< dirty timestamp of its registration
    std::uint32_t caller = 0;   ///< hash of the address that it called from; 0 if it is unknown
    std::string place;          ///< the address and port that it registered
  };
  std::vector<Host> hosts;  ///< one for each place, the latest last
  std::string alive;        ///< `place` of a replaced host that is still alive; empty if there is none
};

/// Returns a hash of the address of a caller, or 0 if it is unknown. Its identity does not tell hosts apart.
std::uint32_t hash_of_caller(const Caller* caller);

/// Remembers the host that a registration replaces, or the sender of a registration that was refused. It may be the
/// same host with a new address. But if the sender had been replaced before, there are two hosts; then this returns the
/// place of the host that is replaced now. Call it before the registration is stored. Precondition: the instance is
/// live.
std::string note_registration(Slot& slot, const Register& command, std::uint32_t caller, bool refused);

/// Does the same for a registration that another node accepted.
void note_registration_elsewhere(Slot& slot, const model::Payload& registered);

/// Returns the other host from which a heartbeat seems to come, or null if it seems to come from the listed host.
const OtherHosts::Host* sender_of(const Slot& slot, const Renew& command, std::uint32_t caller);

}  // namespace muster::core
