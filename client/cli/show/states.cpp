#include "client/cli/show/states.hpp"

#include <algorithm>

#include "client/cli/own_instances.hpp"
#include "client/cli/split/instances.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {

std::string StateCounts::text() const {
  const auto part = [](std::int64_t count, const char* word) {
    return count > 0 ? std::to_string(count) + " " + word : "";
  };
  return joined({part(up, "up"), part(late, "late"), part(not_responding, "not responding"),
                 part(preserved, "preserved"), part(down, "down"), part(unknown, "unknown"), part(starting, "starting"),
                 part(drained, "drained"), part(out_of_service, "out of service"),
                 idle_reserves > 0 ? counted(idle_reserves, "idle reserve") : ""});
}

std::int64_t StateCounts::total() const {
  return up + late + not_responding + preserved + down + unknown + starting + drained + out_of_service + idle_reserves;
}

StateCounts state_counts_in(const Document& states) {
  const auto of = [&](const char* state) { return states[state].number(); };
  return {.up = of("up"),
          .late = of("late"),
          .not_responding = of("not_responding"),
          .preserved = of("preserved"),
          .down = of("down"),
          .unknown = of("unknown"),
          .starting = of("starting"),
          .drained = of("drained"),
          .out_of_service = of("out_of_service"),
          .idle_reserves = of("idle_reserve")};
}

StateCounts count_states(Session& session, const Document& counts, const Admin::Query& scope) {
  const Document statuses = counts["statuses"];
  const auto counts_of = [&](const char* status, std::int64_t marked) -> Document {
    const std::int64_t size = statuses[status].number();
    if (marked == 0 || size == 0 || size == counts["instances"].number()) return counts;
    Admin::Query query = scope;
    query.emplace_back("status", status);
    query.emplace_back("limit", "0");
    return session.read(session.admin().instances(query))["counts"];
  };
  const Document of_up = counts_of("UP", counts["late"].number() + counts["preserved"].number());
  const Document of_out = counts_of("OUT_OF_SERVICE", counts["drained"].number());
  StateCounts out;
  out.late = std::min(of_up["late"].number(), statuses["UP"].number());
  out.preserved = std::min(of_up["preserved"].number(), statuses["UP"].number() - out.late);
  out.up = statuses["UP"].number() - out.late - out.preserved;
  out.not_responding = std::min(counts["not_responding"].number(), out.late);
  out.late -= out.not_responding;
  out.down = statuses["DOWN"].number();
  out.unknown = statuses["UNKNOWN"].number();
  out.starting = statuses["STARTING"].number();
  out.drained = std::min(of_out["drained"].number(), statuses["OUT_OF_SERVICE"].number());
  out.idle_reserves = std::min(counts["reserves"]["idle"].number(), statuses["OUT_OF_SERVICE"].number() - out.drained);
  out.out_of_service = statuses["OUT_OF_SERVICE"].number() - out.drained - out.idle_reserves;
  return out;
}

StateCounts count_own_states(Session& session, const Document& service) {
  const Admin::Query scope = own_scope(service);
  if (!service["own"]) return count_states(session, service, scope);
  if (own_up(service) == service["own"]["instances"].number() && service["health"].is("ok") && !service["failover"])
    return {.up = own_up(service)};
  Admin::Query query = scope;
  query.emplace_back("limit", "0");
  return count_states(session, session.read(session.admin().instances(query))["counts"], scope);
}

bool does_not_respond(const Document& instance) {
  if (!instance["status"].is("UP") || !instance["check"] || instance["check"]["kind"].is("ttl")) return false;
  return instance["lease"]["state"].is("late") || instance["lease"]["evidence"].is("service_short");
}

std::string status_with_state(const Document& instance) {
  const std::string status = instance["status"].text();
  const std::string lease = instance["lease"]["state"].text("ok");
  if (does_not_respond(instance)) return "UP (not responding)";
  if (status == "UP" && lease != "ok") return "UP (" + lease + ")";
  if (is_out_by_split(instance)) return status + " (split)";
  const auto is_idle = [](const Document& why) { return why["cause"].is("idle_reserve"); };
  if (std::ranges::any_of(instance["why"].items(), is_idle)) return status + " (idle reserve)";
  return status + (status == "OUT_OF_SERVICE" && instance["override"]["value"].is(status) ? " (drained)" : "");
}

}  // namespace muster::cli
