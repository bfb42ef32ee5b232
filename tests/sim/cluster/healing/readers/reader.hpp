#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "tests/sim/cluster/healing/lists.hpp"
#include "tests/sim/cluster/healing/site/client.hpp"

namespace muster::sim::healing {

/// A caller that keeps a list, as a real client does. It begins to read when it is made.
class Reader {
 public:
  virtual ~Reader() = default;

  /// How long its list may stay wrong once the nodes agree. Empty if the manual promises no time.
  virtual std::optional<Time> healing_time() const { return interval + Client::usual_timeout; }
  /// The program fails while it handles its next update within this time, if its client survives that.
  void drop_an_update(Time within) { drops_until_ = client.site().now() + within; }

  const List& list() const { return list_; }
  /// All that its list has had since the last call, however briefly.
  std::set<Target> take_seen() { return std::exchange(seen_, {}); }

  const std::string name;
  const Api api;
  const std::string service;  ///< empty if it follows all
  Client client;

 protected:
  Reader(Site& site, const std::string& address, const std::string& kind, Api its_api, std::string followed,
         Proxy* proxy = nullptr)
      : name(kind + (proxy != nullptr ? " behind the proxy" : "") + " at " + address),
        api(its_api),
        service(std::move(followed)),
        client(site, address, proxy) {}

  bool drops_update() { return client.site().now() < std::exchange(drops_until_, 0s); }
  void keep(List list) {
    if (list == list_) return;
    for (const Target& target : list)
      if (!list_.contains(target)) seen_.insert(target);
    list_ = std::move(list);
    if (client.site().has_story()) tell("has " + to_text(list_));
  }
  void tell(const std::string& what) const {
    client.site().tell("  " + name + ", node " + std::to_string(client.node()) + ": " + what);
  }

 private:
  List list_;
  Time drops_until_{0};
  std::set<Target> seen_;
};

}  // namespace muster::sim::healing
