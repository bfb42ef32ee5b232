#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "proto/peer/notices.hpp"
#include "server/app/events/empty_services.hpp"
#include "server/core/base/time.hpp"

namespace muster::app {

/// The services and nodes that operators have retired. Nodes pass the whole list to each other, so a node that was away
/// or has restarted gets it too. It keeps the latest peer::retirements_max. The caller passes the time.
class Retirements {
 public:
  /// As long as an alert remembers what is gone.
  static constexpr std::chrono::milliseconds memory = EmptyServices::memory;

  void add(peer::RetiredKind kind, const std::string& name, core::WallMs now_ms);
  /// Takes over what is new in the list of a peer. Returns whether anything was.
  bool merge(const std::vector<peer::Retirement>& others, core::WallMs now_ms);
  void forget_old(core::WallMs now_ms);

  /// Whether it was retired after it was last seen. One that has returned since counts again.
  bool covers(peer::RetiredKind kind, const std::string& name, core::WallMs seen_ms) const;
  bool has(peer::RetiredKind kind) const;
  std::vector<peer::Retirement> list(core::WallMs now_ms) const;
  /// Grows with each retirement.
  std::uint64_t revision() const { return revision_; }

 private:
  using Key = std::pair<peer::RetiredKind, std::string>;
  struct When {
    std::int64_t stamp = 0;
    core::WallMs at_ms = 0;  ///< by this node's clock
  };

  /// Returns false if the list is full of later ones.
  bool keep(const Key& key, When when);

  std::map<Key, When> retired_;
  std::uint64_t revision_ = 0;
};

}  // namespace muster::app
