#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace muster::sim::healing {

enum class Api : std::uint8_t { native, eureka, nacos, consul, dns };

inline const std::vector<std::string> services{"shop", "blog", "wiki"};
inline constexpr int usual_weight = 100;

/// An instance as a caller knows it.
struct Target {
  std::string service;
  std::string endpoint;  ///< ADDRESS:PORT
  double weight = usual_weight;

  auto operator<=>(const Target&) const = default;
};

/// The instances that a caller takes for UP.
using List = std::multiset<Target>;

struct Listed {
  Target target;
  std::string status;

  bool operator==(const Listed&) const = default;
};

/// Instances of any status, by SERVICE/ID.
using Listing = std::map<std::string, Listed>;

inline List up_in(const Listing& listing) {
  List out;
  for (const auto& [key, listed] : listing)
    if (listed.status == "UP") out.insert(listed.target);
  return out;
}

inline std::string to_text(const List& list) {
  std::string out = "[";
  for (const Target& each : list)
    out += ' ' + each.service + '@' + each.endpoint + '*' + std::to_string(each.weight).substr(0, 5);
  return out + " ]";
}

}  // namespace muster::sim::healing
