#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "proto/consul/service.hpp"

// The fields that a filter can name.
namespace muster::consul {

/// The form of the items of a list. Each has its own names for the same fields.
enum class ItemForm : std::uint8_t { service, health_entry, catalog_entry, check, node };

/// What a filter is applied to.
struct Item {
  const Listed& listed;
  std::string_view datacenter;
  const Health* check = nullptr;  ///< in a list of checks
};

struct Field {
  enum class Type : std::uint8_t { text, number, tags, meta };

  Type type = Type::text;
  std::string (*read)(const Item&) = nullptr;  ///< of a text or a number
  bool is_of_check = false;                    ///< `read` needs Item::check
};

/// Null if the items have no such field. The parts of the name have dots between them.
const Field* find_field(ItemForm form, std::string_view name);
/// With commas between them, for a message.
std::string field_names(ItemForm form);

}  // namespace muster::consul
