#include "client/cpp/src/balance/split.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

namespace muster::detail {
namespace {

/// 2^64 divided by the golden ratio, whose multiples spread evenly.
constexpr std::uint64_t golden_step = 0x9e3779b97f4a7c15;

/// Returns the position at this point, from 0 to 1, of all shares. Some share is not 0.
std::size_t share_at(double point, std::span<const std::uint32_t> shares) noexcept {
  const double wanted = point * std::accumulate(shares.begin(), shares.end(), 0U);
  std::size_t found = 0;
  std::uint32_t sum = 0;
  for (std::size_t at = 0; at < shares.size() && sum <= wanted; ++at) {
    if (shares[at] != 0) found = at;
    sum += shares[at];
  }
  return found;
}

}  // namespace

void Split::regroup(std::span<Instance* const> listed) {
  std::map<std::string, std::vector<Instance*>> members;
  for (Instance* instance : listed) {
    if (instance->share && (instance->candidate[0] || instance->candidate[1]))
      members[instance->share->group].push_back(instance);
  }
  if (members.size() > groups_max) members.clear();
  for (const std::size_t kind : {0U, 1U}) {
    kinds_[kind].all_have_shares =
        std::ranges::all_of(listed, [kind](const Instance* one) { return one->share || !one->candidate[kind]; });
  }
  if (groups_.empty() && !members.empty()) turn_.store(std::uint64_t{random_.bits()} << 32U);
  for (const auto& group : groups_) {
    auto kept = members.extract(group->name);
    group->members = kept ? std::move(kept.mapped()) : std::vector<Instance*>();
  }
  for (auto& [name, instances] : members) {
    Group& group = unused_group();
    group.name = name;
    group.hash = hash_of_id(name);
    group.members = std::move(instances);
  }
  for (const auto& group : groups_) group->pools.reserve(group->members.size());
  std::ranges::sort(groups_, {}, [](const auto& group) -> const std::string& { return group->name; });
}

Split::Group& Split::unused_group() {
  const auto unused = std::ranges::find_if(groups_, [](const auto& group) { return group->members.empty(); });
  return unused != groups_.end() ? **unused : *groups_.emplace_back(std::make_unique<Group>(settings_.zone));
}

void Split::fill(bool list_changed) noexcept {
  for (const auto& group : groups_) group->pools.fill(group->members, list_changed, random_);
  publish(false);
  publish(true);
}

void Split::publish(bool secure) noexcept {
  Kind& kind = kinds_[secure ? 1 : 0];
  const auto is_candidate = [secure](const Instance* one) { return one->candidate[secure ? 1 : 0]; };
  const auto is_usable = [&](const Instance* one) { return is_candidate(one) && !one->ejected.load(); };
  std::uint32_t size = 0;
  for (const auto& group : groups_) {
    const auto first = std::ranges::find_if(group->members, is_candidate);
    if (!kind.all_have_shares || first == group->members.end()) continue;
    Entry& entry = kind.entries[size++];
    entry.pools.store(&group->pools, std::memory_order_release);
    entry.hash.store(group->hash, std::memory_order_relaxed);
    entry.hundredths.store((*first)->share->hundredths, std::memory_order_relaxed);
    entry.usable.store(std::ranges::any_of(group->members, is_usable), std::memory_order_relaxed);
  }
  kind.size.store(size, std::memory_order_release);
}

Pools* Split::pick(const CallOptions& options, bool takes_turn) noexcept {
  const Kind& kind = kinds_[options.secure ? 1 : 0];
  std::array<std::uint32_t, groups_max> storage{};
  const std::span shares = std::span(storage).first(kind.size.load(std::memory_order_acquire));
  const auto pools_at = [&kind](std::size_t at) { return kind.entries[at].pools.load(std::memory_order_acquire); };
  for (std::size_t at = 0; at < shares.size(); ++at) {
    if (!kind.entries[at].usable.load(std::memory_order_relaxed)) continue;
    if (options.avoid.empty() || pools_at(at)->everywhere(options.secure).has_other_than(options.avoid))
      shares[at] = kind.entries[at].hundredths.load(std::memory_order_relaxed);
  }
  if (std::ranges::all_of(shares, [](std::uint32_t share) { return share == 0; })) return nullptr;
  if (options.policy == Policy::consistent_hash || options.policy == Policy::hash)
    return pools_at(owner_of(options.key, kind, shares));
  return pools_at(share_at(takes_turn ? next_turn() : random_.between(0, 1), shares));
}

std::size_t Split::owner_of(std::string_view key, const Kind& kind, Shares shares) noexcept {
  const std::uint32_t slot = slot_of(key);
  for (std::uint32_t attempt = 0; attempt <= other_slots; ++attempt) {
    Owner owner(attempt == 0 ? slot : other_slot(slot, attempt));
    for (std::uint32_t at = 0; at < shares.size(); ++at) {
      owner.compare(at, kind.entries[at].hash.load(std::memory_order_relaxed),
                    kind.entries[at].hundredths.load(std::memory_order_relaxed));
    }
    if (shares[owner.position()] != 0) return owner.position();
  }
  return share_at(0, shares);
}

double Split::next_turn() noexcept {
  const std::uint64_t turn = turn_.fetch_add(golden_step, std::memory_order_relaxed) + golden_step;
  return static_cast<double>(turn >> 11U) * 0x1p-53;  // a double has 53 bits
}

}  // namespace muster::detail
