#include "server/app/cluster/notice_exchange.hpp"

#include <chrono>
#include <cstddef>
#include <memory>

namespace muster::app {

void NoticeExchange::send_notices(bool changed, const std::function<peer::Notices()>& notices) {
  constexpr std::size_t busy_bytes = 1 << 20;  // replication must never lose its link to these messages
  net::Message message;
  for (auto& [origin, link] : links_) {
    link.notices_due = link.notices_due || changed;
    if (!link.notices_due || peers_.queued(origin) >= busy_bytes) continue;
    if (!message) message = std::make_shared<const std::string>(peer::encode_notices(notices()));
    link.notices_due = false;
    peers_.send(origin, message);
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
