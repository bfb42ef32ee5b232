#include <simdjson.h>

#include <array>
#include <charconv>
#include <optional>

#include "proto/eureka/builder.hpp"
#include "proto/eureka/json_outline.hpp"
#include "proto/eureka/read.hpp"
#include "proto/model/nothing.hpp"

namespace muster::eureka {
namespace {

namespace dom = simdjson::dom;
using model::is_nothing;
using model::is_nothing_or_empty_text;

/// A parser that has read a larger body is freed, since it keeps about twelve times as much memory as its largest body.
constexpr std::size_t kept_body_bytes = 64 * 1024;
constexpr std::size_t first_capacity = 4096;

/// A parser, and a buffer for the padded copy of the body that it needs.
struct Workspace {
  dom::parser parser;
  std::string buffer;
  int depth_max = 0;

  simdjson::error_code parse(std::string_view body, int depth, dom::element& root) {
    if (depth != depth_max || parser.capacity() < body.size()) {
      // The parser refuses the depth that it is given, so pass one more.
      const auto error = parser.allocate(std::max(body.size(), first_capacity), static_cast<std::size_t>(depth) + 1);
      if (error) return error;
      depth_max = depth;
    }
    buffer.assign(body);
    buffer.append(simdjson::SIMDJSON_PADDING, ' ');
    return parser.parse(buffer.data(), body.size(), /*realloc_if_needed=*/false).get(root);
  }
};

std::string_view kind_of(dom::element value) {
  switch (value.type()) {
    case dom::element_type::ARRAY:
      return "an array";
    case dom::element_type::OBJECT:
      return "an object";
    case dom::element_type::STRING:
      return "text";
    case dom::element_type::BOOL:
      return "a boolean";
    case dom::element_type::NULL_VALUE:
      return "null";
    case dom::element_type::INT64:
    case dom::element_type::UINT64:
    case dom::element_type::DOUBLE:
      return "a number";
  }
  return "unknown";
}

ReadError wrong_kind(std::string_view field, dom::element value, std::string_view expected) {
  return {std::string(field), std::string("is ").append(kind_of(value)).append("; ").append(expected)};
}

/// Passes the fields of a parsed document to a builder.
class JsonReader {
 public:
  explicit JsonReader(Registration& out) : builder_(out) {}

  std::optional<ReadError> read(dom::element root) {
    dom::object document;
    if (root.get(document)) return wrong_kind("", root, "send an object with the key \"instance\"");
    dom::element instance;
    if (document["instance"].get(instance)) instance = root;  // some clients do not send the outer object
    dom::object fields;
    if (instance.get(fields)) return wrong_kind("instance", instance, "send an object");
    for (const auto [key, value] : fields) {
      const Field field = find_field(key);
      if (field == Field::unknown || is_nothing(value)) continue;
      if (auto error = read_field(field, key, value)) return error;
    }
    return builder_.finish();
  }

  /// Whether a number was read whose exact text is lost.
  bool inexact() const { return inexact_; }

 private:
  std::optional<ReadError> read_field(Field field, std::string_view key, dom::element value) {
    switch (field) {
      case Field::port:
      case Field::secure_port:
        return read_port(field, key, value);
      case Field::data_center_info:
        return is_nothing_or_empty_text(value) ? std::nullopt : read_data_center(value);
      case Field::lease_info:
        return is_nothing_or_empty_text(value) ? std::nullopt : read_lease(value);
      case Field::metadata:
        if (is_nothing_or_empty_text(value)) return std::nullopt;
        builder_.start_metadata();
        return read_map("instance.metadata", value,
                        [this](auto name, auto text) { builder_.add_metadata(name, text); });
      default:
        break;
    }
    const std::optional<std::string_view> text = scalar(value);
    if (!text) return wrong_kind("instance." + std::string(key), value, "send text");
    builder_.set(field, *text);
    return std::nullopt;
  }

  std::optional<ReadError> read_port(Field field, std::string_view key, dom::element value) {
    PortParts parts;
    dom::object port;
    if (value.get(port)) {
      const std::optional<std::string_view> number = scalar(value);
      if (!number || value.is_bool())
        return wrong_kind("instance." + std::string(key), value, "send a number or an object with the key \"$\"");
      parts.add("$", *number);
      return builder_.set_port(field, parts);
    }
    for (const auto [name, part] : port) {
      if (is_nothing(part)) continue;
      if (!parts.add(name, scalar(part)))
        return wrong_kind("instance." + std::string(key) + "." + std::string(name), part, "send a number or a boolean");
    }
    return builder_.set_port(field, parts);
  }

  std::optional<ReadError> read_data_center(dom::element value) {
    dom::object data_center;
    if (value.get(data_center)) return wrong_kind("instance.dataCenterInfo", value, "send an object");
    builder_.start_data_center();
    for (const auto [key, part] : data_center) {
      if (is_nothing(part)) continue;
      if (key == "metadata") {
        if (is_nothing_or_empty_text(part)) continue;
        builder_.start_data_center_metadata();
        if (auto error = read_map("instance.dataCenterInfo.metadata", part,
                                  [this](auto name, auto text) { builder_.add_data_center_metadata(name, text); }))
          return error;
        continue;
      }
      if (key != "name" && key != "@class") continue;
      const std::optional<std::string_view> text = scalar(part);
      if (!text) return wrong_kind("instance.dataCenterInfo." + std::string(key), part, "send text");
      if (key == "name")
        builder_.set_data_center_name(*text);
      else
        builder_.set_data_center_class(*text);
    }
    return std::nullopt;
  }

