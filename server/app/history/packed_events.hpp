#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/app/history/coverage.hpp"

// Keeps only what the rules for episodes need of each event: 40 bytes, where its stored form takes about 150. The rules
// cannot run on single pages, since a node numbers events as it learns of them, which may be hours after their time.
namespace muster::app::history {

/// Stands for a string in `Texts`. Equal strings have the same value.
enum class Text : std::uint32_t { none };

/// Stores each distinct string once.
class Texts {
 public:
  Texts();
  ~Texts();
  Texts(const Texts&) = delete;
  Texts& operator=(const Texts&) = delete;

  Text add(std::string_view text);
  /// The view is valid until the next `add`.
  std::string_view view(Text text) const;
  std::string operator[](Text text) const { return std::string(view(text)); }
  std::size_t bytes() const;
  /// Frees the memory that only `add` needs. Do not call `add` afterwards.
  void seal();

 private:
  struct Index;
  std::string bytes_;  ///< each string after its length
  std::unique_ptr<Index> index_;
};

enum class Cause : std::uint8_t {
  other,
  registered,
  changed,
  drained,
  undrained,
  cancelled,
  reachable_again,
  check_failing,
  check_passing,
};
enum class Listing : std::uint8_t { absent, up, down, starting, out_of_service, other };

struct InstanceEvent {
  Moment from = {};
  Text service = {};  ///< as it is shown
  Text id = {};
  Text address = {};  ///< only where a rule may name the host
  Text version = {};
  Text previous_version = {};
  Text reason = {};  ///< Of a decision, it is the end of the episode's text: `, by alice: new disk`.
  Text author = {};  ///< who has set or ended a drain
  Cause cause = Cause::other;
  Listing before = Listing::absent;
  Listing after = Listing::absent;
  bool is_crash : 1 = false;
  bool has_remark : 1 = false;  ///< it was deregistered because its program failed
  bool has_finding : 1 = false;
  bool fails_open : 1 = false;      ///< callers get it although it shows no sign of life
  bool is_unexplained : 1 = false;  ///< it left while the node was away, or for a cause of a later release
  bool is_new_incarnation : 1 = false;
  bool is_of_absent : 1 = false;  ///< the drain of an id that is not registered
  bool has_end : 1 = false;       ///< of a drain

  bool arrives() const { return before == Listing::absent && after != Listing::absent; }
  bool leaves() const { return before != Listing::absent && after == Listing::absent; }
  bool recovers() const {
    return cause == Cause::check_passing || (after == Listing::up && before != Listing::up && !fails_open);
  }
  bool is_decision() const { return cause == Cause::drained || cause == Cause::undrained || is_unexplained; }
};

/// The beginning or the end of a service's outage or failover.
struct OutageEvent {
  Moment from = {};
  std::optional<Moment> began_at = {};  ///< of an end, or of a repeated beginning
  Text service = {};
  Finding finding = Finding::none;
  Text served_by = {};
  bool is_failover = false;
  bool is_end = false;
};

/// An event of a node or of a preservation.
struct RegistryEvent {
  Moment from = {};
  std::optional<Moment> away_since = {};
  std::uint8_t cause = 0;    ///< see api::v1::event_causes
  std::string subject = {};  ///< empty for `node_started`, until the node has looked up its address
  std::uint64_t node = 0;
  Finding finding = Finding::none;
  std::string reason = {};
};

/// A split was set or ended, or its guard has acted.
struct SplitEvent {
  Moment from = {};
  Text service = {};
  std::uint8_t cause = 0;  ///< see api::v1::event_causes
  Text text = {};
};

struct PackedEvents {
  /// Whoever adds events stops here. The episodes need the rest of about 50 MB.
  static constexpr std::size_t bytes_max = std::size_t{31} << 20;

  /// With `with_reserves`, the reserves of a service count as a service of their own. Otherwise they are left out.
  explicit PackedEvents(bool with_reserves) : with_reserves_(with_reserves) {}
  /// Ignores what is attached to the event.
  void add(const Event& event);
  /// Returns the service as it is shown.
  Text add_service(std::string_view name, bool of_reserves = false);
  /// The name in the API of what add_service() has returned.
  std::string_view name_of(Text service) const { return texts.view(names_.at(service)); }
  /// Includes what the rules will need for these events.
  std::size_t bytes() const;

  Texts texts;
  std::vector<InstanceEvent> of_instances;
  std::vector<OutageEvent> of_outages;
  std::vector<RegistryEvent> of_registry;
  std::vector<SplitEvent> of_splits;
  bool has_left_reserves_out = false;

 private:
  InstanceEvent packed(const Event& event);

  bool with_reserves_;
  boost::unordered_flat_map<Text, Text> names_;
  boost::unordered_flat_map<std::pair<Text, bool>, Text> services_;
  boost::unordered_flat_map<decltype(model::IpAddress::bytes), Text> addresses_;
  std::size_t failures_ = 0;  ///< at most so many failures can come of the events
};

}  // namespace muster::app::history
