#include "tests/sim/cluster/healing/site/site.hpp"

#include <algorithm>
#include <ostream>
#include <sstream>
#include <utility>

namespace muster::sim::healing {

namespace {

/// Each write has its time in the story, and its node.
std::string writes_in(const core::Record& record) {
  std::ostringstream out;
  const auto add = [&](const std::string& name, const core::Version& version) {
    if (version.origin.node != 0)
      out << ' ' << name << ':' << (version.clock >> 16) - SimClock::epoch_ms << '/' << version.origin.node - 1;
  };
  if (record.registration) add("registered", record.registration->version);
  add("home", record.home.version);
  if (record.tombstone) add("cancelled", record.tombstone->cancelled), add("evicted", record.tombstone->evicted);
  add("last-life", core::end_of_last_life(record));
  if (const auto& set = record.override_)
    add(set->value ? "override" : "no-override", set->version), add("ends", set->ends);
  for (const auto& entries : {record.metadata_overrides, record.extensions})
    if (entries)
      for (const auto& [name, entry] : *entries) add(name, entry.version);
  return out.str();
}

}  // namespace

Site::Site(const ClusterOptions& options, ApiOptions apis, std::ostream* story)
    : cluster_(options), apis_(std::move(apis)), story_(story) {
  for (const std::size_t node : cluster_.members()) serve(node);
  update_daemons();
}

void Site::serve(std::size_t node) {
  const auto check = [this, node](const core::CheckTarget& target) {
    using enum model::CheckOutcome;
    const core::ProbeResult result = connect(node, {target.address, target.port});
    if (result == core::ProbeResult::connected) return model::CheckResult{passed};
    return model::CheckResult{.outcome = result == core::ProbeResult::refused ? refused : timed_out, .failed = 1};
  };
  Machine& machine = cluster_.machine(node);
  machine.connect_by([this, node](const core::ProbeTarget& target) { return connect(node, target); });
  machine.check_by(check);
  daemons_[node] = std::make_shared<Daemon>(machine, cluster_.schedule(), apis_, random().next(), check);
}

core::ProbeResult Site::connect(std::size_t node, const core::ProbeTarget& target) const {
  if (is_blocked(target.address, node)) return core::ProbeResult::unknown;
  if (listens(target.text())) return core::ProbeResult::connected;
  return closed_ports_are_silent ? core::ProbeResult::unknown : core::ProbeResult::refused;
}

void Site::update_daemons() {
  std::size_t running = 0;
  for (const auto& [node, daemon] : daemons_) running += daemon ? 1 : 0;
  for (const auto& [node, daemon] : daemons_)
    if (cluster_.machine(node).answers()) daemon->update(running - 1);
  after(500ms, [this] { update_daemons(); });
}

void Site::kill(std::size_t node, bool loses_power) {
  ++kills_;
  daemons_[node].reset();
  loses_power ? cluster_.power_off(node) : cluster_.machine(node).kill();
}

void Site::start(std::size_t node, DiskFate fate) {
  if (daemons_[node]) return;
  tell("node " + std::to_string(node) + " starts with disk " + std::to_string(static_cast<int>(fate)));
  cluster_.machine(node).start(fate);
  serve(node);
}

void Site::replace(std::size_t node) {
  serve(cluster_.add());
  kill(node);
  cluster_.remove(node);
}

void Site::block(const std::string& address, std::size_t node, Time length) {
  Time& until = blocked_until_[{node, address}];
  until = std::max(until, now() + length);
}

bool Site::is_blocked(const std::string& address, std::size_t node) const {
  const auto place = blocked_until_.find({node, address});
  return place != blocked_until_.end() && now() < place->second;
}

bool Site::has_all_links() {
  for (const std::size_t a : cluster_.members())
    for (const std::size_t b : cluster_.members())
      if (a < b && !cluster_.sound_since(a, b)) return false;
  return true;
}

void Site::tell(const std::string& what) {
  if (story_ == nullptr) return;
  for (std::size_t node = 0; node < cluster_.size(); ++node) {
    const auto& changes = cluster_.machine(node).changes();
    for (std::size_t& told = told_changes_[node]; told < changes.size(); ++told) {
      const auto& [at, change] = changes[told];
      *story_ << at / 1ms << "   at node " << node << ": " << *change.entry->service << '/' << change.entry->id << ' '
              << model::to_string(change.cause) << ' ' << model::to_string(change.entry->visible)
              << writes_in(change.entry->record) << '\n';
    }
  }
  *story_ << now() / 1ms << ' ' << what << '\n';
}

}  // namespace muster::sim::healing
