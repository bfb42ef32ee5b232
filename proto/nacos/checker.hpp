#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "proto/model/check.hpp"
#include "proto/nacos/messages.hpp"
#include "proto/v1/json_writer.hpp"

// A persistent instance of Nacos is a checked instance. Its check stands for the `healthChecker` of its cluster.
namespace muster::nacos {

/// Nacos connects to the port of the instance every two to seven seconds.
inline model::Check usual_check() {
  return {.kind = model::CheckKind::tcp, .interval_s = 5};
}

/// Reads the parameter `healthChecker`. `port` is 0 for that of each instance.
OrFailure<model::Check> read_checker(std::string_view json, std::uint16_t port, int depth_max);
void write_checker(v1::JsonWriter& out, const model::Check& check);

/// What an instance stores if its cluster has this check.
struct CheckedHost {
  model::Check check;
  std::string address;
};
/// `ip` is as the client has sent it, so it may be a host name. `healthy` counts until the first result.
CheckedHost checked_host(model::Check check, std::string_view ip, bool healthy);

}  // namespace muster::nacos
