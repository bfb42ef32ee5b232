#include "server/core/catalog/other_hosts.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include <xxhash.h>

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

}  // namespace

std::uint32_t hash_of_caller(const Caller* caller) {
  if (!caller || caller->address.empty()) return 0;
  return static_cast<std::uint32_t>(XXH3_64bits(caller->address.data(), caller->address.size())) | 1U;
}

void OtherHosts::remember(Host host) {
  if (!known_) known_ = std::make_unique<Known>();
  auto& hosts = known_->hosts;
  std::erase_if(hosts, [&](const Host& each) { return each.place == host.place; });
  hosts.push_back(std::move(host));
  if (hosts.size() > max) hosts.erase(hosts.begin());
}

std::string OtherHosts::note_registration(const Listed& listed, const Register& command, std::uint32_t caller,
                                          bool refused) {
  if (same_place(*listed.payload, *command.payload)) return {};
  const std::string ours = place_of(*listed.payload), theirs = place_of(*command.payload);
  if (refused) {
    remember({command.dirty_ms.value_or(0), caller, theirs});
    return {};
  }
  const bool same_caller = listed_caller_ != 0 && listed_caller_ == caller;
  const bool back = known_ && std::erase_if(known_->hosts, [&](const Host& each) { return each.place == theirs; }) > 0;
  remember({listed.dirty_ms, listed_caller_, ours});
  return back && !same_caller ? ours : std::string{};
}

void OtherHosts::note_registration_elsewhere(const Listed& listed, const model::Payload& registered) {
  if (same_place(*listed.payload, *registered)) return;
  remember({listed.dirty_ms, listed_caller_, place_of(*listed.payload)});
  listed_caller_ = 0;
}

bool OtherHosts::note_alive(const std::string& place) {
  if (!known_->alive.empty()) return false;
  known_->alive = place;
  return true;
}

const OtherHosts::Host* OtherHosts::sender_of(const Renew& command, std::uint32_t caller,
                                              std::int64_t listed_dirty_ms) const {
  if (!known_ || command.incarnation || command.dirty_ms == listed_dirty_ms) return nullptr;
  const auto& hosts = known_->hosts;
  const auto found = std::find_if(hosts.begin(), hosts.end(), [&](const Host& each) {
    if (command.dirty_ms && each.dirty_ms != listed_dirty_ms) return each.dirty_ms == *command.dirty_ms;
    return each.caller != 0 && each.caller != listed_caller_ && each.caller == caller;
  });
  return found == hosts.end() ? nullptr : &*found;
}

}  // namespace muster::core
