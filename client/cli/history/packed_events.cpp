#include "client/cli/history/packed_events.hpp"

#include <algorithm>
#include <array>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstring>
#include <limits>

#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli::history {
namespace {

using TextLength = std::uint16_t;

Cause cause_named(std::string_view name) {
  constexpr std::array<std::string_view, 9> names{
      "",          "registered",      "changed",       "drained",      "undrained",
      "cancelled", "reachable_again", "check_failing", "check_passing"};
  const auto* const found = std::ranges::find(names, name);
  return found == names.end() ? Cause::other : static_cast<Cause>(found - names.begin());
}

Listing listing_named(std::string_view status) {
  constexpr std::array<std::string_view, 5> names{"", "UP", "DOWN", "STARTING", "OUT_OF_SERVICE"};
  return static_cast<Listing>(std::ranges::find(names, status) - names.begin());
}

InstanceEvent packed_instance_event(const Document& event, Moment at, Texts& texts) {
  const std::string cause = event["cause"].text();
  const std::string finding = event["finding"].text();
  const std::string id = event["id"].text();
  InstanceEvent out{
      .from = at,
      .service = texts.add(shown_service(event["service"].text()) + (event["reserve"] ? " (reserve)" : "")),
      .id = texts.add(id.empty() ? event["absent_id"].text() : id),
      .version = texts.add(event["version"].text()),
      .previous_version = texts.add(event["previous_version"].text()),
      .cause = cause_named(cause),
      .before = listing_named(event["old_status"].text()),
      .after = listing_named(event["new_status"].text())};
  const std::string remark = event["remark"].text();
  out.is_crash = finding == "crashed";
  out.has_remark = !remark.empty();
  out.has_finding = !finding.empty();
  out.fails_open = out.cause == Cause::check_failing ||
                   (finding == "no_response" && out.before == Listing::down && out.after == Listing::up);
  out.is_unexplained =
      finding == "cause_unknown" ||
      (out.leaves() && !is_one_of(cause, {"cancelled", "expired", "preservation_expired", "preservation_released"}));
  out.is_new_incarnation =
      std::ranges::any_of(event["changed"].items(), [](const Document& one) { return one.is("incarnation"); });
  out.is_of_absent = id.empty();
  out.has_end = static_cast<bool>(event["until"]);
  if (out.is_decision()) {
    const std::string by = by_text(event);
    const std::string reason = event["reason"].text();
    out.author_or_kind = texts.add(out.is_unexplained ? event_words(event) : by);
    out.reason = texts.add((by.empty() ? "" : ", " + by) + (reason.empty() ? "" : ": " + reason));
  } else {
    out.reason = texts.add(out.has_remark ? remark : event["reason"].text());
  }
  if (!out.arrives() && out.cause != Cause::cancelled) out.address = texts.add(event["address"].text());
  return out;
}

}  // namespace

struct Texts::Index {
  /// Hashes and compares a Text as its string.
  struct ByString {
    using is_transparent = void;
    const Texts* texts = nullptr;

    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
    std::size_t operator()(Text text) const { return (*this)(texts->view(text)); }
    bool operator()(Text one, Text other) const { return one == other; }
    bool operator()(std::string_view one, Text other) const { return one == texts->view(other); }
    bool operator()(Text one, std::string_view other) const { return texts->view(one) == other; }
  };

  explicit Index(const Texts* texts) : known(0, ByString{texts}, ByString{texts}) {}
  boost::unordered_flat_set<Text, ByString, ByString> known;
};

Texts::Texts() : bytes_(sizeof(TextLength), '\0'), index_(std::make_unique<Index>(this)) {
  bytes_.reserve(PackedEvents::bytes_max);  // growing would double it; the system provides the pages as they fill
}

Texts::~Texts() = default;

Text Texts::add(std::string_view text) {
  if (text.empty()) return Text::none;
  text = text.substr(0, std::numeric_limits<TextLength>::max());
  if (const auto found = index_->known.find(text); found != index_->known.end()) return *found;
  const std::size_t place = bytes_.size();
  const auto length = static_cast<TextLength>(text.size());
  bytes_.append(sizeof length, '\0').append(text);
  std::memcpy(&bytes_[place], &length, sizeof length);
  return *index_->known.insert(static_cast<Text>(place)).first;
}

std::string_view Texts::view(Text text) const {
  const auto place = static_cast<std::size_t>(text);
  TextLength length = 0;
  std::memcpy(&length, &bytes_[place], sizeof length);
  return {bytes_.data() + place + sizeof length, length};
}

std::size_t Texts::bytes() const {
  return bytes_.size() + (index_ ? index_->known.bucket_count() * (sizeof(Text) + 1) : 0);
}

void Texts::seal() {
  index_.reset();
}

PackedEvents::PackedEvents(bool with_reserves) : with_reserves_(with_reserves) {
  of_instances.reserve(bytes_max / sizeof(InstanceEvent));
}

void PackedEvents::add(const Document& event) {
  const auto at = moment_of(event["at"]);
  if (!at) return;
  if (event["reserve"] && !with_reserves_) {
    has_left_reserves_out = true;
    return;
  }
  if (is_outage_event(event)) {
    const std::string cause = event["cause"].text();
    of_outages.push_back({.from = *at,
                          .began_at = moment_of(event["began_at"]),
                          .service = texts.add(shown_service(event["name"].text())),
                          .finding = texts.add(event["finding"].text()),
                          .served_by = texts.add(event["served_by"].text()),
                          .is_failover = is_one_of(cause, {"failover_began", "failover_ended"}),
                          .is_end = is_one_of(cause, {"outage_ended", "failover_ended"})});
    return;
  }
  if (!event["kind"]) {
    const InstanceEvent& added = of_instances.emplace_back(packed_instance_event(event, *at, texts));
    if (added.has_remark || added.fails_open || added.after == Listing::down ||
        (added.leaves() && added.cause != Cause::cancelled))
      ++failures_;
    return;
  }
  const std::string kind = event["kind"].text();
  std::string subject = event["name"].text();
  if (event["cause"].is("preservation_began")) {
    subject = kind == "all" ? "the whole registry" : kind + " " + shown_service(subject);
  } else if (!event["cause"].text().starts_with("node_")) {
    return;
  }
  of_registry.push_back({*at, moment_of(event["away_since"]), event["cause"].text(), subject, event["finding"].text(),
                         event["reason"].text()});
}

std::size_t PackedEvents::bytes() const {
  constexpr std::size_t instance_event_bytes = sizeof(InstanceEvent) + 20;  // with the lists that point to it
  constexpr std::size_t failure_bytes = 32;
  constexpr std::size_t outage_event_bytes = 300;      // with its share of a Downtime
  constexpr std::size_t registry_event_bytes = 1'000;  // with its strings, and the episode that it may become
  return texts.bytes() + of_instances.size() * instance_event_bytes + failures_ * failure_bytes +
         of_outages.size() * outage_event_bytes + of_registry.size() * registry_event_bytes;
}

}  // namespace muster::cli::history
