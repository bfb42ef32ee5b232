#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/api/common/registry.hpp"
#include "server/api/lists/live_list.hpp"

namespace muster::api {

/// Joins the parts of a key so that different parts give different keys.
std::string list_key(std::initializer_list<std::string_view> parts);

/// The lists of one API, by what their readers ask for. It forgets those that nobody has read for a while, and beyond
/// the budget of all APIs those that were read least recently. Belongs to the registry loop.
class ListCache final : Follower, ApiMemory::Cache {
 public:
  /// The references must outlive this object.
  ListCache(Registry& registry, Background& background, core::Monotonic idle_max = std::chrono::minutes(1));
  ~ListCache() { registry_.memory().remove(*this); }
  ListCache(const ListCache&) = delete;
  ListCache& operator=(const ListCache&) = delete;

  /// Finds or adds a list. Do not keep the result beyond the present turn of the loop.
  std::shared_ptr<LiveList> at(std::string_view key);

  std::size_t bytes() const override { return bytes_; }

 private:
  struct Item {
    std::string key;
    std::shared_ptr<LiveList> list;
    std::uint64_t read_in_sweep = 0;
  };
  using Items = std::list<Item>;

  void on_changes(const std::vector<core::Change>& /*changes*/) override {}
  void on_time() override;
  void drop_caches() override {
    for (auto item = items_.begin(); item != items_.end();) item = forget_unless_busy(item);
  }
  void shrink_to(std::size_t bytes_max) override;
  void make_room();
  Items::iterator forget_unless_busy(Items::iterator item);

  Registry& registry_;
  const std::uint64_t idle_sweeps_max_;
  EncodingQueue queue_;
  std::size_t bytes_ = 0;
  Items items_;  ///< the one that was read last is at the end
  boost::unordered_flat_map<std::string_view, Items::iterator> by_key_;
  std::uint64_t sweeps_ = 0;
  const std::unique_ptr<Subscription> timer_;
};

}  // namespace muster::api
