#include "server/app/attention/failing_versions.hpp"

#include <algorithm>
#include <set>
#include <span>

#include "proto/model/utf8.hpp"
#include "server/api/v1/instance_document.hpp"

namespace muster::app {
namespace {

/// The oldest come first. They point into the search.
std::vector<Event> events_with_version(const EventSearch& search) {
  std::vector<Event> out;
  for (const std::string& bytes : search.found())
    if (const Event event = decode_event(bytes);
        !event.version.empty() && !event.has_unknown_cause() && search.matches(event))
      out.push_back(event);
  std::ranges::reverse(out);
  return out;
}

/// The version that this instance had before it last got `version`.
std::string_view earlier_version_of(std::span<const Event> events, const FailureSeries& series) {
  std::string_view out;
  for (const Event& event : events) {
    if (event.id != series.id || event.at_ms > series.last_ms) continue;
    if (event.version != series.version)
      out = event.version;
    else if (!event.previous_version.empty())
      out = event.previous_version;
  }
  return out;
}

/// The version that the service had when the first instance with `version` came.
std::string_view earlier_version_in_service(const std::vector<Event>& events,
                                            const std::vector<RunningVersion>& running, const std::string& version) {
  const auto arrival = std::ranges::find(events, version, &Event::version);
  if (arrival == events.end() || arrival->old_status) return arrival == events.end() ? "" : arrival->previous_version;
  std::string_view out;
  for (const RunningVersion& one : running) {
    if (one.registered_ms >= arrival->at_ms) continue;
    if (one.version == version) return "";  // it is not new
    if (!one.version.empty()) out = one.version;
  }
  if (arrival != events.begin()) return std::prev(arrival)->version;
  std::set<std::string_view> later_ids;
  for (const Event& event : events) {
    if (!event.old_status) later_ids.insert(event.id);
    if (!later_ids.insert(event.id).second) continue;
    const std::string_view before = event.previous_version.empty() ? event.version : event.previous_version;
    return before == version ? "" : before;
  }
  return out;
}

}  // namespace

std::string version_of(const core::Entry& entry) {
  constexpr std::size_t version_bytes_max = 64;
  if (!entry.record.registration) return "";
  api::v1::InstanceDocument document;
  document.open(entry);
  const std::string_view version = document.metadata("version").value_or("");
  if (version.size() <= version_bytes_max) return std::string(version);
  return std::string(model::utf8_prefix(version, version_bytes_max)).append("\u2026");
}

void read_versions(const EventSearch& events, const std::vector<RunningVersion>& running, FailureSeries& series) {
  const std::vector<Event> known = events_with_version(events);
  // The instance may have registered with another version since it failed, even in the same millisecond.
  std::span<const Event> until_failure = known;
  for (std::size_t at = 0; at < known.size(); ++at) {
    const Event& event = known[at];
    if (event.id != series.id || event.at_ms != series.last_ms || !event.old_status) continue;
    series.version = event.version;
    until_failure = std::span(known).first(at + 1);
  }
  if (series.version.empty()) return;
  series.previous_version = earlier_version_of(until_failure, series);
  if (series.previous_version.empty())
    series.previous_version = earlier_version_in_service(known, running, series.version);
}

}  // namespace muster::app
