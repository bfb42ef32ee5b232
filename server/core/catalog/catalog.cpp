#include "server/core/catalog/catalog.hpp"

#include <xxhash.h>

#include <algorithm>
#include <cassert>

#include "proto/model/service_name.hpp"
#include "server/core/catalog/supplies.hpp"
#include "server/core/values/checked_record.hpp"
#include "server/core/values/content_hash.hpp"
#include "server/core/values/failure_facts.hpp"
#include "server/core/values/gateway.hpp"
#include "server/core/values/record_memory.hpp"

namespace muster::core {
namespace {

/// Calls `f` for each name of a VIP list. The list is split at commas, and the names are not trimmed, as in Eureka.
template <class F>
void for_each_vip(std::string_view list, F&& f) {
  while (!list.empty()) {
    const auto comma = list.find(',');
    const std::string_view name = list.substr(0, comma);
    if (!name.empty()) f(name);
    list = comma == std::string_view::npos ? std::string_view{} : list.substr(comma + 1);
  }
}

bool have_same_addresses(const Entry& a, const Entry& b) {
  const auto& payload_a = a.record.registration->payload;
  const auto& payload_b = b.record.registration->payload;
  if (payload_a == payload_b || model::begin_alike(*payload_a, *payload_b)) return true;
  const model::Addresses view_a = model::addresses_in(*payload_a), view_b = model::addresses_in(*payload_b);
  return view_a.vip_address == view_b.vip_address && view_a.secure_vip_address == view_b.secure_vip_address &&
         view_a.address == view_b.address && view_a.port == view_b.port && view_a.secure_port == view_b.secure_port;
}

bool lists_vip(std::string_view list, std::string_view wanted) {
  bool found = false;
  for_each_vip(list, [&](std::string_view name) { found = found || name == wanted; });
  return found;
}

/// Only such instances have successors. This spares the many behind an ingress an examination at each write.
bool may_have_own_address(const Slot& slot) {
  const Record& record = slot.entry->record;
  return slot.port.is_at_own_address() || is_checked(record) || has_own_address(record);
}

/// A checked instance must have been UP before, since a new one may fail its checks while it starts.
bool seems_crashed(const Slot& slot, const Entry& next) {
  if (next.visible == Status::up) return false;
  const Record& record = next.record;
  if (!is_checked(record)) return next.presumed_dead() || is_unreachable(record);
  const bool fails_runs = is_unreachable(record) && !awaits_first_check(record);
  if (!slot.live) return fails_runs;
  return (fails_runs || next.visible == Status::down) && (slot.has_crashed || slot.entry->visible == Status::up);
}

/// Call it before an instance of the service begins to count as crashed.
void note_size_before_crash(Service& service) {
  if (service.crashed_bytes == 0) service.bytes_before_crashes = 0;
  service.bytes_before_crashes = std::max(service.bytes_before_crashes, service.bytes - service.crashed_bytes);
}

ContentHash hash_of_name(const Service& service) {
  const XXH128_hash_t hash = XXH3_128bits(service.name->data(), service.name->size());
  return {hash.low64, hash.high64};
}

/// The service, and its scope in SelfPreservation.
std::size_t memory_of_live_service(const Service& service) {
  constexpr std::size_t scope_bytes = 750;
  return service_overhead_bytes + scope_bytes + 2 * service.name->size();
}

/// A VIP address is in the table of its service, and in the index of all addresses.
std::size_t memory_of_vip(std::string_view vip) {
  constexpr std::size_t overhead_bytes = 300;
  return overhead_bytes + 2 * vip.size();
}

std::size_t memory_of_check_target(const CheckTarget& target) {
  const model::Check& check = target.check;
  std::size_t bytes = sizeof(CheckTarget) + target.address.size() + target.host_name.size() + check.path.size() +
                      check.host.size() + check.options.server_name.size() + check.options.body.size();
  for (const std::string& header : check.headers) bytes += 2 * sizeof(std::string) + header.size();
  return bytes;
}

/// The record, and the copies of its texts that other parts keep while the instance is live.
std::size_t memory_of_live_instance(const Entry& entry) {
  const model::Payload& payload = entry.record.registration->payload;
  std::size_t bytes = memory_of(entry);
  constexpr std::size_t allotment_bytes = 500;
  if (entry.allotment) bytes += allotment_bytes + (entry.record.metadata_overrides ? bytes : 0);  // it copies patches
  // The zone names a scope in SelfPreservation. A short payload cannot have a long one, and need not be unpacked.
  constexpr std::size_t short_payload_bytes = 1024;
  if (payload.size() > short_payload_bytes) bytes += zone_of(entry.record, model::unpacked(*payload)).size();
  if (!is_checked(entry.record)) return bytes;
  constexpr std::size_t check_state_bytes = 900, further_check_bytes = 350, indexes_of_checks = 2;
  const CheckTarget target = check_target_of(*payload);
  bytes += check_state_bytes + indexes_of_checks * (entry.service->size() + entry.id.size());
  bytes += further_check_bytes * (std::max<std::size_t>(model::checks_in(*payload).size(), 1) - 1);
  for (const CheckTarget& further : target.further) bytes += memory_of_check_target(further);
  return bytes + memory_of_check_target(target);
}

/// The hash that peers have of an instance about which this node has decided something for itself.
ContentHash hash_by_record_alone(Entry entry) {
  entry.visible = visible_status(entry.record);
  entry.allotment.reset();
  return hash_of(entry);
}

}  // namespace

bool Catalog::Equal::operator()(const Wanted& a, const Place& b) const {
  return a.hash == b.hash && a.id == b.slot->entry->id && a.service == *b.slot->entry->service;
}

Catalog::Catalog(std::uint64_t seed) : seed_(seed), services_(0, NameHash{seed}) {}

Catalog::Wanted Catalog::wanted(std::string_view service, std::string_view id) const {
  const auto of_service = XXH3_64bits_withSeed(service.data(), service.size(), seed_);
  return {XXH3_64bits_withSeed(id.data(), id.size(), of_service), service, id};
}

Slot* Catalog::find(std::string_view service, std::string_view id) const {
  const auto place = slots_.find(wanted(service, id));
  return place == slots_.end() ? nullptr : place->slot.get();
}

Slot* Catalog::find_live(std::uint64_t key_hash) const {
  for (Slot* slot : tree_.leaf(ContentTree::leaf_of(key_hash)))
    if (slot->key_hash == key_hash) return slot;
  return nullptr;
}

const Service* Catalog::find_service(std::string_view name) const {
  const auto place = services_.find(name);
  return place == services_.end() ? nullptr : place->second.get();
}

Service& Catalog::add_service(const std::string& name) {
  auto service = std::make_unique<Service>();
  service->name = std::make_shared<const std::string>(name);
  service->group = XXH3_64bits(name.data(), name.size()) % groups_.size();
  if (const auto split = portions_.find(name); split != portions_.end()) service->portions = split->second.get();
  SummaryGroup& group = groups_[service->group];
  service->place = group.services.size();
  group.services.push_back(service.get());
  group.summaries.write().push_back({service->name, 0, {}, 0, {}});
  const std::string_view key = *service->name;
  return *services_.emplace(key, std::move(service)).first->second;
}

Slot& Catalog::slot(const Key& key) {
  if (Slot* found = find(key.service, key.id)) return *found;
  const auto known = services_.find(key.service);
  Service* const service = known != services_.end() ? known->second.get() : &add_service(key.service);
  ++service->slots;
  auto entry = std::make_shared<Entry>();
  entry->service = service->name;
  entry->id = key.id;
  auto made = std::make_unique<Slot>();
  made->service = service;
  made->entry = std::move(entry);
  return *slots_.insert(Place{wanted(key.service, key.id).hash, std::move(made)}).first->slot;
}

std::vector<Slot*> Catalog::slots_where(const std::function<bool(const Slot&)>& wanted) const {
  std::vector<Slot*> out;
  for (const Place& place : slots_)
    if (wanted(*place.slot)) out.push_back(place.slot.get());
  std::sort(out.begin(), out.end(), has_earlier_key);
  return out;
}

void Catalog::forget(Slot& slot) {
  assert(!slot.live && !slot.scopes.all && !newest(slot.entry->record));
  Service& service = *slot.service;
  --service.slots;
  slots_.erase(slots_.find(wanted(*service.name, slot.entry->id)));
  drop_if_unused(service);
}

void Catalog::drop_if_unused(Service& service) {
  if (service.slots > 0 || !service.changes.empty()) return;
  SummaryGroup& group = groups_[service.group];
  group.services.back()->place = service.place;
  std::swap(group.services[service.place], group.services.back());
  group.services.pop_back();
  auto& summaries = group.summaries.write();
  std::swap(summaries[service.place], summaries.back());
  summaries.pop_back();
  if (summaries.size() < summaries.capacity() / 4) summaries.shrink_to_fit();
  services_view_.reset();  // it would keep the names of removed services in memory
  services_.erase(services_.find(*service.name));
}

void Catalog::count_in(Slot& slot) {
  const Entry& entry = *slot.entry;
  const ContentHash hash = slot.hash = hash_of(entry);
  const auto status = static_cast<std::size_t>(entry.visible);
  if (slot.service->size == 0) {
    ++live_services_, names_hash_ += hash_of_name(*slot.service);
    live_bytes_ += memory_of_live_service(*slot.service);
  }
  ++slot.service->size, ++slot.service->counts[status], slot.service->hash += hash;
  ++live_, ++counts_[status], hash_ += hash;
  const std::size_t bytes = memory_of_live_instance(entry);
  slot.service->bytes += bytes, live_bytes_ += bytes;
  content_bytes_ += content_bytes_of(entry);
  if (slot.has_crashed) slot.service->crashed_bytes += bytes;
  if (entry.record.extensions) count_extensions(slot, true);
  if (entry.presumed_dead()) ++presumed_dead_, ++slot.service->presumed_dead;
  if (slot.service->standings) count_standing(*slot.service, entry, true);
  if (slot.service->portions != nullptr) count_portion(*slot.service, entry, true);
  count_supply(slot, true);
  const bool is_decided_here = entry.presumed_dead() || entry.standing.is_idle || entry.allotment;
  tree_.add(slot, is_decided_here ? hash_by_record_alone(entry) : hash);
}

void Catalog::count_out(Slot& slot) {
  const Entry& entry = *slot.entry;
  const ContentHash hash = slot.hash;
  const auto status = static_cast<std::size_t>(entry.visible);
  --slot.service->size, --slot.service->counts[status], slot.service->hash -= hash;
  if (slot.service->size == 0) {
    --live_services_, names_hash_ -= hash_of_name(*slot.service);
    live_bytes_ -= memory_of_live_service(*slot.service);
  }
  --live_, --counts_[status], hash_ -= hash;
  const std::size_t bytes = memory_of_live_instance(entry);
  slot.service->bytes -= bytes, live_bytes_ -= bytes;
  content_bytes_ -= content_bytes_of(entry);
  if (slot.has_crashed) slot.service->crashed_bytes -= bytes;
  if (entry.record.extensions) count_extensions(slot, false);
  if (entry.presumed_dead()) --presumed_dead_, --slot.service->presumed_dead;
  if (slot.service->standings) count_standing(*slot.service, entry, false);
  if (slot.service->portions != nullptr) count_portion(*slot.service, entry, false);
  count_supply(slot, false);
  tree_.subtract(slot);
}

void Catalog::count_standing(Service& service, const Entry& entry, bool add) {
  if (entry.standing.rank != Rank::own) add ? ++reserves_ : --reserves_;
  if (add ? service.standings->add(entry) : service.standings->remove(entry)) changed_standings_.insert(*service.name);
}

void Catalog::count_portion(const Service& service, const Entry& entry, bool add) {
  service.portions->count(entry, add);
  changed_portions_.insert(*service.name);
}

std::vector<Slot*> Catalog::set_portions(const std::string& service, std::unique_ptr<Portions> portions) {
  std::vector<Slot*> slots;
  if (const auto known = services_.find(service); known != services_.end()) {
    if (portions || known->second->portions != nullptr) slots = live_slots_of(*known->second);
    known->second->portions = portions.get();
  }
  if (portions) {
    for (const Slot* slot : slots) portions->count(*slot->entry, /*adds=*/true);
    portions->decide();
    portions_[service] = std::move(portions);
  } else {
    portions_.erase(service);
  }
  return slots;
}

const Portions* Catalog::portions_of(std::string_view service) const {
  const auto found = portions_.find(service);
  return found == portions_.end() ? nullptr : found->second.get();
}

std::vector<Slot*> Catalog::take_unsettled_allotments() {
  std::vector<Slot*> out;
  while (out.empty() && !changed_portions_.empty()) {
    const auto split = portions_.find(changed_portions_.extract(changed_portions_.begin()).value());
    if (split == portions_.end() || !split->second->decide()) continue;
    out = leaves_.slots_of(split->first);
    std::erase_if(out, [&](const Slot* slot) { return split->second->is_settled(*slot->entry); });
  }
  return out;
}

void Catalog::set_silent_own(std::string_view service, std::size_t count) {
  const Service* const known = find_service(service);
  if (known != nullptr && known->standings && known->standings->set_silent(count))
    changed_standings_.insert(*known->name);
}

void Catalog::set_most_have_failed(std::string_view service, bool have) {
  const Service* const known = find_service(service);
  if (known != nullptr && known->standings && known->standings->set_most_have_failed(have))
    changed_standings_.insert(*known->name);
}

std::vector<const Service*> Catalog::services_with_reserves() const {
  std::vector<const Service*> out;
  if (reserves_ == 0) return out;
  for (const auto& [name, service] : services_)
    if (service->standings) out.push_back(service.get());
  return out;
}

std::optional<std::string> Catalog::take_changed_standings() {
  if (changed_standings_.empty()) return std::nullopt;
  return std::move(changed_standings_.extract(changed_standings_.begin()).value());
}

void Catalog::count_extensions(Slot& slot, bool add) {
  const Record& record = slot.entry->record;
  if (field::probe_obstacle.in(record).version) add ? ++noted_obstacles_ : --noted_obstacles_;
  const auto failure = add && !is_checked(record) ? last_failure(record) : std::nullopt;
  slot.lease_has_failed = failure.has_value();
  slot.lease_is_succeeded = failure && failure->ended_ms != 0;
  const std::string_view gateway = gateway_of(record);
  if (gateway.empty()) return;
  slot.via_gateway = add;
  const auto place = by_gateway_.try_emplace(std::string(gateway)).first;
  if (add)
    place->second.insert(slot.key());
  else
    place->second.erase(slot.key());
  if (place->second.empty()) by_gateway_.erase(place);
}

std::size_t Catalog::serving(const Service& service) const {
  std::size_t out = service.up();
  for (const auto& [id, state] : service.lease_states) {
    const Slot* slot = find(*service.name, id);
    if (slot->entry->visible == Status::up && !slot->port_speaks_for_it()) --out;
  }
  return out;
}

void Catalog::drop_views() {
  for (Slot* slot : slots_where([](const Slot& each) { return each.live; })) replace(*slot, slot->entry, true);
}

void Catalog::index_vips(Service& service, const Entry& entry, bool add) {
  const model::Addresses view = model::addresses_in(*entry.record.registration->payload);
  const auto index = [&](std::string_view list, auto& counted) {
    for_each_vip(list, [&](std::string_view name) {
      const auto place = counted.try_emplace(std::string(name), 0).first;
      place->second += add ? std::size_t{1} : std::size_t(-1);
      const std::size_t bytes = memory_of_vip(name);
      if (add && place->second == 1) {
        ++vips_[model::service_key(name)][*service.name];
        service.bytes += bytes, live_bytes_ += bytes;
      }
      if (place->second != 0) return;
      service.bytes -= bytes, live_bytes_ -= bytes;
      const auto found = vips_.find(model::service_key(name));
      if (--found->second[*service.name] == 0) found->second.erase(*service.name);
      if (found->second.empty()) vips_.erase(found);
      counted.erase(place);
    });
  };
  index(view.vip_address, service.vips);
  index(view.secure_vip_address, service.secure_vips);
}

/// Null for an empty record.
EntryTable* Catalog::table_of(const Entry& entry, bool live) {
  if (live) return &live_entries_;
  return newest(entry.record) ? &dead_entries_ : nullptr;
}

void Catalog::set_entry(Slot& slot, EntryPtr entry, bool live) {
  EntryTable* const from = table_of(*slot.entry, slot.live);
  EntryTable* const to = table_of(*entry, live);
  if (from != to) {
    if (from != nullptr) from->remove(slot.row);
    if (to != nullptr) slot.row = to->add(entry);
  } else if (to != nullptr && entry != slot.entry) {
    to->set(slot.row, entry);
  }
  slot.entry = std::move(entry);
  slot.live = live;
}

void Catalog::replace(Slot& slot, EntryPtr entry, bool live) {
  const bool same_addresses = slot.live && live && have_same_addresses(*slot.entry, *entry);
  const bool has_crashed = live && seems_crashed(slot, *entry);
  if (!slot.live) orphan_bytes_ -= memory_of_orphan(*slot.entry);
  if (!live) orphan_bytes_ += memory_of_orphan(*entry);
  if (slot.live) {
    if (has_crashed && !slot.has_crashed) note_size_before_crash(*slot.service);
    if (!live) set_lease_state(slot, LeaseState::ok, slot.lateness.since_s());
    count_out(slot);
    if (!same_addresses) {
      index_vips(*slot.service, *slot.entry, false);
      addresses_.remove(slot);
      ports_.remove(slot);
    }
    if (!live) {
      leaves_.erase(slot);
      tree_.erase(slot);
    }
  }
  slot.has_crashed = has_crashed;
  const bool was_live = slot.live;
  if (slot.live || live) {
    // Views contain the record itself, so they are outdated even if the content is equal.
    slot.service->view.reset();
    registry_.reset();
    services_view_.reset();
  }
  set_entry(slot, std::move(entry), live);
  if (!live) return;
  if (!was_live) tree_.insert(slot);
  count_in(slot);
  if (!same_addresses) {
    index_vips(*slot.service, *slot.entry, true);
    addresses_.add(slot);
    ports_.add(slot);
  }
  if (slot.lease_has_failed || (slot.may_share_port && (!same_addresses || may_have_own_address(slot))))
    ports_.mark_changed(slot);
  was_live ? OrderedLeaves::touch(slot) : leaves_.insert(slot);
}

void Catalog::changed(Service& service, std::uint64_t revision) {
  service.revision = revision;
  revision_ = revision;
  if (service.standings && service.standings->reserves() == 0) {
    service.standings.reset();
    changed_standings_.erase(*service.name);
  }
  summarise(service);
}

void Catalog::set_lease_state(Slot& slot, LeaseState state, std::uint32_t now_s) {
  Lateness& lateness = slot.lateness;
  if (lateness.state_ == state) return;
  if (slot.live) count_supply(slot, false);
  --by_lease_state_[static_cast<std::size_t>(lateness.state_)];
  ++by_lease_state_[static_cast<std::size_t>(state)];
  if (state == LeaseState::ok) {
    slot.service->lease_states.erase(slot.entry->id);
    overdue_.back()->lateness.place_ = lateness.place_;
    overdue_[lateness.place_] = overdue_.back();
    overdue_.pop_back();
    lateness = {};
  } else {
    slot.service->lease_states[slot.entry->id] = state;
    if (lateness.state_ == LeaseState::ok) {
      lateness.place_ = static_cast<std::uint32_t>(overdue_.size());
      overdue_.push_back(&slot);
    }
    if (state == LeaseState::preserved) lateness.was_preserved_ = true;
  }
  lateness.state_ = state;
  lateness.since_s_ = now_s;
  if (slot.live) count_supply(slot, true), OrderedLeaves::touch_lease(slot);
  ++slot.service->lease_states_revision;
  slot.service->lease_states_of_views.reset();
  slot.service->view.reset();
}

void Catalog::set_doubt(Slot& slot, Doubt doubt) {
  if (slot.lateness.doubt_ == doubt) return;
  if (slot.live) count_supply(slot, false);
  slot.lateness.doubt_ = doubt;
  if (slot.live) count_supply(slot, true);
}

std::vector<std::string> Catalog::services_with_unusual_supply() const {
  std::vector<std::string> out;
  for (const auto& [name, service] : services_)
    if (service->size > 0 && !service->supply.is_usual()) out.emplace_back(name);
  return out;
}

ServiceViewPtr Catalog::service_view(std::string_view name) const {
  const auto place = services_.find(name);
  if (place == services_.end() || place->second->size == 0) return nullptr;
  Service& service = *place->second;
  if (!service.view) {
    auto view = std::make_shared<ServiceView>();
    view->name = *service.name;
    view->revision = service.revision;
    view->lease_states_revision = service.lease_states_revision;
    view->hash = service.hash;
    view->segments = leaves_.segments_of(*service.name);
    view->size = service.size;
    view->counts = service.counts;
    if (!service.lease_states_of_views && !service.lease_states.empty())
      service.lease_states_of_views = std::make_shared<const LeaseStatesById>(service.lease_states);
    view->overdue_leases = service.lease_states_of_views;
    service.view = std::move(view);
  }
  return service.view;
}

RegistryView Catalog::totals() const {
  return {.revision = revision_, .hash = hash_, .segments = {}, .size = live_, .counts = counts_};
}

RegistryViewPtr Catalog::registry_view() const {
  if (!registry_) {
    auto view = std::make_shared<RegistryView>(totals());
    view->segments = leaves_.segments();
    registry_ = std::move(view);
  }
  return registry_;
}

ServicesViewPtr Catalog::services_view() const {
  if (!services_view_) {
    auto view = std::make_shared<ServicesView>();
    view->registry = std::make_shared<const RegistryView>(totals());
    view->size = live_services_;
    view->names_hash = names_hash_;
    for (const SummaryGroup& group : groups_)
      if (!group.services.empty()) view->groups.push_back(group.summaries.share());
    services_view_ = std::move(view);
  }
  return services_view_;
}

void Catalog::summarise(const Service& service) {
  ServiceSummary& summary = groups_[service.group].summaries.write()[service.place];
  summary.revision = service.revision;
  summary.hash = service.hash;
  summary.size = service.size;
  summary.counts = service.counts;
}

DeltaViewPtr Catalog::delta_view(std::vector<EntryPtr> changed) const {
  auto view = std::make_shared<DeltaView>();
  view->registry = registry_view();
  view->entries = std::move(changed);
  return view;
}

std::vector<ServiceViewPtr> Catalog::services_of_vip(std::string_view name, bool secure) const {
  std::vector<ServiceViewPtr> out;
  for (const std::string& service : services_of_vip_key(model::service_key(name))) {
    const Service& found = *find_service(service);
    if ((secure ? found.secure_vips : found.vips).contains(name)) out.push_back(service_view(service));
  }
  return out;
}

std::vector<std::string> Catalog::services_of_vip_key(std::string_view key, std::size_t count_max) const {
  std::vector<std::string> out;
  if (const auto place = vips_.find(key); place != vips_.end())
    for (auto one = place->second.begin(); one != place->second.end() && out.size() < count_max; ++one)
      out.emplace_back(one->first);
  return out;
}

bool Catalog::has_vip_key(std::string_view service, std::string_view key) const {
  const auto place = vips_.find(key);
  return place != vips_.end() && place->second.contains(service);
}

std::vector<std::string> vip_keys(const model::PayloadView& payload) {
  std::vector<std::string> keys;
  const auto add = [&](std::string_view name) { keys.push_back(model::service_key(name)); };
  for_each_vip(payload.vip_address, add);
  if (payload.secure_vip_address != payload.vip_address) for_each_vip(payload.secure_vip_address, add);
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

ListView pick_vip(const Segment& segment, std::string_view name, bool secure) {
  ListView out;
  for (const EntryPtr& entry : segment.entries) {
    const model::Addresses payload = model::addresses_in(*entry->record.registration->payload);
    if (lists_vip(secure ? payload.secure_vip_address : payload.vip_address, name)) out.push_back(entry);
  }
  return out;
}

}  // namespace muster::core
