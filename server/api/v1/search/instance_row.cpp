#include "server/api/v1/search/instance_row.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/api/v1/instance_document.hpp"
#include "server/api/v1/search/text_index.hpp"
#include "server/core/values/failure_facts.hpp"
#include "server/core/values/gateway.hpp"
#include "server/core/values/status_rules.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::size_t whole_row_bytes_max = 4096;
/// For the metadata of a shortened row, and as many for its overrides.
constexpr std::size_t short_metadata_bytes_max = 1024;
constexpr std::size_t metadata_syntax_bytes = 6;
constexpr std::size_t override_syntax_bytes = 70;

/// The order is that of core::visible_status(), so the first cause decides the status.
void write_causes(muster::v1::JsonWriter& out, const FoundInstance& found, const std::string& home) {
  const auto cause = [&](std::string_view name, core::WallMs since_ms, std::string_view by) {
    out.open_object().text("cause", name).time("since", since_ms).text_or_null("by", by).close_object();
  };
  const core::Record& record = found.entry->record;
  const core::Registration& registration = *record.registration;
  const bool overridden = core::override_value(record).has_value();
  const bool reports = registration.reported != core::Status::up && !(overridden && core::replaced_status(record));
  const bool report_decides = !core::can_be_overridden(registration.reported);
  out.key("why").open_array();
  if (reports && report_decides) cause("reported", core::reported_since(record), {});
  if (found.entry->presumed_dead()) cause("unreachable", core::WallMs{found.entry->presumed_dead_s} * 1000, {});
  if (overridden)
    cause(found.facts.drained ? "drained" : "overridden", core::overridden_since(record), override_out(record).by);
  if (core::is_unreachable(record))
    cause(core::awaits_first_check(record) ? "check_pending" : "unreachable",
          core::time_of_write(record, record.unreachable->version), home);
  if (reports && !report_decides) cause("reported", core::reported_since(record), {});
  if (found.entry->lacks_share()) cause("split", found.entry->times.updated_ms, {});
  if (found.facts.idle) cause("idle_reserve", found.entry->times.updated_ms, {});
  if (found.lease.state != core::LeaseState::ok)
    cause(core::to_string(found.lease.state), core::WallMs{found.lease.since_s} * 1000, home);
  if (const auto failure = found.facts.suspected ? core::last_failure(record) : std::nullopt)
    cause("suspected", failure->began_ms, {});
  out.close_array();
}

std::string row_text(const muster::v1::InstanceOut& instance, const FoundInstance& found, const std::string& home,
                     bool truncated) {
  std::string text;
  muster::v1::JsonWriter out(text);
  out.open_object();
  muster::v1::write_instance_members(out, instance);
  out.text("health", instance_healths[static_cast<std::size_t>(found.facts.health())]);
  out.text("api", found.facts.eureka ? "eureka" : "native").text("home_node", home);
  if (const std::string_view gateway = core::gateway_of(found.entry->record); !gateway.empty())
    out.text("renews_at", gateway);
  write_causes(out, found, home);
  if (found.is_exact) out.boolean("exact", true);
  if (truncated) out.boolean("truncated", true);
  out.close_object();
  return text;
}

using MetadataEntry = std::pair<std::string_view, std::string_view>;

std::string_view key_in_row(const MetadataEntry& entry) {
  return entry.first;
}
std::string_view key_in_row(const muster::v1::MetadataOverrideOut& entry) {
  return entry.key;
}
bool has_word(const MetadataEntry& entry, const std::vector<std::string>& words) {
  const std::string text = words.empty() ? "" : folded(std::string(entry.first).append("=").append(entry.second));
  return std::ranges::any_of(words, [&](const std::string& word) { return text.contains(word); });
}
std::size_t bytes_in_row(const MetadataEntry& entry) {
  return entry.first.size() + entry.second.size() + metadata_syntax_bytes;
}
std::size_t bytes_in_row(const muster::v1::MetadataOverrideOut& entry) {
  return entry.key.size() + entry.value.value_or("").size() + entry.registered.value_or("").size() +
         override_syntax_bytes;
}

/// Returns the entries that fit into a shortened row. The weight comes first, since operators change it from lists.
template <class Item>
std::vector<Item> some_of(std::span<const Item> entries) {
  std::vector<Item> out;
  std::size_t bytes = 0;
  for (const bool weight : {true, false}) {
    for (const Item& entry : entries) {
      if ((key_in_row(entry) == "weight") != weight || bytes + bytes_in_row(entry) > short_metadata_bytes_max) continue;
      bytes += bytes_in_row(entry);
      out.push_back(entry);
    }
  }
  return out;
}

}  // namespace

std::string instance_row(const FoundInstance& found, const core::NodeNames& nodes,
                         const std::vector<std::string>& words) {
  InstanceDocument document;
  document.open(*found.entry);
  muster::v1::InstanceOut instance = document.content(found.lease.state);
  const core::Record& record = found.entry->record;
  const std::string home = core::is_checked(record) ? "" : nodes.name(record.home.node.node);
  std::string whole = row_text(instance, found, home, /*truncated=*/false);
  if (whole.size() <= whole_row_bytes_max) return whole;

  model::PayloadView payload;
  payload.address = instance.payload->address;
  payload.host_name = instance.payload->host_name;
  payload.port = instance.payload->port;
  payload.secure_port = instance.payload->secure_port;
  payload.checks = instance.payload->checks;
  payload.country_id = instance.payload->country_id;
  payload.data_center = instance.payload->data_center;
  std::vector<MetadataEntry> found_first;
  for (const bool is_found : {true, false})
    for (const MetadataEntry& entry : instance.metadata)
      if (has_word(entry, words) == is_found) found_first.push_back(entry);
  const auto metadata = some_of<MetadataEntry>(found_first);
  const auto metadata_overrides = some_of(instance.metadata_overrides);
  instance.payload = &payload;
  instance.metadata = metadata;
  instance.metadata_overrides = metadata_overrides;
  return row_text(instance, found, home, /*truncated=*/true);
}

}  // namespace muster::api::v1
