#include "server/api/consul/part_encoder.hpp"

#include <algorithm>

#include <xxhash.h>

#include "proto/consul/write.hpp"
#include "proto/model/service_alias.hpp"
#include "proto/model/tags.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/lists/needed_reserves.hpp"

namespace muster::api::consul {
namespace {

using Kind = Question::Kind;
using muster::v1::JsonWriter;

/// Without the results of the checks, and without what may have a password.
std::uint64_t hash_of_definition(const wire::Service& service) {
  std::string text;
  JsonWriter out(text);
  wire::open_service(out, service, service.node_name());
  out.close_object();
  for (model::Check check : service.checks) {
    check.state = {};
    check.note.clear();
    check.headers.clear();
    check.options.body.clear();
    text += model::fingerprint_of(check);
  }
  return XXH3_64bits(text.data(), text.size());
}

bool compares_tags(const wire::Filter& filter) {
  return (filter.field != nullptr && filter.field->type == wire::Field::Type::tags) ||
         std::ranges::any_of(filter.parts, compares_tags);
}

}  // namespace

std::string_view worse_status(std::string_view a, std::string_view b) {
  return a == wire::critical || b == wire::passing ? a : b;
}

PartEncoder::PartEncoder(const ListSource& source, Shares shares)
    : source_(source),
      question_(source.question),
      filter_(std::get<wire::Filter>(wire::parse_filter(question_.filter, question_.form()))),
      shares_(shares) {}

/// An instance that warns cannot take the calls of those who ask for `passing`.
Segments PartEncoder::segments() const {
  const bool asks_for_some = question_.passing || !question_.tags.empty() || compares_tags(filter_);
  if (question_.kind > Kind::catalog || !asks_for_some) return source_.segments;
  return with_needed_reserves(source_.segments, [this](const core::Entry& entry) {
    wire::Listed listed = listed_of(entry);
    if (*entry.service != question_.name) listed.service.name = question_.name;
    return is_wanted(listed) && selects(listed) && (!question_.passing || passes_all_checks(listed));
  });
}

ListPart PartEncoder::encode(const core::Segment& segment) {
  ListPart part;
  part.shares = shares_;
  nodes_in_part_.clear();
  JsonWriter out(part.elements);
  for (const core::EntryPtr& entry : segment.entries)
    if (question_.readable.shows(*entry->service)) add(*entry, out, part);
  part.elements.shrink_to_fit();
  part.bytes += part.elements.size() + (part.items.capacity() + part.forms.size()) * sizeof(ListPart::Item);
  for (const ListPart::Item& item : part.items) part.bytes += item.text.capacity();
  return part;
}

bool PartEncoder::is_valid(const ListPart& part) {
  return part.shares == shares_ &&
         std::ranges::all_of(part.forms, [this](const auto& used) { return form_of(used.first) == used.second; });
}

/// A service keeps an odd name if a program has given that name to this API.
const ServiceForm& PartEncoder::form_of(const std::string& service) {
  const auto [place, is_new] = forms_.try_emplace(service);
  ServiceForm& form = place->second;
  if (!is_new) return form;
  const Segments& all = source_.registry->segments;
  const auto is_of_this_api = [](const core::Entry& entry) {
    return core::is_checked(entry.record) && !registered_service(entry).agent.empty();
  };
  if (source_.uses_aliases && model::is_odd_name(service) && !any_instance(all, service, is_of_this_api)) {
    form.alias = model::alias_of(service);
    form.is_hidden =
        question_.kind < Kind::nodes && any_instance(all, form.alias, [](const core::Entry&) { return true; });
  }
  form.has_weighted = question_.kind == Kind::state && any_instance(all, service, [](const core::Entry& entry) {
                        WeightSummary weights;
                        weights.add(entry, listed_of(entry));
                        return weights.has_weighted;
                      });
  return form;
}

bool PartEncoder::is_wanted(const wire::Listed& listed) const {
  const auto has_tag = [&](const std::string& tag) { return model::has_tag(listed.service.tags, tag); };
  return std::ranges::all_of(question_.tags, has_tag) && (question_.kind > Kind::catalog || selects(listed)) &&
         (question_.agents.empty() || std::ranges::count(question_.agents, listed.service.agent) > 0);
}

bool PartEncoder::is_healthy_enough(const wire::Listed& listed) const {
  if (question_.passing) return passes_all_checks(listed);
  return !question_.omits_critical || shares_.are_all_critical || !is_critical(listed);
}

/// Scripts deregister what the agent or health/state/critical shows as critical, so weight 0 does not show there.
void PartEncoder::add(const core::Entry& entry, JsonWriter& out, ListPart& part) {
  // Many callers, such as Spring's, by default call all that these lists have, whatever their checks say.
  if (question_.kind <= Kind::catalog && entry.standing.rank != core::Rank::own && entry.visible != core::Status::up)
    return;
  const std::string& service = *entry.service;
  wire::Listed listed = listed_of(entry);
  const bool may_have_alias = source_.uses_aliases && model::is_odd_name(service);
  if (may_have_alias) {
    const ServiceForm& form = form_of(service);
    if (form.is_hidden || !question_.filter.empty()) part.forms.try_emplace(service, form);
    if (form.is_hidden) return;
    if (!form.alias.empty()) listed.service.name = form.alias;
  } else if (question_.is_of_one_service() && question_.kind != Kind::agent_health && service != question_.name) {
    listed.service.name = question_.name;
  }
  if (!is_wanted(listed)) return;
  if (question_.kind <= Kind::checks) {
    shares_.show(entry, part.weights.add(entry, listed), listed);
  } else if (question_.kind == Kind::state && question_.name == "any") {
    if (const model::Weight weight = WeightSummary().add(entry, listed); weight.passing == 0)
      Shares{.stops_weightless = (part.forms[service] = form_of(service)).has_weighted}.show(entry, weight, listed);
  }
  const std::size_t size_before = part.elements.size() + part.items.size();
  write_elements(listed, out, part);
  add_items(entry, listed, part);
  if (may_have_alias && part.elements.size() + part.items.size() > size_before)
    part.forms.try_emplace(service, form_of(service));
}

void PartEncoder::write_elements(const wire::Listed& listed, JsonWriter& out, ListPart& part) const {
  const Kind kind = question_.kind;
  const std::string& datacenter = source_.datacenter;
  if (kind == Kind::health && is_healthy_enough(listed) && selects(listed))
    wire::write_health_entry(out, listed, datacenter);
  if (kind == Kind::catalog) wire::write_catalog_entry(out, listed, datacenter);
  if (kind == Kind::node_services && selects(listed)) wire::write_service(out, listed.service, datacenter);
  if (kind == Kind::checks || kind == Kind::state || kind == Kind::node_checks) {
    const bool wants_any = kind != Kind::state || question_.name == "any";
    for (const wire::Health& health : listed.health)
      if ((wants_any || question_.name == health.status) && selects(listed, &health))
        wire::write_health(out, listed.service, health);
  }
  if (kind != Kind::agent_health) return;
  std::string_view status = wire::passing;
  for (const wire::Health& health : listed.health) status = worse_status(status, health.status);
  part.worst_status = worse_status(part.worst_status, status);
  wire::write_agent_health(out, listed, status, datacenter);
}

void PartEncoder::add_items(const core::Entry& entry, const wire::Listed& listed, ListPart& part) {
  const Kind kind = question_.kind;
  const wire::Service& service = listed.service;
  const auto new_item = [&](const std::string& key) {
    return JsonWriter(part.items.emplace_back(ListPart::Item{key, {}, service.name, service.id, service.address}).text);
  };
  if (kind == Kind::services && selects(listed)) {
    if (part.items.empty() || part.items.back().service != *entry.service)
      part.items.push_back({.key = service.name, .service = *entry.service});
    part.items.back().tags.insert(service.tags.begin(), service.tags.end());
    part.definitions += hash_of_definition(service);
  } else if (kind == Kind::agent_checks) {
    for (const wire::Health& health : listed.health) {
      if (!selects(listed, &health)) continue;
      JsonWriter out = new_item(health.id);
      wire::write_health(out, service, health);
    }
  } else if ((kind == Kind::agent_service || kind == Kind::agent_services || kind == Kind::node) && selects(listed)) {
    JsonWriter out = new_item(service.id);
    if (kind == Kind::node)
      wire::write_service(out, service, source_.datacenter);
    else
      wire::write_agent_service(out, service, source_.datacenter);
  } else if ((kind == Kind::nodes || kind == Kind::members) && selects(listed) &&
             nodes_in_part_.insert(service.node_name()).second) {
    JsonWriter out = new_item(service.node_name());
    (kind == Kind::nodes ? wire::write_node : wire::write_member)(out, listed, source_.datacenter);
  }
}

}  // namespace muster::api::consul
