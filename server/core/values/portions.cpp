#include "server/core/values/portions.hpp"

#include <algorithm>
#include <cmath>
#include <memory>
#include <ranges>
#include <utility>

#include "server/core/values/weight.hpp"

namespace muster::core {
namespace {

/// Rounding changes a weight of this size by about 1 %.
constexpr double least_exact_weight = 40;

/// Rounds the factor of a portion beside another one, so that their shares are wrong by under half a percentage point.
/// Shares that are far apart allow longer steps.
double in_steps(double factor, model::Share share, model::Share other) {
  constexpr int fine_bits = 6, coarse_bits = 4, far_apart = 12;
  const int bits = std::max(share, other) >= far_apart * std::min(share, other) ? coarse_bits : fine_bits;
  int exponent = 0;
  const double mantissa = std::frexp(factor, &exponent);
  return std::ldexp(std::round(std::ldexp(mantissa, bits)), exponent - bits);
}

/// Returns the factor that makes these weights whole numbers with little error. It keeps them small, since Spring's
/// `weighted` repeats a round as long as their sum. Precondition: they are sorted, and there is one.
double scale_for(const std::vector<double>& weights) {
  const double least = weights.front();
  const bool can_least_be_one = weights.size() > 1 && weights[1] >= least_exact_weight * least;
  const int doublings = std::max(0, -std::ilogb(least / least_exact_weight));
  return std::min(can_least_be_one ? 1 / least : std::ldexp(1, doublings), model::metadata_weight_max / weights.back());
}

std::uint32_t weight_in(const Portion& portion, std::uint32_t own_weight) {
  if (portion.factor == 0 || own_weight == 0) return own_weight;
  const double weight = std::round(own_weight * portion.factor);
  return static_cast<std::uint32_t>(std::clamp<double>(weight, 1, model::metadata_weight_max));
}

std::string_view version_in(const Record& record, const model::PayloadView& payload) {
  if (const auto* const patch = find_patch(record, model::version_key))
    return patch->value ? std::string_view(*patch->value) : std::string_view();
  return registered_value(payload, model::version_key).value_or("");
}

}  // namespace

Portions::Portions(const model::Split& split, const model::TakenBack& taken_back) : is_guarded_(split.is_guarded) {
  for (const auto& [version, share] : split.shares) portions_.push_back({version, share, taken_back.contains(version)});
  portions_.push_back({"", split.share_of_others()});
  decide();
}

std::size_t Portions::place_of(std::string_view version) const {
  const auto named = portions_ | std::views::take(portions_.size() - 1);
  return static_cast<std::size_t>(std::ranges::find(named, version, &Portion::version) - named.begin());
}

void Portions::count(const Entry& entry, bool adds) {
  const model::PayloadView payload = model::unpacked(*entry.record.registration->payload);
  Portion& portion = portions_[place_of(version_in(entry.record, payload))];
  const auto change = [adds](auto& number, std::uint32_t by = 1) { adds ? number += by : number -= by; };
  const std::uint32_t weight = current_weight(entry.record, payload);
  const bool is_up = entry.visible == Status::up || entry.is_drained_by_split();
  change(portion.instances);
  if (is_up) change(portion.up);
  if (weight == 0) return;
  if (is_up || entry.standing.is_idle) change(portion.standing);
  if (!is_up) return;
  change(portion.weight_sum, weight);
  change(portion.weights[weight]);
  if (portion.weights[weight] == 0) portion.weights.erase(weight);
}

std::vector<double> Portions::factors() const {
  std::vector<double> out(portions_.size());
  const Portion& largest =
      *std::ranges::max_element(portions_, {}, [](const Portion& one) { return one.gets_its_share() ? one.up : 0; });
  if (!largest.gets_its_share()) return out;
  const auto share_per_weight = [](const Portion& one) { return one.share / static_cast<double>(one.weight_sum); };
  std::vector<double> weights;  // the two least of each portion, and its greatest
  for (auto&& [portion, factor] : std::views::zip(portions_, out)) {
    if (!portion.gets_its_share()) continue;
    factor = in_steps(share_per_weight(portion) / share_per_weight(largest), portion.share, largest.share);
    for (const std::uint32_t own : portion.weights | std::views::keys | std::views::take(2))
      weights.push_back(factor * own);
    if (portion.weights.size() > 2) weights.push_back(factor * portion.weights.rbegin()->first);
  }
  std::ranges::sort(weights);
  const double scale = scale_for(weights);
  for (double& factor : out) factor *= scale;
  return out;
}

bool Portions::decide() {
  const bool has_alternative =
      std::ranges::any_of(portions_, [](const Portion& one) { return one.has_share() && one.standing > 0; });
  const std::vector<double> wanted = factors();
  bool has_changed = false;
  for (auto&& [portion, factor] : std::views::zip(portions_, wanted)) {
    const bool is_drained = portion.share == 0 || (portion.is_taken_back && has_alternative);
    has_changed = has_changed || portion.is_drained != is_drained || portion.factor != factor;
    portion.is_drained = is_drained;
    portion.factor = factor;
  }
  return has_changed;
}

void Portions::allot(Entry& entry) const {
  const model::PayloadView payload = model::unpacked(*entry.record.registration->payload);
  auto out = std::make_shared<Allotment>();
  out->portion = static_cast<std::uint32_t>(place_of(version_in(entry.record, payload)));
  const Portion& portion = portions_[out->portion];
  out->own_weight = current_weight(entry.record, payload);
  out->weight = weight_in(portion, out->own_weight);
  out->is_drained = portion.is_drained && entry.visible == Status::up;
  if (entry.record.metadata_overrides) out->patches = *entry.record.metadata_overrides;
  if (portion.has_share()) {
    out->share = portion.share;
    const char* const kind = portion.version.empty() ? " others" : is_guarded_ ? " guarded" : " version";
    out->patches[std::string(model::share_key)].value = model::percent_text(portion.share) + kind;
    model::patch_weight(out->patches, out->weight);
  }
  if (out->is_drained) entry.visible = Status::out_of_service;
  entry.allotment = std::move(out);
}

bool Portions::is_settled(const Entry& entry) const {
  const Allotment& allotment = *entry.allotment;
  const Portion& portion = portions_[allotment.portion];
  const bool should_drain = portion.is_drained && (entry.is_up_or_idle() || allotment.is_drained);
  return allotment.is_drained == should_drain && allotment.weight == weight_in(portion, allotment.own_weight);
}

model::Share Portions::present_share(const Portion& portion) const {
  // Without a portion that gets its share, those that the guard has taken back get calls again.
  const bool any_gets_share = std::ranges::any_of(portions_, &Portion::gets_its_share);
  const auto part_of = [any_gets_share](const Portion& one) -> std::uint64_t {
    if (any_gets_share) return one.gets_its_share() ? one.share : 0;
    return one.is_drained ? 0 : one.up;
  };
  std::uint64_t sum = 0;
  for (const Portion& one : portions_) sum += part_of(one);
  return sum == 0 ? 0 : static_cast<model::Share>((part_of(portion) * model::whole_share + sum / 2) / sum);
}

}  // namespace muster::core
