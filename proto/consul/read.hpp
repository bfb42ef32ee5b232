#pragma once

#include <optional>
#include <string>
#include <string_view>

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

struct CatalogEntry {
  Service service;
  std::string datacenter;
};
Reading read_catalog_registration(std::string_view body, int depth_max, CatalogEntry& out);
/// Only the node and the id of the service count. Without an id, the whole node is meant.
Reading read_catalog_removal(std::string_view body, int depth_max, CatalogEntry& out);

struct AddedCheck {
  std::string service_id;
  model::Check check;
};
Reading read_added_check(std::string_view body, int depth_max, AddedCheck& out);

/// Sets only `state` and `note`.
Reading read_check_update(std::string_view body, int depth_max, model::Check& out);

}  // namespace muster::consul
