#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "proto/model/check.hpp"

namespace muster::model {

/// How long an instance stays registered without a renewal, and how often it should renew, in seconds.
struct LeaseTerms {
  std::uint32_t interval_s = 30;
  std::uint32_t duration_s = 90;

  bool operator==(const LeaseTerms&) const = default;
};

/// The lease that a registration requests. Either number may be missing.
struct LeaseRequest {
  std::optional<std::uint32_t> interval_s;
  std::optional<std::uint32_t> duration_s;

  bool operator==(const LeaseRequest&) const = default;
};

struct Port {
  std::uint16_t number = 0;
  bool enabled = false;

  bool operator==(const Port&) const = default;
};

/// The terms of every checked instance, and of no other. So a release without checks keeps the instance.
inline constexpr LeaseTerms endless_lease{315'360'000, 630'720'000};

/// Returns the port to which the check connects, or 0 if the instance has none.
std::uint16_t port_of(const Check& check, Port port, Port secure_port);

using Metadata = std::vector<std::pair<std::string, std::string>>;

/// The optional texts of the Eureka API. The values are bits of the packed format, so they never change.
enum class OptionalText : std::uint8_t {
  instance_id,
  vip_address,
  secure_vip_address,
  home_page_url,
  status_page_url,
  health_check_url,
  secure_health_check_url,
  app_group,
  asg_name,
  sid,
};

/// The optional texts that a Eureka client sent empty. The Eureka API lists them as empty texts, since some readers
/// need the keys. Everywhere else they count as absent.
struct EmptyTexts {
  std::uint16_t bits = 0;

  bool has(OptionalText text) const { return (bits & bit(text)) != 0; }
  void set(OptionalText text, bool empty) {
    bits = static_cast<std::uint16_t>(empty ? bits | bit(text) : bits & ~bit(text));
  }
  bool operator==(const EmptyTexts&) const = default;

 private:
  static unsigned bit(OptionalText text) { return 1u << static_cast<unsigned>(text); }
};

/// How the client of an instance chooses the node for its renewals. Every node needs this to judge a lease during a
/// split. The values are part of the packed format, so they never change.
enum class NodeChoice : std::uint8_t {
  sticky = 1,           ///< it stays with a node as long as that responds
  avoids_isolated = 2,  ///< it also leaves a node that announces an isolation
  any = 3,              ///< it ignores an isolation, but may pick another node for each renewal
};

/// What a client registers. It has the fields of both APIs, so that each API can show everything that was registered
/// through the other. Strings are UTF-8. An empty string means that the field is absent, except in metadata values.
/// `docs/reference/native-api-schemas.md` lists all fields with their defaults.
/// Not included are the service, the id, the reported status, the lease and the timestamps: see Registration in
/// record.hpp.
struct Instance {
  bool id_given = true;   ///< false if a Eureka client sent no `instanceId`; then it is not written either
  std::string host_name;  ///< default: the address
  std::string address;    ///< IP address, `ipAddr` in the Eureka API
  std::string zone;       ///< native `zone`; see effective_zone()
  Port port{7001, true};  ///< the defaults are Eureka's
  Port secure_port{7002, false};
  std::string vip_address;  ///< list with commas; in the native API the default is the service
  std::string secure_vip_address;
  std::string home_page_url;
  std::string status_page_url;
  std::string health_check_url;
  std::string secure_health_check_url;
  std::string app_group;  ///< upper case, as Eureka keeps it
  std::string asg_name;
  std::string sid;  ///< empty means Eureka's "na"
  std::int32_t country_id = 1;
  std::string data_center = "MyOwn";  ///< dataCenterInfo.name as registered
  Metadata data_center_metadata;      ///< only Amazon's data center has metadata
  bool coordinating = false;          ///< the value that the client sent; it is never shown
  Metadata metadata;                  ///< in the order in which it was registered; keys are unique
  /// False if a Eureka client has registered it. Otherwise the Eureka API completes its fields. This is for showing the
  /// instance, and says nothing about the habits of its client.
  bool native = false;
  NodeChoice node_choice = NodeChoice::sticky;
  EmptyTexts empty_texts;
  std::vector<Check> checks;  ///< empty if the instance has a lease

  bool operator==(const Instance&) const = default;
};

}  // namespace muster::model
