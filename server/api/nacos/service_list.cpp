#include "server/api/nacos/service_list.hpp"

#include <string_view>

#include <xxhash.h>

#include "proto/model/service_name.hpp"
#include "server/api/http/content.hpp"
#include "server/api/lists/list_cache.hpp"

namespace muster::api::nacos {
namespace {

/// Nacos takes the pattern for a regular expression. Here only `*` and `.*` are special.
bool contains_pattern(std::string_view text, std::string_view pattern) {
  while (!pattern.empty()) {
    const bool has_star = pattern.find('*') != std::string_view::npos;
    std::string_view part = split_off(pattern, '*');
    if (has_star && part.ends_with('.')) part.remove_suffix(1);
    const std::size_t at = text.find(part);
    if (at == std::string_view::npos) return false;
    text.remove_prefix(at + part.size());
  }
  return true;
}

/// It is a sum, so that it does not depend on how the names are divided among segments.
void set_hash(FoundServices& found) {
  for (const wire::ServiceName& name : found.names) found.hash += XXH3_64bits(name.spelled.data(), name.spelled.size());
  for (const std::string& name : found.namespaces) found.hash += XXH3_64bits_withSeed(name.data(), name.size(), 1);
}

}  // namespace

ServiceSearch services_in_scope(const std::string& prefix) {
  const auto add = [prefix, key_prefix = model::service_key(prefix)](const std::string& service,
                                                                     const Spellings& spellings, FoundServices& out) {
    if (!wire::is_in_scope(service, key_prefix)) return;
    const std::size_t before = out.names.size();
    for (const std::string& spelling : spellings)
      if (wire::is_in_scope(spelling, prefix)) out.names.push_back({spelling, service});
    if (out.names.size() == before && spellings.contains("")) out.names.push_back({service, service});
  };
  return {list_key({"scope", prefix}), add};
}

ServiceSearch services_matching(const NamePatterns& patterns, const wire::SharedScope& shared) {
  const auto add = [patterns, shared](const std::string& service, const Spellings& spellings, FoundServices& out) {
    for (const std::string& spelling : spellings) {
      if (spelling.empty() && spellings.size() > 1) continue;
      const std::string& spelled = spelling.empty() ? service : spelling;
      const auto names = wire::names_of(spelled, shared);
      if (!names || (!patterns.namespace_id.empty() && names->namespace_id != patterns.namespace_id)) continue;
      if (patterns.namespace_id.empty()) out.namespaces.insert(names->namespace_id);
      if (contains_pattern(names->group, patterns.group) && contains_pattern(names->service, patterns.service) &&
          contains_pattern(wire::grouped_name(*names), patterns.grouped_name))
        out.names.push_back({spelled, service});
    }
  };
  return {list_key({"patterns", patterns.namespace_id, patterns.group, patterns.service, patterns.grouped_name,
                    shared.namespace_id, shared.group}),
          add};
}

ServiceSearch only_readable(const ServiceSearch& search, const ServiceFilter& readable) {
  if (readable.shows_all()) return search;
  const auto add = [search, readable](const std::string& service, const Spellings& spellings, FoundServices& out) {
    if (readable.shows(service)) search.add(service, spellings, out);
  };
  return {list_key({"readable", readable.key(), search.key}), add};
}

ServiceList::ServiceList(const Segments& segments, const ServiceSearch& search, const ServiceList* last,
                         std::size_t slot)
    : parts_(segments, last != nullptr ? &last->parts_ : nullptr, [&](const core::Segment& segment) {
        std::vector<Service> services{{*segment.entries.front()->service}};
        for (const HostGroup& group : groups_of(segment, slot)) {
          if (services.back().key != group.service) services.push_back({std::string(group.service)});
          services.back().spellings.emplace(group.spelling);
        }
        Part part{services.front(), services.back(), {}};
        for (std::size_t at = 1; at + 1 < services.size(); ++at)
          search.add(services[at].key, services[at].spellings, part.between);
        set_hash(part.between);
        return part;
      }) {
  Service open;
  const auto go_on_with = [&](const Service& next) {
    if (next.key == open.key) return open.spellings.insert(next.spellings.begin(), next.spellings.end());
    search.add(open.key, open.spellings, at_borders_.emplace_back());
    set_hash(at_borders_.back());
    in_order_.push_back(&at_borders_.back());
    open = next;
  };
  for (const auto& part : parts_) {
    go_on_with(part->first);
    go_on_with(part->last);
    in_order_.push_back(&part->between);
  }
  go_on_with({});
  for (const FoundServices* found : in_order_) {
    size_ += found->names.size();
    hash_ += found->hash;
  }
  bytes = 2 * (parts_.bytes() + size_ * sizeof(wire::ServiceName));
}

void ServiceList::for_each(wire::Page page, const std::function<void(const wire::ServiceName&)>& visit) const {
  std::uint64_t first = 0;
  for (const FoundServices* found : in_order_) {
    if (touches_page(page, first, found->names.size()))
      for (std::size_t at = 0; at < found->names.size(); ++at)
        if (page.has(first + at)) visit(found->names[at]);
    first += found->names.size();
  }
}

std::set<std::string> ServiceList::namespaces() const {
  std::set<std::string> out;
  for (const FoundServices* found : in_order_) out.insert(found->namespaces.begin(), found->namespaces.end());
  return out;
}

}  // namespace muster::api::nacos
