#include "server/api/v1/registration.hpp"

#include <arpa/inet.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <format>
#include <stdexcept>

#include "server/api/common/check_refusal.hpp"
#include "server/api/common/conflict.hpp"

namespace muster::api::v1 {
namespace {

/// Not std::random_device, which needs a free file descriptor on arm64.
std::string random_id() {
  std::array<std::uint64_t, 2> words{};
  if (::getentropy(words.data(), sizeof words) != 0) throw std::runtime_error("the system provides no random numbers");
  return std::format("{:016x}{:016x}", words[0], words[1]);
}

/// Returns the IPv4 address at the beginning of an id such as "10.0.0.7:8080", or none.
std::optional<std::string> address_of_id(std::string_view id) {
  std::string host(id.substr(0, id.find(':')));
  in_addr bytes{};
  if (inet_pton(AF_INET, host.c_str(), &bytes) != 1) return std::nullopt;
  return host;
}

}  // namespace

void note_refusal_by_setting(Access& access, const Request& request,
                             const muster::v1::Read<muster::v1::Registration>& read) {
  if (const auto* error = std::get_if<model::FieldError>(&read))
    access.note_refused_request(request, setting_refusal(*error));
  else if (request.caller->behind_proxy && !std::get<muster::v1::Registration>(read).address_given)
    access.note_refused_request(request, unknown_address_refusal());
}

std::string pick_id(const model::Instance& instance) {
  if (instance.port.number == 0) return random_id();
  const bool is_ipv6 = instance.address.find(':') != std::string::npos;
  std::string id = is_ipv6 ? "[" + instance.address + "]" : instance.address;
  return id.append(":").append(std::to_string(instance.port.number));
}

std::vector<std::string> warnings_of(const core::Key& key, const Requested& requested,
                                     std::string_view recorded_address, const core::Outcome& outcome, bool may_read) {
  std::vector<std::string> warnings;
  const model::LeaseTerms& given = outcome.state.entry->record.registration->lease;
  if (requested.lease.duration_s && *requested.lease.duration_s > given.duration_s) {
    warnings.push_back("lease.duration_s was shortened to " + std::to_string(given.duration_s) +
                       ", the longest that this node allows.");
  } else if (outcome.lease_raised) {
    warnings.push_back("lease.duration_s was raised to " + std::to_string(given.duration_s) +
                       ": a lease shorter than two intervals would end with the first lost renewal.");
  }
  if (key.service.starts_with(' ') || key.service.ends_with(' '))
    warnings.emplace_back("The name of the service has blanks around it, so callers do not find it without them.");
  if (!outcome.other_host.empty()) warnings.push_back(conflict_text(outcome, may_read));
  if (!outcome.unresolved_name.empty()) warnings.push_back(unresolved_name_warning(outcome));
  if (requested.got_proxy_address)
    warnings.push_back("address is " + std::string(recorded_address) +
                       ", which is in http.trusted_proxies. If the instance runs elsewhere, send address, or let the "
                       "proxy send Forwarded or X-Forwarded-For.");
  const auto of_id = address_of_id(key.id);
  if (!requested.address_given && of_id && *of_id != recorded_address)
    warnings.push_back("address is " + std::string(recorded_address) +
                       ", from which the request came, although the id has " + *of_id +
                       ". Send address to register another one.");
  return warnings;
}

}  // namespace muster::api::v1
