#include "client/cpp/src/registry/membership.hpp"

#include <algorithm>

namespace muster::registry {

namespace {

constexpr std::size_t loss_min = 2;  // the loss of a single instance is normal
constexpr std::chrono::minutes preserve_max(10);

bool explains(const std::string& cause, const Instances& response) {
  if (cause == "expired") return !response.empty();
  return cause == "cancelled" || cause == "preservation_expired" || cause == "preservation_released";
}

}  // namespace

Membership::Membership(Instances known, std::map<std::string, Duration> preserved, bool outdated)
    : known_(std::move(known)), preserved_(std::move(preserved)), outdated_(outdated) {}

bool Membership::suspicious(const Instances& response) const {
  std::size_t lost = 0;
  std::size_t anew = 0;
  bool again = false;
  for (const auto& [id, one] : known_) {
    const auto listed = response.find(id);
    if (listed == response.end()) {
      ++lost;
      again = again || preserved_.contains(id);
    } else if (listed->second->registered_at != one->registered_at) {
      ++anew;
    }
  }
  if (lost == 0 || response.empty()) return lost > 0;
  return !outdated_ && (again || (lost + anew >= loss_min && 2 * (lost + anew) > known_.size()));
}

void Membership::forget(const Causes& causes, const Instances& response) {
  for (const auto& [id, cause] : causes) {
    if (response.contains(id) || !explains(cause, response)) continue;
    known_.erase(id);
    preserved_.erase(id);
  }
}

void Membership::accept(const Instances& response, Duration step, Duration preserve_time) {
  Instances known = response;
  std::map<std::string, Duration> preserved;
  if (suspicious(response)) {
    for (const auto& [id, one] : known_) {
      const auto before = preserved_.find(id);
      const Duration lasted = before == preserved_.end() ? Duration(0) : before->second + step;
      const Duration time = preserve_time > Duration(0) ? preserve_time : one->endpoint.lease;
      if (lasted < std::min<Duration>(time, preserve_max) && known.emplace(id, one).second) preserved[id] = lasted;
    }
  }
  known_ = std::move(known);
  preserved_ = std::move(preserved);
  outdated_ = false;
}

std::vector<std::string> Membership::preserved() const {
  std::vector<std::string> ids;
  ids.reserve(preserved_.size());
  for (const auto& one : preserved_) ids.push_back(one.first);
  return ids;
}

bool same_instances(const Instances& a, const Instances& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const auto& one, const auto& other) {
    return one.first == other.first && (one.second == other.second || one.second->document == other.second->document);
  });
}

}  // namespace muster::registry
