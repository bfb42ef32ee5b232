#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "proto/eureka/write.hpp"
#include "proto/model/record.hpp"
#include "server/api/common/slots.hpp"

namespace muster::api::eureka {

using muster::eureka::Format;
using muster::eureka::Shape;

/// The settings that decide how instances are shown.
struct Presentation {
  std::string own_id = {};  ///< only the instance with this id is shown as coordinating, and none if it is empty
  /// If it is not 0, native instances have this renewal interval, and a lease of at least three. Java servers that copy
  /// them get heartbeats only that often.
  std::uint32_t native_interval_s = 0;
  /// Instances that are UP, but are shown as OUT_OF_SERVICE; null if there are none. See resting.hpp.
  std::shared_ptr<const std::set<model::Key>> resting = {};
  /// The `versions__delta` of a delta is this plus the revision. It is never 0, and never -1, which would make clients
  /// stop using deltas.
  std::uint64_t first_delta_version = 1;
  /// Whether a removed instance is written without its URLs, metadata and times.
  bool shrinks_removed = false;
  /// Whether a delta begins with its removals, instead of ending with them. See encode_delta().
  bool removes_first = false;

  bool operator==(const Presentation&) const = default;
};

/// One way to write a document.
struct Form {
  Format format = Format::xml;
  Shape shape = Shape::full;
  bool gzip = false;

  /// A number from 0 to segment_forms - 1. A plain form has an even number, and its compressed form the next one.
  constexpr std::size_t index() const {
    return (format == Format::xml ? 4u : 0u) + (shape == Shape::compact ? 2u : 0u) + (gzip ? 1u : 0u);
  }
  constexpr Form plain() const { return {format, shape, false}; }
};
static_assert(Form{Format::xml, Shape::compact, true}.index() == segment_forms - 1);

constexpr std::string_view media_type(Format format) {
  return format == Format::json ? "application/json" : "application/xml";
}

}  // namespace muster::api::eureka
