#include "server/api/access/token_use.hpp"

#include <algorithm>

namespace muster::api {

TokenUse::Hold TokenUse::note(const Identity& identity, core::WallMs now_ms) {
  std::shared_ptr<Use>& use = by_proof_[identity.proof];
  if (!use) use = std::make_shared<Use>();
  use->name = identity.name;
  use->last_ms = now_ms;
  return use;
}

void TokenUse::review(const Tokens& tokens, core::WallMs now_ms) {
  expiries_.clear();
  for (auto place = by_proof_.begin(); place != by_proof_.end();) {
    Use& use = *place->second;
    if (place->second.use_count() > 1) use.last_ms = now_ms;
    const std::span<const Identity> lines = tokens.named(use.name);
    const auto line = std::ranges::find(lines, place->first, &Identity::proof);
    const core::WallMs expires_ms = line == lines.end() ? 0 : line->limits.expires_ms.value_or(0);
    const auto lasts_longer = [&](const Identity& other) { return !other.limits.has_expired(expires_ms); };
    const bool is_replaced = expires_ms <= now_ms || std::ranges::any_of(lines, lasts_longer);
    const std::chrono::milliseconds unused(now_ms - use.last_ms);
    if (expires_ms == 0 || unused > remembered || (is_replaced && unused > remembered_if_replaced)) {
      place = by_proof_.erase(place);
      continue;
    }
    core::WallMs& earliest = expiries_.try_emplace(use.name, expires_ms).first->second;
    earliest = std::min(earliest, expires_ms);
    ++place;
  }
}

}  // namespace muster::api
