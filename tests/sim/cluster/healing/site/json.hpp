#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster::sim::healing {

/// A value in a Json.
struct JsonValue {
  std::string_view key;
  std::string_view raw;  ///< a scalar as it is written, without its quotes
  std::size_t size = 1;  ///< this value and all inside it, which follow it in memory

  /// An empty value if there is no such member.
  const JsonValue& operator[](std::string_view name) const;
  std::vector<const JsonValue*> items() const;
  std::string text() const { return std::string(raw); }
  double number(double otherwise = 0) const;
};

/// Reads well-formed JSON without copying it. A seed reads megabytes, which would take most of its time with a parser
/// that validates them and builds a tree. The text must outlive this object.
class Json {
 public:
  explicit Json(std::string_view text);
  const JsonValue& root() const { return values_.at(0); }
  const JsonValue& operator[](std::string_view name) const { return root()[name]; }

 private:
  std::vector<JsonValue> values_;
};

}  // namespace muster::sim::healing
