#pragma once

#include <compare>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "proto/model/instance.hpp"

// What the clients of Nacos send, over gRPC or HTTP.
namespace muster::nacos {

inline constexpr std::string_view public_namespace = "public";
inline constexpr std::string_view default_group = "DEFAULT_GROUP";
inline constexpr std::string_view default_cluster = "DEFAULT";
inline constexpr double weight_max = 10'000;  ///< in Nacos and in muster
/// Between group and service. Nacos forbids it in names.
inline constexpr std::string_view separator = "@@";
// The metadata with the times of an instance that sends heartbeats, in milliseconds.
inline constexpr std::string_view beat_interval_key = "preserved.heart.beat.interval";
inline constexpr std::string_view beat_timeout_key = "preserved.heart.beat.timeout";
inline constexpr std::string_view delete_timeout_key = "preserved.ip.delete.timeout";

/// The values of `errorCode`.
enum class Code : std::uint16_t {
  not_ready = 300,
  no_setup = 301,
  unknown_type = 302,
  invalid = 400,
  forbidden = 403,
  not_found = 404,
  server_error = 500,
  not_implemented = 501,
  unreadable = 502,
  over_limit = 503,
};

/// What the HTTP API tells apart from version 2 on, where Code does not.
enum class Detail : std::uint8_t { none, missing_parameter, weight, instance, unknown_service, service_in_use };

struct Failure {
  Code code = Code::invalid;
  std::string message;
  Detail detail = Detail::none;
  std::string_view setting = {};  ///< the node's setting that has caused it, or empty; of static lifetime
};

template <class Value>
using OrFailure = std::variant<Value, Failure>;

/// In the client's spelling. A namespace or group that the client left empty has Nacos's default.
struct Names {
  std::string namespace_id{public_namespace};
  std::string group{default_group};
  std::string service = {};
};

/// An instance, as a client sent it: not checked yet.
struct Host {
  std::string ip = {};
  std::uint16_t port = 0;
  double weight = 1;
  bool healthy = true;
  bool enabled = true;
  bool ephemeral = true;
  std::string cluster = {};
  model::Metadata metadata = {};  ///< of equal keys, the last counts
  unsigned number = 1;            ///< among the hosts of a batch with this address, port and cluster
  std::string own_id = {};        ///< the instanceId that its client has chosen; it identifies nothing here

  auto operator<=>(const Host&) const = default;
};

struct Page {
  std::uint64_t number = 1;  ///< from 1; 0 is the first page too
  std::uint64_t size = std::numeric_limits<std::uint64_t>::max();

  /// Whether the item with this index, from 0, is on the page.
  bool has(std::uint64_t index) const { return size != 0 && index / size == (number == 0 ? 0 : number - 1); }
};

/// Names a piece of configuration. Either text may be empty.
struct ConfigurationId {
  std::string data_id = {};
  std::string group = {};
};

/// The body of any gRPC message. Each type has some of these fields.
struct Body {
  std::string request_id = {};
  Names names = {};
  std::string type = {};         ///< such as "registerInstance"
  std::vector<Host> hosts = {};  ///< `instance` or `instances`
  bool subscribe = false;
  std::string clusters = {};  ///< with commas
  bool healthy_only = false;
  Page page = {};
  ConfigurationId configuration = {};
  std::vector<ConfigurationId> listened = {};  ///< the first few of `configListenContexts`
  std::string client_version = {};
  bool has_abilities = false;
  bool for_configuration = false;  ///< the label `module` of a setup
};

}  // namespace muster::nacos
