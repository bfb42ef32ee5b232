#include "server/app/cluster/notice_exchange.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <ranges>

namespace muster::app {
namespace {

/// Returns the message with the services from `first` on, as far as they fit.
net::Message message_from(const peer::Notices& all, std::size_t first) {
  const auto part_of = [first](const auto& list) {
    const auto part = list | std::views::drop(first) | std::views::take(peer::empty_services_max);
    return std::vector(part.begin(), part.end());
  };
  return std::make_shared<const std::string>(peer::encode_notices(
      {all.faults, all.retirements, part_of(all.empty_services), all.flapping, all.refusals, part_of(all.outages)}));
}

}  // namespace

void NoticeExchange::send_notices(bool changed, const std::function<peer::Notices()>& notices) {
  constexpr std::size_t busy_bytes = 1 << 20;  // replication must never lose its link to these messages
  std::optional<peer::Notices> all;
  for (auto& [origin, link] : links_) {
    link.notices_due = link.notices_due || changed;
    while (link.notices_due && peers_.queued(origin) < busy_bytes) {
      if (!all) all = notices();
      peers_.send(origin, message_from(*all, link.services_sent));
      link.services_sent += peer::empty_services_max;
      link.notices_due = link.services_sent < std::max(all->empty_services.size(), all->outages.size());
      if (!link.notices_due) link.services_sent = 0;
    }
  }
}

void NoticeExchange::receive(const model::Origin& from, peer::Notices notices) {
  if (receive_notices_) receive_notices_(notices);
  if (const auto link = links_.find(from); link != links_.end()) {
    link->second.faults = std::move(notices.faults);
    link->second.refusals = std::move(notices.refusals);
    link->second.reported_at = registry_.monotonic();
    link->second.has_reported = true;
  }
}

std::map<model::Origin, std::vector<peer::Fault>> NoticeExchange::faults_of_peers() const {
  std::map<model::Origin, std::vector<peer::Fault>> out;
  for (const auto& [origin, link] : links_) out.emplace(origin, link.faults);
  return out;
}

std::map<model::Origin, std::vector<peer::RefusalNotice>> NoticeExchange::refusals_of_peers() const {
  std::map<model::Origin, std::vector<peer::RefusalNotice>> out;
  for (const auto& [origin, link] : links_) {
    const auto waited = std::chrono::floor<std::chrono::milliseconds>(registry_.monotonic() - link.reported_at);
    for (peer::RefusalNotice& refusal : out[origin] = link.refusals) refusal.age_ms += waited.count();
  }
  return out;
}

}  // namespace muster::app
