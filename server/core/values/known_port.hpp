#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

namespace muster::core {

/// A port to which a node has connected, as the node remembers it across a restart.
struct KnownPort {
  std::uint64_t key_hash = 0;
  /// A hash of the address and the port, whose lowest bits are flags. A damaged or outdated one matches no instance.
  std::uint64_t fingerprint = 0;
};

/// All known ports at one moment. Immutable, for any thread.
struct KnownPorts {
  using Fingerprints = boost::unordered_flat_map<std::uint64_t, std::uint64_t>;  ///< by KnownPort::key_hash

  std::vector<std::shared_ptr<const Fingerprints>> shards;
  std::vector<KnownPort> found_dead;

  std::vector<KnownPort> list() const {
    std::vector<KnownPort> out;
    for (const auto& shard : shards)
      for (const auto& [key_hash, fingerprint] : *shard) out.push_back({key_hash, fingerprint});
    out.insert(out.end(), found_dead.begin(), found_dead.end());
    return out;
  }
};

}  // namespace muster::core
