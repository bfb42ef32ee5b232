#include "server/api/dns/zone.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <vector>

#include "proto/dns/records.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/service_alias.hpp"
#include "server/api/common/doubt.hpp"
#include "server/api/dns/targets.hpp"
#include "server/core/values/record.hpp"

namespace muster::api::dns {
namespace {

using wire::Code, wire::Section, wire::Type;

/// The first instances that return after a loss of data should not get all calls for long.
constexpr std::uint32_t refilling_ttl_s = 1;
/// Consul lists its servers as this service, and programs use that name to find the registry.
constexpr std::string_view registry_service = "consul";

/// Lets a query wait for a callback, unless that comes at once.
class PendingQuery {
 public:
  void finish() const {
    shared_->is_finished = true;
    if (shared_->repeat) std::exchange(shared_->repeat, nullptr)();
  }
  bool is_finished() const { return shared_->is_finished; }
  Outcome outcome() const { return {.when_ready = {shared_, &shared_->repeat}}; }

 private:
  struct Shared {
    bool is_finished = false;
    std::function<void()> repeat;
  };
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

Outcome cannot_tell(std::string_view doubt) {
  return {Code::server_failure, wire::Reason{wire::Reason::not_ready, doubt}};
}

/// What Consul calls a node. muster knows it only through its instances.
struct Host {
  static constexpr std::size_t instances_max = 64;

