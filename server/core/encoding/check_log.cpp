#include "server/core/encoding/check_log.hpp"

#include <xxhash.h>

#include <algorithm>

#include "proto/model/sorting.hpp"
#include "server/core/encoding/extensions.hpp"

namespace muster::core {
namespace {

/// The value of each extension is a stored check, whose id says which one is meant. Its name ends in any number.
struct CheckExtension {
  std::string name;
  Version version;
  model::Check check;
};

std::vector<CheckExtension> check_extensions(const Record& record, const ExtensionFamily& kind) {
  std::vector<CheckExtension> out;
  if (!record.extensions) return out;
  for (const auto& [name, entry] : *record.extensions)
    if (name.starts_with(kind.prefix) && entry.value)
      out.push_back({name, entry.version, model::read_stored_check(*entry.value)});
  model::stable_sort(out, {}, [](const CheckExtension& each) { return each.version; });
  return out;
}

/// At the bound of the family, the names of removed checks are used again.
std::string name_for_check(const Record& record, const ExtensionFamily& kind, const std::string& id) {
  std::vector<CheckExtension> others = check_extensions(record, kind);
  for (const CheckExtension& other : others)
    if (other.check.id == id) return other.name;
  if (others.size() >= kind.count_max) {
    std::erase_if(others, [present = checks_of(record)](const CheckExtension& other) {
      return std::ranges::count(present, other.check.id, &model::Check::id) > 0;
    });
    if (!others.empty()) return others[XXH3_64bits(id.data(), id.size()) % ((others.size() + 1) / 2)].name;
  }
  return kind.name(decimal_hash(id));
}

void log_check(Record& record, const ExtensionFamily& kind, const model::Check& check) {
  set_extension(record, name_for_check(record, kind, check.id),
                {record.registration->version, model::stored_check(check)});
}

}  // namespace

std::vector<LoggedDefinition> logged_definitions(const Record& record) {
  std::vector<LoggedDefinition> out;
  for (const auto& [name, version, check] : check_extensions(record, family::check_definitions))
    out.push_back({version, check.id, check.kind == model::CheckKind::none ? std::nullopt : std::optional(check)});
  return out;
}

void log_definition(Record& record, const std::string& id, const std::optional<model::Check>& check) {
  log_check(record, family::check_definitions, check.value_or(model::Check{.id = id}));
}

std::vector<LoggedResult> logged_results(const Record& record) {
  std::vector<LoggedResult> out;
  for (const auto& [name, version, check] : check_extensions(record, family::check_results))
    out.push_back({version, check.id, check.state, check.note});
  return out;
}

void log_result(Record& record, const model::Check& check) {
  log_check(record, family::check_results, {.state = check.state, .note = check.note, .id = check.id});
}

std::vector<LateCheckRemoval> logged_late_removals(const Record& record) {
  std::vector<LateCheckRemoval> out;
  for (const auto& [name, version, check] : check_extensions(record, family::late_check_removals)) {
    std::string_view digits = check.note;
    out.push_back({check.id, take_decimal(digits).value_or(0)});
  }
  return out;
}

void log_late_removal(Record& record, const LateCheckRemoval& removal) {
  log_check(record, family::late_check_removals, {.note = std::to_string(removal.requested_ms), .id = removal.id});
}

}  // namespace muster::core
