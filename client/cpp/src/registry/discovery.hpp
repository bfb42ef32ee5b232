#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client/cpp/src/registry/engine.hpp"

namespace muster::registry {

/// Asks nodes for the nodes of the cluster. Start it after the first response of any node.
class Discovery final : public Task {
 public:
  /// Reads the nodes from disk.
  /// `responded` gets each node that has responded and is not isolated.
  Discovery(Engine& engine, std::function<void(const std::string& node)> responded);

  /// Makes the next request due, unless one is under way.
  void ask_now();

 protected:
  boost::asio::awaitable<std::optional<Duration>> step() override;
  boost::asio::awaitable<void> finish() override;

 private:
  boost::asio::awaitable<void> discover();
  boost::asio::awaitable<bool> write();

  Engine& engine_;
  const std::function<void(const std::string& node)> responded_;
  Duration due_{0};
  std::vector<std::string> saved_;  ///< The nodes in the file, sorted.
  WriteSchedule schedule_;
};

}  // namespace muster::registry
