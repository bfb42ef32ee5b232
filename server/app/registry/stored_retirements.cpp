#include "server/app/registry/stored_retirements.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "proto/model/hex.hpp"
#include "server/api/http/reserved_services.hpp"
#include "server/core/values/owner_writes.hpp"

namespace muster::app {

/// The id is "n" for a node or "s" for a service, and then the name in hexadecimal, since it may be no valid id.
core::Cancel command_to_store(peer::RetiredKind kind, const std::string& name, core::WallMs now_ms) {
  std::string id = kind == peer::RetiredKind::node ? "n" : "s";
  for (const char c : name) model::append_hex(id, static_cast<std::uint8_t>(c), 2);
  return {.key = {api::retirements_service, std::move(id)},
          .even_if_unknown = true,
          .as_of_ms = now_ms,
          .succeeds_without_disk = true};
}

std::optional<peer::Retirement> retirement_in(const peer::KeyedRecord& item, core::WallMs now_ms) {
  if (item.key.service != api::retirements_service || item.record.registration) return std::nullopt;
  const std::string& id = item.key.id;
  const auto at_ms = static_cast<core::WallMs>(core::removed_ms(item.record));
  peer::Retirement out{id.starts_with('n') ? peer::RetiredKind::node : peer::RetiredKind::service,
                       {},
                       at_ms,
                       std::max<core::WallMs>(now_ms - at_ms, 0)};
  for (std::size_t at = 1; at + 2 <= id.size(); at += 2) {
    std::uint8_t byte = 0;
    std::from_chars(id.data() + at, id.data() + at + 2, byte, 16);
    out.name.push_back(static_cast<char>(byte));
  }
  return out;
}

}  // namespace muster::app
