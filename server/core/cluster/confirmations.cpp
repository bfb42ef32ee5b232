#include "server/core/cluster/confirmations.hpp"

#include <utility>

namespace muster::core {

void Confirmations::await(RequestId id, Outcome outcome) {
  const std::uint64_t clock = replication_.written_until();
  outcome.asked_a_peer = true;
  outbox_.send_all(Changes{self_, clock, clock, true, {}});
  waiting_.push_back({{id, std::move(outcome)}, clock, time_.awake() + confirmation_patience});
}

/// A command that only renewed a record of another node is confirmed once the peer knows the write of that node, too.
std::vector<Reply> Confirmations::receive(const model::Origin& peer, const peer::Applied& message) {
  std::vector<Reply> out;
  const Membership::Member* member = membership_.find(peer);
  if (!member || !(message.origin == self_)) return out;
  VersionVector has = member->known;
  has.raise(peer, replication_.known().at(peer));  // a peer always knows its own writes
  has.raise(message.origin, message.to);
  const auto still_waits = [&](const Waiting& waits) {
    const EntryPtr& entry = waits.reply.outcome.state.entry;
    return waits.clock > message.to || (entry && lacking(entry->record, has));
  };
  for (auto waits = waiting_.begin(); waits != waiting_.end();) {
    if (still_waits(*waits)) {
      ++waits;
      continue;
    }
    waits->reply.outcome.nodes = 2;
    out.push_back(std::move(waits->reply));
    waits = waiting_.erase(waits);
  }
  return out;
}

std::vector<Reply> Confirmations::pass_time() {
  std::vector<Reply> out;
  while (!waiting_.empty() && waiting_.front().deadline <= time_.awake()) {
    out.push_back(std::move(waiting_.front().reply));
    waiting_.pop_front();
  }
  return out;
}

}  // namespace muster::core
