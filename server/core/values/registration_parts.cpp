#include "server/core/values/registration_parts.hpp"

#include <xxhash.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "proto/model/sorting.hpp"
#include "server/core/base/hybrid_clock.hpp"
#include "server/core/base/rules.hpp"
#include "server/core/values/extensions.hpp"
#include "server/core/values/owner_writes.hpp"

namespace muster::core {
namespace {

// The extensions are stored, so their form never changes. Those of a check end in a number. Their value is a stored
// check, whose id says which one is meant.
constexpr std::string_view check_prefix = "check.";           ///< the kind `none` means that it was removed
constexpr std::string_view result_prefix = "result.";         ///< only its state and note count
constexpr std::string_view late_removal_prefix = "removed.";  ///< its note is the time of the request
constexpr std::string_view all_checks_extension = "checks";   ///< all earlier checks were replaced
constexpr std::string_view status_extension = "status";

struct NotedCheck {
  std::string name;
  Version version;
  model::Check check;
};

/// The oldest comes first.
std::vector<NotedCheck> noted_checks(const Record& record, std::string_view prefix) {
  std::vector<NotedCheck> out;
  if (!record.extensions) return out;
  for (const auto& [name, entry] : *record.extensions)
    if (name.starts_with(prefix) && entry.value)
      out.push_back({name, entry.version, model::read_stored_check(*entry.value)});
  model::stable_sort(out, {}, [](const NotedCheck& noted) { return noted.version; });
  return out;
}

/// Null if there is none.
template <class Checks>
auto* check_with_id(Checks& checks, std::string_view id) {
  const auto found = std::ranges::find(checks, id, &model::Check::id);
  return found == checks.end() ? nullptr : &*found;
}

/// At the bound of the kind, the names of removed checks are used again.
std::string name_for_note(const Record& record, DeclaredExtension kind, const std::string& id) {
  std::vector<NotedCheck> others = noted_checks(record, kind->name);
  for (const NotedCheck& noted : others)
    if (noted.check.id == id) return noted.name;
  const std::uint64_t hash = XXH3_64bits(id.data(), id.size());
  if (others.size() >= kind->count_max) {
    const std::vector<model::Check> present = checks_of(record);
    std::erase_if(others, [&](const NotedCheck& noted) { return check_with_id(present, noted.check.id) != nullptr; });
    if (!others.empty()) return others[hash % ((others.size() + 1) / 2)].name;
  }
  return std::string(kind->name) + std::to_string(hash);
}

void note_check(Record& record, DeclaredExtension kind, const model::Check& check) {
  set_extensions(record, kind,
                 {{name_for_note(record, kind, check.id), {record.registration->version, model::stored_check(check)}}});
}

bool has_same_definition(model::Check a, const model::Check& b) {
  a.state = b.state;
  a.note = b.note;
  return a == b;
}

/// A node of 0.3.0 drops the options when it writes a state. The note of the check still has them.
bool lacks_only_options(const model::Check& known, model::Check noted) {
  noted.options = {};
  return has_same_definition(known, noted);
}

/// Without the check that stands for an empty list.
std::vector<model::Check> real_checks(const Record& record) {
  std::vector<model::Check> checks = checks_of(record);
  std::erase(checks, model::Check{});
  return checks;
}

void replace_checks(Record& record, std::vector<model::Check> checks) {
  if (model::reported_by(checks) != model::reported_by(checks_of(record)))
    record.registration->reported = model::reported_by(checks);
  if (checks.empty()) checks.emplace_back();
  set_checks(record, checks);
}

/// The kind `none` removes the check with that id.
void put_or_remove(std::vector<model::Check>& checks, const model::Check& check) {
  model::Check* const known = check_with_id(checks, check.id);
  if (check.kind == model::CheckKind::none)
    std::erase_if(checks, [&](const model::Check& each) { return each.id == check.id; });
  else if (known == nullptr)
    checks.push_back(check);
  else if (lacks_only_options(*known, check))
    known->options = check.options;
  else if (!has_same_definition(*known, check))
    *known = check;
}

/// Whether this write came after the owner's last registration.
bool follows_registration(const Record& record, const Version& version) {
  return is_dated(record) ? version > owners_version(record)
                          : HybridClock::physical_ms(version) > record.registration->rank;
}

void apply_noted_checks(const Record& record, std::vector<model::Check>& checks) {
  const MetadataOverride* all = is_dated(record) ? find_extension(record, all_checks_extension) : nullptr;
  std::vector<NotedCheck> notes = noted_checks(record, check_prefix);
  // The node that took the registration may not have known the cancel before it.
  const bool follows_cancel = is_dated(record) && fenced(record) != 0;
  if (follows_cancel)
    std::erase_if(notes, [&](const NotedCheck& noted) {
      return noted.version < owners_version(record) && !is_after_cancel(record, noted.version);
    });
  // A check without a note has ended with an earlier incarnation, or was replaced.
  if (all != nullptr || follows_cancel || (is_dated(record) && record.superseded))
    std::erase_if(checks, [&](const model::Check& check) {
      return std::ranges::none_of(notes, [&](const NotedCheck& noted) { return noted.check.id == check.id; });
    });
  for (const auto& [name, version, check] : notes)
    if (is_dated(record) || follows_registration(record, version))
      put_or_remove(checks, all != nullptr && version < all->version ? model::Check{.id = check.id} : check);
  for (const NotedCheck& removal : noted_checks(record, late_removal_prefix))
    if (std::strtoull(removal.check.note.c_str(), nullptr, 10) >
        HybridClock::physical_ms(version_of_check(record, removal.check.id)))
      put_or_remove(checks, removal.check);
  // Both sides of a partition may have added checks up to the limits.
  while (checks.size() > model::checks_max || model::stored_checks(checks).size() > model::stored_checks_bytes_max)
    checks.pop_back();
}

void apply_noted_results(const Record& record, std::vector<model::Check>& checks) {
  for (const auto& [name, version, result] : noted_checks(record, result_prefix)) {
    model::Check* const check = check_with_id(checks, result.id);
    if (check == nullptr || check->kind != model::CheckKind::ttl || version < version_of_check(record, result.id))
      continue;
    check->state = result.state;
    check->note = result.note;
  }
}

/// A registration without a mark has newer results and a newer status than the notes.
void update_outdated_notes(Record& record) {
  const std::vector<model::Check> checks = checks_of(record);
  for (const NotedCheck& noted : noted_checks(record, result_prefix))
    if (const model::Check* check = check_with_id(checks, noted.check.id))
      note_check(record, result_prefix, {.state = check->state, .note = check->note, .id = check->id});
  if (find_extension(record, status_extension) != nullptr) note_status(record);
}

}  // namespace

void note_checks(Record& record, const CheckEdit* edit) {
  const std::vector<model::Check> checks = checks_of(record);
  if (edit == nullptr) {
    if (checks.empty() || (checks.front().id.empty() && checks.front().kind != model::CheckKind::none)) return;
    set_extension(record, all_checks_extension, {record.registration->version, std::nullopt});
    for (const model::Check& check : checks)
      if (!check.id.empty()) note_check(record, check_prefix, check);
    return;
  }
  for (const std::string& id : edit->ids) {
    const model::Check* check = check_with_id(checks, id);
    if (edit->removed_as_of_ms)
      note_check(record, late_removal_prefix, {.note = std::to_string(*edit->removed_as_of_ms), .id = id});
    else
      note_check(record, check_prefix, check != nullptr ? *check : model::Check{.id = id});
  }
}

bool has_noted_checks(const Record& record) {
  return find_extension(record, all_checks_extension) != nullptr || !noted_checks(record, check_prefix).empty();
}

Version version_of_check(const Record& record, std::string_view id) {
  Version out;
  for (const NotedCheck& noted : noted_checks(record, check_prefix))
    if (noted.check.id == id) out = noted.version;
  if (out && (is_dated(record) || follows_registration(record, out))) return out;
  return {HybridClock::clock_at(static_cast<WallMs>(record.registration->rank)), {}};
}

Version version_of_result(const Record& record, std::string_view id) {
  Version out = version_of_check(record, id);
  for (const NotedCheck& noted : noted_checks(record, result_prefix))
    if (noted.check.id == id) out = std::max(out, noted.version);
  return is_unmarked(record) ? record.registration->version : out;
}

void note_status(Record& record) {
  set_extension(record, status_extension,
                {record.registration->version, std::string(model::to_string(record.registration->reported))});
}

void rewrite_registration(Record& record, const Record& before, const Version& version) {
  set_rewrite_version(record, version);
  const std::vector<model::Check> earlier_checks = checks_of(before);
  for (const model::Check& check : checks_of(record)) {
    const model::Check* earlier = check_with_id(earlier_checks, check.id);
    if (check.kind == model::CheckKind::ttl && earlier != nullptr &&
        (earlier->state != check.state || earlier->note != check.note))
      note_check(record, result_prefix, {.state = check.state, .note = check.note, .id = check.id});
  }
  if (record.registration->reported != before.registration->reported &&
      find_extension(record, status_extension) != nullptr)
    note_status(record);
}

void edit_named_checks(Record& record, const Register& command, const Version& version) {
  const Record before = record;
  Record wanted = record;
  wanted.registration->payload = command.payload;
  const std::vector<model::Check> given = checks_of(wanted);
  std::vector<model::Check> checks = real_checks(record);
  if (checks.empty())
    record.registration->payload =
        model::with_address(*record.registration->payload,
                            check_target_of(*command.payload).address);  // a name is resolved only for checks
  for (const std::string& id : command.check_edit->ids) {
    const model::Check* check = check_with_id(given, id);
    put_or_remove(checks, check != nullptr ? *check : model::Check{.id = id});
  }
  replace_checks(record, std::move(checks));
  rewrite_registration(record, before, version);
  note_checks(record, command.check_edit.get());
  if (command.check_edit->removed_as_of_ms) apply_parts(record);  // the check may have been added again since
}

bool apply_parts(Record& record) {
  if (!record.extensions || !applies(Rule::parts_merge)) return false;
  Registration& registration = *record.registration;
  const Status reported = registration.reported;
  const std::vector<model::Check> stored = real_checks(record);
  std::vector<model::Check> checks = stored;
  if (check_with_id(stored, "") == nullptr) apply_noted_checks(record, checks);
  if (!is_unmarked(record)) apply_noted_results(record, checks);
  const bool checks_differ = checks != stored;
  if (checks_differ) replace_checks(record, checks);
  const MetadataOverride* status = find_extension(record, status_extension);
  if (status != nullptr && !is_unmarked(record) && follows_registration(record, status->version) &&
      model::reported_by(checks) == Status::up)
    registration.reported = model::parse_status(status->value.value_or("")).value_or(reported);
  return checks_differ || registration.reported != reported;
}

void set_rewrite_version(Record& record, const Version& version) {
  const Version base = owners_version(record);
  const bool was_unmarked = is_unmarked(record);
  record.registration->version = version;
  mark_rewrite(record, base);
  if (was_unmarked) update_outdated_notes(record);
}

}  // namespace muster::core
