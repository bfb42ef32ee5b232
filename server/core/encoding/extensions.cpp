#include "server/core/encoding/extensions.hpp"

#include <xxhash.h>

#include <charconv>
#include <memory>
#include <utility>

namespace muster::core {

const MetadataOverride* find_extension(const Record& record, std::string_view name) {
  if (!record.extensions) return nullptr;
  const auto place = record.extensions->find(name);
  return place == record.extensions->end() ? nullptr : &place->second;
}

Version version_of_extension(const Record& record, std::string_view name) {
  const MetadataOverride* stored = find_extension(record, name);
  return stored != nullptr ? stored->version : Version{};
}

void set_extension(Record& record, std::string_view name, MetadataOverride entry) {
  model::Extensions one;
  one.emplace(name, std::move(entry));
  set_extensions(record, std::move(one));
}

void set_extensions(Record& record, model::Extensions entries) {
  if (entries.empty()) return;
  if (record.extensions) entries.insert(record.extensions->begin(), record.extensions->end());  // the new ones stay
  record.extensions = std::make_shared<const model::Extensions>(std::move(entries));
}

std::string decimal_hash(std::string_view text) {
  return std::to_string(XXH3_64bits(text.data(), text.size()));
}

std::optional<std::uint64_t> take_decimal(std::string_view& text, char separator) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{}) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  if (text.starts_with(separator)) text.remove_prefix(1);
  return number;
}

std::optional<WallMs> take_time(std::string_view& text) {
  const auto number = take_decimal(text, ',');
  return number ? std::optional(static_cast<WallMs>(std::min(*number, time_of({model::clock_max, {}})))) : std::nullopt;
}

}  // namespace muster::core
