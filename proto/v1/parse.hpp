#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <simdjson.h>

#include "proto/model/limits.hpp"
#include "proto/model/nothing.hpp"

// Reads JSON, with an error message for each wrong field. Errors are model::FieldError with a path such as
// "lease.interval_s". Only for the files of proto/.
namespace muster::v1 {

using Element = simdjson::dom::element;
using model::FieldError;

/// The name of the field in errors that concern the document itself.
inline constexpr std::string_view whole_body = "body";

/// A parsed body. Use one at a time per thread: they share a parser, so elements are valid only until the next parse.
class Document {
 public:
  /// Parses a body. A blank body counts as `{}`. A byte order mark is skipped. `depth_max` limits nesting.
  std::optional<FieldError> parse(std::string_view body, int depth_max);
  Element root() const { return root_; }

 private:
  std::unique_ptr<simdjson::dom::parser> large_;  ///< large bodies get their own parser, to free its memory afterwards
  Element root_;
};

/// Keeps the first error, and ignores later ones.
class Faults {
 public:
  /// Adds an error. Always returns false, so that readers can `return faults.add(...)`.
  bool add(std::string field, std::string message, bool too_large = false, std::string_view setting = {});
  /// Adds the error "must be WANTED, not GOT". Always returns false.
  bool wrong(std::string field, std::string_view wanted, Element got);
  bool none() const { return !error_; }
  FieldError take() { return std::move(*error_); }

 private:
  std::optional<FieldError> error_;
};

/// Returns a text without outer blanks, or nothing if the value is not a text.
std::optional<std::string_view> trimmed_text(Element value);

/// Reads a value of this type. If the value has another type, adds an error and returns false. A number or a boolean
/// may be in quotes, as templates write it.
bool read_boolean(Element value, std::string_view field, bool& out, Faults& faults);
bool read_text(Element value, std::string_view field, std::string& out, Faults& faults);
bool read_integer(Element value, std::string_view field, std::uint64_t min, std::uint64_t max, std::uint64_t& out,
                  Faults& faults);

/// Calls `member(index in names, value)` for each member of an object. An unknown or repeated name is an error. An
/// empty list counts as an empty object, since some languages send that. `path` is the prefix of field names in errors
/// ("lease."). Stops at the first error.
template <class F>
bool read_object(Element object, std::string_view path, std::span<const std::string_view> names, Faults& faults,
                 F&& member);

/// Adds the error for an unknown name, and suggests the most similar known one.
bool unknown_field(std::string_view path, std::string_view name, std::span<const std::string_view> names,
                   Faults& faults);

/// Returns a value that the client sent, shortened for an error message.
std::string shown(Element value);
std::string shown(std::string_view text);

template <class F>
bool read_object(Element object, std::string_view path, std::span<const std::string_view> names, Faults& faults,
                 F&& member) {
  simdjson::dom::object members;
  if (object.is_array() && model::is_nothing(object)) return true;
  if (object.get_object().get(members) != simdjson::SUCCESS)
    return faults.wrong(path.empty() ? std::string(whole_body) : std::string(path.substr(0, path.size() - 1)),
                        "a JSON object", object);
  std::uint64_t seen = 0;
  for (const auto [name, value] : members) {
    std::size_t index = 0;
    while (index < names.size() && names[index] != name) ++index;
    if (index == names.size()) return unknown_field(path, name, names, faults);
    const std::uint64_t bit = std::uint64_t{1} << index;
    if ((seen & bit) != 0) return faults.add(std::string(path).append(name), "is given twice; give it once");
    seen |= bit;
    if (!member(index, value)) return false;
  }
  return true;
}

}  // namespace muster::v1
