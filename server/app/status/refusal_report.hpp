#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "proto/v1/json_writer.hpp"
#include "server/app/registry/refused_registrations.hpp"
#include "server/parts/interface/reporter.hpp"

// Tells operators which registrations the nodes have refused because of their settings, and what to do.
namespace muster::app {

inline constexpr std::string_view refusal_alert = "MusterRegistrationRefused";

/// Returns a fault for each setting, which names the first refusals and the cure.
std::vector<peer::Fault> refusal_faults(const std::vector<peer::RefusalNotice>& refusals);

struct RefusalAtNode {
  std::string node;  ///< its address
  peer::RefusalNotice notice;
};

/// Writes the members `refused_registrations` and `refused_registrations_total` of GET /v1/alerts.
void write_refusals(v1::JsonWriter& out, std::vector<RefusalAtNode> refusals, core::WallMs now_ms);

/// Reports the refusals of this node.
class RefusalReport final : public parts::Reporter {
 public:
  /// `refusals` must outlive this object.
  explicit RefusalReport(const RefusedRegistrations& refusals) : refusals_(refusals) {}

  std::vector<parts::Metric> metrics() const override;
  std::vector<peer::Fault> faults() const override;

 private:
  const RefusedRegistrations& refusals_;
};

}  // namespace muster::app
