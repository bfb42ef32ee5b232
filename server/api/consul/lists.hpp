#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "server/api/common/aliases.hpp"
#include "server/api/consul/list_encoder.hpp"

namespace muster::api::consul {

/// The body for one question. All who ask it share it.
struct Answer {
  Question question;
  std::shared_ptr<const std::string> plain = {};       ///< null before Lists::refresh()
  std::shared_ptr<const std::string> compressed = {};  ///< null until it is needed
  /// Of the body and of EncodedList::definitions; the same at nodes with the same instances.
  std::uint64_t hash = 0;
  std::uint64_t body_hash = 0;  ///< what 0.3.0 puts into an index
  /// Grows with each change of the hash, and is at least the time of that change: see wire::Index.
  std::uint64_t counter = 0;
  bool has_collided = false;      ///< the last change does not show in the bits of the hash that an index has
  std::uint64_t revision = 0;     ///< of what it was made from
  core::Monotonic kept_until{0};  ///< a body that was costly to make is not made again before this time
};

/// Keeps the answers until the registry changes.
class Lists {
 public:
  /// Beyond these limits, the answers that nobody waits for are forgotten, and the others lose their bodies.
  static constexpr std::size_t unused_max = 20'000, bytes_max = 128 << 20;

  /// The references must outlive this object.
  Lists(Registry& registry, const Settings& settings, ListEncoder::Slots slots)
      : registry_(registry), settings_(settings), slots_(slots) {}

  /// By its key or its alias. Null if there is none.
  core::ServiceViewPtr service(std::string_view name) { return aliases_.service(name); }
  std::shared_ptr<Answer> find(Question question);
  /// Returns false if the body may be out of date, until Answer::kept_until.
  bool refresh(Answer& answer);
  /// Without the headers of a blocking query. Precondition: refresh() has just been called.
  Response response(Answer& answer, bool accepts_gzip);

 private:
  void make_room();

  Registry& registry_;
  const Settings& settings_;
  const ListEncoder::Slots slots_;
  Aliases aliases_{registry_};
  std::map<Question, std::shared_ptr<Answer>> answers_;
  std::size_t used_ = 0;  ///< how many were left by the last make_room()
  std::size_t bytes_ = 0;
};

}  // namespace muster::api::consul
