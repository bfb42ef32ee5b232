#include "tests/sim/cluster/healing/site/json.hpp"

#include <charconv>
#include <utility>

namespace muster::sim::healing {

const JsonValue& JsonValue::operator[](std::string_view name) const {
  static const JsonValue none;
  for (const JsonValue* member = this + 1; member < this + size; member += member->size)
    if (member->key == name) return *member;
  return none;
}

std::vector<const JsonValue*> JsonValue::items() const {
  std::vector<const JsonValue*> out;
  for (const JsonValue* item = this + 1; item < this + size; item += item->size) out.push_back(item);
  return out;
}

double JsonValue::number(double otherwise) const {
  if (!raw.empty()) std::from_chars(raw.data(), raw.data() + raw.size(), otherwise);
  return otherwise;
}

Json::Json(std::string_view text) {
  values_.reserve(text.size() / 16);
  std::vector<std::size_t> open;
  std::string_view key;
  const char* const end = text.data() + text.size();
  for (const char* at = text.data(); at < end;) {
    const char* const first = at++;
    if (*first == '"') {
      while (at < end && *at != '"') at += *at == '\\' ? 2 : 1;
      const std::string_view quoted(first + 1, at++);
      if (at < end && *at == ':')
        key = quoted, ++at;
      else
        values_.push_back({std::exchange(key, {}), quoted});
    } else if (*first == '{' || *first == '[') {
      open.push_back(values_.size());
      values_.push_back({std::exchange(key, {}), {}});
    } else if (*first == '}' || *first == ']') {
      values_[open.back()].size = values_.size() - open.back();
      open.pop_back();
    } else if (*first != ',' && *first > ' ') {
      while (at < end && *at != ',' && *at != '}' && *at != ']') ++at;
      values_.push_back({std::exchange(key, {}), {first, at}});
    }
  }
}

}  // namespace muster::sim::healing
