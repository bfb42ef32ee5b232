#include "server/core/catalog/other_hosts.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include <xxhash.h>

#include "server/core/catalog/slot.hpp"

namespace muster::core {
namespace {

/// Returns the address and port of an instance.
std::string place_of(std::string_view payload) {
  const model::Addresses view = model::addresses_in(payload);
  return std::string(view.address) + ':' + std::to_string(view.port.number);
}

bool same_place(std::string_view payload, std::string_view other) {
  if (model::begin_alike(payload, other)) return true;
  const model::Addresses a = model::addresses_in(payload), b = model::addresses_in(other);
  return a.address == b.address && a.port.number == b.port.number;
}

void remember(Slot& slot, OtherHosts::Host host) {
  if (!slot.other_hosts) slot.other_hosts = std::make_unique<OtherHosts>();
  auto& hosts = slot.other_hosts->hosts;
  std::erase_if(hosts, [&](const OtherHosts::Host& each) { return each.place == host.place; });
  hosts.push_back(std::move(host));
  if (hosts.size() > OtherHosts::max) hosts.erase(hosts.begin());
}

}  // namespace

std::uint32_t hash_of_caller(const Caller* caller) {
  if (!caller || caller->address.empty()) return 0;
  return static_cast<std::uint32_t>(XXH3_64bits(caller->address.data(), caller->address.size())) | 1U;
}

std::string note_registration(Slot& slot, const Register& command, std::uint32_t caller, bool refused) {
  const model::Payload& listed = slot.entry->record.registration->payload;
  if (same_place(*listed, *command.payload)) return {};
  const std::string ours = place_of(*listed), theirs = place_of(*command.payload);
  if (refused) {
    remember(slot, {command.dirty_ms.value_or(0), caller, theirs});
    return {};
  }
  const bool same_caller = slot.caller != 0 && slot.caller == caller;
  const bool back = slot.other_hosts && std::erase_if(slot.other_hosts->hosts, [&](const OtherHosts::Host& each) {
                                          return each.place == theirs;
                                        }) > 0;
  remember(slot, {slot.dirty_ms, slot.caller, ours});
  return back && !same_caller ? ours : std::string{};
}

void note_registration_elsewhere(Slot& slot, const model::Payload& registered) {
  const model::Payload& listed = slot.entry->record.registration->payload;
  if (same_place(*listed, *registered)) return;
  remember(slot, {slot.dirty_ms, slot.caller, place_of(*listed)});
  slot.caller = 0;
}

const OtherHosts::Host* sender_of(const Slot& slot, const Renew& command, std::uint32_t caller) {
  if (!slot.other_hosts || command.incarnation || command.dirty_ms == slot.dirty_ms) return nullptr;
  const auto& hosts = slot.other_hosts->hosts;
  const auto found = std::find_if(hosts.begin(), hosts.end(), [&](const OtherHosts::Host& each) {
    if (command.dirty_ms && each.dirty_ms != slot.dirty_ms) return each.dirty_ms == *command.dirty_ms;
    return each.caller != 0 && each.caller != slot.caller && each.caller == caller;
  });
  return found == hosts.end() ? nullptr : &*found;
}

}  // namespace muster::core
