#include "client/sync/program/adoption.hpp"

#include <algorithm>
#include <utility>

namespace muster::sync {
namespace {

constexpr std::size_t adoption_rounds = 10;
constexpr std::size_t adoption_batch_max = 100;
// All pauses together take less than a quarter of the lease, also of one that the server has shortened to 10 seconds.
constexpr int adoption_pauses_in_a_lease = 40;
constexpr std::chrono::milliseconds adoption_pause_max{250};

}  // namespace

Adoption::Adoption(const std::vector<std::vector<std::string>>& keys, std::chrono::seconds lease)
    : pause_(std::min(adoption_pause_max, std::chrono::milliseconds(lease) / adoption_pauses_in_a_lease)),
      rounds_(adoption_rounds) {
  for (const auto& of_service : keys) {
    for (std::size_t at = 0; at < of_service.size(); ++at) {
      Round& round = rounds_[at % adoption_rounds];
      if (round.empty() || round.back().size() == adoption_batch_max) round.emplace_back();
      round.back().push_back(of_service[at]);
    }
  }
  std::erase(rounds_, Round());
}

void Adoption::finish_batch(bool moved, Time now) {
  moved_ = moved_ || moved;
  rounds_.front().pop_front();
  if (!rounds_.front().empty()) return;
  rounds_.pop_front();
  if (std::exchange(moved_, false)) paused_until_ = now + pause_;
}

}  // namespace muster::sync
