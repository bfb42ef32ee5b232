#include "config/as_meant.hpp"

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>
#include <vector>

#include "proto/model/ascii.hpp"
#include "proto/model/text_file.hpp"

namespace muster::config {
namespace {

struct Unit {
  std::string_view name;
  std::int64_t factor;
};

/// The unit of a key, which is the end of its name, and the units that its values may have.
struct Measure {
  std::int64_t factor = 1;
  std::vector<Unit> units;
};

Measure measure_of(const Key& key) {
  const std::vector<Unit> times{{"ms", 1},       {"s", 1000},      {"m", 60'000},
                                {"min", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
  if (key.name.ends_with("_ms")) return {1, times};
  if (key.name.ends_with("_s")) return {1000, times};
  // Without kB and MB: they mean 1024 in some programs, and 1000 in others.
  if (key.name.ends_with("_bytes") || key.name.ends_with("_bytes_per_second"))
    return {1, {{"B", 1}, {"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}}};
  if (key.name.ends_with("_percent")) return {1, {{"%", 1}}};
  return {};
}

using model::without_blanks;

/// Also removes a pair of quotes: `docker --env-file` and lists in compose files pass them on.
std::string_view without_padding(std::string_view text) {
  text = without_blanks(text);
  const bool in_quotes = text.size() >= 2 && text.front() == text.back() && (text[0] == '"' || text[0] == '\'');
  return in_quotes ? without_blanks(text.substr(1, text.size() - 2)) : text;
}

std::optional<Value> truth_in(std::string_view text) {
  const std::string word = model::to_lower(without_padding(text));
  if (word == "true" || word == "yes" || word == "on" || word == "1") return true;
  if (word == "false" || word == "no" || word == "off" || word == "0") return false;
  return std::nullopt;
}

/// Dots and commas are refused: 1.500 and 1,500 mean different numbers in different countries.
std::optional<Value> number_in(const Key& key, std::string_view text) {
  std::string plain(without_padding(text));
  std::erase(plain, '_');
  if (plain.starts_with('+')) plain.erase(0, 1);
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(plain.data(), plain.data() + plain.size(), number);
  if (error != std::errc{}) return std::nullopt;
  const std::string_view name =
      without_blanks(std::string_view(plain).substr(static_cast<std::size_t>(end - plain.data())));
  if (name.empty()) return number;
  const Measure measure = measure_of(key);
  for (const Unit& unit : measure.units) {
    if (!model::equal_ignoring_case(name, unit.name)) continue;
    const bool fits = number >= 0 && number <= std::numeric_limits<std::int64_t>::max() / unit.factor;
    if (fits && number * unit.factor % measure.factor == 0) return number * unit.factor / measure.factor;
  }
  return std::nullopt;
}

std::optional<Value> string_in(const Key& key, std::string_view text) {
  const std::string keyword = model::to_lower(without_padding(text));
  for (const std::string_view candidate :
       {text, without_blanks(text), without_padding(text), std::string_view(keyword)})
    if (!refusal(key, std::string(candidate))) return std::string(candidate);
  if (key.name == "log.level" && keyword == "warning") return std::string("warn");
  return std::nullopt;
}

/// Splits at commas and line ends. The text may also be a list of TOML or JSON.
void append_entries(std::string_view text, Texts& out) {
  if (const std::string_view inside = without_padding(text); inside.find_first_of("\"'") == std::string_view::npos)
    text = inside;
  text = without_blanks(text);
  if (text.starts_with('[') && text.ends_with(']')) {
    const std::string_view inside = without_blanks(text.substr(1, text.size() - 2));
    if (inside.empty() || inside[0] == '"' || inside[0] == '\'') text = inside;  // otherwise an IPv6 address
  }
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(",\n"), text.size());
    if (const std::string_view entry = without_padding(text.substr(0, end)); !entry.empty()) out.emplace_back(entry);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
}

Value list_in(const Key& key, const Texts& given) {
  Texts out;
  for (const std::string& entry : given) {
    const std::size_t before = out.size();
    append_entries(entry, out);
    if (out.size() == before) out.push_back(entry);  // an empty entry is a mistake, such as a variable without a value
  }
  return refusal(key, out) && !refusal(key, given) ? given : out;
}

}  // namespace

Value as_meant(const Key& key, const Value& value) {
  const Value type = default_value(key);
  const auto* const text = std::get_if<std::string>(&value);
  if (std::holds_alternative<bool>(type)) return truth_in(text ? *text : to_toml(value)).value_or(value);
  if (const auto* list = std::get_if<Texts>(&value); list && value.index() == type.index()) return list_in(key, *list);
  if (!text) return value;
  if (std::holds_alternative<std::int64_t>(type)) return number_in(key, *text).value_or(value);
  if (std::holds_alternative<std::string>(type)) return string_in(key, *text).value_or(value);
  Texts entries;
  append_entries(*text, entries);
  return entries;
}

std::string units_text(const Key& key) {
  std::string out;
  for (const Unit& unit : measure_of(key).units) out.append(out.empty() ? "" : ", ").append(unit.name);
  return out;
}

bool is_padded(std::string_view text) {
  return without_padding(text) != text;
}

}  // namespace muster::config
