#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "server/api/http/service_filter.hpp"
#include "server/api/lists/live_list.hpp"
#include "server/api/nacos/hosts.hpp"

namespace muster::api::nacos {

struct FoundServices {
  std::vector<wire::ServiceName> names;
  std::set<std::string> namespaces;  ///< that were searched, if the response names them
  std::uint64_t hash = 0;            ///< of both; ServiceList sets it
};
/// Of the instances of one service. An empty one stands for those of other APIs.
using Spellings = std::set<std::string>;

/// Which services a client wants.
struct ServiceSearch {
  std::string key;  ///< equal searches have equal keys
  /// Adds the service with this key, under none, one or several of its spellings. Runs on any thread.
  std::function<void(const std::string& service, const Spellings& spellings, FoundServices& out)> add;
};

/// The services of one namespace and group, by their wire::scope_prefix().
ServiceSearch services_in_scope(const std::string& prefix);

/// Empty patterns match all names, and an empty namespace stands for all.
struct NamePatterns {
  std::string namespace_id, group = {}, service = {}, grouped_name = {};
};
ServiceSearch services_matching(const NamePatterns& patterns, const wire::SharedScope& shared);

ServiceSearch only_readable(const ServiceSearch& search, const ServiceFilter& readable);

/// The result of a search, ordered by the keys of the services. Clients read it page by page. Any thread.
class ServiceList : public EncodedList {
 public:
  /// `last` is the last result of the same search, or null. `slot` is that of groups_of().
  ServiceList(const Segments& segments, const ServiceSearch& search, const ServiceList* last, std::size_t slot);
  ServiceList(const ServiceList&) = delete;
  ServiceList& operator=(const ServiceList&) = delete;

  std::uint64_t size() const { return size_; }
  /// Of the names and the namespaces, which change far less often than the instances.
  std::uint64_t hash() const { return hash_; }
  void for_each(wire::Page page, const std::function<void(const wire::ServiceName&)>& visit) const;
  std::set<std::string> namespaces() const;

 private:
  struct Service {
    std::string key;
    Spellings spellings = {};
  };
  /// The first and the last service may have other spellings in the neighbouring segments.
  struct Part {
    Service first, last;
    FoundServices between;
  };

  SegmentParts<Part> parts_;
  std::deque<FoundServices> at_borders_;
  std::vector<const FoundServices*> in_order_;
  std::uint64_t size_ = 0, hash_ = 0;
};

}  // namespace muster::api::nacos
