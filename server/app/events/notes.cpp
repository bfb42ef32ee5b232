#include "server/app/events/notes.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <string_view>
#include <utility>

#include "proto/model/service_name.hpp"
#include "proto/model/sorting.hpp"

namespace muster::app {
namespace {

constexpr std::size_t notes_of_a_kind_max = 3;
/// Few programs need longer. One that does only gets a note.
constexpr std::chrono::milliseconds start_patience = std::chrono::minutes(5);
constexpr std::string_view after_deployment =
    "Read the application's log. If a deployment has brought this, roll it back.";

/// The instances of one host or one service.
struct NoteGroup {
  std::vector<std::string> names;
  std::string about;  ///< the name of the host, or the latest failure
  core::WallMs at_ms = 0;
  std::string only_service;          ///< of a host's instances; empty if they have several
  bool is_version_replaced = false;  ///< that of the latest failure
  bool may_be_more = false;
};
using NoteGroups = std::map<std::string, NoteGroup>;

struct Note {
  std::string summary;
  std::string detail;
  std::string_view advice;
};

std::string instances_in(const NoteGroup& group) {
  return std::to_string(group.names.size()) + (group.may_be_more ? " or more" : "") +
         (group.names.size() == 1 && !group.may_be_more ? " instance" : " instances");
}

Note note_of_evictions(const std::string& address, const NoteGroup& group) {
  const std::string name = group.about.empty() ? "" : " (" + group.about + ")";
  return {"Host " + address + name + " has lost " + instances_in(group),
          "evicted for lack of heartbeats: " + some_names(group.names),
          "Check the host and its applications. They are listed again when they register."};
}

Note note_of_failures(const std::string& service, const NoteGroup& group) {
  return {instances_in(group) + " of " + model::name_with_slashes(service) + " failed",
          some_names(group.names) + " (" + group.about + ")",
          group.is_version_replaced ? "The version that failed has been replaced." : after_deployment};
}

Note note_of_slow_starts(const std::string& service, const NoteGroup& group) {
  return {instances_in(group) + " of " + model::name_with_slashes(service) + " began to start",
          "still STARTING: " + some_names(group.names), after_deployment};
}

/// The largest groups come first, and of these the latest.
void write_note_groups(v1::JsonWriter& out, const NoteGroups& groups, std::string_view kind,
                       Note (*note_of)(const std::string&, const NoteGroup&)) {
  std::vector<const NoteGroups::value_type*> order;
  for (const auto& group : groups) order.push_back(&group);
  model::stable_sort(order, std::greater(),
                     [](const auto* one) { return std::pair(one->second.names.size(), one->second.at_ms); });
  for (std::size_t at = 0; at < std::min(order.size(), notes_of_a_kind_max); ++at) {
    const auto& [name, group] = *order[at];
    Note note = note_of(name, group);
    if (at + 1 == notes_of_a_kind_max && order.size() > notes_of_a_kind_max)
      note.detail.append("; further such ").append(kind).append("s: ").append(std::to_string(order.size() - at - 1));
    out.open_object().text(kind, name).text("summary", note.summary).time("at", group.at_ms);
    if (!group.only_service.empty()) out.text("only_service", group.only_service);
    out.text("detail", note.detail).text("advice", note.advice).close_object();
  }
}

}  // namespace

void write_notes(v1::JsonWriter& out, const NoteFacts& facts, core::WallMs now_ms) {
  NoteGroups evicted, failed, slow;
  for (const Loss& loss : facts.losses) {
    const bool has_failed = !loss.failure.empty();
    const std::string& host = loss.address.empty() ? loss.host_name : loss.address;
    NoteGroup& group = has_failed ? failed[loss.service] : evicted[host];
    if (!has_failed) group.only_service = group.names.empty() || group.only_service == loss.service ? loss.service : "";
    group.names.push_back(has_failed ? loss.id : instance_label(loss.service, loss.id));
    if (has_failed && loss.at_ms >= group.at_ms) {
      group.about = loss.failure;
      group.is_version_replaced = loss.is_version_replaced;
    }
    if (!has_failed && !loss.host_name.empty() && loss.host_name != host) group.about = loss.host_name;
    group.at_ms = std::max(group.at_ms, loss.at_ms);
    group.may_be_more = loss.may_be_more;
  }
  for (const Starting& one : facts.starting) {
    if (now_ms - one.since_ms < start_patience.count()) continue;
    NoteGroup& group = slow[one.service];
    group.names.push_back(one.id);
    group.at_ms = std::max(group.at_ms, one.since_ms);
  }
  out.open_array();
  write_note_groups(out, evicted, "host", note_of_evictions);
  write_note_groups(out, failed, "service", note_of_failures);
  write_note_groups(out, slow, "service", note_of_slow_starts);
  out.close_array();
}

std::string instance_label(const std::string& service, const std::string& id) {
  const bool names_service = id.starts_with(service) && id.find_first_of("-_.:", service.size()) == service.size();
  return names_service ? id : model::name_with_slashes(service) + " " + id;
}

std::string some_names(const std::vector<std::string>& names, std::size_t shown_max) {
  std::string text;
  for (std::size_t at = 0; at < std::min(names.size(), shown_max); ++at) text += (at == 0 ? "" : ", ") + names[at];
  return names.size() > shown_max ? text + " and " + std::to_string(names.size() - shown_max) + " more" : text;
}

}  // namespace muster::app
