#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "proto/consul/filter/filter.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/consul/exchange.hpp"

namespace muster::api::consul {

/// What a request for the catalog or for health selects.
struct Question {
  enum class Kind : std::uint8_t {
    // Of one service:
    health,
    catalog,
    checks,
    agent_service,  ///< as agent/services has them
    // Of all:
    services,
    state,
    agent_services,
    agent_checks,
    // Of all, by their nodes:
    nodes,
    members,
    node,
    node_services,
    node_checks,
  };

  Kind kind = Kind::health;
  std::string name;  ///< the key of a service, a state, or a node
  bool passing = false;
  std::vector<std::string> tags = {};  ///< ordered, in lower case
  std::string filter = {};

  bool is_of_one_service() const { return kind <= Kind::agent_service; }
  wire::ItemForm form() const;
  auto operator<=>(const Question&) const = default;
};

struct EncodedList {
  std::string text;
  /// Only for the list of services: a hash of the definitions of their instances. APISIX reads the instances again only
  /// when the index of that list changes.
  std::uint64_t definitions = 0;
};

/// Encodes the answer to one question.
class ListEncoder {
 public:
  using Slots = std::array<std::size_t, 2>;  ///< of core::Bodies

  /// The references must outlive this object. Precondition: the filter of the question is valid.
  ListEncoder(Registry& registry, const Settings& settings, const Question& question);

  /// `service` may be null.
  EncodedList of_service(const core::ServiceView* service) const;
  EncodedList of_all(Slots slots) const;
  /// An object of these instances, or of their checks, by id.
  std::string of_agent(const std::vector<wire::Listed>& all) const;

 private:
  std::string alias_in_lists(const core::ServiceView& service) const;
  std::vector<wire::Listed> instances_of(const core::ServiceView& service, const std::string& alias) const;
  bool selects(const wire::Listed& listed, const wire::Health* check = nullptr) const {
    return filter_.selects({listed, settings_.datacenter, check});
  }
  void write_checks(muster::v1::JsonWriter& out, const wire::Listed& listed) const;
  EncodedList part_of_all(const core::ServiceView& service, const std::string& alias) const;
  std::vector<wire::Listed> instances_of_nodes() const;
  std::string of_nodes() const;

  Registry& registry_;
  const Settings& settings_;
  const Question& question_;
  const wire::Filter filter_;
};

}  // namespace muster::api::consul
