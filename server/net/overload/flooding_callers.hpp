#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "server/net/overload/reserved_callers.hpp"

namespace muster::net {

/// The addresses that fill the kernel's queue of connections. The kernel drops the excess whoever sent it, so they get
/// a queue of their own. Otherwise one address could keep all others from connecting.
class FloodingCallers {
 public:
  using Key = ReservedCallers::Key;
  static constexpr std::size_t callers_max = 16;

  /// Notes a connection from the common queue.
  void note(Key key);
  /// Call it when that queue is overloaded. Adds the addresses that have opened a quarter of the last 32 connections,
  /// and returns whether there are any.
  bool find_more();
  const std::vector<Key>& keys() const { return keys_; }

 private:
  std::deque<Key> recent_;
  std::vector<Key> keys_;
};

}  // namespace muster::net
