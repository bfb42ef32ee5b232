#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <string_view>

#include "proto/dns/response.hpp"
#include "server/api/common/aliases.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/dns/names.hpp"
#include "server/api/dns/record_set.hpp"
#include "server/api/dns/settings.hpp"

namespace muster::api::dns {

struct Outcome {
  wire::Code code = wire::Code::no_error;
  std::optional<wire::Reason> reason = {};
};

/// Answers the questions for one zone from the registry. The encoded records of a service are kept in its view, so
/// they end with each change. Belongs to the registry loop.
class Zone {
 public:
  /// A larger service is encoded only once in `hold_time`, however often it changes. Otherwise queries during a large
  /// deployment could take most of the loop.
  static constexpr std::size_t small_service_max = 100;
  static constexpr core::Monotonic hold_time{std::chrono::seconds(1)};

  /// The references must outlive this object. `slot` is a slot of core::Bodies.
  Zone(std::string name, Registry& registry, std::size_t slot, const Settings& settings, bool has_tags = false);

  /// Call it when the settings have changed.
  void reconfigure();
  bool contains(std::string_view name) const;
  /// Adds the records. Precondition: contains(query.name).
  Outcome answer(const wire::Query& query, const model::IpAddress& client, wire::ResponseWriter& out);

 private:
  struct Cached;

  Outcome answer_top(const wire::Query& query, wire::ResponseWriter& out) const;
  Outcome answer_address(const wire::Query& query, wire::ResponseWriter& out) const;
  Outcome answer_service(const wire::Query& query, const model::IpAddress& client, wire::ResponseWriter& out);
  Outcome answer_host(const wire::Query& query, const model::IpAddress& client, wire::ResponseWriter& out);
  Outcome answer_with(Cached& known, const wire::Query& query, const model::IpAddress& client,
                      wire::ResponseWriter& out);
  Outcome deny_unless_in_doubt(bool exists, const wire::Query& query, wire::ResponseWriter& out) const;
  Outcome deny(wire::Code code, const wire::Query& query, wire::ResponseWriter& out) const;
  core::ServiceViewPtr view_of(const std::string& service);
  Cached& cached(const core::ServiceView& service) const;
  const RecordSet* records(Cached& known, wire::Type type) const;

  const std::string name_;
  Registry& registry_;
  const std::size_t slot_;
  const Settings& settings_;
  const bool has_tags_;
  std::string authority_;
  std::string name_server_;
  std::map<std::string, core::ServiceViewPtr> held_;
  core::Monotonic held_until_{0};
  Name asked_;
  Aliases aliases_{registry_};
  ParentNames parents_;
  std::minstd_rand random_;
};

}  // namespace muster::api::dns
