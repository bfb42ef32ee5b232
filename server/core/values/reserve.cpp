#include "server/core/values/reserve.hpp"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

#include "proto/model/ascii.hpp"
#include "proto/model/reserve_threshold.hpp"
#include "server/core/values/copies.hpp"

namespace muster::core {
namespace {

constexpr std::string_view reserve_key = "muster-reserve";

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
  return is_id_of_copy(reserve.id) && metadata_value(reserve.record, model::reserve_threshold_key).empty();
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
  const std::string text = metadata_value(entry.record, model::reserve_threshold_key);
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
  count_threshold(entry, /*adds=*/true);
  const bool could_replace = can_replace_silent_majority();
  const std::uint32_t before = count_of(entry.standing)++;
  note_inputs();
  return before < (entry.standing.rank == Rank::own ? highest_threshold() : 1) ||
         could_replace != can_replace_silent_majority();
}

bool Standings::remove(const Entry& entry) {
  if (entry.standing.rank != Rank::own) --reserves_;
  if (is_doubted_reserve_in_use(entry)) --doubted_reserves_in_use_;
  if (is_sound_reserve(entry.standing) && entry.visible == Status::up) --sound_reserves_in_use_;
  if (!entry.is_up_or_idle()) return false;
  count_threshold(entry, /*adds=*/false);
  const bool could_replace = can_replace_silent_majority();
  const std::uint32_t after = --count_of(entry.standing);
  return after < (entry.standing.rank == Rank::own ? highest_threshold() : 1) ||
         could_replace != can_replace_silent_majority();
}

bool Standings::set_silent(std::size_t count) {
  const bool could_replace = can_replace_silent_majority();
  silent_ = static_cast<std::uint32_t>(count);
  return could_replace != can_replace_silent_majority();
}

bool Standings::set_most_have_failed(bool have) {
  return std::exchange(have_most_failed_, have) != have;
}

void Standings::count_threshold(const Entry& entry, bool adds) {
  const std::uint32_t threshold = threshold_of(entry);
  if (threshold == 1) return;
  auto place = std::ranges::lower_bound(thresholds_, std::pair(threshold, 0U));
  if (place == thresholds_.end() || place->first != threshold) place = thresholds_.emplace(place, threshold, 0);
  if (adds) {
    ++place->second;
  } else if (place->second-- <= 1) {
    thresholds_.erase(place);
  }
}

Standings::Inputs Standings::inputs() const {
  Inputs out{};
  for (std::size_t rank = 1; rank < ranks; ++rank)
    for (std::size_t doubt = 0; doubt < doubts; ++doubt)
      for (const bool is_weightless : {false, true})
        out[place_of(rank, doubt, is_weightless)] = count_of_fit(rank, doubt, is_weightless);
  out[out.size() - 2] = can_replace_silent_majority() ? 1 : 0;
  out[out.size() - 1] = have_most_failed_ ? 1 : 0;
  return out;
}

/// Each entry is judged when it is added. An entry that changes is removed first, but nothing is judged in between.
void Standings::note_inputs() {
  const Inputs now = inputs();
  for (std::size_t at = 0; at < now.size(); ++at)
    seen_[at] = {std::min(seen_[at].least, now[at]), std::max(seen_[at].most, now[at])};
}

bool Standings::take_change() {
  note_inputs();
  const bool has_changed = std::ranges::any_of(seen_, [this](Range range) {
    if (range.least == 0) return range.most > 0;
    const auto next = std::ranges::lower_bound(thresholds_, std::pair(range.least + 1, 0U));
    return next != thresholds_.end() && next->first <= range.most;
  });
  std::ranges::transform(inputs(), seen_.begin(), [](std::uint32_t now) { return Range{now, now}; });
  return has_changed;
}

bool Standings::can_replace_silent_majority() const {
  return silent_ > count_of_sound(Rank::own) && count_of_sound(Rank::reserve) >= silent_;
}

bool Standings::is_idle(const Entry& entry) const {
  if (is_sound_reserve(entry.standing) && can_replace_silent_majority()) return false;
  if (is_sound_reserve(entry.standing) && have_most_failed_ && helps_survivors(entry)) return false;
  return holds_back(entry.standing, thresholds_.empty() ? 1 : threshold_of(entry));
}

std::uint32_t Standings::count_of_fit(std::size_t rank, std::size_t doubt, bool is_weightless) const {
  std::uint32_t fit = 0;
  for (std::size_t better = 0; better < rank; ++better)
    for (std::size_t less = 0; less <= doubt; ++less)
      fit += counts_[place_of(better, less, false)] + (is_weightless ? counts_[place_of(better, less, true)] : 0);
  return fit;
}

bool Standings::holds_back(Standing reserve, std::uint32_t threshold) const {
  return count_of_fit(static_cast<std::size_t>(reserve.rank), static_cast<std::size_t>(reserve.doubt),
                      reserve.is_weightless) >= threshold;
}

}  // namespace muster::core
