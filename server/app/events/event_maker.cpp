#include "server/app/events/event_maker.hpp"

#include <utility>

#include "proto/model/utf8.hpp"
#include "server/app/releases/split_document.hpp"
#include "server/core/encoding/shown_reason.hpp"
#include "server/store/snapshot_format.hpp"

namespace muster::app {
namespace {

// A drain of many instances repeats its reason in each event.
constexpr std::size_t event_reason_bytes_max = 256;
constexpr std::size_t event_weight_bytes_max = 16;
constexpr std::size_t event_version_bytes_max = 64;
constexpr std::size_t left_versions_max = 2'500;

/// Cuts a long text between two characters, and marks the cut.
std::string_view shortened_for_event(std::string_view text, std::size_t bytes_max, std::string& buffer) {
  if (text.size() <= bytes_max) return text;
  return buffer.assign(model::utf8_prefix(text, bytes_max)).append("\u2026");
}

/// Empty unless a node has decided the change by itself, and the cause does not say why.
std::string_view reason_behind(const core::Change& change) {
  switch (change.circumstance) {
    case core::Circumstance::fails_open:
      return "it still does not respond, but callers get it again because too few other instances work";
    case core::Circumstance::judged_anew:
      return "it has not responded yet, but what was known of its failure no longer applies";
    case core::Circumstance::reserve_needed:
      return "it is a reserve, and too few of the instances that callers should prefer work";
    case core::Circumstance::reserve_idle:
      return "it is a reserve, and enough of the instances that callers should prefer work";
    case core::Circumstance::doubted:
      return "nothing shows that it works, so it holds back no reserve that does";
    case core::Circumstance::undoubted:
      return "it has given a sign of life again";
    case core::Circumstance::check_failing:
      return change.new_status == core::Status::up ? "its check gets no response, but callers still get it"
                                                   : "its check gets no response";
    case core::Circumstance::check_passing:
      return "its check gets a response again";
    case core::Circumstance::split:
    case core::Circumstance::absent:
    case core::Circumstance::none:
      break;
  }
  return core::why_unreachable(change);
}

std::pair<std::uint8_t, std::string_view> cause_and_reason(const core::NodeChange& change) {
  switch (change.reach) {
    case core::Reach::relayed:
      return {cause_number("node_relayed"), "it has no connection to this node, but other nodes reach it"};
    case core::Reach::unreachable:
      return {cause_number("node_unreachable"), "no message arrives from it"};
    case core::Reach::left:
      return {cause_number("node_left"), "it has shut down, or was removed from the peers"};
    case core::Reach::linked:
      break;
  }
  if (!change.known) return {cause_number("node_joined"), "it has connected to this node"};
  return {cause_number("node_back"), change.away.count() == 0 ? reason_of_restart : "it is connected again"};
}

}  // namespace

std::uint8_t event_cause_of(const core::Change& change) {
  switch (change.circumstance) {
    case core::Circumstance::fails_open:
      if (core::is_checked(change.entry->record)) return cause_number("check_failing");
      [[fallthrough]];
    case core::Circumstance::judged_anew:
    case core::Circumstance::reserve_needed:
    case core::Circumstance::reserve_idle:
    case core::Circumstance::doubted:
    case core::Circumstance::undoubted:
      return cause_number("changed");
    case core::Circumstance::check_failing:
      return cause_number("check_failing");
    case core::Circumstance::check_passing:
      return cause_number("check_passing");
    case core::Circumstance::split:
    case core::Circumstance::absent:
    case core::Circumstance::none:
      break;
  }
  return cause_number(change.cause);
}

std::optional<SplitNews> split_news(const core::Fact& fact, const std::optional<core::ServiceSplit>& split) {
  if (fact.kind == core::FactKind::split && !fact.value) return SplitNews{cause_number("split_ended"), ""};
  if (!split) return std::nullopt;
  if (fact.version == split->fact.version) return SplitNews{cause_number("split_set"), shares_text(split->asked)};
  if (fact.kind != core::FactKind::take_back || split->taken_back.empty()) return std::nullopt;
  SplitNews out{cause_number("version_taken_back"), ""};
  for (const auto& [version, comparison] : split->taken_back)
    out.reason.append(out.reason.empty() ? "" : "; ").append(comparison_text(version, comparison));
  return out;
}

Event EventMaker::of(const core::Change& change) {
  const ChangeDetails details = reader_.read(change);
  Event event{
      .at_ms = change.at_ms,
      .node = change.node,
      .clock = change.clock,
      .cause = event_cause_of(change),
      .name = *change.entry->service,
      .reason = reason_behind(change),
      .is_of_reserve = core::is_reserve(change),
      .old_status = change.old_status,
      .new_status = change.new_status,
      .address = model::parse_ip_address(details.address),
      .changed = details.changed,
      .id = change.entry->id,
      .host_name = details.host_name,
      .old_weight = shortened_for_event(details.old_weight, event_weight_bytes_max, old_weight_),
      .new_weight = shortened_for_event(details.new_weight, event_weight_bytes_max, new_weight_),
      .version = shortened_for_event(details.version, event_version_bytes_max, version_),
      .previous_version = shortened_for_event(details.previous_version, event_version_bytes_max, previous_version_)};
  link_versions(event);
  if (!event.reason.empty()) return event;
  event.by = change.by;
  if (details.drain != nullptr) {
    event.other_ms = details.drain->until_ms;
    event.reason = shortened_for_event(core::shown_reason(*details.drain), event_reason_bytes_max, reason_);
  } else if (change.cause == core::Cause::expired && change.earlier && core::is_live(change.entry->record)) {
    // No removal has arrived: the peers have forgotten it. A tombstone in the record is that of an earlier life.
    event.node = event.clock = 0;
    event.at_ms = change.entry->times.evicted_ms;
    event.reason = "it left earlier, while this node was away; when and why is no longer known";
  }
  return event;
}

/// An instance that deregisters and returns with another version has been deployed too.
void EventMaker::link_versions(Event& event) {
  const auto key = [&event] { return store::checksum(event.id, store::checksum(event.name, 0)); };
  if (!event.new_status && !event.version.empty()) {
    if (left_.size() >= left_versions_max) {
      left_.swap(left_earlier_);
      left_.clear();
    }
    left_[key()] = event.version;
  } else if (!(left_.empty() && left_earlier_.empty()) && event.is(core::Cause::registered)) {
    const std::uint64_t instance = key();
    for (auto* versions : {&left_earlier_, &left_}) {
      const auto found = versions->find(instance);
      if (found == versions->end()) continue;
      previous_version_ = std::move(found->second);
      event.previous_version =
          previous_version_ == event.version ? std::string_view() : std::string_view(previous_version_);
      versions->erase(found);
    }
  }
}

Event EventMaker::of(const core::PreservationChange& change, core::WallMs at_ms) {
  return {.at_ms = at_ms,
          .node = change.node,
          .cause = change.began ? cause_number("preservation_began") : cause_number("preservation_ended"),
          .scope = change.preservation.kind,
          .name = change.preservation.name,
          .by = change.preservation.released_by,
          .reason = change.preservation.reason};
}

Event EventMaker::of(const core::NodeChange& change, core::WallMs at_ms) {
  const auto [cause, reason] = cause_and_reason(change);
  const bool was_away = change.away.count() != 0 && change.reach != core::Reach::relayed;
  return {.at_ms = at_ms,
          .cause = cause,
          .scope = core::ScopeKind::home,
          .other_ms = was_away ? at_ms - change.away.count() / 1000 : 0,
          .name = change.node,
          .reason = reason};
}

}  // namespace muster::app
