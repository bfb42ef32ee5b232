#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/v1/parameters.hpp"
#include "server/api/v1/single_parameters.hpp"

// The parameters of pages of services, hosts and instances.
namespace muster::api::v1 {

/// The values are the first letters of cursors.
enum class PageOrder : char {
  services = 's',
  service_states = 't',
  hosts = 'o',
  name = 'n',
  health = 'h',
  match = 'm'
};

/// The place of a row in its order. It does not depend on other rows or on the node, so changes between two pages
/// cannot shift the rows that stay the same.
struct PageCursor {
  std::size_t rank = 0;  ///< the exactness, the health or the state, unless the order is by name
  std::string service;   ///< or the address of a host
  std::string id;
};

/// Returns the value of `next`. It needs no percent-encoding.
std::string cursor_text(PageOrder order, std::size_t rank, std::string_view service, std::string_view id);

struct PageQuery {
  PageOrder order = PageOrder::services;
  std::size_t limit = 100;
  PageCursor after;                ///< by default, before all rows
  std::vector<std::string> words;  ///< folded
  Choices health;
  bool details = false;  ///< only of services
  Choices states;        ///< only of services
};

struct InstanceQuery : PageQuery {
  Filter filter;
  std::vector<std::string> services;  ///< as model::service_key() returns them
  std::vector<std::string> ids;
  std::vector<model::IpNetwork> networks;
  std::vector<std::string> hosts;     ///< as host_key() returns them
  std::vector<std::string> gateways;  ///< "*" stands for any
  Choices lease;
  std::optional<bool> drained;
  std::optional<bool> unreachable;
  std::optional<bool> overridden;
  std::optional<bool> reserve;
  std::optional<bool> idle;
  std::optional<bool> not_responding;
  std::string warning;  ///< to send if nothing is found
};

/// Whether a request to GET /v1/services wants a page, and not the whole list.
bool asks_for_page(const Query& query);
std::optional<Problem> read_services_query(const Query& query, PageQuery& out);
std::optional<Problem> read_hosts_query(const Query& query, PageQuery& out);
std::optional<Problem> read_instance_query(const Query& query, InstanceQuery& out);

}  // namespace muster::api::v1
