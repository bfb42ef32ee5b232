#include "server/core/evidence.hpp"

#include <array>
#include <cstddef>

namespace muster::core {
namespace {

struct EvidenceWords {
  std::string_view name, reason;
};

constexpr std::array<EvidenceWords, 7> evidence_words{{
    {"crashed", "crash detection found that its process has ended"},
    {"renewed", "it renews its lease"},
    {"late", "its renewal is late, but its lease still runs"},
    {"port_open", "its lease has expired, but its port is open"},
    {"port_closed", "it does not renew its lease, and its port no longer accepts connections from this node"},
    {"service_short",
     "it does not renew its lease, and its port no longer accepts connections from this node; but too few other "
     "instances are left, so it keeps its status (self_preservation.floor_percent)"},
    {"not_probed",
     "its lease has expired, and this node has no result of a probe, so it keeps its status; behind a proxy or NAT, "
     "probes need crash_detection.allow"},
}};
static_assert(evidence_words.size() == static_cast<std::size_t>(Evidence::not_probed) + 1);

}  // namespace

std::string_view to_string(Evidence evidence) {
  return evidence_words[static_cast<std::size_t>(evidence)].name;
}

std::string_view reason_of(Evidence evidence) {
  return evidence_words[static_cast<std::size_t>(evidence)].reason;
}

}  // namespace muster::core
