#pragma once

#include <cstddef>
#include <cstdint>

#include "server/core/node.hpp"

namespace muster::sim {

/// A hash of all effects of one machine, which shows whether a refactoring has changed what the core does. The
/// destructor appends it to the file that MUSTER_SIM_HASHES names. Without that variable, nothing is computed.
class EffectsHash {
 public:
  EffectsHash();
  ~EffectsHash();
  EffectsHash(const EffectsHash&) = delete;
  EffectsHash& operator=(const EffectsHash&) = delete;

  void add(const core::Effects& effects);

 private:
  template <class... Values>
  void mix(const Values&... values);
  void add(const core::EntryPtr& entry);
  void add(const core::Outcome& outcome);

  const char* file_;
  std::uint64_t events_ = 0;
  std::size_t hash_ = 0;
};

}  // namespace muster::sim
