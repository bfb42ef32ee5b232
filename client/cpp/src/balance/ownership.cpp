#include "client/cpp/src/balance/ownership.hpp"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "client/cpp/src/balance/consistent_hash.hpp"
#include "client/cpp/src/balance/instance.hpp"
#include "client/cpp/src/balance/share.hpp"

namespace muster::detail {
namespace {

/// How long to remember which keys an instance had that has left.
constexpr std::chrono::hours memory(1);

bool can_own(const Endpoint& endpoint) {
  return serves(endpoint, false) || serves(endpoint, true);
}

/// The rivals of an instance for its keys.
struct Field {
  std::string own_group;
  Contest::Rivals groups;
  Contest::Rivals instances;  ///< Of that group.
};

Field whole_service(const std::vector<Endpoint>& list) {
  Field field{"", {{"", 1}}, {}};
  for (const Endpoint& endpoint : list) {
    if (can_own(endpoint)) field.instances.emplace(endpoint.id, limited_weight(endpoint.weight));
  }
  return field;
}

/// Returns nothing if callers do not split their calls.
std::optional<Field> split_service(const std::vector<Endpoint>& list, const std::string& own_id) {
  const bool some_have_weight =
      std::ranges::any_of(list, [](const Endpoint& one) { return can_own(one) && one.weight > 0; });
  std::map<std::string, std::pair<Share, std::uint32_t>> candidates;
  for (const Endpoint& endpoint : list) {
    if (!can_own(endpoint) || (endpoint.weight == 0 && some_have_weight)) continue;
    auto share = share_of(endpoint);
    if (!share) return std::nullopt;
    candidates.try_emplace(endpoint.id, *std::move(share), limited_weight(endpoint.weight));
  }
  Field field;
  if (const auto own = candidates.find(own_id); own != candidates.end()) field.own_group = own->second.first.group;
  std::uint32_t divisor = 0;
  for (const auto& [id, candidate] : candidates) {
    const auto& [share, weight] = candidate;
    field.groups.emplace(share.group, share.hundredths);
    if (share.group != field.own_group) continue;
    field.instances.emplace(id, weight);
    divisor = std::gcd(divisor, weight);
  }
  // The nodes scale the weights of a group as instances come and go. That moves no key, so it must cost no handover.
  for (auto& [id, weight] : field.instances) weight /= std::max(divisor, 1U);
  return field;
}

}  // namespace

void Ownership::update(const std::vector<Endpoint>& list, Time sent, Time now) {
  const bool interrupted = now - sent_ > trust_;
  sent_ = sent;
  const auto split = split_service(list, id_);
  const Field field = split && !split->groups.empty() ? *split : whole_service(list);
  groups_.update(field.own_group, field.groups, interrupted, now);
  instances_.update(id_, field.instances, interrupted, now);
}

Time Ownership::since(std::uint32_t slot, Time now) const noexcept {
  return now - sent_ > trust_ ? never : std::max(groups_.since(slot), instances_.since(slot));
}

void Contest::update(const std::string& own, const Rivals& rivals, bool anew, Time now) {
  std::vector<Other> listed;
  for (const auto& [name, weight] : rivals) {
    if (name != own) listed.push_back({hash_of_id(name), weight, name < own, never});
  }
  const std::uint64_t hash = hash_of_id(own);
  const std::uint32_t weight = rivals.contains(own) ? rivals.at(own) : 0;
  if (weight == 0) {
    since_ = never;
  } else if (since_ == never || hash != hash_ || weight != weight_ || anew) {
    since_ = now;
  }
  hash_ = hash;
  weight_ = weight;
  remember(std::move(listed), now);
}

/// Replaces the other rivals, and keeps those that have left.
void Contest::remember(std::vector<Other> listed, Time now) {
  std::sort(listed.begin(), listed.end());
  std::vector<Other> others = listed;
  for (Other other : others_) {
    if (std::binary_search(listed.begin(), listed.end(), other)) continue;
    other.left = std::min(other.left, now);
    if (now - other.left < memory) {
      others.push_back(other);
    } else if (since_ != never) {
      since_ = std::max(since_, other.left);  // any key may have been its own
    }
  }
  others_ = std::move(others);
}

Time Contest::since(std::uint32_t slot) const noexcept {
  Time since = since_;
  const std::uint32_t own = value_of(hash_, slot);
  for (const Other& other : others_) {
    if (other.left <= since) continue;
    const std::uint32_t value = value_of(other.hash, slot);
    const bool wins =
        other.first ? !is_nearer(own, weight_, value, other.weight) : is_nearer(value, other.weight, own, weight_);
    if (wins) since = other.left;
  }
  return since;
}

}  // namespace muster::detail
