#include "client/cpp/src/registry/keeper.hpp"

#include <nlohmann/json.hpp>

#include "muster/list.hpp"

namespace muster::registry {

bool is_final(RegistrationState state) {
  return state != RegistrationState::registering && state != RegistrationState::registered;
}

Result<std::string> fields_of(const NewInstance& instance) {
  const auto given =
      instance.fields.empty() ? std::make_shared<const Json>(Json::object()) : parse_json(instance.fields);
  if (!given || !given->is_object()) {
    return Error(ErrorKind::invalid,
                 "the fields of " + instance.id + " are not a JSON object; write {\"name\": value}");
  }
  Json fields = *given;
  Json lease = Json::object();
  for (const auto& [name, value] :
       {std::pair("interval_s", instance.lease_interval), std::pair("duration_s", instance.lease_duration)}) {
    if (value.count() < 0) {
      return Error(ErrorKind::invalid,
                   "the lease of " + instance.id + " has a negative " + name + "; give 0 for the default");
    }
    if (value.count() > 0) lease[name] = value.count();
  }
  if (!lease.empty()) fields["lease"] = lease;
  if (instance.port != 0) fields["port"] = instance.port;
  if (instance.secure_port != 0) fields["secure_port"] = instance.secure_port;
  if (!instance.zone.empty()) fields["zone"] = instance.zone;
  if (!instance.metadata.empty()) fields["metadata"] = instance.metadata;
  return compact(fields);
}

RegistrationState Keeper::state() const {
  return give_up_at_ ? RegistrationState::cancelled : current_;
}

RegistrationInfo Keeper::info() const {
  RegistrationInfo info;
  info.service = service_;
  info.id = id_;
  info.state = state();
  info.status = wanted_;
  info.acknowledged = acknowledged_;
  info.incarnation = incarnation_;
  info.address = address_;
  info.renewals = renewals_;
  if (accepted_) info.age = std::chrono::milliseconds(milliseconds_of(environment_.now() - renewed_at_));
  info.error = error_;
  return info;
}

void Keeper::set_status(Status status) {
  if (!give_up_at_ && !is_over()) wanted_ = status;
  wake();
}

void Keeper::end(RegistrationState state, const Error* error) {
  current_ = state;
  waits_ = false;
  if (error == nullptr) return;
  error_ = *error;
  environment_.log(id_ + " of " + service_ + " is " + std::string(to_text(state)) + ": " + error->message);
}

}  // namespace muster::registry
