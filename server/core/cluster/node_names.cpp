#include "server/core/cluster/node_names.hpp"

#include <algorithm>

namespace muster::core {
namespace {

auto of(std::uint64_t node) {
  return [node](const peer::Report::Address& known) { return known.node == node; };
}

}  // namespace

void NodeNames::set_address(std::uint64_t node, const std::string& address) {
  if (address.empty() || address.size() > peer::address_bytes_max) return;
  std::erase_if(known_, of(node));
  if (known_.size() >= nodes_max) known_.erase(known_.begin());
  known_.push_back({node, address, 0});
}

void NodeNames::add(const std::vector<peer::Report::Address>& addresses) {
  std::vector<peer::Report::Address> fresh;
  for (const peer::Report::Address& one : addresses)
    if (known_.size() + fresh.size() < nodes_max && !one.address.empty() &&
        std::none_of(known_.begin(), known_.end(), of(one.node)))
      fresh.push_back(one);
  known_.insert(known_.begin(), fresh.begin(), fresh.end());
}

bool NodeNames::replaced(std::uint64_t node) const {
  const auto found = std::find_if(known_.begin(), known_.end(), of(node));
  return found != known_.end() && std::any_of(found + 1, known_.end(), [&](const peer::Report::Address& later) {
           return later.address == found->address;
         });
}

std::string NodeNames::name(std::uint64_t node) const {
  const auto found = std::find_if(known_.begin(), known_.end(), of(node));
  const std::string id = model::node_name(node);
  if (found == known_.end()) return id;
  return replaced(node) ? found->address + " (" + id + ")" : found->address;
}

std::optional<std::uint64_t> NodeNames::find(std::string_view name) const {
  for (const peer::Report::Address& known : known_)
    if (this->name(known.node) == name || model::node_name(known.node) == name) return known.node;
  return std::nullopt;
}

}  // namespace muster::core
