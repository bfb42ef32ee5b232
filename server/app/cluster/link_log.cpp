#include "server/app/cluster/link_log.hpp"

#include <chrono>
#include <cstddef>

namespace muster::app {
namespace {

// How many refusals are logged. Strangers can cause them, so there must be a limit.
constexpr std::size_t logged_refusals_max = 64;
// Nodes that start together refuse each other for a moment, until they have resolved all names and dialed each other.
constexpr std::chrono::milliseconds refused_logged_after{2'000};

}  // namespace

bool LinkLog::is_first_refusal(const std::string& address, const std::string& reason) {
  return logged_refusals_.size() < logged_refusals_max && logged_refusals_.emplace(address, reason).second;
}

void LinkLog::log_refusals(const std::vector<net::PeerRefusalStatus>& refusals) {
  for (const net::PeerRefusalStatus& refused : refusals) {
    const bool lasts = refused.first_ago - refused.last_ago >= refused_logged_after;
    // If a caller sends no greeting, it is probably not a node.
    const bool silent = refused.cause == net::RefusalCause::greeting || refused.cause == net::RefusalCause::room;
    // log_clock_ahead() or log_clock_refused() has already logged refused messages.
    const bool logged = refused.end_cause == net::EndCause::message_refused;
    const std::string& address = refused.dialed || refused.address.empty() ? refused.remote : refused.address;
    if (!lasts || logged || (silent && !refused.dialed) || !is_first_refusal(address, refused.reason)) continue;
    log_->warn("peer refused address={} dialed={} reason={}; logged once, although the attempts continue", address,
               refused.dialed, refused.reason);
  }
}

void LinkLog::log_unusable(const model::Origin& origin, const peer::Unusable& unusable) {
  if (!sent_unusable_.insert(origin).second) return;
  log_->error(
      "node {} sent {}. Its other writes are applied. Logged once per link; muster_unusable_records_total counts "
      "further ones",
      registry_.address_of(origin.node), peer::to_string(unusable));
}

void LinkLog::log_clock_refused(const model::Origin& by, const std::string& reason) {
  const std::string node = registry_.address_of(by.node);
  if (!is_first_refusal(node, "clock")) return;
  log_->error(
      "node {} refuses the messages of this node and closes the link: {}. Compare `date` on both machines and correct "
      "the wrong clock; if both are right, see the log of that node. Logged once",
      node, reason);
}

void LinkLog::log_clock_ahead(const std::string& node, const std::string& reason) {
  if (is_first_refusal(node, "clock"))
    log_->error(
        "{}: this node refuses its messages and closes the link. Compare `date` on both machines and correct the wrong "
        "clock. If both are right, that node remembers a time when its clock was wrong: stop it, delete its data "
        "directory and start it again; it gets everything from the others. Logged once; "
        "muster_peer_clocks_refused_total counts further ones",
        reason);
}

}  // namespace muster::app
