#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <utility>
#include <vector>

#include <boost/container/static_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/catalog/catalog.hpp"

namespace muster::core {

/// Hashes of the address of an instance with each of its ports.
using Endpoints = boost::container::static_vector<std::uint64_t, 2>;
/// Precondition: there is a registration.
Endpoints endpoints_of(const Record& record);
bool share_endpoint(const Endpoints& a, const Endpoints& b);

/// Finds instances by their address and port. It has only those that may get a successor: checked ones, and those whose
/// lease is overdue or whose client has closed its connection. So a healthy lease costs nothing here.
class WatchedEndpoints {
 public:
  /// An endpoint with more instances is a balancer's. at() returns none of them.
  static constexpr std::size_t instances_max = 256;

  struct Newcomer {
    std::uint64_t key_hash = 0;
    WallMs appeared_ms = 0;
  };

  /// The catalog must outlive this object.
  explicit WatchedEndpoints(const Catalog& catalog) : catalog_(catalog) {}

  bool empty() const { return endpoints_.empty(); }
  void add(const Slot& slot);
  std::vector<Slot*> at(std::uint64_t endpoint) const;
  /// The last instance that appeared at the endpoint. Null if that is not watched.
  Newcomer* newcomer_at(std::uint64_t endpoint);
  /// Examines so many instances in turn, so that a heartbeat need not remove any.
  void drop_obsolete(std::size_t to_examine);

 private:
  struct Watched {
    std::set<std::uint64_t> key_hashes;
    Newcomer newcomer;
  };

  Slot* find(std::uint64_t endpoint, std::uint64_t key_hash) const;

  const Catalog& catalog_;
  boost::unordered_flat_map<std::uint64_t, Watched> endpoints_;
  std::deque<std::pair<std::uint64_t, std::uint64_t>> turns_;  ///< each endpoint with each of its key hashes
};

}  // namespace muster::core
