#include "server/api/v1/dry_run.hpp"

#include <utility>

#include "proto/v1/write.hpp"
#include "server/api/v1/problems.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::api::v1 {
namespace {

/// A name is judged only when it is resolved, which is at the registration.
std::optional<Problem> check_target_problem(const core::Register& command, const Settings& settings) {
  const core::CheckTarget target = core::check_target_of(*command.payload);
  if (!target.check.is_run()) return std::nullopt;
  const auto address = model::parse_ip_address(target.check.resolve ? target.host_name : target.address);
  if (!address || model::may_check(*address, settings.checks_allow)) return std::nullopt;
  return outcome_problem(core::refused_check(core::CheckRefusal::not_allowed, model::to_string(*address)));
}

}  // namespace

void respond_to_dry_run(const ExchangePtr& exchange, Registry& registry, const Settings& settings,
                        core::Register command) {
  if (!registry.ready()) return exchange->respond(problem_response(not_ready_problem()));
  if (const auto problem = check_target_problem(command, settings))
    return exchange->respond(problem_response(*problem));
  auto done = [exchange, wanted = std::move(command)](const core::Outcome& outcome) {
    Response response;
    response.status = 202;
    response.content_type = json_type;
    muster::v1::JsonWriter out(response.text);
    out.open_object();
    if (outcome.state.entry && exchange->request.may_read) {
      const core::Registration& registered = *outcome.state.entry->record.registration;
      out.key("before");
      muster::v1::write_registration(out, *registered.payload, registered.reported);
      if (outcome.state.entry->succession != core::Succession::none) out.boolean("suspected", true);
    }
    out.key("after");
    muster::v1::write_registration(out, *wanted.payload, wanted.reported);
    out.close_object();
    exchange->respond(std::move(response));
  };
  registry.execute(exchange->request.caller, core::ReadInstance{exchange->key}, std::move(done));
}

}  // namespace muster::api::v1
