#include "tests/sim/cluster/tenant.hpp"

#include <utility>

namespace muster::sim {

Tenant::Tenant(Cluster& cluster, core::Key key, std::size_t home)
    : cluster_(cluster), key_(std::move(key)), home_(home) {}

void Tenant::start() {
  act();
  renew_later();
}

void Tenant::renew_later() {
  const auto interval = std::chrono::seconds(interval_s);
  const Time jitter{cluster_.random().between(-200'000, 200'000)};
  cluster_.schedule().after(interval + jitter, [this] {
    act();
    renew_later();
  });
}

/// Asks the home node. If it does not respond, asks the others. The first node that responds becomes the home node.
std::optional<core::Outcome> Tenant::ask(const core::Command& command) {
  if (witness_) witness_->asked(command);
  if (roams_) home_ = cluster_.random().below(cluster_.size());
  std::optional<core::Outcome> of_isolated;  // used only if no other node responds
  for (std::size_t tries = 0; tries < cluster_.size(); ++tries) {
    auto outcome = cluster_.machine(home_).ask(command);
    if (outcome && outcome->result != core::Result::not_ready) {
      if (witness_) witness_->answered(home_, command, *outcome);
      if (!avoids_isolated_ || !cluster_.node(home_).gauges().announces_isolation) return outcome;
      if (!of_isolated) of_isolated = outcome;
    }
    home_ = (home_ + 1) % cluster_.size();
  }
  return of_isolated;
}

bool Tenant::register_instance() {
  model::Instance instance;
  instance.host_name = instance.address = "10.0.0." + std::to_string(std::hash<std::string>{}(key_.id) % 250);
  instance.metadata = {{"text", payload_}};
  instance.native = avoids_isolated_ || api_ == Api::nacos;
  if (avoids_isolated_) instance.node_choice = model::NodeChoice::avoids_isolated;
  if (api_ == Api::nacos) instance.node_choice = model::NodeChoice::any;
  core::Register command;
  command.rules = registration_rules(api_);
  command.key = key_;
  command.payload = model::pack(instance);
  command.lease = {interval_s, duration_s};
  command.incarnation = incarnation_;
  const auto outcome = ask(command);
  if (outcome && outcome->result == core::Result::cancelled) ++incarnation_;
  return outcome && outcome->result != core::Result::cancelled;
}

void Tenant::act() {
  if (!running_) return;
  if (!wants_) {
    if (cancel_due_ && ask(core::Cancel{key_, incarnation_})) cancel_due_ = false;
    return;
  }
  if (registered_) {
    const auto outcome = ask(core::Renew{key_, std::nullopt, renewal_rules(api_), false, incarnation_});
    if (!outcome) return;
    registered_ = outcome->result != core::Result::unknown_instance && outcome->result != core::Result::cancelled;
    // The node may know only of the cancel of an earlier incarnation. Continue as the next one.
    if (outcome->result == core::Result::cancelled) ++incarnation_;
  }
  if (!registered_ && may_register_) registered_ = register_instance();
}

void Tenant::join() {
  if (!wants_) ++incarnation_;
  wants_ = true;
  registered_ = false;
  act();
}

void Tenant::leave() {
  wants_ = registered_ = false;
  cancel_due_ = true;
  act();
}

void Tenant::set_payload(std::string text) {
  payload_ = std::move(text);
  registered_ = false;
  if (wants_) act();
}

}  // namespace muster::sim
