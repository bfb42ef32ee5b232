#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/cpp/src/registry/engine.hpp"
#include "client/cpp/src/registry/front.hpp"

namespace muster::registry {

/// Looks after ejected endpoints: connects to each one shortly before its ejection ends, so that no call of the program
/// has to find out whether it works, and logs which ones are ejected.
class Checker final : public Task {
 public:
  using Fronts = std::vector<std::shared_ptr<Front>>;

  /// `fronts` returns the services of the client. `tick` is called before each step, a second after the last.
  Checker(Engine& engine, std::function<Fronts()> fronts, std::function<void()> tick = {});

  boost::asio::awaitable<std::optional<Duration>> step() override;

  /// Returns how many endpoints were ejected since the start.
  std::uint64_t ejections() const { return ejections_; }

 private:
  struct Attempts;

  boost::asio::awaitable<void> check(Balancer& balancer);
  std::vector<Endpoint> due(Balancer& balancer) const;
  std::shared_ptr<Attempts> connect(const std::vector<Endpoint>& endpoints);
  void prolong(Balancer& balancer, const std::set<std::string>& silent) const;
  std::chrono::milliseconds ahead() const;
  void compare(const std::string& service, std::set<std::string> ejected);

  Engine& engine_;
  const std::function<Fronts()> fronts_;
  const std::function<void()> tick_;
  std::uint64_t ejections_ = 0;
  std::map<std::string, std::set<std::string>> ejected_;   ///< By service.
  std::map<std::string, std::set<std::string>> reported_;  ///< What the log says.
  LogLimit lines_{4};
};

}  // namespace muster::registry
