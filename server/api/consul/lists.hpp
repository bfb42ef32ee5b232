#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/api/common/registry.hpp"
#include "server/api/consul/exchange.hpp"

namespace muster::api::consul {

/// What a request for the catalog or for health selects.
struct Question {
  enum class Kind : std::uint8_t {
    // Of one service:
    health,
    catalog,
    checks,
    // Of all:
    services,
    state,
    nodes,
    node,
    node_checks,
  };

  Kind kind = Kind::health;
  std::string name;  ///< the key of a service, a state, or a node
  bool passing = false;
  std::vector<std::string> tags = {};  ///< ordered, in lower case

  bool is_of_one_service() const { return kind <= Kind::checks; }
  auto operator<=>(const Question&) const = default;
};

/// The body for one question. All who ask it share it.
struct Answer {
  Question question;
  std::shared_ptr<const std::string> plain = {};       ///< null before Lists::refresh()
  std::shared_ptr<const std::string> compressed = {};  ///< null until it is needed
  std::uint64_t hash = 0;                              ///< of the body; the same at nodes with the same instances
  /// Grows with each change of the body, and is at least the time of that change: see index_seconds().
  std::uint64_t counter = 0;
  std::uint64_t revision = 0;     ///< of what it was made from
  core::Monotonic kept_until{0};  ///< a body that was costly to make is not made again before this time
};

/// The seconds since the beginning of 2026, and at least 1.
std::uint64_t index_seconds(core::WallMs wall_ms);

/// Encodes the answers, and keeps them until the registry changes.
class Lists {
 public:
  /// Beyond these limits, the answers that nobody waits for are forgotten, and the others lose their bodies.
  static constexpr std::size_t unused_max = 20'000, bytes_max = 128 << 20;
  using Slots = std::array<std::size_t, 2>;  ///< of core::Bodies

  /// The references must outlive this object.
  Lists(Registry& registry, const Settings& settings, Slots slots)
      : registry_(registry), settings_(settings), slots_(slots) {}

  std::shared_ptr<Answer> find(Question question);
  /// Returns false if the body may be out of date, until Answer::kept_until.
  bool refresh(Answer& answer);
  /// Without the headers of a blocking query. Precondition: refresh() has just been called.
  Response response(Answer& answer, bool accepts_gzip);

 private:
  std::string encode_service(const Question& question, const core::ServiceView* service) const;
  std::string encode_all(const Question& question) const;
  std::string encode_nodes(const Question& question) const;
  void make_room();

  Registry& registry_;
  const Settings& settings_;
  const Slots slots_;
  std::map<Question, std::shared_ptr<Answer>> answers_;
  std::size_t used_ = 0;  ///< how many were left by the last make_room()
  std::size_t bytes_ = 0;
};

}  // namespace muster::api::consul
