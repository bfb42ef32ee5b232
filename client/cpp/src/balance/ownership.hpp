#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "muster/balancer.hpp"

namespace muster::detail {

/// Which slots one of several rivals wins by consistent hashing, and since when.
class Contest {
 public:
  static constexpr Time never = Time::max();

  /// The weights of the rivals, by name.
  using Rivals = std::map<std::string, std::uint32_t>;

  /// `own` need not be among the rivals. With `anew`, it has its slots only from now on.
  void update(const std::string& own, const Rivals& rivals, bool anew, Time now);

  /// Returns since when it has won the slot, or `never` if it does not.
  Time since(std::uint32_t slot) const noexcept;

 private:
  /// Another rival, with the weight that it has or had.
  struct Other {
    std::uint64_t hash;
    std::uint32_t weight;
    bool first;  ///< Its name comes before the own one.
    Time left;   ///< When it was no longer listed, or `never`.

    bool operator<(const Other& other) const { return hash != other.hash ? hash < other.hash : weight < other.weight; }
  };

  void remember(std::vector<Other> listed, Time now);

  std::uint64_t hash_ = 0;
  std::uint32_t weight_ = 0;
  Time since_ = never;         ///< When it was listed itself.
  std::vector<Other> others_;  ///< Those that are listed, and those that left lately.
};

/// Which keys an instance owns, and since when, according to the lists that it got. With a split, its group must own
/// the key, and the instance within that group, as for callers.
class Ownership {
 public:
  static constexpr Time never = Contest::never;

  /// `id`: of the instance itself. `trust`: how long a list counts after its request was sent.
  Ownership(std::string id, std::chrono::milliseconds trust) : id_(std::move(id)), trust_(trust) {}

  /// `sent`: when the request for the list was sent. After a time without a list that counts, the instance owns all
  /// its keys only from now on, since others may have owned them meanwhile.
  void update(const std::vector<Endpoint>& list, Time sent, Time now);

  /// Returns since when the instance has owned the slot. Returns `never` if it does not, or if the list does not count.
  Time since(std::uint32_t slot, Time now) const noexcept;

 private:
  std::string id_;
  std::chrono::milliseconds trust_;
  Time sent_ = {};
  Contest groups_;  ///< Without a split there is one, which has no name.
  Contest instances_;
};

}  // namespace muster::detail
