#pragma once

#include <map>
#include <string>

#include "tests/sim/cluster/healing/readers/reader.hpp"
#include "tests/sim/cluster/healing/site/json.hpp"

namespace muster::sim::healing {

/// Netflix's DiscoveryClient.
///
/// * It fetches the full list while it has no instance, and otherwise the delta. One fetch tries its node twice,
///   and then the next.
/// * It applies a delta in order, to the list that callers use. If an added or modified instance belongs to an
///   application that it lacks, it first takes that whole application from the delta, with its DELETED instances.
/// * It then counts its instances by status, and fetches the full list if the delta's hash differs.
/// * With Apache's HttpClient it returns every cookie. After failures, Spring's client starts without cookies
///   at the next node, while Netflix's 1.10 keeps them. Each reader draws one of the two.
/// * After an OutOfMemoryError it has the cookies of a delta, but not its changes.
class EurekaReader final : public Reader {
 public:
  EurekaReader(Site& site, const std::string& address, bool returns_cookies, Proxy* proxy);

  std::optional<Time> healing_time() const override;

 private:
  static constexpr int attempts_max = 3;

  void fetch(bool full, int attempts = attempts_max);
  void fetch_later();
  void receive(const Reply& reply, bool full);
  Listing with_delta(const JsonValue& applications) const;
  std::string hash() const;

  const bool returns_cookies_;
  const bool keeps_cookies_ = client.site().random().permille(300);
  std::map<std::string, std::string> cookies_;  ///< NAME=VALUE, by name
  Listing known_;
  int postponed_in_a_row_ = 0;  ///< only a postponed delta has no new cookie
};

}  // namespace muster::sim::healing
