#include "server/app/cluster/data_reports.hpp"

#include <memory>
#include <utility>

#include "server/app/process/clock.hpp"

namespace muster::app {

void DataReports::link_up(const model::Origin& peer) {
  links_[peer] = {};
  send_own(peer);
}

void DataReports::receive(const model::Origin& from, const peer::DataReport& report) {
  const auto link = links_.find(from);
  if (link != links_.end() && std::exchange(link->second.report, report)) link->second.changed = Clock::monotonic();
}

void DataReports::set_own(const peer::DataReport& report) {
  if (std::exchange(own_, report) == report) return;
  for (const auto& [origin, link] : links_) send_own(origin);
}

void DataReports::send_own(const model::Origin& to) {
  if (own_) peers_.send(to, std::make_shared<const std::string>(peer::encode_data_report(*own_)));
}

}  // namespace muster::app
