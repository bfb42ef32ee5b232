#include "server/app/history/packed_events.hpp"

#include <cstring>
#include <limits>

#include <boost/unordered/unordered_flat_set.hpp>

#include "proto/model/service_name.hpp"
#include "server/core/encoding/author.hpp"
#include "server/core/encoding/override_texts.hpp"

namespace muster::app::history {
namespace {

using TextLength = std::uint16_t;

Cause cause_of(const Event& event) {
  switch (event.cause) {
    case cause_number("registered"):
      return Cause::registered;
    case cause_number("changed"):
      return Cause::changed;
    case cause_number("drained"):
      return Cause::drained;
    case cause_number("undrained"):
      return Cause::undrained;
    case cause_number("cancelled"):
      return Cause::cancelled;
    case cause_number("reachable_again"):
      return Cause::reachable_again;
    case cause_number("check_failing"):
      return Cause::check_failing;
    case cause_number("check_passing"):
      return Cause::check_passing;
    default:
      return Cause::other;
  }
}

Listing listing_of(std::optional<core::Status> status) {
  if (!status) return Listing::absent;
  if (status == core::Status::up) return Listing::up;
  if (status == core::Status::down) return Listing::down;
  if (status == core::Status::starting) return Listing::starting;
  return status == core::Status::out_of_service ? Listing::out_of_service : Listing::other;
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

Texts::Texts() : bytes_(sizeof(TextLength), '\0'), index_(std::make_unique<Index>(this)) {}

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

Text PackedEvents::add_service(std::string_view name, bool of_reserves) {
  const Text plain = texts.add(name);
  const auto [place, is_new] = services_.try_emplace({plain, of_reserves});
  if (is_new) {
    place->second = texts.add(model::name_with_slashes(name) + (of_reserves ? " (reserve)" : ""));
    names_.emplace(place->second, plain);
  }
  return place->second;
}

InstanceEvent PackedEvents::packed(const Event& event) {
  const Finding finding = event.finding();
  const bool is_known = !event.has_unknown_cause();  // a later release may use the texts differently
  InstanceEvent out{.from = moment_of(event.at_ms),
                    .service = add_service(event.name, event.is_of_reserve),
                    .id = texts.add(event.id),
                    .version = is_known ? texts.add(event.version) : Text::none,
                    .previous_version = is_known ? texts.add(event.previous_version) : Text::none,
                    .cause = cause_of(event),
                    .before = listing_of(event.old_status),
                    .after = listing_of(event.new_status)};
  const std::string_view remark = out.cause == Cause::cancelled ? core::remark_of_author(event.by) : "";
  out.is_crash = finding == Finding::crashed;
  out.has_remark = !remark.empty();
  out.has_finding = finding != Finding::none;
  out.fails_open = out.cause == Cause::check_failing ||
                   (finding == Finding::no_response && out.before == Listing::down && out.after == Listing::up);
  out.is_unexplained = finding == Finding::cause_unknown || (out.leaves() && !is_known);
  out.is_new_incarnation = event.changed.has(api::v1::Aspect::incarnation);
  out.is_of_absent = event.is_drain_of_absent();
  out.has_end = event.other_ms.value_or(0) != 0;
  if (out.is_decision()) {
    const std::string_view by = core::author_as_written(event.by);
    out.author = texts.add(by);
    std::string text(by.empty() ? "" : core::is_author_via(event.by) ? ", " : ", by ");
    out.reason = texts.add(text.append(by).append(event.reason.empty() ? "" : ": ").append(event.reason));
  } else {
    out.reason = texts.add(out.has_remark ? remark : event.reason);
  }
  if (event.address && !out.arrives() && out.cause != Cause::cancelled) {
    const auto [place, is_new] = addresses_.try_emplace(event.address->bytes);
    if (is_new) place->second = texts.add(model::to_string(*event.address));
    out.address = place->second;
  }
  return out;
}

void PackedEvents::add(const Event& event) {
  const Moment at = moment_of(event.at_ms);
  std::optional<Moment> other;
  if (event.other_ms.value_or(0) != 0) other = moment_of(*event.other_ms);
  if (event.is_of_instance()) {
    if (event.is_of_reserve && !with_reserves_) {
      has_left_reserves_out = true;
      return;
    }
    const InstanceEvent& added = of_instances.emplace_back(packed(event));
    if (added.has_remark || added.fails_open || added.after == Listing::down ||
        (added.leaves() && added.cause != Cause::cancelled))
      ++failures_;
  } else if (event.subject() == EventSubject::service) {
    of_outages.push_back(
        {.from = at,
         .began_at = other,
         .service = add_service(event.name),
         .finding = event.finding(),
         .served_by = texts.add(event.host_name),
         .is_failover = !event.is_of_outage(),
         .is_end = event.cause == cause_number("outage_ended") || event.cause == cause_number("failover_ended")});
  } else if (event.subject() == EventSubject::split) {
    std::string text(event.reason.empty() ? "all versions get calls by their own weights" : event.reason);
    if (!event.by.empty()) text.append(", by ").append(event.by);
    of_splits.push_back({at, add_service(event.name), event.cause, texts.add(text)});
  } else if (event.is_of_node() || event.cause == cause_number("preservation_began")) {
    std::string subject(event.name);
    if (event.is_preservation()) {
      subject = event.scope == core::ScopeKind::all
                    ? "the whole registry"
                    : std::string(core::to_string(event.scope)) + " " + model::name_with_slashes(subject);
    }
    of_registry.push_back({at, other, event.cause, subject, event.node, event.finding(), std::string(event.reason)});
  }
}

std::size_t PackedEvents::bytes() const {
  constexpr std::size_t instance_event_bytes = sizeof(InstanceEvent) + 20;  // with the lists that point to it
  constexpr std::size_t failure_bytes = 32;
  constexpr std::size_t outage_event_bytes = 300;      // with its share of a Downtime
  constexpr std::size_t registry_event_bytes = 1'000;  // with its strings, and the episode that it may become
  constexpr std::size_t map_entry_bytes = 40;
  return texts.bytes() + (names_.size() + services_.size() + addresses_.size()) * map_entry_bytes +
         of_instances.size() * instance_event_bytes + failures_ * failure_bytes +
         of_outages.size() * outage_event_bytes + (of_registry.size() + of_splits.size()) * registry_event_bytes;
}

}  // namespace muster::app::history
