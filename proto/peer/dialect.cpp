#include "proto/peer/dialect.hpp"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "proto/model/service_name.hpp"
#include "proto/peer/hello.hpp"

namespace muster::peer {
namespace {

bool is_ascii_service(std::string_view name) {
  const auto allowed = [](char c) {
    return c >= ' ' && c <= '~' && c != '/' && c != '\\' && c != '?' && c != '#' && c != '%';
  };
  return std::all_of(name.begin(), name.end(), allowed) && !name.starts_with(' ') && !name.ends_with(' ');
}

bool has_noncharacter(std::string_view name) {
  return name.find("\xEF\xBF\xBE") != std::string_view::npos || name.find("\xEF\xBF\xBF") != std::string_view::npos;
}

/// Removes from a message what one dialect cannot read. Each call returns whether the rest is worth sending.
class DialectFilter {
 public:
  explicit DialectFilter(Dialect dialect) : dialect_(dialect) {}

  bool operator()(Changes& message) const { return filter(message.records); }
  bool operator()(StateChunk& message) const { return filter(message.records); }
  bool operator()(Repair& message) const { return filter(message.records); }
  bool operator()(Renewals& message) const { return filter(message.renewed); }
  bool operator()(LeaseStates& message) const { return filter(message.lease_states); }
  bool operator()(Report& message) const {
    for (model::Preservation& preservation : message.preservations)
      std::erase_if(preservation.preserved, [this](const Key& key) { return !reads(key); });
    return knows_later_kinds();
  }
  bool operator()(Release& /*message*/) const { return knows_later_kinds(); }
  bool operator()(ProbeRequest& message) const { return knows_later_kinds() && reads(message.key); }
  bool operator()(OpenPorts& /*message*/) const { return dialect_ == Dialect::extensible; }
  bool operator()(PortNotes& /*message*/) const { return dialect_ == Dialect::extensible; }
  bool operator()(CheckNotes& /*message*/) const { return dialect_ == Dialect::extensible; }
  bool operator()(StoreRequest& /*message*/) const { return dialect_ == Dialect::extensible; }
  bool operator()(StoreResponse& /*message*/) const { return dialect_ == Dialect::extensible; }
  template <typename WithoutKeys>
  bool operator()(WithoutKeys& /*message*/) const {
    return true;
  }

 private:
  bool reads(const Key& key) const { return reads_key(dialect_, key.service, key.id); }
  bool knows_later_kinds() const { return dialect_ != Dialect::ascii_services; }

  bool filter(std::vector<KeyedRecord>& records) const {
    std::erase_if(records, [this](const KeyedRecord& item) { return !reads(item.key); });
    for (KeyedRecord& item : records) item.record = without_later_members(dialect_, std::move(item.record));
    return true;
  }

  template <typename Value>
  bool filter(std::vector<std::pair<Key, Value>>& entries) const {
    std::erase_if(entries, [this](const auto& entry) { return !reads(entry.first); });
    return true;
  }

  Dialect dialect_;
};

}  // namespace

Dialect dialect_of(const Hello& hello) {
  const auto& announced = hello.capabilities;
  if (std::find(announced.begin(), announced.end(), extensions_capability) != announced.end())
    return Dialect::extensible;
  return hello.endpoint.empty() ? Dialect::ascii_services : Dialect::unicode_services;
}

bool reads_key(Dialect dialect, std::string_view service, std::string_view id) {
  switch (dialect) {
    case Dialect::ascii_services:
      return is_ascii_service(service);
    case Dialect::unicode_services:
      return !has_noncharacter(id) && !has_noncharacter(service) &&
             (is_ascii_service(service) || model::service_key(service) == service);
    case Dialect::extensible:
      break;
  }
  return true;
}

bool has_later_members(Dialect dialect, const model::Record& record) {
  return (dialect < Dialect::unicode_services && record.unreachable) ||
         (dialect < Dialect::extensible && record.extensions);
}

model::Record without_later_members(Dialect dialect, model::Record record) {
  if (dialect < Dialect::unicode_services) record.unreachable.reset();
  if (dialect < Dialect::extensible) record.extensions.reset();
  return record;
}

std::optional<Message> readable_part(Dialect dialect, Message message) {
  if (!std::visit(DialectFilter(dialect), message)) return std::nullopt;
  return message;
}

}  // namespace muster::peer
