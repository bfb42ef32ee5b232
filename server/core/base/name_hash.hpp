#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include <xxhash.h>

namespace muster::core {

/// For hash tables of names. A tree of 50,000 names costs a dozen cache misses for each look-up.
struct NameHash {
  using is_transparent = void;
  using is_avalanching = void;

  std::uint64_t seed = 0;  ///< so that clients cannot choose names that collide

  std::size_t operator()(std::string_view name) const { return XXH3_64bits_withSeed(name.data(), name.size(), seed); }
};

}  // namespace muster::core
