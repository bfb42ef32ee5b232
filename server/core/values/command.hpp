#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "proto/model/check.hpp"
#include "server/core/encoding/facts.hpp"
#include "server/core/encoding/override_texts.hpp"
#include "server/core/values/view.hpp"

namespace muster::core {

// Clients of different APIs have different habits. An API states them as rules in each command, so the core never asks
// which API it serves. The one rule that is needed later, and at every node, is stored: see model::NodeChoice.

struct RegistrationRules {
  /// A number that the lease request lacks is the default, if that fits. Without this rule it follows from the other.
  bool prefers_default_terms = false;
  /// A registration without `dirty_ms` counts as dated now. Without this rule it continues the live incarnation.
  bool always_dated = false;
  /// A stopping client registers once more right after its cancel, as DOWN. That is ignored.
  bool registers_after_cancel = false;
  /// The client also changes its metadata by registering. So a changed value replaces what was patched.
  bool replaces_patches = false;
};

struct RenewalRules {
  /// The lease is not renewed while the visible status is UNKNOWN.
  bool needs_known_status = false;
};

enum class OverrideKind : std::uint8_t {
  drain,   ///< outlives its instance, and can be changed while that is gone
  status,  ///< ends with its instance, and may replace the reported status: see status_rules.hpp
};

/// The client that sent a request. Requests of one connection may share it, or have different ones: a proxy forwards
/// requests of several clients.
struct Caller {
  std::string address = {};      ///< IP address without port
  std::string identity = {};     ///< proven by authentication; empty if there is none
  bool behind_proxy = false;     ///< the address is that of a proxy, and the client behind it is unknown
  std::uint64_t connection = 0;  ///< number of its connection; 0 if nothing reports when it is closed
  /// The name of the server that passes on this request of one of its clients, or empty. See gateway.hpp.
  std::string gateway = {};
  /// The client keeps its connection while it runs. So the end of the connection is a signal for crash detection at
  /// once, and not only after two renewals.
  bool keeps_connection = false;
  bool through_proxy = false;  ///< headers show a proxy, whether or not the client behind it is known

