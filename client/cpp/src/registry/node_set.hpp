#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "client/cpp/src/registry/environment.hpp"
#include "muster/client.hpp"

namespace muster::registry {

inline constexpr std::size_t nodes_max = 64;

/// Selects the node for each request. docs/client-contract.md has the rules. Runs on the client's thread.
class NodeSet {
 public:
  NodeSet(const Settings& settings, const Environment& environment);

  /// Replaces the discovered nodes with `urls` and `sender`: the node that sent the URLs, or empty if they are from
  /// disk. Without a valid URL it does nothing. Returns whether the discovered nodes changed.
  bool discover(const std::vector<std::string>& urls, const std::string& sender);

  /// Returns the node for the next attempt of a request that was already sent to the nodes in `tried`, or nothing if
  /// all other nodes sent Retry-After. With `only_healthy` it also returns nothing if they are all in quarantine. If no
  /// configured node was tried, the last attempt goes to one, since all discovered nodes may be outdated.
  ///
  /// The caller sends the request, and then calls `failed`, `succeeded` or `unknown`.
  std::optional<std::string> next(const std::set<std::string>& tried, bool last, bool only_healthy);

  /// Returns the first node for a request that was already sent to the nodes in `tried`. Changes nothing.
  std::optional<std::string> peek(const std::set<std::string>& tried, bool only_healthy) const;

  /// Puts a node into quarantine after a request that was sent at this time.
  void failed(const std::string& url, Duration sent, std::string_view retry_after);
  void succeeded(const std::string& url);
  /// Ends the test of a node whose request was stopped early.
  void unknown(const std::string& url);

  /// Returns whether the client must still wait, because the node sent Retry-After.
  bool must_wait(const std::string& url) const;
  /// Returns how many nodes were not tried.
  int others(const std::set<std::string>& tried) const;
  const std::string& home() const { return order_.front(); }
  const std::vector<std::string>& order() const { return order_; }
  const std::vector<std::string>& discovered() const { return discovered_; }
  Nodes show() const;

 private:
  struct Quarantine {
    int failures = 0;
    std::optional<Duration> since;
    Duration until{0};
    Duration retry_at{0};  ///< The node sent Retry-After and gets no request before this time.
    /// One request tests the node after its quarantine. Until it ends, other requests avoid the node.
    bool testing = false;
  };

  void arrange();
  std::vector<std::string> ranked(std::vector<std::string> urls) const;
  const Quarantine* quarantine(const std::string& url) const;
  std::optional<std::string> healthy(const std::vector<std::string>& urls, const std::set<std::string>& tried) const;
  std::optional<std::string> soonest(const std::set<std::string>& tried) const;

  const Settings& settings_;
  const Environment& environment_;
  std::vector<std::string> discovered_;
  std::vector<std::string> order_;
  std::vector<std::string> configured_;  ///< In the same order.
  std::map<std::string, Quarantine> quarantines_;
};

/// Returns the delay of a Retry-After header in seconds. Returns 0 for a date and for other texts.
Duration retry_after_of(std::string_view text);

}  // namespace muster::registry
