#include "proto/consul/field_reader.hpp"

#include <algorithm>
#include <limits>

namespace muster::consul {

bool is_unset(Element value) {
  if (simdjson::dom::object members; !value.get(members))
    return std::all_of(members.begin(), members.end(), [](const auto& member) { return is_unset(member.value); });
  const std::string text = simdjson::minify(value);
  return text == "null" || text == "\"\"" || text == "false" || text == "0" || text == "[]";
}

bool FieldReader::text_or_warn(Element value, std::string& out) {
  return value.is_string() ? text(value, out) : warn_if_set(value, "is ignored: it must be a text");
}

bool FieldReader::boolean_or_warn(Element value, bool& out) {
  v1::Faults ignored;
  return v1::read_boolean(value, field_, out, ignored) || warn_if_set(value, "is ignored: it must be true or false");
}

bool FieldReader::count_or_warn(Element value, std::uint32_t& out) {
  v1::Faults ignored;
  std::uint64_t count = 0;
  if (!v1::read_integer(value, field_, 0, std::numeric_limits<std::int32_t>::max(), count, ignored))
    return warn_if_set(value, "is ignored: it must be a whole number from 0");
  out = static_cast<std::uint32_t>(count);
  return true;
}

bool FieldReader::warn(std::string_view field, std::string_view message) {
  constexpr std::size_t field_bytes_max = 64, enough_bytes = 800;
  std::string sentence = std::string(field.substr(0, field_bytes_max)).append(" ").append(message).append(".");
  std::ranges::replace_if(sentence, [](char c) { return c < ' ' || c > '~'; }, '?');
  if (warnings_.size() < enough_bytes && warnings_.find(sentence) == std::string::npos)
    warnings_.append(warnings_.empty() ? "" : " ").append(sentence);
  return true;
}

bool FieldReader::ignore(const std::string& name, Element value) {
  if (name == "token") return warn_if_set(value, "is ignored: the token of the request counts");
  if (is_unset(value)) return true;
  const bool is_of_consul = name == "tlsskipverify" || name == "enabletagoverride" || name == "locality";
  if (!is_of_consul) unknown_field_ = field_;
  return warn(field_, "is ignored: muster does not know this field here");
}

}  // namespace muster::consul
