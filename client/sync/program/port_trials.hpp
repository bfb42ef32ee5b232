#pragma once

#include <atomic>
#include <mutex>
#include <thread>
#include <vector>

#include "client/sync/compare/state.hpp"

namespace muster::sync {

/// Finds out which copies' ports accept a connection, on a thread of its own. It sends nothing over a connection.
/// A port has failed if two attempts in a row are refused or time out. A fault of this machine, such as a lack of file
/// descriptors, is no failure.
class PortTrials {
 public:
  /// The copies of a service follow one another.
  explicit PortTrials(std::vector<CopyAddress> copies);

  /// Returns the results of the services that were finished since the last call.
  TriedPorts take_results();
  /// Ask before `take_results`, whose result is then the last.
  bool has_ended() const { return has_ended_; }

 private:
  void run(const std::vector<CopyAddress>& copies, const std::stop_token& stop);

  std::mutex mutex_;
  TriedPorts results_;
  std::atomic<bool> has_ended_ = false;
  std::jthread thread_;  ///< the last member, since it uses the others
};

}  // namespace muster::sync