  std::vector<Target> targets;  ///< of its first `instances_max` instances, whatever their status; without ports
  bool exists = false;          ///< also true if the name is only the parent of a host's name
};

/// Adds the address, the host name and the name of the node of an instance.
/// The parents of a name are added with the dot before them.
void host_names_of(const core::Entry& entry, const std::function<void(std::string_view)>& add) {
  thread_local model::PayloadView payload;
  if (!model::unpack(*entry.record.registration->payload, payload)) return;
  const std::string_view host_name = payload.host_name == payload.address ? "" : payload.host_name;
  const std::string_view node = core::registered_value(payload, "consul-node").value_or("");
  for (const std::string_view given : {payload.address, host_name, node}) {
    if (!muster::dns::is_host_name(given)) continue;
    const std::string name = model::to_lower(given);
    for (std::size_t at = 0; at != std::string::npos; at = name.find('.', at + 1))
      add(std::string_view(name).substr(at));
  }
}

/// `name` is in lower case. The result points into `registry`.
Host find_host(std::string_view name, const core::RegistryViewPtr& registry, InstanceIndex& index,
               const Settings& settings) {
  const auto is_shown = [&](const core::Entry& entry) { return settings.shows(*entry.service); };
  Host out;
  model::PayloadView payload;
  for (const core::EntryPtr& entry : index.find(registry, registry->segments, name, Host::instances_max, is_shown)) {
    out.exists = true;
    model::unpack(*entry->record.registration->payload, payload);
    if (Target target; read_host(payload, target)) out.targets.push_back(target);
  }
  if (!out.exists)
    out.exists = !index.find(registry, registry->segments, std::string(".").append(name), 1, is_shown).empty();
  return out;
}

}  // namespace

Zone::Zone(std::string name, Registry& registry, ListCache& cache, std::size_t slot, const Settings& settings,
           bool has_tags)
    : name_(std::move(name)),
      registry_(registry),
      cache_(cache),
      hosts_(slot, host_names_of),
      settings_(settings),
      has_tags_(has_tags) {
  reconfigure();
}

void Zone::reconfigure() {
  authority_ = wire::authority_record(name_, settings_.negative_ttl_s);
  name_server_ = wire::name_server_record(name_, settings_.ttl_s);
}

bool Zone::contains(std::string_view name) const {
  return name.ends_with(name_) && (name.size() == name_.size() || name[name.size() - name_.size() - 1] == '.');
}

Outcome Zone::answer(const wire::Query& query, const model::IpAddress& client, wire::ResponseWriter& out,
                     bool has_waited) {
  if (!registry_.ready()) return cannot_tell(doubt_about(Claim::these_exist, registry_));
  has_waited_ = has_waited;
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
  const core::ServiceViewPtr service = is_shown ? registry_.service(asked_.service) : nullptr;
  if (service) {
    Outcome otherwise;
    const auto known = records_of(service, query, otherwise);
    if (!known) return otherwise;
    if (known->has_targets) return answer_with(*known, query, client, out);
  }
  if (has_tags_ && asked_.service == registry_service && asked_.tag.empty() && settings_.consul_address) {
    const Target this_node{settings_.consul_address, {}, settings_.consul_port};
    return answer_with(Records({&this_node, 1}, wanted_by(query)), query, client, out);
  }
  const bool exists = service || parents_.has_children(asked_);
  if (!is_shown && !exists) return {Code::refused, wire::Reason{wire::Reason::prohibited, "not in dns.services"}};
  return deny_unless_in_doubt(exists, query, out);
}

Outcome Zone::answer_host(const wire::Query& query, const model::IpAddress& client, wire::ResponseWriter& out) {
  const core::RegistryViewPtr all = registry_.registry();
  if (!has_waited_) {
    const PendingQuery pending;
    hosts_.when_ready(all, cache_, ListPriority::essential, [pending](bool) { pending.finish(); });
    if (!pending.is_finished()) return pending.outcome();
  }
  const Host host = find_host(asked_.label, all, hosts_, settings_);
  if (host.targets.empty()) return deny_unless_in_doubt(host.exists, query, out);
  return answer_with(Records(host.targets, wanted_by(query)), query, client, out);
}

/// A missing type is never in doubt: resolvers ask for A and AAAA at once, and some fail if either fails.
Outcome Zone::answer_with(const Records& known, const wire::Query& query, const model::IpAddress& client,
                          wire::ResponseWriter& out) {
  if (!known.set) return deny(Code::no_error, query, out);
  known.set->write(out, client, random_());
  return {};
}

Outcome Zone::deny_unless_in_doubt(bool exists, const wire::Query& query, wire::ResponseWriter& out) const {
  // After a loss of data, a heartbeat gives that away before its instance returns. So the first one shows a new
  // cluster.
  const Claim claim = registry_.core().revision() > 0 ? Claim::none_exists : Claim::none_has_registered;
  if (const std::string_view doubt = doubt_about(claim, registry_); !doubt.empty()) return cannot_tell(doubt);
  return deny(exists ? Code::no_error : Code::no_such_name, query, out);
}

/// The SOA tells resolvers how long to remember it.
Outcome Zone::deny(Code code, const wire::Query& query, wire::ResponseWriter& out) const {
  out.add(Section::authority, wire::header_bytes + query.name.size() - name_.size(), authority_);
  return {code};
}

WantedRecords Zone::wanted_by(const wire::Query& query) const {
  return {query.type, asked_.only_srv, name_, settings_.ttl_s};
}

/// Returns null, and sets `otherwise`, if they are not encoded yet.
std::shared_ptr<const Records> Zone::records_of(const core::ServiceViewPtr& service, const wire::Query& query,
                                                Outcome& otherwise) {
  WantedRecords wanted = wanted_by(query);
  if (!may_claim(Claim::no_others_exist, registry_)) wanted.ttl_s = std::min(wanted.ttl_s, refilling_ttl_s);
  // This is quicker than list_key(). No tag has a blank.
  const std::array<std::uint32_t, 2> form{
      wanted.ttl_s, static_cast<unsigned>(wanted.type) * 4U + (wanted.only_srv ? 2U : 0U) + (has_tags_ ? 1U : 0U)};
  key_.assign(reinterpret_cast<const char*>(form.data()), sizeof form)
      .append(asked_.tag)
      .append(1, ' ')
      .append(service->name);
  const auto list = cache_.at(key_);
  const ListState state{service};
  if (ListPtr found = list->find(state)) return std::static_pointer_cast<const Records>(std::move(found));

  const auto prepare = [&] { return records_encoding(service, asked_.tag, wanted); };
  const auto last = list->last().as<Records>();
  if (has_waited_) return last ? last : ListResult{prepare().encode(nullptr)}.as<Records>();
  const PendingQuery pending;
  const auto result = std::make_shared<ListResult>();
  const auto done = [pending, result](const ListResult& read) {
    *result = read;
    pending.finish();
  };
  // Resolvers remember a denial, so it must not be out of date.
  last && last->has_targets ? list->read_recent(state, prepare, done) : list->read(state, prepare, done);
  otherwise = pending.is_finished() ? cannot_tell("too many lists are being encoded") : pending.outcome();
  return result->as<Records>();
}

}  // namespace muster::api::dns
