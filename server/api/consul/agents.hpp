#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/api/common/registry.hpp"
#include "server/api/consul/exchange.hpp"

namespace muster::api::consul {

/// In Consul each host has an agent, and an id means something only to that. Here the address of a caller stands for
/// its agent. This class finds the instances that were registered through this API at any node. It remembers those that
/// have ended as long as the core does, so that a repeated deregistration does not find the instance of another host.
class Agents final : Follower {
 public:
  enum class By : std::uint8_t { service_id, check_id, agent, node, loopback };

  /// An instance has several names, so these sets refer to a single copy of its key.
  using Keys = std::set<std::reference_wrapper<const core::Key>, std::less<core::Key>>;

  struct Match {
    core::EntryPtr entry;       ///< null if there is no live instance, or if it is ambiguous
    bool is_own = false;        ///< the caller has registered it
    bool is_ambiguous = false;  ///< several hosts use the id
  };

  /// The registry must outlive this object.
  explicit Agents(Registry& registry);

  /// The live and the ended instances with this id, or of this agent. ID@ADDRESS is a further id of each.
  /// The result is valid until the registry changes.
  const Keys& keys(By by, const std::string& name) const;
  using Name = std::pair<By, std::string>;
  /// Those of them that also have one of the `others`. Thousands of hosts may share an id, and one agent may register
  /// thousands of ids, so it reads only the smaller set.
  std::set<core::Key> keys(By by, const std::string& name, std::initializer_list<Name> others) const;

  using IsAllowed = std::function<bool(const core::Key&)>;
  /// Chooses the instance that the caller has registered, or else the only one.
  Match choose(
      By by, const std::string& id, const Exchange& exchange,
      const IsAllowed& is_allowed = [](const core::Key&) { return true; }) const;
  /// The names by which the instances of the caller are known, the surest first.
  std::vector<Name> names_of_caller(const Exchange& exchange) const;
  std::size_t own_count(const Exchange& exchange) const;
  /// What the caller has registered. For one over loopback, 0.3.0 has stored that address as the agent.
  std::vector<core::Key> own_keys(const Exchange& exchange) const;

 private:
  using KeysByName = std::map<Name, Keys>;

  void on_changes(const std::vector<core::Change>& changes) override;
  void on_time() override;
  Match choose_own(const std::set<core::Key>& own, const std::string& caller) const;
  void add(const core::Entry& entry);
  void remove(const core::Key& key);

  Registry& registry_;
  KeysByName keys_;
  /// Owns each key, and lists the entries of keys_ that refer to it.
  std::map<core::Key, std::vector<KeysByName::iterator>> names_;
  std::deque<core::Key> ended_;  ///< on_time() visits them in turn
  std::size_t newly_ended_ = 0;
  const std::unique_ptr<Subscription> subscription_;
};

}  // namespace muster::api::consul
