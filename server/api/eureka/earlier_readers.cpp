#include "server/api/eureka/earlier_readers.hpp"

#include "server/api/http/client_address.hpp"

namespace muster::api::eureka {
namespace {

using peer::RefillPhase;

}  // namespace

EarlierReaders::Address* EarlierReaders::remember(const std::string& address) {
  return addresses_.size() < addresses_max || addresses_.contains(address) ? &addresses_[address] : nullptr;
}

void EarlierReaders::gets_list(const core::CallerPtr& caller) {
  const core::RefillView refill = registry_.core().refill();
  if (refill.phase == RefillPhase::complete) return addresses_.clear();
  if (refill.phase == RefillPhase::unread && !refill.empty) registry_.notice(core::Reader::got_instances);
  if (Address* const known = remember(caller->address)) {
    known->connection = caller->connection;
    known->caller = caller;
  }
}

bool EarlierReaders::must_wait(const core::Caller& caller) {
  const core::RefillView refill = registry_.core().refill();
  if (refill.phase == RefillPhase::complete) return addresses_.clear(), false;
  // Scripts and tests on the node's own host ask for a delta without having a list.
  if (refill.single && is_on_own_host(caller)) return false;
  const auto found = addresses_.find(caller.address);
  if (refill.phase != RefillPhase::refilling) {
    const bool list_is_older = refill.phase == RefillPhase::unread && (refill.empty || !is_on_own_host(caller));
    if (found != addresses_.end() || !list_is_older) return false;
    registry_.notice(core::Reader::of_earlier_life);
  } else if (found != addresses_.end() && !found->second.has_earlier_reader) {
    // While the connection that got the list is open, another one belongs to another reader.
    if (found->second.connection == caller.connection || found->second.caller.expired()) return false;
  }
  if (Address* const known = remember(caller.address)) known->has_earlier_reader = true;
  return true;
}

}  // namespace muster::api::eureka
