#include "server/core/values/reserve.hpp"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

#include "proto/model/ascii.hpp"
#include "server/core/values/copies.hpp"

namespace muster::core {
namespace {

constexpr std::string_view reserve_key = "muster-reserve", threshold_key = "muster-reserve-below";

/// With its patch. Empty if there is none.
std::string metadata_value(const Record& record, std::string_view key) {
  if (const MetadataOverride* patch = find_patch(record, key)) return patch->value.value_or("");
  const std::string_view bytes = *record.registration->payload;
  if (bytes.find(key) == std::string_view::npos) return {};
  return std::string(registered_value(model::unpacked(bytes), key).value_or(""));
}

bool is_sound_reserve(Standing standing) {
  return standing.rank == Rank::reserve && standing.doubt == Doubt::none && !standing.is_weightless;
}

/// A standby that was registered by hand may be a database, which must not serve beside its primary. And whoever sets a
/// threshold has said when the reserve is needed.
bool helps_survivors(const Entry& reserve) {
  return is_id_of_copy(reserve.id) && metadata_value(reserve.record, threshold_key).empty();
}

}  // namespace

Rank rank_of(const Record& record) {
  const std::string value = metadata_value(record, reserve_key);
  if (value.empty()) return Rank::own;
  const std::string name = model::to_lower(value);
  if (name == "last") return Rank::last_resort;
  return name == "true" ? Rank::reserve : Rank::own;
}

std::uint32_t threshold_of(const Entry& entry) {
  if (entry.standing.rank != Rank::reserve) return 1;
  const std::string text = metadata_value(entry.record, threshold_key);
  std::uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::max(number, 1U) : 1;
}

std::size_t Standings::place_of(std::size_t rank, std::size_t doubt, bool is_weightless) {
  return (rank * doubts + doubt) * 2 + (is_weightless ? 1 : 0);
}

std::uint32_t& Standings::count_of(Standing standing) {
  return counts_[place_of(static_cast<std::size_t>(standing.rank), static_cast<std::size_t>(standing.doubt),
                          standing.is_weightless)];
}

std::uint32_t Standings::count_of_sound(Rank rank) const {
  return counts_[place_of(static_cast<std::size_t>(rank), static_cast<std::size_t>(Doubt::none), false)];
}

bool Standings::add(const Entry& entry) {
  if (entry.standing.rank != Rank::own) ++reserves_;
  if (is_doubted_reserve_in_use(entry)) ++doubted_reserves_in_use_;
  if (is_sound_reserve(entry.standing) && entry.visible == Status::up) ++sound_reserves_in_use_;
  if (!entry.is_up_or_idle()) return false;
  highest_threshold_ = std::max(highest_threshold_, threshold_of(entry));
  const bool could_replace = can_replace_silent_majority();
  const std::uint32_t before = count_of(entry.standing)++;
  return before < (entry.standing.rank == Rank::own ? highest_threshold_ : 1) ||
         could_replace != can_replace_silent_majority();
}

bool Standings::remove(const Entry& entry) {
  if (entry.standing.rank != Rank::own) --reserves_;
  if (is_doubted_reserve_in_use(entry)) --doubted_reserves_in_use_;
  if (is_sound_reserve(entry.standing) && entry.visible == Status::up) --sound_reserves_in_use_;
  if (!entry.is_up_or_idle()) return false;
  const bool could_replace = can_replace_silent_majority();
  const std::uint32_t after = --count_of(entry.standing);
  return after < (entry.standing.rank == Rank::own ? highest_threshold_ : 1) ||
         could_replace != can_replace_silent_majority();
}

bool Standings::set_silent(std::size_t count) {
  const bool could_replace = can_replace_silent_majority();
  silent_ = static_cast<std::uint32_t>(count);
  return could_replace != can_replace_silent_majority();
}

bool Standings::can_replace_silent_majority() const {
  return silent_ > count_of_sound(Rank::own) && count_of_sound(Rank::reserve) >= silent_;
}

bool Standings::is_idle(const Entry& entry) const {
  if (is_sound_reserve(entry.standing) && can_replace_silent_majority()) return false;
  if (is_sound_reserve(entry.standing) && have_most_failed_ && helps_survivors(entry)) return false;
  return holds_back(entry.standing, highest_threshold_ > 1 ? threshold_of(entry) : 1);
}

bool Standings::holds_back(Standing reserve, std::uint32_t threshold) const {
  std::size_t fit = 0;
  for (std::size_t rank = 0; rank < static_cast<std::size_t>(reserve.rank); ++rank)
    for (std::size_t doubt = 0; doubt <= static_cast<std::size_t>(reserve.doubt); ++doubt)
      fit += counts_[place_of(rank, doubt, false)] + (reserve.is_weightless ? counts_[place_of(rank, doubt, true)] : 0);
  return fit >= threshold;
}

}  // namespace muster::core
