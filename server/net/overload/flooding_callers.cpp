#include "server/net/overload/flooding_callers.hpp"

#include <algorithm>

namespace muster::net {
namespace {

constexpr std::size_t recent_connections = 32;
constexpr std::ptrdiff_t connections_of_a_flood = recent_connections / 4;

}  // namespace

void FloodingCallers::note(Key key) {
  if (recent_.size() == recent_connections) recent_.pop_front();
  recent_.push_back(key);
}

bool FloodingCallers::find_more() {
  if (recent_.size() < recent_connections) return false;
  const std::size_t before = keys_.size();
  for (const Key key : recent_) {
    const bool floods = std::ranges::count(recent_, key) >= connections_of_a_flood;
    if (floods && keys_.size() < callers_max && std::ranges::count(keys_, key) == 0) keys_.push_back(key);
  }
  recent_.clear();
  return keys_.size() > before;
}

}  // namespace muster::net
