#include "server/core/health/probe_targets.hpp"

#include <xxhash.h>

#include <algorithm>
#include <chrono>
#include <string>

#include "server/core/values/checked_record.hpp"
#include "server/core/values/failure_facts.hpp"

namespace muster::core {
namespace {

bool is_allowed(const ProbeTarget& target, const Slot& slot, const Settings& settings) {
  if (!settings.crash_detection.enabled) return false;
  const Record& record = slot.entry->record;
  const bool is_own = slot.port.is_at_own_address() || (is_checked(record) && has_own_address(record));
  if (may_probe(target, Caller{is_own ? target.address : std::string()}, settings.crash_detection)) return true;
  const auto address = is_checked(record) ? model::parse_ip_address(target.address) : std::nullopt;
  return address && model::may_check(*address, settings.checks.allow);
}

}  // namespace

bool is_unchecked(const Record& record) {
  const auto never_fails = [](const model::Check& check) {
    const bool is_endless = check.interval() >= std::chrono::seconds(model::Check::span_max_s);
    return check.kind == model::CheckKind::none || (check.kind == model::CheckKind::ttl && is_endless);
  };
  return is_checked(record) && std::ranges::all_of(checks_of(record), never_fails);
}

std::optional<ProbeTarget> host_of(const Record& record) {
  const std::string_view text = model::addresses_in(*record.registration->payload).address;
  const auto address = model::parse_ip_address(text);
  if (!address || model::is_unspecified(*address)) return std::nullopt;
  return ProbeTarget{text.contains(':') ? model::to_string(*address) : std::string(text)};
}

std::optional<ProbeTarget> port_of(const Record& record, bool is_second) {
  const std::string_view payload = *record.registration->payload;
  if (is_checked(record)) {
    const CheckTarget check = check_target_of(payload);
    const auto address = model::parse_ip_address(check.address);
    if (check.connects_to_instance() && address) return ProbeTarget{model::to_string(*address), check.port};
  }
  return target_of(payload, is_second);
}

std::uint64_t hash_of_port(const Record& record, bool is_second) {
  const auto target = port_of(record, is_second).or_else([&] { return host_of(record); }).value_or(ProbeTarget{});
  return XXH3_64bits_withSeed(target.address.data(), target.address.size(), target.port);
}

std::optional<ProbeTarget> allowed_port(const Slot& slot, const Settings& settings) {
  auto port = port_of(slot.entry->record, slot.port.is_second());
  return port && is_allowed(*port, slot, settings) ? port : std::nullopt;
}

std::optional<ProbeTarget> allowed_host(const Slot& slot, const Settings& settings) {
  const Record& record = slot.entry->record;
  auto host = is_checked(record) && has_own_address(record) ? host_of(record) : std::nullopt;
  return host && is_allowed(*host, slot, settings) ? host : std::nullopt;
}

}  // namespace muster::core
