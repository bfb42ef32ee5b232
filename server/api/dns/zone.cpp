#include "server/api/dns/zone.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <utility>

#include "proto/dns/records.hpp"
#include "proto/model/service_alias.hpp"
#include "server/api/common/doubt.hpp"
#include "server/api/dns/hosts.hpp"

namespace muster::api::dns {
namespace {

using wire::Code, wire::Section, wire::Type;

/// The first instances that return after a loss of data should not get all calls for long.
constexpr std::uint32_t refilling_ttl_s = 1;
/// For how many tags of one service the records are kept.
constexpr std::size_t cached_tags_max = 64;
/// ANY gets the first of these that has records, as RFC 8482 allows.
constexpr std::array service_types{Type::a, Type::aaaa, Type::srv, Type::cname};
/// Consul lists its servers as this service, and programs use that name to find the registry.
constexpr std::string_view registry_service = "consul";

bool is_answer_to(Type asked, Type type) {
  return asked == type || asked == Type::any || (type == Type::cname && (asked == Type::a || asked == Type::aaaa));
}

Outcome cannot_tell(std::string_view doubt) {
  return {Code::server_failure, wire::Reason{wire::Reason::not_ready, doubt}};
}

}  // namespace

/// Only the registry loop uses it, so it may change although its view does not.
struct Zone::Cached {
  Cached(const core::ServiceView& service, const std::string& tag) : targets(targets_of(service, tag)) {}
  Cached(std::vector<Target> given, std::uint32_t given_ttl_s) : targets(std::move(given)), ttl_s(given_ttl_s) {}

