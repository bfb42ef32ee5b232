#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/model/payload.hpp"
#include "proto/nacos/messages.hpp"
#include "proto/v1/json_writer.hpp"

// Writes the JSON for Nacos's clients. It never has null: some of them refuse it.
namespace muster::nacos {

/// How often clients without a stream poll. They get no push over UDP, so this is their delay.
inline constexpr std::int64_t poll_period_ms = 1'000;

/// An instance in a list.
struct HostOut {
  std::string_view id, ip, cluster;
  std::uint16_t port = 0;
  double weight = 1;
  bool healthy = true;
  bool enabled = true;
  bool dead = false;              ///< the registry finds or presumes that
  bool of_nacos = true;           ///< it has registered through this API
  bool weight_is_scaled = false;  ///< nobody gave it through this API: it is a hundredth of muster's weight
  model::PackedChecks checks;     ///< empty for an ephemeral instance
  std::vector<std::pair<std::string_view, std::string_view>> metadata;

  bool is_persistent_of_nacos() const { return of_nacos && !checks.empty(); }
};

/// The shortest exact form, with a fraction: "1.0".
std::string weight_text(double weight);

/// `GROUP@@name`
std::string grouped_name(const Names& names);

/// Leaves the object open.
void open_host(v1::JsonWriter& out, const HostOut& host, std::string_view grouped);
void write_host(v1::JsonWriter& out, const HostOut& host, std::string_view grouped);

/// From version 2 on, a successful HTTP response is this, its data, and a brace.
inline constexpr std::string_view result_head = R"({"code":0,"message":"success","data":)";
/// The body of a failed one.
std::string failed_result(const Failure& failure);

/// Opens the object of a gRPC response, and writes the members that all have. `failure` is null after a success.
void open_response(v1::JsonWriter& out, std::string_view request_id, const Failure* failure = nullptr);
/// Opens the object of a request that the server sends.
void open_request(v1::JsonWriter& out, std::uint64_t request_id);

/// Opens a `serviceInfo`, and writes all of it up to the value of `hosts`. So the long rest can be shared.
void open_service_info(v1::JsonWriter& out, std::string_view name, std::string_view group, std::string_view clusters,
                       std::int64_t time_ms);

}  // namespace muster::nacos
