#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "proto/peer/message.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/encoding/fields.hpp"

// A *fact* is something that all nodes must know, and that is no instance. It has a kind, a name and a value, and the
// last write wins. It travels and is stored as a record that has nothing but one extension, so replication, the
// database, snapshots and backups need not know it. records/facts.hpp keeps them.
//
// A new kind needs a row in the table below. A node keeps and passes on the kinds that only later releases know.
namespace muster::core {

enum class FactKind : std::uint8_t { request, retired_service, retired_node, split, take_back, unknown };

struct FactRules {
  std::string_view name;  ///< it is stored, so it never changes
  std::chrono::hours memory;
  /// The oldest are forgotten above this number. If a keeper keeps them all, new ones are refused instead.
  std::size_t count_max;
  /// The fact outlasts `memory` while the one of this kind with the same name has a value.
  std::optional<FactKind> keeper = {};
};

inline constexpr auto fact_rules = std::to_array<FactRules>({
    {"request", absence_max, 50'000},  // see stored_requests.hpp
    {"retired-service", std::chrono::hours(24), 1'000},
    {"retired-node", std::chrono::hours(24), 1'000},
    {"split", absence_max, 10'000, FactKind::split},  // these two have the name of their service: see splits.hpp
    {"take-back", absence_max, 10'000, FactKind::split},
    {"", absence_max, 50'000},
});

constexpr const FactRules& rules_of(FactKind kind) {
  return fact_rules.at(static_cast<std::size_t>(kind));
}

struct Fact {
  FactKind kind = FactKind::unknown;
  std::string name = {};
  std::optional<std::string> value = {};  ///< none if it has ended
  VersionMs at_ms = 0;                    ///< when it counts as written
  std::string by = {};                    ///< the caller that has written it, or empty
  Version version = {};
  /// `at_ms`, or when it has arrived here if that is earlier. So a writer's wrong clock does not lengthen its life.
  WallMs since_ms = 0;
};

/// The service in the keys of all facts. No API accepts this name.
inline constexpr const char* facts_service = "muster/facts";

/// `name` must be valid UTF-8 without control characters.
Key key_of_fact(FactKind kind, std::string_view name);
/// Returns only the kind and the name.
Fact fact_named_by(const Key& key);
bool is_fact(const Record& record);
/// Precondition: is_fact().
Fact fact_in(const Key& key, const Record& record);
/// The kind and the name are not part of the record.
Record record_of(const Fact& fact);

/// The service in which releases up to 0.7.0 store retirements.
inline constexpr const char* cancelled_retirements_service = "muster-retirements";

/// Releases up to 0.7.0 store a retirement or a request as the dated cancel of an instance that never existed. Returns
/// that as a fact, or none for any other record.
std::optional<peer::KeyedRecord> fact_from_cancel(const peer::KeyedRecord& item);

}  // namespace muster::core
