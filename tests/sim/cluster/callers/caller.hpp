#pragma once

#include <bitset>
#include <cstddef>
#include <string>
#include <vector>

#include "tests/sim/cluster/callers/route.hpp"

namespace muster::sim::callers {

/// A set of instances, by the numbers of their hosts.
using Instances = std::bitset<254>;

/// Polls the lists of all services, as Eureka's clients do. It keeps them while no node responds.
class Caller {
 public:
  Caller(Nodes& nodes, Host host, std::vector<std::size_t> order, const std::vector<std::string>& services, Time period,
         Random random);

  void power_off();  ///< for good

  const Host& host() const { return host_; }
  bool runs() const { return runs_; }
  const Instances& up(std::size_t service) const { return lists_[service].up; }
  /// Its zone, and which node it reads.
  std::string describe() const;

 private:
  struct List {
    std::string service;
    core::ContentHash hash = {};  ///< as with an ETag, a list with the same hash is not read again
    Instances up = {};
  };

  void poll();
  Response read(std::size_t node);

  Nodes& nodes_;
  Host host_;
  bool knows_one_node_;
  Time period_;
  Route route_;
  std::vector<List> lists_;
  bool runs_ = true;
};

}  // namespace muster::sim::callers
