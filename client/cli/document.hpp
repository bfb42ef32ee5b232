#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace muster::cli {

/// An immutable JSON value that is cheap to copy. What is missing or has another type reads as null, empty or 0, since
/// nodes leave out many members. It also keeps nlohmann/json.hpp, which is slow to compile, in one file.
class Document {
 public:
  using Members = std::vector<std::pair<std::string, Document>>;

  Document();
  Document(const std::string& text);
  Document(const char* text) : Document(std::string(text)) {}
  Document(const std::vector<Document>& items);
  static Document boolean(bool truth);
  static Document whole(std::int64_t number);
  static Document object(const Members& members);
  /// Null if the text is not JSON.
  static Document parse(std::string_view text);
  /// Says where and why a text is not JSON, or which key an object has twice. Empty otherwise.
  static std::string syntax_error(std::string_view text);

  Document operator[](const std::string& name) const;
  /// Whether the value is neither null nor false.
  explicit operator bool() const;
  bool is_false() const;
  bool is_array() const;
  bool is(std::string_view wanted) const { return text() == wanted; }
  /// A string or a number. `otherwise` replaces anything else, and an empty string.
  std::string text(std::string_view otherwise = "") const;
  std::int64_t number() const;
  /// A number that may have decimals.
  double real() const;
  std::vector<Document> items() const;
  Members members() const;

  /// Returns a copy of an object, with one member added or replaced.
  Document with(const std::string& name, const Document& value) const;
  /// One line.
  std::string json() const;

 private:
  explicit Document(std::shared_ptr<const nlohmann::json> value) : value_(std::move(value)) {}
  Document part(const nlohmann::json& inside) const;

  std::shared_ptr<const nlohmann::json> value_;
};

}  // namespace muster::cli
