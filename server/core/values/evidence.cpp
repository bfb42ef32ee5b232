#include "server/core/values/evidence.hpp"

#include <array>
#include <cstddef>

#include "server/core/values/checked_record.hpp"
#include "server/core/values/failure_facts.hpp"
#include "server/core/values/view.hpp"

namespace muster::core {
namespace {

struct EvidenceWords {
  std::string_view name, reason;
};

constexpr std::array<EvidenceWords, 19> evidence_words{{
    {"crashed", "crash detection found that its process has ended"},
    {"renewed", "it renews its lease"},
    {"late", "its renewal is late, but its lease still runs"},
    {"port_open", "its lease has expired, but its port is open"},
    {"port_closed", "it does not renew its lease, and its port no longer accepts connections from this node"},
    {"service_short",
     "it does not renew its lease, and its port no longer accepts connections from this node; but too few other "
     "instances are left, so the service fails open: it keeps its status (self_preservation.floor_percent)"},
    {"not_probed",
     "its lease has expired, and this node has no result of a probe, so it keeps its status; behind a proxy or NAT, "
     "probes need crash_detection.allow"},
    {"succeeded",
     "it does not renew its lease, and another instance has registered at its address and port since its last "
     "heartbeat"},
    {"host_silent", "its host does not respond to any node"},
    {"check_pending", "its check has had no result yet"},
    {"check_passed", "its check has passed, and no failure has been confirmed since"},
    {"check_failed", "its check has failed"},
    {"check_late", "its check gets no response, but not for long enough to hide it"},
    {"check_silent", "its check gets no response"},
    {"service_short",
     "it does not respond; but too few other instances are left, so the service fails open: it keeps its status for "
     "self_preservation.preserve_max_infrastructure_s"},
    {"check_passed", "its check passes, but a newer instance at its address and port may be the one that responds"},
    {"succeeded", "a newer instance has taken its address and port, and may be the one that passes its check"},
    {"check_unknown", "only a later release can run its check, so it keeps the status that such a node has given it"},
    {"not_checked",
     "it has neither a lease nor a check, so it keeps its status until it is deregistered, or its host is dead"},
}};
static_assert(evidence_words.size() == static_cast<std::size_t>(Evidence::not_checked) + 1);

}  // namespace

std::string_view to_string(Evidence evidence) {
  return evidence_words[static_cast<std::size_t>(evidence)].name;
}

std::string_view reason_of(Evidence evidence) {
  return evidence_words[static_cast<std::size_t>(evidence)].reason;
}

std::string_view reason_of(ProbeObstacle obstacle) {
  switch (obstacle) {
    case ProbeObstacle::none:
      break;
    case ProbeObstacle::disabled:
      return "crash_detection.enabled is false";
    case ProbeObstacle::no_port:
      return "it has registered no port";
    case ProbeObstacle::no_ip_address:
      return "its address is not the IP address of a host";
    case ProbeObstacle::no_peer:
      return "this node has no link to a second node, which must confirm a crash";
    case ProbeObstacle::other_address:
      return "it calls from another address than it has registered, and crash_detection.allow does not list its "
             "network";
    case ProbeObstacle::loopback:
      return "it has registered a loopback address, and crash_detection.allow does not list that";
    case ProbeObstacle::closed_port:
      return "its home node could not connect to a registered port, or the connection was closed at once";
    case ProbeObstacle::closed_to_peer:
      return "the second node, which must confirm a crash, could not connect to its port, or may not";
    case ProbeObstacle::queued:
      return "it waits for its first probe, since more instances are new than crash_detection.probes_per_second allows";
  }
  return {};
}

std::string_view reason_of_presumption(const Entry& entry) {
  const Record& record = entry.record;
  if (entry.had_silent_host) return reason_of(Evidence::host_silent);
  if (is_checked(record)) return reason_of(Evidence::check_silent);
  const auto failure = last_failure(record);
  return reason_of(failure && failure->ended_ms != 0 ? Evidence::succeeded : Evidence::port_closed);
}

}  // namespace muster::core
