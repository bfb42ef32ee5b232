#pragma once

#include <cstdint>

namespace muster::core {

/// A port to which a node has connected, as the node remembers it across a restart.
struct KnownPort {
  std::uint64_t key_hash = 0;
  /// A hash of the address and the port, whose lowest bits are flags. A damaged or outdated one matches no instance.
  std::uint64_t fingerprint = 0;
};

}  // namespace muster::core
