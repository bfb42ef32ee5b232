#include "proto/consul/index.hpp"

#include <algorithm>
#include <charconv>
#include <limits>

namespace muster::consul {
namespace {

/// Such as 1.3152576396811e+14. If the plus is not escaped, it arrives as a space.
bool is_rounded_number(std::string_view text) {
  const std::size_t end = text.find_first_not_of("0123456789.");
  if (end == 0 || end == std::string_view::npos) return false;
  text.remove_prefix(end);
  return (text.starts_with("e+") || text.starts_with("e ")) && text.size() > 2 &&
         text.find_first_not_of("0123456789", 2) == std::string_view::npos;
}

}  // namespace

std::uint64_t index_seconds(std::int64_t wall_ms) {
  constexpr std::int64_t beginning_s = 1'767'225'600;
  return static_cast<std::uint64_t>(std::max<std::int64_t>(wall_ms / 1000 - beginning_s, 1));
}

std::optional<Index> Index::parse(std::string_view text) {
  if (text.empty() || is_rounded_number(text)) return Index();
  Index out;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out.value_);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  constexpr unsigned counter_bits = std::numeric_limits<double>::digits - hash_bits;
  return (out.counter() + 1) >> counter_bits == 0 ? out : Index();
}

bool Index::is_of_another_life(std::uint64_t started_s) const {
  constexpr std::uint64_t own_counter_min = 1'000'000;  // a lower one is that of a real Consul
  return counter() >= own_counter_min && counter() < started_s;
}

Index Index::next(std::uint64_t counter_min, std::uint64_t hash) const {
  return Index(std::max(counter() + 1, counter_min) << hash_bits | (hash & hash_mask));
}

}  // namespace muster::consul
