#include "server/api/consul/list_encoder.hpp"

#include <xxhash.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "proto/consul/mapping.hpp"
#include "proto/consul/write.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/service_alias.hpp"
#include "proto/model/sorting.hpp"
#include "proto/model/tags.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/consul/shares.hpp"
#include "server/core/values/checked_record.hpp"
#include "server/core/values/metadata_undo.hpp"

namespace muster::api::consul {
namespace {

using Kind = Question::Kind;
using muster::v1::JsonWriter;

/// Without the results of the checks, and without what may have a password.
std::uint64_t hash_of_definition(const wire::Service& service) {
  std::string text;
  JsonWriter out(text);
  wire::write_service(out, service, service.node_name());
  for (model::Check check : service.checks) {
    check.state = {};
    check.note.clear();
    check.headers.clear();
    check.options.body.clear();
    text += model::stored_check(check);
  }
  return XXH3_64bits(text.data(), text.size());
}

/// The keys of one object. Ids repeat on other hosts and in other services.
class UniqueKeys {
 public:
  std::string of(std::string id, const wire::Service& service, bool tries_address) {
    if (tries_address && used_.contains(id)) id.append("@").append(service.address);
    while (!used_.insert(id).second) id.insert(0, model::to_lower(service.name) + "/");
    return id;
  }

