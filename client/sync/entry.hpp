#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "client/sync/pod.hpp"

namespace muster::sync {

/// The fields that only muster knows, for copies between its clusters. Each is empty if it has its default.
struct Details {
  std::string zone = {};                ///< By default the metadata `zone`, or else Amazon's.
  std::string host_name = {};           ///< By default the host.
  std::string vip_address = {};         ///< By default the service.
  std::string secure_vip_address = {};  ///< By default the service.
  std::uint16_t second_port = 0;        ///< The secure port, or the plain one of an entry that is secure.
  std::string rest = {};                ///< Further members of the registration in JSON, each after a comma.
  /// Of an entry that is not up: DOWN, STARTING or UNKNOWN. By default OUT_OF_SERVICE.
  std::string status = {};

  bool operator==(const Details&) const = default;
};

/// An instance, in the form that muster and every layout share.
struct Entry {
  std::string service = {};  ///< As it is spelled. Names that differ only in case are one service.
  std::string id = {};       ///< Of a copy: `copy_id`.
  std::string host = {};     ///< A name or an address. IPv6 has no brackets.
  std::uint16_t port = 0;
  bool secure = false;  ///< The port speaks TLS.
  bool up = true;       ///< False is OUT_OF_SERVICE in muster. Only entries that are up are exported.
  std::map<std::string, std::string> metadata = {};
  std::string origin = {};     ///< The name of the link that wrote this copy. Empty for an original.
  std::uint16_t tls_port = 0;  ///< Of an original in muster: a second port, which speaks TLS.
  std::string tls_name = {};   ///< Of an original in muster with TLS: its host name, which its certificate may need.
  std::string shape = {};      ///< Of a copy that is written: see `Layout::shape`.
  Details details = {};
  Offer offer = {};  ///< Of an original in Kubernetes.

  bool operator==(const Entry&) const = default;
};

/// The metadata that marks a copy. Its value is the name of the link: 1 to 48 of a-z, 0-9 and `-`.
inline constexpr const char* origin_key = "muster-origin";
/// The metadata that marks a stale copy: one that was up when its source was last read, which is too long ago.
inline constexpr const char* stale_key = "muster-stale";
/// The metadata that makes the nodes keep an instance out of service while a better one works. Its values follow.
inline constexpr const char* reserve_key = "muster-reserve";
inline constexpr const char* usual_reserve = "true";
inline constexpr const char* last_reserve = "last";  ///< It gives way to the usual reserves too.
/// The metadata that says how many better instances must work to keep a reserve out of service.
inline constexpr const char* threshold_key = "muster-reserve-below";
/// The metadata that stands for a warning of the original's check.
inline constexpr const char* warning_key = "muster-warning";
/// The metadata that says that the original is UP only because its service fails open.
inline constexpr const char* failing_key = "muster-failing";

/// Returns `HOST:PORT`, or `[HOST]:PORT` for IPv6.
std::string address_of(const Entry& entry);
/// Sets the host and the port from what `address_of` returns. Returns false if the text is something else.
bool read_address(std::string_view text, Entry& entry);

bool has_no_weight(const Entry& entry);

/// Returns a part of a service's name with the escapes of muster's Nacos API.
std::string escaped_for_nacos(std::string_view text);

/// Returns `muster-sync.LINK.`, with which the ids of the link's copies begin.
std::string copy_mark(std::string_view link);
/// Returns `muster-sync.LINK.HOST:PORT`. It has no slash, so it can be the last part of a key.
std::string copy_id(std::string_view link, const Entry& entry);
/// Returns the link that `copy_id` put into an id, or nothing if the id is not that of a copy.
std::string origin_of_id(std::string_view id);

}  // namespace muster::sync
