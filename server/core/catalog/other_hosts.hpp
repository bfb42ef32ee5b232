#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "server/core/values/command.hpp"

namespace muster::core {

/// Returns a hash of the address of a caller, or 0 if it is unknown. Its identity does not tell hosts apart.
std::uint32_t hash_of_caller(const Caller* caller);

/// Detects two hosts that register with the same id, for example because of a copied configuration. The host that
/// registered last is listed. A heartbeat that seems to come from the other one does not renew the lease. Since that is
/// only a guess, the host gets no error. But once the lease is late, it is asked to register, so that a host that is
/// alive stays listed.
///
/// A `caller` is a hash_of_caller().
class OtherHosts {
 public:
  static constexpr std::size_t max = 4;  ///< if there are more, the oldest is dropped

  /// A host that has claimed this id and lost it: another host has replaced it, or had a newer registration.
  struct Host {
    std::int64_t dirty_ms = 0;  ///< dirty timestamp of its registration
    std::uint32_t caller = 0;   ///< hash of the address that it called from; 0 if it is unknown
    std::string place;          ///< the address and port that it registered
  };
  /// The registration of the live instance.
  struct Listed {
    const model::Payload& payload;
    std::int64_t dirty_ms = 0;
  };

  /// Remembers the host that a registration replaces, or the sender of a registration that was refused. It may be the
  /// same host with a new address. But if the sender had been replaced before, there are two hosts; then this returns
  /// the place of the host that is replaced now. Call it before the registration is stored.
  std::string note_registration(const Listed& listed, const Register& command, std::uint32_t caller, bool refused);
  /// Does the same for a registration that another node accepted.
  void note_registration_elsewhere(const Listed& listed, const model::Payload& registered);
  /// Call it when this node accepts a registration.
  void set_listed_caller(std::uint32_t caller) { listed_caller_ = caller; }
  /// Call it when a replaced host turns out to be alive. Returns whether it is the first. Precondition: any().
  bool note_alive(const std::string& place);
  void forget() { known_.reset(); }

  bool any() const { return known_ != nullptr; }
  bool is_listed_caller(std::uint32_t caller) const { return caller == listed_caller_; }
  /// The place of a replaced host that is still alive; empty if there is none.
  std::string alive() const { return known_ ? known_->alive : std::string(); }
  /// Returns the other host from which a heartbeat seems to come, or null if it seems to come from the listed host.
  const Host* sender_of(const Renew& command, std::uint32_t caller, std::int64_t listed_dirty_ms) const;

 private:
  struct Known {
    std::vector<Host> hosts;  ///< one for each place, the latest last
    std::string alive;
  };
  void remember(Host host);

  std::unique_ptr<Known> known_;     ///< null for most instances
  std::uint32_t listed_caller_ = 0;  ///< 0 if it is unknown
};

}  // namespace muster::core
