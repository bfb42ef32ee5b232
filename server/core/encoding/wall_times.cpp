#include "server/core/encoding/wall_times.hpp"

#include <string>
#include <utility>

#include "server/core/encoding/extensions.hpp"
#include "server/core/encoding/fields.hpp"

namespace muster::core {
namespace {

/// Each part of a record has its own extension, so that writes on both sides of a split keep their times. Its value is
/// this label and the time.
std::string label_of_write(const Version& version) {
  return std::to_string(version.clock).append(".").append(std::to_string(version.origin.node)).append(",");
}

}  // namespace

WallMs time_of_write(const Record& record, const Version& version) {
  const auto version_ms = static_cast<WallMs>(time_of(version));
  if (!record.extensions) return version_ms;
  for (const auto& [name, entry] : *record.extensions) {
    if (!name.starts_with(family::wall_times.prefix) || !entry.value) continue;
    const std::string label = label_of_write(version);
    if (!entry.value->starts_with(label)) continue;
    std::string_view digits = std::string_view(*entry.value).substr(label.size());
    return take_time(digits).value_or(version_ms);
  }
  return version_ms;
}

void set_times_of_writes(Record& record, const Record& before, const std::function<bool(const Version&)>& is_new,
                         WallMs now_ms) {
  model::Extensions times;
  const auto add = [&](std::string_view part, const Version& version) {
    if (is_new(version))
      times[family::wall_times.name(part)] = {version, label_of_write(version) + std::to_string(now_ms)};
  };
  if (record.registration) add("registration", record.registration->version);
  if (record.override_) add("override", record.override_->version);
  if (record.unreachable) add("unreachable", record.unreachable->version);
  if (record.tombstone) add("end", record.tombstone->version());
  if (is_unreachable(before)) add("home", record.home.version);  // no other move of a lease is shown
  add("not_probed", field::probe_obstacle.in(record).version);
  if (record.metadata_overrides)
    for (const auto& [key, entry] : *record.metadata_overrides) add(decimal_hash(key), entry.version);
  set_extensions(record, std::move(times));
}

void set_time_of_override(Record& record, WallMs time_ms, const Version& version) {
  set_extension(record, family::wall_times.name("override"),
                {version, label_of_write(record.override_->version) + std::to_string(time_ms)});
}

}  // namespace muster::core
