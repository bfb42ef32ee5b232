#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/cpp/src/registry/engine.hpp"
#include "client/cpp/src/registry/front.hpp"

namespace muster::registry {

/// Tells the nodes what the balancers observe. client/CONTRACT.md has the rules. It has no timer, and a task only while
/// a request is under way. Runs on the client's thread.
class Reporter {
 public:
  explicit Reporter(Engine& engine);

  /// Takes the observations of these services, and begins a request if one is due. Call it once a second, and not more
  /// often.
  void look(const std::vector<std::shared_ptr<Front>>& fronts);
  /// Ends the request that is under way.
  void stop();

 private:
  class Delivery;

  /// A service about which there is something to tell.
  struct Pending {
    Observations observed;
    bool named_endpoints = false;  ///< Its last report has.
    Duration due{0};
  };

  void collect(const Front& front, Duration now);
  /// Returns the services for the next request, or none if it is not due.
  std::vector<std::string> due(Duration now) const;
  /// Returns the report of a service, and plans its next one.
  Json take_report(const std::string& service, Duration now);

  Engine& engine_;
  const std::string caller_;                ///< Not `client_id`, which several processes may have in common.
  std::map<std::string, Pending> pending_;  ///< By service.
  std::shared_ptr<Delivery> delivery_;      ///< The last one, or null.
};

}  // namespace muster::registry
