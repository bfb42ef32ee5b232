#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory_resource>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "proto/v1/json_writer.hpp"
#include "server/api/v1/event_query.hpp"
#include "server/app/events/change_details.hpp"
#include "server/app/events/notes.hpp"
#include "server/core/node.hpp"

namespace muster::app {

/// The latest events of the registry, for GET /v1/events. They may have happened at this node or another one. The first
/// event after a start has number 1. Call every member on the registry loop.
///
/// Adding an event only copies its texts, mostly into memory that the ring already has. The ring writes JSON when a
/// client reads the events.
class EventRing {
 public:
  /// Keeps the latest `max` events, or none if it is 0.
  explicit EventRing(std::size_t max) { resize(max); }

  void add(const core::Change& change);
  void add(const core::PreservationChange& change, core::WallMs at_ms);

  /// Drops the oldest events if `max` is smaller than before.
  void resize(std::size_t max);

  std::size_t size() const { return slots_.size(); }

  /// What the document says about this node and others.
  struct Nodes {
    model::Origin self;
    core::WallMs started_ms = 0;
    std::function<std::string(std::uint64_t node)> address_of;
  };

  /// Returns the body of GET /v1/events. Visits all kept events if there is a filter, otherwise about `query.limit`.
  std::string document(const api::v1::EventQuery& query, const Nodes& nodes) const;

  /// The instances that were evicted since this time, or cancelled with a reason. Leaves one out if an
  /// instance of its service has become UP later, with its id or at its address. Reads only the latest events.
  std::vector<Loss> losses(core::WallMs since_ms) const;

 private:
  using Addresses = std::set<decltype(model::IpAddress::bytes)>;

  /// The texts of an event. `name` is that of the service, or of the scope of a preservation.
  enum class Text : std::uint8_t { name, id, by, reason, host_name, old_weight, new_weight };
  static constexpr std::size_t text_count = 7;

  struct Event {
    explicit Event(std::pmr::memory_resource* memory) : texts(memory) {}

    core::WallMs at_ms = 0;
    std::uint64_t node = 0;                        ///< the node at which the event happened; 0 if not known
    std::uint8_t cause = 0;                        ///< see api::v1::event_cause_name()
    core::ScopeKind scope = core::ScopeKind::all;  ///< if the event is a preservation

    // Only if the event is a change.
    std::optional<core::Status> old_status, new_status;
    std::optional<model::IpAddress> address;
    api::v1::Choices changed;
    std::optional<core::WallMs> drain_until_ms;  ///< if it has set or altered a drain; 0 if that has no end

    std::array<std::uint32_t, text_count> ends{};  ///< where each text ends
    std::pmr::string texts;

    bool is_change() const { return cause < api::v1::preservation_began; }
    std::string_view text(Text which) const;
    void set_texts(const std::array<std::string_view, text_count>& all);
  };

  /// The events of one response.
  struct Page {
    std::vector<std::uint64_t> numbers;  ///< oldest first
    std::uint64_t next = 0;
    bool dropped = false;
    bool has_older = false;
  };

  /// Null if no events are kept.
  Event* next_slot(core::WallMs at_ms);
  void note_dropped(core::WallMs at_ms) { dropped_until_ms_ = std::max(dropped_until_ms_, at_ms); }
  const Event& at(std::uint64_t number) const;
  std::uint64_t oldest() const { return last_ - slots_.size() + 1; }
  Addresses addresses_of_host(const api::v1::EventQuery& query) const;
  static bool passes(const Event& event, const api::v1::EventQuery& query, const Addresses& of_host);
  Page find(const api::v1::EventQuery& query) const;
  static void write(v1::JsonWriter& out, const Event& event, const Nodes& nodes);

  /// Memory for the texts, which live long. In the general heap, each text could prevent the allocator from returning a
  /// whole page of freed records to the system.
  std::pmr::unsynchronized_pool_resource pool_;
  std::size_t max_ = 0;
  std::vector<Event> slots_;  ///< when it has max_ events, the next one overwrites the oldest
  std::size_t begin_ = 0;     ///< index of the oldest
  std::uint64_t last_ = 0;
  core::WallMs dropped_until_ms_ = 0;  ///< the latest time of a dropped event
  ChangeReader reader_;
};

}  // namespace muster::app
