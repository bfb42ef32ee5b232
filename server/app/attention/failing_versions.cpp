#include "server/app/attention/failing_versions.hpp"

#include <algorithm>
#include <set>
#include <span>

#include <nlohmann/json.hpp>

#include "proto/model/utf8.hpp"
#include "proto/v1/read_time.hpp"
#include "server/api/v1/instance_document.hpp"

namespace muster::app {
namespace {

struct VersionEvent {
  std::string id, version, previous_version;
  core::WallMs at_ms = 0;
  bool registers = false;
};

std::vector<VersionEvent> events_with_version(std::string_view document) {
  // The rest of the daemon uses ordered_json too, so the library's templates are compiled only once.
  const auto page = nlohmann::ordered_json::parse(document, nullptr, /*allow_exceptions=*/false);
  std::vector<VersionEvent> out;
  if (!page.contains("events")) return out;
  for (const nlohmann::ordered_json& event : page["events"]) {
    const auto text = [&event](const char* name) {
      const auto found = event.find(name);
      return found != event.end() && found->is_string() ? found->get<std::string>() : std::string();
    };
    if (!text("version").empty())
      out.push_back({text("id"), text("version"), text("previous_version"),
                     muster::v1::read_rfc3339(text("at")).value_or(0), text("old_status").empty()});
  }
  return out;
}

/// The version that this instance had before it last got `version`.
std::string earlier_version_of(std::span<const VersionEvent> events, const FailureSeries& series) {
  std::string out;
  for (const VersionEvent& event : events) {
    if (event.id != series.id || event.at_ms > series.last_ms) continue;
    if (event.version != series.version)
      out = event.version;
    else if (!event.previous_version.empty())
      out = event.previous_version;
  }
  return out;
}

/// The version that the service had when the first instance with `version` came.
std::string earlier_version_in_service(const std::vector<VersionEvent>& events,
                                       const std::vector<RunningVersion>& running, const std::string& version) {
  const auto arrival = std::ranges::find(events, version, &VersionEvent::version);
  if (arrival == events.end() || !arrival->registers) return arrival == events.end() ? "" : arrival->previous_version;
  std::string out;
  for (const RunningVersion& one : running) {
    if (one.registered_ms >= arrival->at_ms) continue;
    if (one.version == version) return "";  // it is not new
    if (!one.version.empty()) out = one.version;
  }
  if (arrival != events.begin()) return std::prev(arrival)->version;
  std::set<std::string_view> later_ids;
  for (const VersionEvent& event : events) {
    if (event.registers) later_ids.insert(event.id);
    if (!later_ids.insert(event.id).second) continue;
    const std::string& before = event.previous_version.empty() ? event.version : event.previous_version;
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

void read_versions(std::string_view events, const std::vector<RunningVersion>& running, FailureSeries& series) {
  const std::vector<VersionEvent> known = events_with_version(events);
  // The instance may have registered with another version since it failed, even in the same millisecond.
  std::span<const VersionEvent> until_failure = known;
  for (std::size_t at = 0; at < known.size(); ++at) {
    const VersionEvent& event = known[at];
    if (event.id != series.id || event.at_ms != series.last_ms || event.registers) continue;
    series.version = event.version;
    until_failure = std::span(known).first(at + 1);
  }
  if (series.version.empty()) return;
  series.previous_version = earlier_version_of(until_failure, series);
  if (series.previous_version.empty())
    series.previous_version = earlier_version_in_service(known, running, series.version);
}

}  // namespace muster::app
