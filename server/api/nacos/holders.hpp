#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "server/api/common/registry.hpp"

namespace muster::api::nacos {

/// Keeps an instance while any connection that has registered it lives. The workers of one server share an address, and
/// each has its own connection, to any node.
///
/// The last registration owns the instance. An owner that leaves does not cancel it at once: it *withdraws*. The
/// other holders see that at every node, and one that still runs registers a
/// new incarnation. The cancel follows a second later, and ends only the incarnation that has withdrawn.
class Holders final : Follower {
 public:
  class Holder {
   public:
    /// One of its instances has ended or was withdrawn.
    virtual void on_vacancy() = 0;

   protected:
    ~Holder() = default;
  };

  explicit Holders(Registry& registry) : registry_(registry), timer_(registry.subscribe(*this, nullptr)) {}
  Holders(const Holders&) = delete;
  Holders& operator=(const Holders&) = delete;

  void add(const core::Key& key, Holder& holder);
  void remove(const core::Key& key, Holder& holder);
  /// Whether a connection to this node holds the instance.
  bool has(const core::Key& key) const;

  /// `done` gets the outcome of the cancel. Precondition: the entry is live.
  void withdraw(const core::CallerPtr& caller, const core::Entry& entry, std::function<void(core::Outcome)> done);

 private:
  struct Withdrawal {
    core::Monotonic due;
    core::CallerPtr caller;
    core::Cancel cancel;
    std::function<void(core::Outcome)> done;
  };

  void on_changes(const std::vector<core::Change>& changes) override;
  void on_time() override;

  Registry& registry_;
  std::set<std::pair<std::size_t, Holder*>> holders_;  ///< by the hash of the key; a collision only costs a question
  std::set<std::size_t> vacant_;
  std::deque<Withdrawal> withdrawals_;  ///< oldest first
  const std::unique_ptr<Subscription> timer_;
};

}  // namespace muster::api::nacos
