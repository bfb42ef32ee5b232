#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/model/check.hpp"
#include "proto/model/payload.hpp"
#include "proto/model/split.hpp"
#include "proto/model/version.hpp"
#include "proto/v1/json_writer.hpp"

// Writes the documents of the native API, as `openapi.json` describes them. A client can send a document back unchanged
// to register the instance again.
namespace muster::v1 {

/// One of the overrides of an instance that an owner has drained.
struct DrainOut {
  std::string owner;  ///< empty for the override without an owner
  model::Status value = model::Status::out_of_service;
  std::string reason;
  std::string by;
  std::int64_t until_ms = 0;
  bool forwarded = false;
};

struct OverrideOut {
  model::Status value = model::Status::out_of_service;
  std::string_view reason;
  std::string by;
  std::int64_t until_ms = 0;          ///< 0 if it has no end
  std::vector<DrainOut> drains = {};  ///< empty unless one has an owner
  bool forwarded = false;             ///< `by` names the registry that has passed it on
};

/// Why the registry shows the instance as DOWN although it reported another status.
struct UnreachableOut {
  std::int64_t since_ms = 0;
  std::string_view reason;
};

/// Why a crash of the instance would not be detected.
struct NotProbedOut {
  std::int64_t since_ms = 0;  ///< 0 if it is unknown
  std::string_view reason;
};

/// The row of the liveness rule that applies.
struct EvidenceOut {
  std::string_view name;
  std::string_view reason;
};

struct LastCheckOut {
  model::CheckResult result;
  std::int64_t at_ms = 0;
  std::string node;
  std::string confirmed_by;  ///< empty if no second node has
};

/// A metadata key whose value is not the registered one. An absent value means that there is no such key.
struct MetadataOverrideOut {
  std::string_view key;
  std::optional<std::string_view> value;
  std::optional<std::string_view> registered;
  std::int64_t since_ms = 0;
};

/// Fields that change with each renewal. They are part of single instances, not of lists.
struct LiveOut {
  std::int64_t renewed_ms = 0;
  std::int64_t expires_ms = 0;
  std::int64_t now_ms = 0;
  model::Version version;  ///< the version of the registration
};

/// What the split of its service makes of an instance.
struct ShareOut {
  model::Share share = 0;
  std::uint32_t own_weight = 0;
  bool is_drained = false;
};

/// An instance as the native API shows it. All views outlive the call.
struct InstanceOut {
  std::string_view service;
  std::string_view id;
  const model::PayloadView* payload = nullptr;
  /// The registered metadata with metadata overrides applied.
  std::span<const std::pair<std::string_view, std::string_view>> metadata;
  std::span<const MetadataOverrideOut> metadata_overrides;
  std::string_view zone;  ///< with metadata overrides applied; empty if there is none
  model::Status visible = model::Status::up;
  model::Status reported = model::Status::up;
  std::optional<OverrideOut> override_;
  std::optional<UnreachableOut> unreachable;
  std::optional<NotProbedOut> not_probed;
  bool fails_open = false;
  std::optional<ShareOut> share;
  model::LeaseTerms lease;
  std::string_view lease_state;  ///< "ok", "late", "preserved"
  std::optional<EvidenceOut> evidence;
  std::string_view successor_service, successor_id;  ///< empty if it has none
  const LastCheckOut* last_check = nullptr;
  model::Incarnation incarnation = 0;
  std::int64_t registered_ms = 0;
  std::int64_t updated_ms = 0;
  std::int64_t up_since_ms = 0;
  std::optional<LiveOut> live;
  std::span<const std::string> warnings;  ///< only in the response to a registration
};

void write_instance(JsonWriter& out, const InstanceOut& instance);
/// Writes the same without braces.
void write_instance_members(JsonWriter& out, const InstanceOut& instance);

/// Writes only what a registration has set, except for its lease and an address that follows the host name.
void write_registration(JsonWriter& out, std::string_view packed_payload, model::Status reported);

/// Writes the members of an override, without braces.
void write_override(JsonWriter& out, const OverrideOut& override_);

}  // namespace muster::v1
