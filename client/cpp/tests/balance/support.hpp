#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "muster/balancer.hpp"

/// An instance that is UP and has an address and a port.
inline muster::Endpoint an_endpoint(std::string id, std::uint32_t weight = 100) {
  muster::Endpoint endpoint;
  endpoint.id = std::move(id);
  endpoint.status = muster::Status::up;
  endpoint.address = "10.0.0.1";
  endpoint.port = 8080;
  endpoint.weight = weight;
  return endpoint;
}

/// An instance with this version and this metadata `muster-share`.
inline muster::Endpoint sharing(std::string id, const std::string& version, const std::string& share) {
  muster::Endpoint endpoint = an_endpoint(std::move(id));
  endpoint.metadata = {{"version", version}, {"muster-share", share}};
  return endpoint;
}

/// `count` instances with the ids i0000, i0001 and so on.
inline std::vector<muster::Endpoint> endpoints(std::size_t count) {
  std::vector<muster::Endpoint> list;
  for (std::size_t i = 0; i < count; ++i) {
    const std::string number = std::to_string(i);
    list.push_back(an_endpoint("i" + std::string(4 - number.size(), '0') + number));
  }
  return list;
}

/// A moment of the test's own clock.
inline muster::Time at(std::chrono::milliseconds time) {
  return muster::Time(std::chrono::hours(1)) + time;
}

/// How many of `count` picks each endpoint gets.
inline std::map<std::string, int> picks(muster::Balancer& balancer, const muster::CallOptions& options, int count) {
  std::map<std::string, int> picked;
  for (int i = 0; i < count; ++i) ++picked[balancer.pick(options).value().id];
  return picked;
}
