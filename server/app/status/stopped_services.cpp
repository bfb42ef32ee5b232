#include "server/app/status/stopped_services.hpp"

#include <chrono>
#include <utility>

#include "server/api/calls/unknown_names.hpp"
#include "server/app/events/notes.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::seconds stopped_census_period{5};

}  // namespace

void StoppedServices::review(const core::Node& node, core::Monotonic now, core::WallMs now_ms) {
  auto before = std::exchange(may_be_stopped_, {});
  std::set<std::string, std::less<>> added;
  for (std::string& service : history_.outages().deregistered_services()) {
    if (auto known = before.extract(service)) {
      may_be_stopped_.insert(std::move(known));
    } else if (!node.has_instances(service)) {
      may_be_stopped_.emplace(service, api::is_unknown_name(service, node));
      added.insert(std::move(service));
    }
  }
  if (!added.empty())
    for (const Loss& loss : history_.losses(now_ms - loss_memory.count()))
      if (added.contains(loss.service)) may_be_stopped_.at(loss.service) = false;

  if (may_be_stopped_.empty() || (added.empty() && now < next_census_)) return;
  const api::v1::WatchersQuery query{.service = "", .limit = peer::calls_max, .calls = peer::CallScope::unknown_names};
  const bool has_asked = census_.ask_for_calls(query, [this](api::v1::CollectedCalls collected) {
    may_all_be_called_ = !collected.missing_nodes.empty() ||
                         (collected.calls.truncated && collected.calls.incoming.size() >= peer::calls_max);
    called_.clear();
    for (peer::Call& call : collected.calls.incoming) called_.insert(std::move(call.callee));
  });
  if (has_asked) next_census_ = now + stopped_census_period;
}

bool StoppedServices::contains(std::string_view service) const {
  const auto found = may_be_stopped_.find(service);
  return found != may_be_stopped_.end() && found->second && !may_all_be_called_ && !called_.contains(service);
}

}  // namespace muster::app