  const std::vector<Target> targets;
  std::uint32_t ttl_s = 0;
  std::array<std::optional<RecordSet>, service_types.size()> sets;  ///< each is made when it is first needed
};

Zone::Zone(std::string name, Registry& registry, std::size_t slot, const Settings& settings, bool has_tags)
    : name_(std::move(name)), registry_(registry), slot_(slot), settings_(settings), has_tags_(has_tags) {
  reconfigure();
}

void Zone::reconfigure() {
  authority_ = wire::authority_record(name_, settings_.negative_ttl_s);
  name_server_ = wire::name_server_record(name_, settings_.ttl_s);
}

bool Zone::contains(std::string_view name) const {
  return name.ends_with(name_) && (name.size() == name_.size() || name[name.size() - name_.size() - 1] == '.');
}

Outcome Zone::answer(const wire::Query& query, const model::IpAddress& client, wire::ResponseWriter& out) {
  if (!registry_.ready()) return cannot_tell(doubt_about_absence(registry_, false));
  if (query.name.size() == name_.size()) return answer_top(query, out);
  const std::string_view below = std::string_view(query.name).substr(0, query.name.size() - name_.size() - 1);
  has_tags_ ? read_tagged_name(below, settings_, registry_, asked_) : read_name(below, settings_, asked_);
  switch (asked_.kind) {
    case NameKind::service:
      return answer_service(query, client, out);
    case NameKind::address:
      return answer_address(query, out);
    case NameKind::host:
      return answer_host(query, client, out);
    case NameKind::branch:
      return deny(Code::no_error, query, out);
    case NameKind::nothing:
      break;
  }
  return deny(Code::no_such_name, query, out);
}

Outcome Zone::answer_top(const wire::Query& query, wire::ResponseWriter& out) const {
  if (query.type != Type::soa && query.type != Type::ns && query.type != Type::any)
    return deny(Code::no_error, query, out);
  out.add(Section::answer, wire::header_bytes, query.type == Type::ns ? name_server_ : authority_);
  return {};
}

Outcome Zone::answer_address(const wire::Query& query, wire::ResponseWriter& out) const {
  if (query.type != wire::type_of(asked_.address) && query.type != Type::any) return deny(Code::no_error, query, out);
  out.add(Section::answer, wire::header_bytes, wire::address_record(asked_.address, settings_.ttl_s));
  return {};
}

Outcome Zone::answer_service(const wire::Query& query, const model::IpAddress& client, wire::ResponseWriter& out) {
  if (model::has_form_of_alias(asked_.service))
    if (const core::ServiceViewPtr named = aliases_.service(asked_.service)) asked_.service = named->name;
  const bool is_shown = asked_.service.empty() || settings_.shows(asked_.service);
  const core::ServiceViewPtr service = is_shown ? view_of(asked_.service) : nullptr;
  if (service)
    if (Cached& known = cached(*service); !known.targets.empty()) return answer_with(known, query, client, out);
  if (has_tags_ && asked_.service == registry_service && asked_.tag.empty() && settings_.consul_address) {
    Cached this_node({Target{settings_.consul_address, {}, settings_.consul_port}}, settings_.ttl_s);
    return answer_with(this_node, query, client, out);
  }
  const bool exists = service || parents_.has_children(asked_, registry_);
  if (!is_shown && !exists) return {Code::refused, wire::Reason{wire::Reason::prohibited, "not in dns.services"}};
  return deny_unless_in_doubt(exists, query, out);
}

Outcome Zone::answer_host(const wire::Query& query, const model::IpAddress& client, wire::ResponseWriter& out) {
  const core::RegistryViewPtr all = registry_.registry();
  Host host = find_host(asked_.label, *all, slot_, settings_);
  if (host.targets.empty()) return deny_unless_in_doubt(host.exists, query, out);
  Cached known(std::move(host.targets), settings_.ttl_s);
  return answer_with(known, query, client, out);
}

/// A missing type is never in doubt: resolvers ask for A and AAAA at once, and some fail if either fails.
Outcome Zone::answer_with(Cached& known, const wire::Query& query, const model::IpAddress& client,
                          wire::ResponseWriter& out) {
  const RecordSet* const set = records(known, query.type);
  if (set == nullptr) return deny(Code::no_error, query, out);
  set->write(out, client, random_());
  return {};
}

Outcome Zone::deny_unless_in_doubt(bool exists, const wire::Query& query, wire::ResponseWriter& out) const {
  // After a loss of data, a heartbeat gives that away before its instance returns. So the first one shows a new
  // cluster.
  const bool has_had_instances = registry_.core().revision() > 0;
  if (const std::string_view doubt = doubt_about_absence(registry_, has_had_instances); !doubt.empty())
    return cannot_tell(doubt);
  return deny(exists ? Code::no_error : Code::no_such_name, query, out);
}

/// The SOA tells resolvers how long to remember it.
Outcome Zone::deny(Code code, const wire::Query& query, wire::ResponseWriter& out) const {
  out.add(Section::authority, wire::header_bytes + query.name.size() - name_.size(), authority_);
  return {code};
}

core::ServiceViewPtr Zone::view_of(const std::string& service) {
  if (!held_.empty() && registry_.monotonic() >= held_until_) held_.clear();
  if (const auto found = held_.find(service); found != held_.end()) return found->second;
  core::ServiceViewPtr view = registry_.service(service);
  if (view && view->size > small_service_max && view->counts[static_cast<std::size_t>(core::Status::up)] > 0) {
    if (held_.empty()) held_until_ = registry_.monotonic() + hold_time;
    held_.emplace(service, view);
  }
  return view;
}

Zone::Cached& Zone::cached(const core::ServiceView& service) const {
  using ByTag = std::map<std::string, Cached>;
  core::Bodies::Value value = service.bodies.find(slot_);
  if (!value) value = service.bodies.put(slot_, std::make_shared<ByTag>());
  ByTag& all = *static_cast<ByTag*>(const_cast<void*>(value.get()));
  if (all.size() > cached_tags_max) all.clear();
  Cached& known = all.try_emplace(asked_.tag, service, asked_.tag).first->second;
  const std::uint32_t ttl_s = is_refilling(registry_) ? std::min(settings_.ttl_s, refilling_ttl_s) : settings_.ttl_s;
  if (std::exchange(known.ttl_s, ttl_s) != ttl_s) known.sets = {};
  return known;
}

/// Null if there are none.
const RecordSet* Zone::records(Cached& known, Type type) const {
  for (std::size_t i = 0; i < service_types.size(); ++i) {
    if (!is_answer_to(type, service_types[i]) || (asked_.only_srv && service_types[i] != Type::srv)) continue;
    if (!known.sets[i]) known.sets[i].emplace(known.targets, service_types[i], name_, known.ttl_s);
    if (!known.sets[i]->empty()) return &*known.sets[i];
  }
  return nullptr;
}

}  // namespace muster::api::dns
