#pragma once

#include <chrono>
#include <deque>
#include <string>
#include <vector>

#include "client/sync/time.hpp"

namespace muster::sync {

/// Says when to adopt which copies. A caller's cache lacks a moved copy until it has read it again. So each round has
/// a tenth of each service, rounded up, and a pause follows it. It has no clock and does no I/O.
class Adoption {
 public:
  /// `keys` has one list for each service.
  Adoption(const std::vector<std::vector<std::string>>& keys, std::chrono::seconds lease);

  /// When `batch` is due. `Time::max()` if nothing is left.
  Time next_time() const { return rounds_.empty() ? Time::max() : paused_until_; }
  /// The keys for one call of `Registry::adopt`. Precondition: some are left.
  const std::vector<std::string>& batch() const { return rounds_.front().front(); }
  /// Goes on to the next batch. A round that has moved nothing needs no pause.
  void finish_batch(bool moved, Time now);

 private:
  using Round = std::deque<std::vector<std::string>>;

  std::chrono::milliseconds pause_;
  std::deque<Round> rounds_;
  bool moved_ = false;  ///< in this round
  Time paused_until_ = {};
};

}  // namespace muster::sync
