#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "proto/consul/catalog_update.hpp"
#include "proto/consul/service.hpp"
#include "proto/model/limits.hpp"

// Reads the bodies of requests. The names of fields match in any case and with underscores. Those that are null are
// ignored, and unknown ones get a warning.
namespace muster::consul {

struct Reading {
  std::optional<model::FieldError> error;
  std::string warnings;  ///< sentences about what is accepted but not honoured; at most 1 KiB of printable ASCII
};

/// Gives the service and its checks their default ids and names. Leaves `agent` empty.
Reading read_service(std::string_view body, int depth_max, Service& out);

Reading read_catalog_update(std::string_view body, int depth_max, CatalogUpdate& out);

/// At most one of the ids is set. Without one, the whole node is meant.
struct CatalogRemoval {
  std::string datacenter, node, service_id, check_id;
};
Reading read_catalog_removal(std::string_view body, int depth_max, CatalogRemoval& out);

struct AddedCheck {
  std::string service_id;
  model::Check check;
};
Reading read_added_check(std::string_view body, int depth_max, AddedCheck& out);

/// Sets only `state` and `note`.
Reading read_check_update(std::string_view body, int depth_max, model::Check& out);

}  // namespace muster::consul
