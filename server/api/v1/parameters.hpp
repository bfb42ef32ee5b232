#pragma once

#include <array>
#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/model/status.hpp"
#include "proto/model/version.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/http/warning.hpp"
#include "server/api/v1/exchange.hpp"
#include "server/api/v1/problems.hpp"
#include "server/api/v1/target.hpp"
#include "server/core/values/command.hpp"

namespace muster::api::v1 {

/// The options of a write.
struct WriteOptions {
  int w = 1;                                      ///< the response waits until this many nodes have the write
  std::optional<model::Incarnation> incarnation;  ///< cancels only this incarnation
  bool dry_run = false;
  bool spare = false;  ///< the registration takes only spare room
};

/// Reads `w`, and also `incarnation`, or `dry_run` and `spare`, if the route has them.
std::optional<Problem> read_write_options(const Query& query, bool with_incarnation, WriteOptions& out,
                                          bool with_dry_run = false);

/// Reads `incarnation`, the only parameter of a renewal.
std::optional<Problem> read_incarnation(const Query& query, std::optional<model::Incarnation>& out);

/// Selects the instances that match every condition: one of the statuses, one of the zones, one of the VIP addresses,
/// and all metadata entries. A condition without values matches every instance.
struct Filter {
  std::array<bool, model::status_count> statuses{};
  std::vector<std::string> zones;
  std::vector<std::pair<std::string, std::string>> metadata;
  std::vector<std::string> vips;  ///< as model::service_key() returns them
  bool by_status = false;

  bool empty() const { return !by_status && zones.empty() && metadata.empty() && vips.empty(); }
  auto operator<=>(const Filter&) const = default;
};

/// Reads a value of the parameter `status`.
std::optional<Problem> read_statuses(std::string_view value, Filter& out);

/// The parameters of GET /v1/services/{service}.
struct ListQuery {
  Filter filter;
  std::optional<std::chrono::milliseconds> wait;  ///< how long to wait for a change
  std::string warning;                            ///< to send if no instance passes the filter
};

std::optional<Problem> read_list_query(const Query& query, ListQuery& out);

/// Reads `wait_ms`, the only parameter of GET /v1/services if it does not ask for a page.
std::optional<Problem> read_wait(const Query& query, std::optional<std::chrono::milliseconds>& out);

/// For keywords and numbers. Names, ids and metadata keep their blanks.
std::string_view without_blanks(std::string_view value);

/// The parts of a value between its commas, as they are.
std::vector<std::string_view> split_at_commas(std::string_view value);

/// Reads a time in milliseconds.
std::optional<Problem> read_ms(std::string_view name, std::string_view value, int min, int max,
                               std::chrono::milliseconds& out);

/// The error for an unknown parameter. Unknown parameters are not ignored: if one is misspelt, the client would get the
/// wrong result.
Problem unknown_parameter(std::string_view name, std::span<const std::string_view> known);

/// Refuses all parameters. For resources that have none.
std::optional<Problem> refuse_parameters(const Query& query);
/// For a request without parameters that needs the whole registry.
std::optional<Problem> refusal_of_plain_request(const Exchange& exchange, const Registry& registry);

/// The header with the number of nodes that have a write.
inline constexpr std::string_view acknowledged_header = "Muster-Acknowledged";
std::string_view acknowledged(const WriteOptions& options, const core::Outcome& outcome);

}  // namespace muster::api::v1