  /// The name that people see in events and in `override.by`: the identity, or the address if there is none.
  const std::string& name() const { return identity.empty() ? address : identity; }
};
using CallerPtr = std::shared_ptr<const Caller>;

/// Which checks a registration means to write. Its payload has the others only because they are known at this node.
struct CheckEdit {
  std::vector<std::string> ids;  ///< those that the payload lacks are removed
  bool only_checks = false;      ///< the rest of the payload is not meant either, and the instance must be live
  std::optional<VersionMs> removed_as_of_ms = {};  ///< it only removes, and counts as made at this earlier time
};

/// What an instance takes over from its last life. See merge/inheritance.hpp.
struct Inheritance {
  std::set<std::string> keys;  ///< of the patches that this node knows
  std::string enabling_key;    ///< its inherited value "false" takes the instance out of service, and "true" puts it in
};

/// Registers an instance, or registers it again. Names and fields have been checked against model::InstanceLimits.
/// If the payload has a check, the instance gets no lease.
struct Register {
  Key key = {};
  model::Payload payload = {};
  Status reported = Status::up;
  model::LeaseRequest lease = {};
  std::optional<Incarnation> incarnation = {};  ///< chosen by the client
  std::optional<std::int64_t> dirty_ms = {};    ///< when the client last changed its data; becomes the incarnation
  std::optional<Status> override_ = {};         ///< of the kind `status`; ignored if an override is set
  RegistrationRules rules = {};
  bool only_if_unknown = false;  ///< from a gateway: ignored if the instance is live, or has ended lately
  /// Gives the instance an incarnation above all known ones, even if nothing else has changed. Renewals and cancels
  /// that name an earlier one are then ignored. No effect if `incarnation` is set.
  bool new_incarnation = false;
  bool has_unresolved_name = false;                  ///< a check needs it, so a new instance does not start as passed
  std::shared_ptr<const CheckEdit> check_edit = {};  ///< null if it replaces all checks
  std::shared_ptr<const Inheritance> inheritance = {};  ///< ignored if the instance is live
  bool takes_only_spare_room = false;                   ///< see node/spare_room.hpp
  bool may_be_return = false;                           ///< of a replaced process; see replacement.hpp
};

/// What an instance reports for one of its checks with a TTL.
struct CheckReport {
  std::string id;
  model::CheckState state = model::CheckState::passing;
  std::string note = {};
};

/// A heartbeat.
struct Renew {
  Key key = {};
  /// The client's dirty timestamp, which is compared with the stored one. If the stored one is newer and arrived more
  /// than a minute ago, the clock of the client was set back. Then the result is unknown_instance, so that the client
  /// registers again.
  std::optional<std::int64_t> dirty_ms = {};
  RenewalRules rules = {};
  bool from_server = false;  ///< forwarded by another server
  /// Renews only this incarnation. If the node only knows an earlier one, the result is unknown_instance.
  std::optional<Incarnation> incarnation = {};
  /// Renews this check in place of a lease. If the instance does not have it, the result is unknown_instance.
  std::shared_ptr<const CheckReport> report = {};
};

/// Many heartbeats. Outcome::items has one result for each, in order.
struct RenewMany {
  std::vector<Key> keys = {};
};

struct Cancel {
  Key key = {};
  std::optional<Incarnation> incarnation = {};  ///< cancels only this incarnation or an older one
  std::string reason = {};                      ///< people see it after the name of the caller
  /// Remembers the cancel even if the key is unknown, since another node may have a checked instance with it.
  bool even_if_unknown = false;
  /// Counts as made at this earlier time. See removed_ms().
  std::optional<VersionMs> as_of_ms = {};
  bool succeeds_without_disk = false;  ///< as a drain does
  bool ends_maintenance = false;       ///< that of a checked instance, also if only another node knows of it
};

/// Lets the process of an instance with a lease return, after another caller has cancelled it. See replacement.hpp.
struct UndoCancel {
  Key key = {};
};

/// Writes or ends a fact. See encoding/facts.hpp.
struct PutFact {
  Key key = {};
  std::optional<std::string> value = std::string();  ///< none ends the fact
  std::optional<VersionMs> at_ms = {};               ///< by default, the time of its version
  bool needs_disk = false;  ///< otherwise it succeeds with a warning if no disk takes it, as a drain does
};

/// Sets the status that the instance itself reports. Does not renew the lease, since any client may send this command.
/// Only registrations and heartbeats renew it.
struct SetStatus {
  Key key = {};
  Status status = Status::up;
  std::optional<Incarnation> incarnation = {};
};

/// Sets the status by an operator's decision. Draining sets OUT_OF_SERVICE.
struct SetOverride {
  Key key = {};
  Status value = Status::out_of_service;
  std::string reason = {};
  std::string by = {};
  std::optional<std::chrono::seconds> ttl = {};
  std::optional<std::int64_t> dirty_ms = {};  ///< raises the stored dirty timestamp
  OverrideKind kind = OverrideKind::drain;
  std::string owner = {};  ///< of a drain; see encoding/drain_ledger.hpp
  bool is_moved = false;   ///< it comes from another record, so it is neither refused nor escaped
  /// With `other`, `reason` and `by` are a caller's words. Otherwise they come from encoding/, and are stored as they
  /// are.
  Purpose purpose = Purpose::other;
  bool even_if_absent = false;  ///< a tombstone is enough, and the drain waits for an instance
};

/// Removes the override, of whichever kind it is.
struct ClearOverride {
  Key key = {};
  std::optional<std::int64_t> dirty_ms = {};
  OverrideKind kind = OverrideKind::drain;  ///< the kind that the caller means to remove
  std::optional<Status> status = {};        ///< the status afterwards, if the override was of the kind `status`
  /// If no override is known here: ends an earlier one of another node only if it has this purpose.
  std::optional<Purpose> unseen_purpose = {};
  /// If not empty: ends only an override with exactly this reason, also an earlier one of another node.
  std::string reason = {};
  std::string owner = {};      ///< if not empty: ends only the drain of this owner
  bool of_all_owners = false;  ///< also ends the drains that have an owner; `reason` alone implies it
  /// `owner` is the caller's default_owner(). If that has no drain here, the command ends those that may be the
  /// caller's all the same: see may_be_callers_drain().
  bool is_owner_implied = false;
};

/// Sets metadata keys, or removes those without a value.
struct PatchMetadata {
  Key key = {};
  std::map<std::string, std::optional<std::string>> changes = {};
  bool heritable = false;  ///< a registration with an Inheritance gets it even if its node has not seen it
};

/// Brings back the registered values of metadata keys that were patched. See merge/patches.hpp.
struct UndoMetadata {
  Key key = {};
  std::set<std::string> keys = {};  ///< empty for all
};

/// Reads one instance with its current lease.
struct ReadInstance {
  Key key = {};
};

/// Ends a preservation early, at every node that preserves the scope. The preserved leases are evicted in batches.
struct ReleasePreservation {
  ScopeKind kind = ScopeKind::all;
  std::string name = {};
};

using Command = std::variant<Register, Renew, RenewMany, Cancel, SetStatus, SetOverride, ClearOverride, PatchMetadata,
                             ReadInstance, ReleasePreservation, UndoMetadata, UndoCancel, PutFact>;

enum class Result : std::uint8_t {
  ok,
  created,           ///< registered; the instance was not live before
  unchanged,         ///< executed, but the content did not change, as after an equal registration or a renewal
  ignored_as_late,   ///< its dirty timestamp or incarnation shows a late retransmission
  unknown_instance,  ///< the instance has no live record
  unknown_status,    ///< not renewed: see RenewalRules::needs_known_status
  client_is_newer,   ///< renewed, but the client has a newer dirty timestamp and must register again
  client_is_older,   ///< renewed; the client has an older dirty timestamp
  cancelled,         ///< this incarnation was cancelled
  replaced,  ///< another host has registered this id, and the heartbeat seems to come from the earlier one; not renewed
  limit_reached,  ///< Outcome::limit names the setting
  unknown_preservation,
  not_ready,      ///< not found, but this node has not received the state of its peers yet
  check_refused,  ///< a registration with a check: see Outcome::check_refusal
};

/// The comments say what Outcome::limit has.
enum class CheckRefusal : std::uint8_t {
  not_allowed,      ///< the address, which is not in `checks.allow`
  earlier_release,  ///< this node, which does not know the kind of the check
  unknown_name,     ///< a text that cannot be a host name; not a result of the core
  not_saved,        ///< empty; no disk has taken the registration, or the cancel
};

/// Whether the registry is now as the command asked.
inline bool executed(Result result) {
  return result == Result::ok || result == Result::created || result == Result::unchanged;
}

/// Whether the command could apply, but the node has turned it down.
inline bool is_refusal(Result result) {
  return result == Result::limit_reached || result == Result::check_refused;
}

/// What has become of the process that took the id of an incarnation. See replacement.hpp.
enum class Replacement : std::uint8_t { not_asked, registered, left, evicted, cancelled, unknown, restored };

struct Outcome {
  Result result = Result::ok;
  CheckRefusal check_refusal = CheckRefusal::not_allowed;
  InstanceState state = {};          ///< the state after the command; the entry is null if there is no live record
  std::string limit = {};            ///< the setting that was reached
  std::string other_host = {};       ///< address and port of another host that uses the same id
  std::string unresolved_name = {};  ///< a host name that a check needs; not a result of the core
  bool not_stored = false;           ///< the write has taken effect, but no disk has confirmed it
  bool lease_raised = false;         ///< the requested duration was shorter than two intervals, and was raised to that
  std::vector<Result> items = {};    ///< the result for each key of RenewMany
  unsigned nodes = 1;                ///< how many nodes are known to have the write: 2 after a peer confirmed it
  bool asked_a_peer = false;         ///< whether a peer was asked to confirm the write
  std::vector<std::string> unanswered =
      {};  ///< ReleasePreservation: addresses of nodes that preserve the scope and did not confirm the release
  Replacement replacement = Replacement::not_asked;  ///< set if the incarnation of a write is not the registered one
  Incarnation next_incarnation = 0;                  ///< with which the caller can register, or 0
};

inline Outcome refused_check(CheckRefusal refusal, std::string subject) {
  return {.result = Result::check_refused, .check_refusal = refusal, .limit = std::move(subject)};
}

/// Whether the caller is another registry, which passes on the commands of its clients. See gateway.hpp.
inline bool is_gateway(const Caller* caller) {
  return caller != nullptr && !caller->gateway.empty();
}

/// Whether it sets or ends an override of the status or of the metadata.
inline bool is_override(const Command& command) {
  return std::holds_alternative<SetOverride>(command) || std::holds_alternative<ClearOverride>(command) ||
         std::holds_alternative<PatchMetadata>(command) || std::holds_alternative<UndoMetadata>(command);
}

/// Empty if the command is not about one instance.
inline const Key& key_of_command(const Command& command) {
  static const Key none;
  const auto find = [](const auto& each) -> const Key& {
    if constexpr (requires { each.key; })
      return each.key;
    else
      return none;
  };
  return std::visit(find, command);
}

}  // namespace muster::core
