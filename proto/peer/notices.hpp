#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// What a node tells its peers for their operators. It does not concern the registry, so the core never sees it. Each
// message has the whole state of its sender.
namespace muster::peer {

inline constexpr std::size_t faults_max = 64;
inline constexpr std::size_t retirements_max = 1000;
inline constexpr std::size_t empty_services_max = 1000;
inline constexpr std::size_t flapping_max = 200;
inline constexpr std::size_t refusals_max = 200;
/// Longer texts are cut.
inline constexpr std::size_t notice_text_bytes_max = 4096;

/// Something that is wrong with a node, and that only this node can see.
struct Fault {
  std::string alert;    ///< such as MusterSnapshotsFail
  std::string summary;  ///< follows the name of the node: "cannot write its snapshots"
  std::string detail;

  bool operator==(const Fault&) const = default;
};

enum class RetiredKind : std::uint8_t { service, node };

/// An operator has said that a service or a node is gone for good. Only 0.7.0 reads this from a message: later releases
/// get it as a fact.
struct Retirement {
  RetiredKind kind = RetiredKind::service;
  std::string name;
  std::int64_t stamp = 0;   ///< greater for a later retirement of the same name
  std::int64_t age_ms = 0;  ///< not a time, since the clocks of nodes may differ

  bool operator==(const Retirement&) const = default;
};

/// A service that has lost its last instance. The registry forgets it within minutes, but its alert lasts for a day.
struct EmptyService {
  std::string name;
  std::int64_t age_ms = 0;
  bool cancelled = false;  ///< that instance left on purpose

  bool operator==(const EmptyService&) const = default;
};

/// A service that has no own instance that works.
struct OutageNotice {
  std::string service;
  std::int64_t age_ms = 0;
  std::int64_t last_own_age_ms = 0;  ///< since it last had an own instance
  std::uint8_t cause = 0;            ///< a core::OutageCause
  bool has_worked = false;

  bool operator==(const OutageNotice&) const = default;
};

/// An instance that fails again and again.
struct FlappingNotice {
  std::string service;
  std::string id;
  std::uint64_t failures = 0;
  std::uint64_t crashes = 0;
  std::int64_t first_age_ms = 0, last_age_ms = 0;  ///< of these failures
  std::string version = {};
  std::string previous_version = {};

  bool operator==(const FlappingNotice&) const = default;
};

/// A registration that the sender has refused because of one of its settings, and that has not succeeded since.
struct RefusalNotice {
  std::string service;  ///< empty if the sender could not tell, like the id
  std::string id;
  std::string address;  ///< of the caller
  std::string identity;
  std::string setting;
  std::string reason;       ///< for people
  std::int64_t age_ms = 0;  ///< of the first refusal

  bool operator==(const RefusalNotice&) const = default;
};

struct Notices {
  std::vector<Fault> faults;
  std::vector<Retirement> retirements;
  std::vector<EmptyService> empty_services = {};
  std::vector<FlappingNotice> flapping = {};
  std::vector<RefusalNotice> refusals = {};
  std::vector<OutageNotice> outages = {};  ///< as many as empty services

  bool operator==(const Notices&) const = default;
};

/// Leaves out what is above the limits.
std::string encode_notices(const Notices& notices);

/// Returns none for other kinds of messages, and for damaged ones.
std::optional<Notices> decode_notices(std::string_view bytes);

}  // namespace muster::peer
