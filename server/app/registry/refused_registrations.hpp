#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "proto/peer/notices.hpp"
#include "server/api/access/access.hpp"
#include "server/core/values/change.hpp"
#include "server/core/values/command.hpp"

namespace muster::app {

/// Remembers the registrations that this node has refused because of one of its settings. Some clients drop the error
/// and never try again, so nothing else would show that an instance is missing.
///
/// A refusal is forgotten when its instance registers at any node, or `kept_for` after its last repetition. If the id
/// is unknown, any instance of the service from that caller counts, and if the service is unknown too, any of the
/// caller. A full table forgets the oldest refusal of the address that has the most, so a flood pushes out only its
/// own.
///
/// It reads no clock. Call every member on the registry loop.
class RefusedRegistrations {
 public:
  static constexpr std::chrono::hours kept_for{1};
  /// Longer names and reasons are cut.
  static constexpr std::size_t text_bytes_max = 300;

  void note(const core::Caller& caller, const core::Key& key, const api::SettingRefusal& refusal, core::Monotonic now);
  /// The same for the outcome of a registration. It ignores one that no setting has caused.
  void note(const core::Caller& caller, const core::Key& key, const core::Outcome& outcome, core::Monotonic now);
  /// Call it after a registration that this node has accepted, also if that changed nothing.
  void accepted(const core::Key& key, std::string_view caller_address);
  /// Call it for each change of the registry, which shows the registrations at other nodes.
  void follow(const core::Change& change);
  void forget_old(core::Monotonic now);

  bool empty() const { return by_service_.empty(); }
  std::size_t size() const { return size_; }
  /// It grows whenever list() changes in more than its ages.
  std::uint64_t revision() const { return revision_; }
  /// At most peer::refusals_max, the newest first. The callers chose the texts, so these may have any bytes.
  std::vector<peer::RefusalNotice> list(core::Monotonic now) const;

 private:
  struct Row {
    peer::RefusalNotice notice;  ///< without its age
    core::Monotonic first{0}, last{0};
  };
  using Table = std::map<std::string, std::vector<Row>, std::less<>>;
  using Selects = std::function<bool(const Row&)>;

  void make_room();
  void erase(Table::iterator service, const Selects& selects);

  Table by_service_;                           ///< no vector is empty
  std::map<std::string, std::size_t> counts_;  ///< of the rows, by the caller's address
  std::size_t size_ = 0;
  std::uint64_t revision_ = 0;
};

}  // namespace muster::app
