#include "server/core/values/extensions.hpp"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

namespace muster::core {
namespace {

void add_extensions(Record& record, model::Extensions entries) {
  if (record.extensions) entries.insert(record.extensions->begin(), record.extensions->end());  // the new ones stay
  record.extensions = std::make_shared<const model::Extensions>(std::move(entries));
}

}  // namespace

bool ends_other_writes(std::string_view name) {
  // Each write of a record asks this. Unlike a loop, a fold lets the compiler leave out the other rows.
  const auto any_ends = [name](const auto&... kinds) {
    return ((kinds.use == ExtensionUse::ends_other_writes && kinds.covers(name)) || ...);
  };
  return std::apply(any_ends, extension_kinds);
}

void set_extension(Record& record, DeclaredExtension kind, MetadataOverride entry) {
  model::Extensions one;
  one.emplace(kind->name, std::move(entry));
  add_extensions(record, std::move(one));
}

void set_extensions(Record& record, DeclaredExtension kind, model::Extensions entries) {
  if (entries.empty()) return;
  if (!std::ranges::all_of(entries, [kind](const auto& item) { return kind->covers(item.first); }))
    throw std::logic_error("an extension has the name of another kind");
  add_extensions(record, std::move(entries));
}

}  // namespace muster::core