  std::optional<ReadError> read_lease(dom::element value) {
    dom::object lease;
    if (value.get(lease)) return wrong_kind("instance.leaseInfo", value, "send an object");
    builder_.start_lease();
    for (const auto [key, part] : lease) {
      if (!RegistrationBuilder::is_lease_key(key)) continue;
      if (const std::optional<std::string_view> text = scalar(part)) builder_.set_lease(key, *text);
    }
    return std::nullopt;
  }

  /// Calls `add(name, text)` for each entry that is not null.
  template <typename Add>
  std::optional<ReadError> read_map(std::string_view field, dom::element value, Add add) {
    dom::object entries;
    if (value.get(entries)) return wrong_kind(field, value, "send an object with text values");
    for (const auto [key, part] : entries)
      if (!part.is_null()) with_text(part, [&add, name = key](std::string_view text) { add(name, text); });
    return std::nullopt;
  }

  /// Calls `use` with the text of a scalar, or with an object or array as compact JSON.
  template <typename Use>
  void with_text(dom::element value, Use use) {
    if (const std::optional<std::string_view> text = scalar(value))
      use(*text);
    else
      use(simdjson::minify(value));
  }

  /// Returns the text of a scalar as the client wrote it. Returns nothing for null, an object or an array. The text is
  /// valid until the next call.
  [[gnu::always_inline]] std::optional<std::string_view> scalar(dom::element value) {
    std::string_view text;
    return value.get(text) ? other_scalar(value) : text;
  }

  [[gnu::noinline]] std::optional<std::string_view> other_scalar(dom::element value) {
    switch (value.type()) {
      case dom::element_type::BOOL:
        return value.get_bool().value_unsafe() ? "true" : "false";
      case dom::element_type::INT64:
        return digits(value.get_int64().value_unsafe());
      case dom::element_type::UINT64:
        return digits(value.get_uint64().value_unsafe());
      case dom::element_type::DOUBLE:
        inexact_ = true;
        return "0";
      case dom::element_type::STRING:
      case dom::element_type::ARRAY:
      case dom::element_type::OBJECT:
      case dom::element_type::NULL_VALUE:
        return std::nullopt;
    }
    return std::nullopt;
  }

  template <typename Number>
  std::string_view digits(Number number) {
    const auto result = std::to_chars(digits_.data(), digits_.data() + digits_.size(), number);
    return {digits_.data(), static_cast<std::size_t>(result.ptr - digits_.data())};
  }

  RegistrationBuilder builder_;
  std::array<char, 24> digits_{};
  bool inexact_ = false;
};

ReadError describe(simdjson::error_code error, int depth_max) {
  if (error == simdjson::DEPTH_ERROR)
    return {"", "is nested deeper than " + std::to_string(depth_max) + " levels", "http.body_depth"};
  if (error == simdjson::UTF8_ERROR) return {"", "is not valid UTF-8"};
  if (error == simdjson::EMPTY) return {"", "is empty; send one instance as JSON"};
  return {"", std::string("is not valid JSON: ").append(simdjson::error_message(error))};
}

/// Whether simplify_json() could make the body readable.
bool may_be_simplified(simdjson::error_code error) {
  return error != simdjson::UTF8_ERROR && error != simdjson::DEPTH_ERROR && error != simdjson::EMPTY &&
         error != simdjson::MEMALLOC && error != simdjson::CAPACITY;
}

std::optional<ReadError> read_into(Registration& out, Workspace& workspace, std::string_view body, int depth_max) {
  dom::element root;
  simdjson::error_code error = workspace.parse(body, depth_max, root);
  if (error == simdjson::SUCCESS) {
    JsonReader reader(out);
    std::optional<ReadError> refused = reader.read(root);
    if (!reader.inexact()) return refused;
    out = {};
  } else if (!may_be_simplified(error)) {
    return describe(error, depth_max);
  }
  error = workspace.parse(simplify_json(body), depth_max, root);
  if (error) return describe(error, depth_max);
  return JsonReader(out).read(root);
}

ReadResult read_with(Workspace& workspace, std::string_view body, int depth_max) {
  ReadResult result;  // filled in place, because a registration is slow to move
  if (auto error = read_into(std::get<Registration>(result), workspace, body, depth_max)) result = *std::move(error);
  return result;
}

}  // namespace

ReadResult read_json(std::string_view body, int depth_max) {
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  if (body.starts_with(byte_order_mark)) body.remove_prefix(byte_order_mark.size());
  if (body.size() > kept_body_bytes) {
    Workspace large;
    return read_with(large, body, depth_max);
  }
  thread_local Workspace workspace;
  return read_with(workspace, body, depth_max);
}

}  // namespace muster::eureka
