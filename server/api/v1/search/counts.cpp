#include "server/api/v1/search/counts.hpp"

namespace muster::api::v1 {

InstanceHealth InstanceFacts::health() const {
  if (status == core::Status::down || status == core::Status::unknown || unreachable || lease != core::LeaseState::ok)
    return InstanceHealth::failing;
  return status == core::Status::up || idle ? InstanceHealth::ok : InstanceHealth::paused;
}

void Counts::add(const InstanceFacts& instance) {
  ++instances;
  ++statuses[static_cast<std::size_t>(instance.status)];
  late += instance.lease == core::LeaseState::late ? 1 : 0;
  late_up += instance.lease == core::LeaseState::late && instance.status == core::Status::up ? 1 : 0;
  not_responding += instance.is_not_responding() ? 1 : 0;
  preserved += instance.lease == core::LeaseState::preserved ? 1 : 0;
  preserved_up += instance.lease == core::LeaseState::preserved && instance.status == core::Status::up ? 1 : 0;
  unreachable += instance.unreachable ? 1 : 0;
  drained += instance.drained ? 1 : 0;
  drained_out_of_service += instance.drained && instance.status == core::Status::out_of_service ? 1 : 0;
  failing += instance.health() == InstanceHealth::failing ? 1 : 0;
  eureka += instance.eureka ? 1 : 0;
  if (!instance.reserve) return;
  ++reserves;
  reserves_failing += instance.health() == InstanceHealth::failing ? 1 : 0;
  reserves_idle += instance.idle ? 1 : 0;
  reserves_in_use += instance.status == core::Status::up ? 1 : 0;
}

void Counts::add(const Counts& other) {
  instances += other.instances;
  for (std::size_t status = 0; status < statuses.size(); ++status) statuses[status] += other.statuses[status];
  late += other.late;
  late_up += other.late_up;
  not_responding += other.not_responding;
  preserved += other.preserved;
  preserved_up += other.preserved_up;
  unreachable += other.unreachable;
  drained += other.drained;
  drained_out_of_service += other.drained_out_of_service;
  failing += other.failing;
  eureka += other.eureka;
  reserves += other.reserves;
  reserves_failing += other.reserves_failing;
  reserves_idle += other.reserves_idle;
  reserves_in_use += other.reserves_in_use;
}

}  // namespace muster::api::v1
