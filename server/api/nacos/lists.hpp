#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/common/registry.hpp"
#include "server/api/nacos/settings.hpp"

namespace muster::api::nacos {

/// Which instances a client wants.
struct ListQuery {
  wire::Names names;
  wire::ServiceName service;
  std::string clusters = {};  ///< with commas; empty for all
  bool healthy_only = false;
};

/// The end of a message with a `serviceInfo`: the array of hosts, the brace of the info, and that of the message.
struct HostList {
  std::string json;
  std::uint64_t hash = 0;

  bool empty() const { return json.starts_with("[]"); }
};

/// Encodes what Nacos's clients read. A list is encoded once for each view of its service, and cached in that view.
/// Runs on the registry loop.
class Lists {
 public:
  /// `slot` is one of core::Bodies.
  Lists(Registry& registry, std::size_t slot);

  /// What callers get: no instance that is disabled, and no dead one that they might call. Never null.
  std::shared_ptr<const HostList> hosts(const ListQuery& query);
  /// Valid until the next call of a member. Null if the instance belongs to another spelling of the name.
  const wire::HostOut* describe(const core::Entry& entry, const wire::ServiceName& name);
  /// A view into the entry. See wire::spelling_of().
  std::string_view spelling(const core::Entry& entry);

  /// Visits all instances with this spelling or of other APIs. `visit` must not call a member.
  void for_each_host(const wire::ServiceName& name,
                     const std::function<void(const core::EntryPtr&, const wire::HostOut&)>& visit);
  /// The instances whose ids are this `IP:PORT` with any cluster but the default one.
  std::vector<core::EntryPtr> in_other_clusters(const core::Key& address) const;
  /// The instances that Nacos's clients have registered with this spelling, address, port and cluster.
  std::vector<core::EntryPtr> registered_at(const wire::ServiceName& name, wire::Host address);
  /// The check of the persistent instances that Nacos's clients have registered in this cluster, or the usual one.
  model::Check check_of_cluster(const wire::ServiceName& name, std::string_view cluster);
  /// Also those of other APIs, whatever their ids; the default cluster stands for any zone. Visits the whole service.
  std::vector<core::EntryPtr> all_at(const wire::ServiceName& name, const wire::Host& address);
  /// The first of the two that finds any. So a program that deregisters here stays registered through another API.
  std::vector<core::EntryPtr> named_by(const wire::ServiceName& name, const wire::Host& address);

  /// Writes the members `count` and `member`: the number of services with this wire::scope_prefix(), and a page of
  /// them.
  void write_services(muster::v1::JsonWriter& out, std::string_view member, const std::string& prefix, wire::Page page);

  /// One query for each service of each namespace and group, in order.
  std::vector<ListQuery> all_services(const wire::SharedScope& shared);

  /// The next `lastRefTime`. Clients drop a list whose time is not above that of the previous one, even if that came
  /// from another node. So it follows the clock that the nodes share, and rises with each call, but it stays near that
  /// clock: under a flood of reads it rises once a millisecond.
  std::int64_t next_time();

 private:
  struct Cached;

  Cached& cached(const core::ServiceView& view) const;
  const std::vector<std::string>& spellings(const core::ServiceView& view);
  void collect_services(const std::string& prefix);
  std::vector<const core::Entry*> candidates(const core::ServiceView& view, const ListQuery& query);
  bool describe_for_caller(const core::Entry& entry, const ListQuery& query, bool with_failed);
  std::shared_ptr<const HostList> encode(const std::vector<const core::Entry*>& entries, const ListQuery& query);

  Registry& registry_;
  const std::size_t slot_;
  const std::shared_ptr<const HostList> empty_;
  std::int64_t time_ms_ = 0;
  model::PayloadView payload_;
  wire::HostOut host_;
  /// The last list of services, which clients read page by page.
  std::vector<std::string> services_;
  std::optional<std::pair<std::uint64_t, std::string>> services_of_;  ///< revision and prefix
};

}  // namespace muster::api::nacos
