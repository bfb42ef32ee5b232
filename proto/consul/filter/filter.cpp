#include "proto/consul/filter/filter.hpp"

#include <algorithm>

namespace muster::consul {
namespace {

bool text_meets(const Filter& comparison, std::string_view text) {
  if (comparison.kind == Filter::Kind::is_empty) return text.empty();
  return comparison.kind == Filter::Kind::equals ? text == comparison.value
                                                 : text.find(comparison.value) != std::string_view::npos;
}

/// Disregards Filter::is_negated.
bool item_meets(const Filter& comparison, const Item& item) {
  const Service& service = item.listed.service;
  const bool wants_empty = comparison.kind == Filter::Kind::is_empty;
  if (comparison.field->type == Field::Type::tags)
    return wants_empty ? service.tags.empty() : std::ranges::count(service.tags, comparison.value) > 0;
  if (comparison.field->type != Field::Type::meta) return text_meets(comparison, comparison.field->read(item));
  const auto entry = std::ranges::find(service.meta, comparison.key ? *comparison.key : comparison.value,
                                       &model::Metadata::value_type::first);
  if (!comparison.key) return wants_empty ? service.meta.empty() : entry != service.meta.end();
  return entry == service.meta.end() ? wants_empty : text_meets(comparison, entry->second);
}

}  // namespace

bool Filter::selects(const Item& item) const {
  const auto selects_it = [&](const Filter& part) { return part.selects(item); };
  if (kind == Kind::all_of) return std::ranges::all_of(parts, selects_it);
  if (kind == Kind::any_of) return std::ranges::any_of(parts, selects_it);
  if (kind == Kind::none_of) return std::ranges::none_of(parts, selects_it);
  if (!field->is_of_check || item.check != nullptr) return item_meets(*this, item) != is_negated;
  const auto is_selected = [&](const Health& check) { return selects({item.listed, item.datacenter, &check}); };
  // In Consul, an instance without checks still has the passing one of its node.
  if (item.listed.health.empty()) return is_selected({"", "", passing, ""});
  return std::ranges::any_of(item.listed.health, is_selected);
}

std::optional<std::string> Filter::required_service() const {
  if (kind == Kind::equals && !is_negated && field == find_field(ItemForm::service, "Service")) return value;
  std::optional<std::string> out;
  if (kind == Kind::none_of) return out;
  for (const Filter& part : parts) {
    const std::optional<std::string> name = part.required_service();
    if (kind == Kind::any_of && (!name || (out && name != out))) return std::nullopt;
    if (name) out = name;
  }
  return out;
}

}  // namespace muster::consul
