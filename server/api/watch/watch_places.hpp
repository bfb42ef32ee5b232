#pragma once

#include <cstddef>
#include <map>
#include <string>

namespace muster::api {

/// Counts either streams or long polls, by identity.
class WatchPlaces {
  using Counts = std::map<std::string, std::size_t>;

 public:
  /// Counts one client for as long as it exists. `places` must outlive it.
  class Place {
   public:
    Place(WatchPlaces& places, const std::string& identity)
        : places_(places), count_(places.by_identity_.try_emplace(identity).first) {
      ++places_.total_;
      ++count_->second;
    }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;
    ~Place() {
      --places_.total_;
      if (--count_->second == 0) places_.by_identity_.erase(count_);
    }

    const std::string& identity() const { return count_->first; }

   private:
    WatchPlaces& places_;
    Counts::iterator count_;
  };

  /// Each Place adds 1 to `total` while it exists. `total` must outlive this object.
  explicit WatchPlaces(std::size_t& total) : total_(total) {}

  std::size_t used_by(const std::string& identity) const {
    const auto found = by_identity_.find(identity);
    return found == by_identity_.end() ? 0 : found->second;
  }

 private:
  std::size_t& total_;
  Counts by_identity_;
};

}  // namespace muster::api
