#include "tests/sim/cluster/callers/caller.hpp"

#include <utility>

namespace muster::sim::callers {

Caller::Caller(Nodes& nodes, Host host, std::vector<std::size_t> order, const std::vector<std::string>& services,
               Time period, Random random)
    : nodes_(nodes),
      host_(host),
      knows_one_node_(order.size() == 1),
      period_(period),
      route_(nodes, host, Manner::eureka, std::move(order), random.fork()) {
  for (const std::string& service : services) lists_.push_back({service});
  nodes_.schedule().after(Time{random.between(0, period.count())}, [this] { poll(); });
}

void Caller::power_off() {
  runs_ = false;
  route_.abandon();
}

std::string Caller::describe() const {
  const auto node = route_.current();
  return "caller " + std::to_string(host_.number) + " (zone " + std::to_string(host_.zone) +
         (knows_one_node_ ? ", knows one node, " : ", ") + (node ? "at node " + std::to_string(*node) : "unserved") +
         ')';
}

void Caller::poll() {
  if (!runs_) return;
  route_.send([this](std::size_t node) { return read(node); },
              [this](bool) { nodes_.schedule().after(period_, [this] { poll(); }); });
}

Response Caller::read(std::size_t node) {
  Machine& machine = nodes_.machine(node);
  if (!machine.ready()) return Response::failed;
  if (nodes_.door(node).fails_read(host_.address(), route_.connection(node), machine.now().monotonic))
    return Response::failed;
  for (List& list : lists_) {
    const core::ServiceViewPtr view = machine.node().service(list.service);
    const core::ContentHash hash = view ? view->hash : core::ContentHash{};
    if (std::exchange(list.hash, hash) == hash) continue;
    list.up.reset();
    if (!view) continue;
    view->for_each(
        [&](const core::EntryPtr& entry) { list.up[std::stoul(entry->id)] = entry->visible == model::Status::up; });
  }
  return Response::served;
}

}  // namespace muster::sim::callers
