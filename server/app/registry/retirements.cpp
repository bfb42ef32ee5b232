#include "server/app/registry/retirements.hpp"

#include <algorithm>

namespace muster::app {

void Retirements::add(peer::RetiredKind kind, const std::string& name, core::WallMs now_ms) {
  const Key key{kind, name};
  const auto before = retired_.find(key);
  keep(key, {before == retired_.end() ? now_ms : std::max(now_ms, before->second.stamp + 1), now_ms});
}

bool Retirements::merge(const std::vector<peer::Retirement>& others, core::WallMs now_ms) {
  bool changed = false;
  for (const peer::Retirement& other : others) {
    const Key key{other.kind, other.name};
    const auto own = retired_.find(key);
    if (other.age_ms >= memory.count() || (own != retired_.end() && own->second.stamp >= other.stamp)) continue;
    changed = keep(key, {other.stamp, now_ms - other.age_ms}) || changed;
  }
  return changed;
}

bool Retirements::keep(const Key& key, When when) {
  retired_[key] = when;
  ++revision_;
  if (retired_.size() <= peer::retirements_max) return true;
  // By the stamps, so that all nodes drop the same one, and do not pass it back and forth.
  const auto oldest = std::ranges::min_element(retired_, {}, [](const auto& one) { return one.second.stamp; });
  const bool stays = oldest->first != key;
  retired_.erase(oldest);
  return stays;
}

void Retirements::forget_old(core::WallMs now_ms) {
  std::erase_if(retired_, [&](const auto& one) { return now_ms - one.second.at_ms >= memory.count(); });
}

bool Retirements::covers(peer::RetiredKind kind, const std::string& name, core::WallMs seen_ms) const {
  const auto found = retired_.find({kind, name});
  return found != retired_.end() && found->second.at_ms >= seen_ms;
}

bool Retirements::has(peer::RetiredKind kind) const {
  const auto first = retired_.lower_bound({kind, ""});
  return first != retired_.end() && first->first.first == kind;
}

std::vector<peer::Retirement> Retirements::list(core::WallMs now_ms) const {
  std::vector<peer::Retirement> out;
  out.reserve(retired_.size());
  for (const auto& [key, when] : retired_) out.push_back({key.first, key.second, when.stamp, now_ms - when.at_ms});
  return out;
}

}  // namespace muster::app