 private:
  std::set<std::string> used_;
};

}  // namespace

wire::ItemForm Question::form() const {
  switch (kind) {
    case Kind::health:
      return wire::ItemForm::health_entry;
    case Kind::catalog:
    case Kind::services:
      return wire::ItemForm::catalog_entry;
    case Kind::checks:
    case Kind::state:
    case Kind::agent_checks:
    case Kind::node_checks:
      return wire::ItemForm::check;
    case Kind::nodes:
    case Kind::members:
      return wire::ItemForm::node;
    case Kind::agent_service:
    case Kind::agent_services:
    case Kind::node:
    case Kind::node_services:
      break;
  }
  return wire::ItemForm::service;
}

ListEncoder::ListEncoder(Registry& registry, const Settings& settings, const Question& question)
    : registry_(registry),
      settings_(settings),
      question_(question),
      filter_(std::get<wire::Filter>(wire::parse_filter(question.filter, question.form()))) {}

/// Empty if the service keeps its name, as it does if a program has given that name to this API.
std::string ListEncoder::alias_in_lists(const core::ServiceView& service) const {
  if (!settings_.alias_odd_names || !model::is_odd_name(service.name)) return {};
  bool is_of_this_api = false;
  service.for_each([&](const core::EntryPtr& entry) {
    is_of_this_api = is_of_this_api || (core::is_checked(entry->record) && !registered_service(*entry).agent.empty());
  });
  return is_of_this_api ? std::string() : model::alias_of(service.name);
}

/// Those with the tags of the question. Scripts deregister what the agent or health/state/critical shows as critical,
/// so weight 0 does not show there.
std::vector<wire::Listed> ListEncoder::instances_of(const core::ServiceView& service, const std::string& alias) const {
  const bool of_instances = question_.kind <= Kind::catalog;
  std::vector<wire::Listed> out;
  std::vector<const core::Entry*> entries;
  service.for_each([&](const core::EntryPtr& entry) {
    wire::Listed listed = listed_of(*entry);
    if (!alias.empty()) listed.service.name = alias;
    const auto has_tag = [&](const std::string& tag) { return model::has_tag(listed.service.tags, tag); };
    if (!std::ranges::all_of(question_.tags, has_tag) || (of_instances && !selects(listed))) return;
    out.push_back(std::move(listed));
    entries.push_back(entry.get());
  });
  if (question_.kind <= Kind::checks || (question_.kind == Kind::state && question_.name != wire::critical))
    show_shares(entries, out);
  return out;
}

void ListEncoder::write_checks(JsonWriter& out, const wire::Listed& listed) const {
  const bool wants_any = question_.kind != Kind::state || question_.name == "any";
  for (const wire::Health& health : listed.health)
    if ((wants_any || question_.name == health.status) && selects(listed, &health))
      wire::write_health(out, listed.service, health);
}

EncodedList ListEncoder::of_service(const core::ServiceView* service) const {
  std::vector<wire::Listed> all;
  if (service != nullptr) all = instances_of(*service, service->name == question_.name ? "" : question_.name);
  if (question_.kind == Kind::agent_service) return {of_agent(all)};
  EncodedList list;
  JsonWriter out(list.text);
  out.open_array();
  for (const wire::Listed& listed : all) {
    if (question_.kind == Kind::checks)
      write_checks(out, listed);
    else if (question_.kind == Kind::catalog)
      wire::write_catalog_entry(out, listed, settings_.datacenter);
    else if ((!question_.passing || passes_all_checks(listed)) && selects(listed))
      wire::write_health_entry(out, listed, settings_.datacenter);
  }
  out.close_array();
  return list;
}

/// What one service adds to the list of services or of checks, without the brackets around that.
EncodedList ListEncoder::part_of_all(const core::ServiceView& service, const std::string& alias) const {
  EncodedList part;
  JsonWriter out(part.text);
  std::string name;
  std::set<std::string> tags;
  for (const wire::Listed& listed : instances_of(service, alias)) {
    if (question_.kind == Kind::state) {
      write_checks(out, listed);
    } else if (selects(listed)) {
      if (name.empty()) name = listed.service.name;
      tags.insert(listed.service.tags.begin(), listed.service.tags.end());
      part.definitions += hash_of_definition(listed.service);
    }
  }
  if (!name.empty()) out.key(name).raw(model::tags_text(std::vector(tags.begin(), tags.end())));
  return part;
}

/// Programs follow the list of services and that of all checks. So the view of each service keeps its parts of them.
EncodedList ListEncoder::of_all(Slots slots) const {
  if (question_.kind >= Kind::nodes) return {of_nodes()};
  const bool is_of_agent = question_.kind >= Kind::agent_services, is_object = question_.kind == Kind::services;
  const bool is_kept = question_.filter.empty() && (is_object || question_.name == "any");
  const std::size_t slot = slots[is_object ? 0 : 1];
  EncodedList list{is_object ? "{" : "["};
  std::vector<wire::Listed> instances;
  for (const core::ServiceSummary& summary : core::in_order(*registry_.services())) {
    const core::ServiceViewPtr service = registry_.service(*summary.name);
    const std::string alias = alias_in_lists(*service);
    if (!alias.empty() && registry_.service(alias)) continue;
    if (is_of_agent) {
      std::ranges::move(instances_of(*service, alias), std::back_inserter(instances));
      continue;
    }
    core::Bodies::Value value = is_kept ? service->bodies.find(slot) : nullptr;
    if (!value) value = std::make_shared<const EncodedList>(part_of_all(*service, alias));
    if (is_kept) service->bodies.put(slot, value);
    const auto& part = *static_cast<const EncodedList*>(value.get());
    list.text.append(list.text.size() > 1 && !part.text.empty() ? "," : "").append(part.text);
    list.definitions += part.definitions;
  }
  if (is_of_agent) return {of_agent(instances)};
  list.text += is_object ? '}' : ']';
  return list;
}

std::string ListEncoder::of_agent(const std::vector<wire::Listed>& all) const {
  std::string text;
  JsonWriter out(text);
  UniqueKeys keys;
  const bool of_many_hosts = question_.kind != Kind::node;
  out.open_object();
  for (const wire::Listed& listed : all) {
    const wire::Service& service = listed.service;
    if (question_.kind == Kind::agent_checks) {
      for (const wire::Health& health : listed.health)
        if (selects(listed, &health))
          wire::write_health(out.key(keys.of(health.id, service, of_many_hosts)), service, health);
    } else if (selects(listed)) {
      wire::write_service(out.key(keys.of(service.id, service, of_many_hosts)), service, settings_.datacenter);
    }
  }
  out.close_object();
  return text;
}

/// One instance of each node, or all instances of the node that the question names.
std::vector<wire::Listed> ListEncoder::instances_of_nodes() const {
  const bool wants_all = question_.kind <= Kind::members;
  const auto is_wanted = [&](std::string_view name) {
    return wants_all || model::equal_ignoring_case(name, question_.name);
  };
  std::vector<wire::Listed> out;
  std::set<std::string> seen;
  model::PayloadView payload;
  const core::RegistryViewPtr all = registry_.registry();
  for (const core::SegmentPtr& segment : all->segments) {
    for (const core::EntryPtr& entry : segment->entries) {
      model::unpack(*entry->record.registration->payload, payload);
      if (!is_wanted(payload.address) && !is_wanted(payload.host_name) &&
          !core::registered_value(payload, wire::node_key))
        continue;
      wire::Listed listed = listed_of(*entry);
      const std::string& node = listed.service.node_name();
      if (wants_all ? !seen.insert(node).second : !is_wanted(node)) continue;
      const std::string alias = wants_all ? "" : alias_in_lists(*registry_.service(*entry->service));
      if (!alias.empty()) listed.service.name = alias;
      out.push_back(std::move(listed));
    }
  }
  model::stable_sort(out, [&](const wire::Listed& a, const wire::Listed& b) {
    return wants_all ? a.service.node_name() < b.service.node_name() : a.service.id < b.service.id;
  });
  return out;
}

std::string ListEncoder::of_nodes() const {
  const Kind kind = question_.kind;
  const std::vector<wire::Listed> all = instances_of_nodes();
  const bool has_frame = kind == Kind::node || kind == Kind::node_services;
  if (has_frame && all.empty()) return kind == Kind::node ? "null" : R"({"Node":null,"Services":null})";
  std::string text;
  JsonWriter out(text);
  if (has_frame) {
    wire::write_node(out.open_object().key("Node"), all.front(), settings_.datacenter);
    out.key("Services");
  }
  if (kind == Kind::node) {
    out.raw(of_agent(all)).close_object();
    return text;
  }
  out.open_array();
  for (const wire::Listed& listed : all) {
    if (kind == Kind::node_checks) write_checks(out, listed);
    if (kind == Kind::nodes && selects(listed)) wire::write_node(out, listed, settings_.datacenter);
    if (kind == Kind::members && selects(listed)) wire::write_member(out, listed, settings_.datacenter);
    if (kind == Kind::node_services && selects(listed)) wire::write_service(out, listed.service, settings_.datacenter);
  }
  out.close_array();
  if (has_frame) out.close_object();
  return text;
}

}  // namespace muster::api::consul
