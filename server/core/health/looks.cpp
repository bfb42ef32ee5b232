#include "server/core/health/looks.hpp"

namespace muster::core {

const Look* Looks::find(std::uint64_t key_hash) const {
  const auto place = looks_.find(key_hash);
  return place != looks_.end() ? &place->second.look : nullptr;
}

std::vector<std::uint64_t> Looks::key_hashes() const {
  std::vector<std::uint64_t> out;
  out.reserve(looks_.size());
  for (const auto& [key_hash, planned] : looks_) out.push_back(key_hash);
  return out;
}

void Looks::probe_by(std::uint64_t key_hash, Monotonic due, Priority priority) {
  Monotonic& planned = looks_[key_hash].due[index(priority)];
  if (planned <= due) return;
  planned = due;
  queues_[index(priority)].emplace(due, key_hash);
}

void Looks::cancel_probes(std::uint64_t key_hash) {
  if (const auto place = looks_.find(key_hash); place != looks_.end()) place->second.due.fill(not_due);
}

std::optional<std::uint64_t> Looks::take_due(Priority priority, Monotonic now) {
  Queue& queue = queues_[index(priority)];
  while (!queue.empty() && queue.top().first <= now) {
    const auto [due, key_hash] = queue.top();
    queue.pop();
    const auto place = looks_.find(key_hash);
    if (place == looks_.end() || place->second.due[index(priority)] != due) continue;
    place->second.due.fill(not_due);
    return key_hash;
  }
  return std::nullopt;
}

bool Looks::has_backlog(Priority priority, Monotonic since) const {
  const Queue& queue = queues_[index(priority)];
  return !queue.empty() && queue.top().first <= since;
}

}  // namespace muster::core
