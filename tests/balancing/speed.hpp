#pragma once

#include <cstddef>

#include "muster/balancer.hpp"

/// How much CPU time a balancer uses. Other programs on the machine change the results a little, since they use the
/// same caches.
namespace muster::balancing {

struct Usage {
  Policy policy = Policy::automatic;
  std::size_t endpoints = 1000;
  int threads = 1;       ///< Each makes one call after another. They share the balancer.
  bool changes = false;  ///< Meanwhile, another thread replaces an endpoint ten times per second.
};

struct Speed {
  double nanoseconds = 0;  ///< For a call and its end, in each thread.
  double allocations = 0;  ///< For a call.
};

/// Measures for a tenth of a second.
Speed measure(const Usage& usage);

/// All but one of a thousand calls take less than this while the list changes. This is real time.
double slow_call_nanoseconds(std::size_t endpoints);

/// How long `update` takes if one of the endpoints leaves.
double update_milliseconds(std::size_t endpoints);

/// How long it takes to find the owner of a key, if the slot of this key was used before.
double owner_nanoseconds();

}  // namespace muster::balancing
