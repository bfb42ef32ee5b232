#include "server/core/values/status_rules.hpp"

#include <xxhash.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "server/core/values/extensions.hpp"

namespace muster::core {
namespace {

/// Whether the instance has ended after this version, and then registered again.
bool returned_since(const Record& record, const Version& version) {
  const auto& ends = record.superseded;
  return ends && version < std::max(ends->cancel.cancelled, ends->eviction.evicted);
}

/// The extension for a whole reason has its hash, a space, and the clock of the request as its value.
constexpr std::string_view ended_reason_prefix = "ended.#";
constexpr std::size_t ended_reasons_max = DeclaredExtension(ended_reason_prefix)->count_max;

std::string hash_of_reason(std::string_view reason) {
  return std::to_string(XXH3_64bits(reason.data(), reason.size()));
}

std::uint64_t clock_of_ended_reason(const std::string& note) {
  std::uint64_t clock = 0;
  std::from_chars(note.data() + (note.find(' ') + 1), note.data() + note.size(), clock);
  return clock;
}

/// The values of those extensions, by name.
std::map<std::string, std::string> ended_reasons(const Record& record) {
  std::map<std::string, std::string> out;
  if (record.extensions)
    for (const auto& [name, note] : *record.extensions)
      if (name.starts_with(ended_reason_prefix) && note.value) out.emplace(name, *note.value);
  return out;
}

}  // namespace

bool has_status_override(const Record& record) {
  return override_value(record) && record.override_->ends_with_cancel;
}

bool can_be_overridden(Status reported) {
  return reported == Status::up || reported == Status::out_of_service;
}

Status status_if_reachable(const Record& record) {
  const Status reported = record.registration->reported;
  return can_be_overridden(reported) ? override_value(record).value_or(reported) : reported;
}

bool is_reported_status_replaced(const Record& record) {
  return record.override_ && record.override_->ends_with_cancel && record.registration &&
         record.override_->version == record.registration->version;
}

void set_status_override(Record& record, Override override_, std::optional<Status> reported, const Version& version) {
  override_.version = version;
  override_.ends_with_cancel = true;
  record.override_ = std::make_shared<const Override>(std::move(override_));
  if (!reported) return;
  record.registration->version = version;
  record.registration->reported = *reported;
}

bool hides_crash(const Record& record) {
  return override_value(record) == Status::up && is_unreachable(record);
}

void uncover_crash(Record& record, const Version& version) {
  clear_override(record, version);
  if (record.registration->reported != Status::out_of_service) return;
  record.registration->version = version;
  record.registration->reported = Status::up;
}

bool has_override_of_earlier_life(const Record& record) {
  return has_status_override(record) && returned_since(record, first_set(*record.override_));
}

bool lost_override_to_void_eviction(const Record& before, const Record& after) {
  if (!has_status_override(before) || !after.override_ || after.override_->value || !after.tombstone) return false;
  const Override& lost = *before.override_;
  const Override& end = *after.override_;
  return end.version == after.tombstone->evicted && (end.ends == lost.version || end.ends == first_set(lost)) &&
         !returned_since(after, first_set(lost));
}

void end_unseen_override(Record& record, std::string_view reason_prefix, const Version& version) {
  set_extensions(record, ended_prefix, {{std::string(ended_prefix).append(reason_prefix), {version, std::nullopt}}});
}

void end_unseen_drain(Record& record, std::string_view reason, const Version& version) {
  const std::string hash = hash_of_reason(reason);
  const auto notes = ended_reasons(record);
  // An extension cannot leave a record, so the oldest is used again.
  auto reused = std::ranges::find_if(notes, [&](const auto& item) { return item.second.starts_with(hash + " "); });
  if (reused == notes.end() && notes.size() >= ended_reasons_max)
    reused = std::ranges::min_element(notes, {}, [](const auto& item) { return clock_of_ended_reason(item.second); });
  const std::string name = reused != notes.end() ? reused->first : std::string(ended_reason_prefix).append(hash);
  set_extensions(record, ended_reason_prefix, {{name, {version, hash + " " + std::to_string(version.clock)}}});
}

void keep_ends_of_drains(Record& record, const Record& before, const Version& version) {
  for (const auto& [name, note] : ended_reasons(before))
    if (find_extension(record, name) == nullptr) set_extensions(record, ended_reason_prefix, {{name, {version, note}}});
}

bool is_ended_by_reason(const Record& record, const Override& override_) {
  return std::ranges::any_of(ended_reasons(record), [&](const auto& item) {
    return item.second.starts_with(hash_of_reason(override_.reason) + " ") &&
           clock_of_ended_reason(item.second) > first_set(override_).clock;
  });
}

bool has_ended_override(const Record& record) {
  if (!record.extensions || !override_value(record)) return false;
  if (is_ended_by_reason(record, *record.override_)) return true;
  return std::ranges::any_of(*record.extensions, [&](const auto& item) {
    const std::string_view name = item.first;
    return !item.second.value && name.starts_with(ended_prefix) && item.second.version > first_set(*record.override_) &&
           record.override_->reason.starts_with(name.substr(ended_prefix.size()));
  });
}

}  // namespace muster::core
