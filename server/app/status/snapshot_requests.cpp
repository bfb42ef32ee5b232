#include "server/app/status/snapshot_requests.hpp"

#include <memory>
#include <string>
#include <utility>

#include "server/api/v1/problems.hpp"
#include "server/app/registry/saved_state.hpp"
#include "server/core/catalog/slot.hpp"
#include "server/store/snapshot_bytes.hpp"

namespace muster::app {

void SnapshotRequests::encode(const core::Caller& caller, const api::v1::SnapshotDone& done) {
  if (const std::string reason = status_.readyz_refusal(); !reason.empty()) {
    api::Problem problem = api::v1::not_ready_problem();
    problem.detail = "Save the snapshot of another node: " + reason + ".";
    return done(problem);
  }
  auto job = [snapshot = registry_.snapshot(), ports = registry_.core().known_ports(),
              live_bytes = registry_.gauges().content_bytes] {
    // A buffer that grows needs up to three times its size, which a node near its memory limit does not have.
    std::size_t size = live_bytes;
    snapshot.dead.for_each([&](const core::EntryPtr& entry) { size += core::memory_of(*entry); });
    store::SnapshotBytes output;
    output.reserve(size);
    write_saved_state(snapshot, output, ports.list());
    return std::move(output).finish();
  };
  const auto respond = [done](std::optional<std::optional<std::string>> result) {
    if (!result || !*result) return done(api::v1::not_encoded_problem());
    const auto bytes = std::make_shared<const std::string>(std::move(**result));
    done(api::SharedBytes{bytes, *bytes});
  };
  if (audit_) audit_->add_node_action("save_snapshot", "unchanged", caller, registry_.wall_ms());
  if (!background_.submit(std::move(job), respond)) done(api::v1::busy_problem());
}

}  // namespace muster::app
