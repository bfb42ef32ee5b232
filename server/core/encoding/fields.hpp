#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "server/core/base/record.hpp"

// Facts about an instance that nodes write beside its registration, usually with Records::set_field(). Each write is
// replicated, the later one wins, and a field ends with the life of its instance. To add one, add a line at the end of
// this file; a new type also needs a FieldText in fields.cpp. Earlier releases pass it on unread.
namespace muster::core {

template <class Value = std::monostate>
class Field {
 public:
  struct Write {
    Version version = {};             ///< zero if the record lacks the field
    std::optional<Value> value = {};  ///< absent if it was written without one, or is damaged
  };

  /// The name is stored, so it never changes.
  explicit consteval Field(std::string_view name) : name_(name) {}

  Write in(const Record& record) const { return record.extensions ? read(record) : Write{}; }
  void set(Record& record, const Version& version, const std::optional<Value>& value = {}) const;

 private:
  Write read(const Record& record) const;

  std::string_view name_;
};

struct Failure {
  WallMs began_ms = 0;
  WallMs ended_ms = 0;  ///< 0 while it lasts
};

struct SharedTimes {
  WallMs registered_ms = 0;
  WallMs up_since_ms = 0;
};

struct Heir {
  std::uint64_t after_clock = 0;  ///< the end of the last life that left nothing to the next
  std::string enabling_key;
};

/// Why a crash of an instance would not be detected.
enum class ProbeObstacle : std::uint8_t {
  none,
  disabled,
  no_port,
  no_ip_address,
  no_peer,
  other_address,
  loopback,
  closed_port,
  closed_to_peer,  ///< only 0.7.0 and earlier releases note this
  queued,
};

namespace field {

// See values/failure_facts.hpp.
inline constexpr Field<std::uint64_t> hash_of_own_address{"address"};
inline constexpr Field<WallMs> appeared{"appeared"}, heard{"heard"};
/// When the service of a checked instance first registered at its port, with any id. Releases up to 0.7.0 lack it.
inline constexpr Field<WallMs> service_appeared{"appeared.service"};
inline constexpr Field<Failure> failure{"failure"};
/// The instance was hidden because the check with this hash got no response, and it has not passed since.
inline constexpr Field<std::uint64_t> silent_check{"silent"};
// Stored records may have the names `successors` and `companions`. Do not use them again.
/// What only the home node can know, so that an operator may ask any node.
inline constexpr Field<ProbeObstacle> probe_obstacle{"not_probed"};

// See values/gateway.hpp.
inline constexpr Field<std::string_view> gateway{"gateway"};
inline constexpr Field<> cancel_by_gateway{"gateway_cancel"};      ///< has the version of that cancel
inline constexpr Field<> override_by_gateway{"gateway_override"};  ///< has a later version than that override

// See values/replacement.hpp.
inline constexpr Field<Incarnation> barred{"barred"};  ///< the latest that may not return; a later cancel outdates it
inline constexpr Field<Incarnation> left{"left"};      ///< the last that has left, if it is below a cancelled one
inline constexpr Field<> restored{"restored"};         ///< an operator has undone the cancel before it

/// A cancel has ended an override that kept calls away, and has given this field its version. A restore needs to know.
inline constexpr Field<> was_out{"was_out"};

// When the current status was first set. Setting it again keeps that time. See values/write_times.hpp.
inline constexpr Field<WallMs> reported_since{"since.reported"}, overridden_since{"since.override"};
inline constexpr Field<SharedTimes> times{"times"};

// These three have the version of the registration that they describe.
inline constexpr Field<> restart{"restart"};               ///< it may be that of a new process with the old incarnation
inline constexpr Field<Version> rewrite_of{"rewrite"};     ///< it only changes the status or a check of that one
inline constexpr Field<Version> repetition_of{"repeats"};  ///< it is equal to that one

// See merge/check_parts.hpp.
inline constexpr Field<> all_checks_replaced{"checks"};
inline constexpr Field<Status> status_of_checked{"status"};

// See merge/inheritance.hpp.
inline constexpr Field<Heir> heir{"heir"};

}  // namespace field

}  // namespace muster::core
