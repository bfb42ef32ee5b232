#include "server/core/leases/cluster_preservation.hpp"

#include <algorithm>
#include <utility>

#include "server/core/cluster/replication.hpp"

namespace muster::core {
namespace {

const Preservation* find(const std::vector<Preservation>& preservations, ScopeKind kind, std::string_view name) {
  const auto found = std::find_if(preservations.begin(), preservations.end(), [&](const Preservation& preservation) {
    return preservation.kind == kind && preservation.name == name;
  });
  return found == preservations.end() ? nullptr : &*found;
}

}  // namespace

/// Returns the preservations of this node, oldest first. They must fit into one message. So if they have too many
/// instances, these are counted but not listed.
std::vector<Preservation> ClusterPreservation::own_report(Now now) const {
  std::vector<Preservation> out = own_.preservations(now.monotonic, now.wall_ms);
  if (out.size() > peer::report_preservations_max) out.resize(peer::report_preservations_max);
  std::size_t bytes = 0;
  for (Preservation& preservation : out) {
    for (const Key& key : preservation.preserved) bytes += key.service.size() + key.id.size();
    if (bytes > message_bytes_max) preservation.preserved.clear();
  }
  return out;
}

void ClusterPreservation::send_first_report(const model::Origin& peer, Now now) {
  peer::Report report{own_report(now), names_.all()};
  for (auto& [node, address, last_message_ms] : report.addresses) {
    const auto member = membership_.members().find(node);
    if (member == membership_.members().end()) continue;
    const Monotonic silent = now.monotonic - member->second.last_message;
    if (!member->second.linked && !member->second.left && silent > Membership::silence_max)
      last_message_ms = now.wall_ms - std::chrono::duration_cast<std::chrono::milliseconds>(silent).count();
  }
  outbox_.send(peer, std::move(report));
}

void ClusterPreservation::receive(const model::Origin& peer, peer::Report report) {
  if (!membership_.linked(peer)) return;
  std::vector<Preservation>& known = reported_[peer.node];
  for (const Preservation& preservation : report.preservations)
    if (!find(known, preservation.kind, preservation.name))
      effects_.preservations.push_back({for_display(preservation, peer.node), true, peer.node, false});
  for (const Preservation& preservation : known)
    if (!find(report.preservations, preservation.kind, preservation.name))
      effects_.preservations.push_back({for_display(preservation, peer.node), false, peer.node, false});
  known = std::move(report.preservations);
  confirm(peer.node, known);
}

void ClusterPreservation::receive(const peer::Release& message, Now now) {
  own_.release(message.kind, message.name, now.monotonic, message.by);
  next_report_ = Monotonic{0};  // report even if nothing changed: the asking node waits for it
  pass_time(now);
}

void ClusterPreservation::pass_time(Now now) {
  reply_if([&](const Release& release) { return now.monotonic >= release.deadline; });
  std::erase_if(reported_, [&](const auto& item) { return !membership_.members().contains(item.first); });
  const bool due = now.monotonic >= next_report_;
  if (!due && now.monotonic < next_check_) return;
  next_check_ = now.monotonic + change_period;
  std::vector<Preservation> report = own_report(now);
  if (!due && report == last_report_) return;
  next_report_ = now.monotonic + report_period;
  last_report_ = report;
  if (membership_.any_linked()) outbox_.send_all(peer::Report{std::move(report), {}});
}

Outcome ClusterPreservation::release(const ReleasePreservation& command, const std::string& by, Now now) {
  std::string name = command.name;
  if (command.kind == ScopeKind::home)
    if (const auto node = names_.find(name)) name = model::node_name(*node);
  const bool here = own_.release(command.kind, name, now.monotonic, by);
  begun_ = {0, command.kind, name, {}, now.monotonic + release_patience, {}};
  for (const auto& [node, preservations] : reported_) {
    const auto member = membership_.members().find(node);
    const Preservation* preservation = find(preservations, command.kind, name);
    if (!preservation || member == membership_.members().end()) continue;
    // A node without a link may still preserve the scope until its time is up, but it cannot answer.
    if (member->second.linked)
      outbox_.send(member->second.origin, peer::Release{command.kind, name, by});
    else if (member->second.left || preservation->until_ms <= now.wall_ms)
      continue;
    begun_.waits_for.insert(node);
  }
  Outcome out;
  out.result = here || !begun_.waits_for.empty() ? Result::ok : Result::unknown_preservation;
  out.unanswered = names_of(begun_.waits_for);
  return out;
}

void ClusterPreservation::await(RequestId id, Outcome outcome) {
  begun_.id = id;
  begun_.outcome = std::move(outcome);
  releases_.push_back(std::move(begun_));
}

void ClusterPreservation::confirm(std::uint64_t node, const std::vector<Preservation>& preservations) {
  for (Release& release : releases_) {
    const Preservation* preservation = find(preservations, release.kind, release.name);
    if ((preservation && !preservation->ending) || release.waits_for.erase(node) == 0) continue;
    release.outcome.unanswered = names_of(release.waits_for);
  }
  reply_if([](const Release& release) { return release.waits_for.empty(); });
}

template <class Done>
void ClusterPreservation::reply_if(Done&& done) {
  const auto waiting = [&done](const Release& release) { return !done(release); };
  const auto first = std::stable_partition(releases_.begin(), releases_.end(), waiting);
  for (auto release = first; release != releases_.end(); ++release)
    effects_.replies.push_back({release->id, std::move(release->outcome)});
  releases_.erase(first, releases_.end());
}

std::vector<std::string> ClusterPreservation::names_of(const std::set<std::uint64_t>& nodes) const {
  std::vector<std::string> out;
  for (const std::uint64_t node : nodes) out.push_back(names_.name(node));
  return out;
}

Preservation ClusterPreservation::for_display(Preservation preservation, std::uint64_t node) const {
  preservation.node = names_.name(node);
  if (preservation.kind == ScopeKind::home)
    if (const auto named = names_.find(preservation.name)) preservation.name = names_.name(*named);
  return preservation;
}

SelfPreservationView ClusterPreservation::view(bool enabled, Now now) const {
  SelfPreservationView out;
  out.enabled = enabled;
  for (Preservation& preservation : own_.preservations(now.monotonic, now.wall_ms))
    out.preservations.push_back(for_display(std::move(preservation), self_));
  for (const auto& [node, member] : membership_.members()) {
    const auto reported = reported_.find(node);
    // The link to a machine that has lost its power stays for a while.
    if (member.linked && membership_.is_reachable(node, now.monotonic) && reported != reported_.end())
      for (const Preservation& preservation : reported->second)
        out.preservations.push_back(for_display(preservation, node));
    else if (!member.left && !names_.replaced(node))
      out.missing.push_back(names_.name(node));
  }
  return out;
}

}  // namespace muster::core
