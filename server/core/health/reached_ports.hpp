#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <span>

#include "server/core/base/copy_on_write.hpp"
#include "server/core/catalog/slot.hpp"
#include "server/core/values/known_port.hpp"

namespace muster::core {

/// The ports to which this node has connected, in the form in which they outlast its restart.
class ReachedPorts {
 public:
  struct Stored {
    bool is_second = false, is_at_own_address = false, was_found_dead = false;
  };

  /// Adds the port as Slot::port has it now.
  void remember(const Slot& slot);
  void forget(const Slot& slot);

  KnownPorts to_store(std::span<const Slot* const> found_dead) const;
  /// Returns what was stored, or nothing if the instance has another address or port now.
  static std::optional<Stored> read(const Slot& slot, const KnownPort& stored);

 private:
  static constexpr std::size_t shards = 128;  ///< so that a write during a snapshot copies only a small table

  static std::size_t shard_of(const Slot& slot) { return slot.key_hash % shards; }

  std::array<CopyOnWrite<KnownPorts::Fingerprints>, shards> fingerprints_;
};

}  // namespace muster::core
