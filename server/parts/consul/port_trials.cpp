#include "server/parts/consul/port_trials.hpp"

#include <utility>

namespace muster::parts::consul {

void PortTrials::run(const std::string& host, std::uint16_t port, const net::Checker::Networks& allow, Done done) {
  constexpr std::uint32_t timeout_ms = 1500;  // TCP repeats a lost SYN after a second
  if (running_.size() >= running_max || host.empty()) return done({});
  if (!checker_)
    checker_.emplace(loop_,
                     [this](const core::Checked& checked) { running_.extract(checked.id).mapped()(checked.result); });
  running_.emplace(++last_id_, std::move(done));
  core::CheckTarget target;
  target.check = {.kind = model::CheckKind::tcp, .host = host, .options = {.timeout_ms = timeout_ms}};
  target.port = port;
  checker_->run({{last_id_, std::move(target)}}, allow);
}

}  // namespace muster::parts::consul
