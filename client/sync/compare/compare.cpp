#include "client/sync/compare/compare.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "client/sync/compare/forms.hpp"
#include "client/sync/compare/pod_copies.hpp"
#include "client/sync/compare/reading.hpp"
#include "client/sync/compare/registration.hpp"
#include "client/sync/compare/stale.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/service_name.hpp"

namespace muster::sync {
namespace {

/// Returns which limit of muster the entry exceeds, or nothing.
std::string excess_of(const Entry& entry, const model::InstanceLimits& limits) {
  const auto above = [](const std::string& what, std::size_t limit, const char* setting) {
    return what + " exceeds muster's setting instance." + setting + ", which is " + std::to_string(limit);
  };
  if (entry.service.size() > limits.service_name_bytes)
    return above("its name", limits.service_name_bytes, "service_name_bytes");
  if (entry.id.size() > limits.instance_id_bytes) return above("its id", limits.instance_id_bytes, "instance_id_bytes");
  if (entry.metadata.size() > limits.metadata_entries)
    return above("its metadata", limits.metadata_entries, "metadata_entries");
  std::size_t bytes = 0;
  for (const auto& [key, value] : entry.metadata) {
    if (key.size() > limits.metadata_key_bytes)
      return above("a key of its metadata", limits.metadata_key_bytes, "metadata_key_bytes");
    if (value.size() > limits.metadata_value_bytes)
      return above("metadata." + key, limits.metadata_value_bytes, "metadata_value_bytes");
    bytes += key.size() + value.size();
  }
  return bytes > limits.metadata_bytes ? above("its metadata", limits.metadata_bytes, "metadata_bytes") : "";
}

std::string protocol_of(const Entry& entry) {
  const auto protocol = entry.metadata.find("protocol");
  return protocol == entry.metadata.end() ? std::string() : protocol->second;
}

class Comparison {
 public:
  Comparison(Side side, const std::string& service, const ServiceState& state, const Surroundings& around)
      : side_(side), state_(state), around_(around), here_(state.items[side]), lease_s_(around.link.lease_s[side]) {
    const std::string scope = model::service_key(around.scope);
    in_scope_ = service.starts_with(scope);
    service_ = in_scope_ ? service.substr(scope.size()) : service;
  }

  Plan plan() && {
    if (side_ == Side::other) note_obstacles();
    switch (around_.sources[opposite(side_)]) {
      case Source::unreachable:
        keep_without_source();
        break;
      case Source::given_up:
        for (const auto& [key, item] : here_)
          if (item.own) end_if_outdated(key, item);
        break;
      case Source::complete:
        copy_originals();
        settle_unwanted(around_.unseen[opposite(side_)]);
        break;
      case Source::ignored:
        settle_unwanted(Source::complete);
        for (const auto& [key, item] : here_)
          if (is_of_other_link(item)) advise_of_link(item, " stay; to remove them, add --link ");
        break;
    }
    std::stable_partition(plan_.steps.begin(), plan_.steps.end(),
                          [](const Step& step) { return step.write.kind != Write::Kind::remove; });
    return std::move(plan_);
  }

 private:
  void add(Write write, const Entry& copy, const std::string& source = {}, bool restores = false) {
    plan_.steps.push_back({std::move(write), address_of(copy), source, restores, copy.service});
  }

  void note_obstacles() {
    if (state_.obstacles.empty()) return;
    std::set<std::string_view> with_originals;
    for (const auto& [key, item] : here_)
      if (item.is_original()) with_originals.insert(item.entry.service);
    for (const auto& [key, obstacle] : state_.obstacles)
      if (!obstacle.may_be_stray || !with_originals.contains(obstacle.service))
        barred_.try_emplace(obstacle.service, obstacle.why);
  }

  bool is_of_other_link(const Item& item) const {
    return !item.is_original() && item.entry.origin != around_.link.name;
  }

  void advise_of_link(const Item& copy, const char* text) {
    plan_.advice.insert("copies of the link " + copy.entry.origin +
                        (side_ == Side::muster ? " in muster" : " in the other registry") + text + copy.entry.origin);
  }

  void keep(const std::string& key, const Item& copy) {
    if (barred_.contains(copy.entry.service)) return remove(key, copy);
    plan_.kept.push_back(key);
    if (side_ != Side::muster || !(around_.link.keeps_stale || around_.link.tries_ports_after)) return;
    const auto reached = state_.reached.find(key);
    const auto next =
        reached != state_.reached.end() && reached->second
            ? without_stale_marks(copy.entry, around_.link)
            : next_stale_form(copy.entry, state_.outdated.muster.contains(key), around_.stale_marks_stand);
    if (next) add({Write::Kind::replace, key, registration_of(*next, copy.ip, lease_s_)}, *next, key);
  }

  bool was_heard_of(const Item& item) const { return state_.heard.contains(address_of(item.entry)); }

  bool is_settled(const Item& item) const {
    return around_.unsettled_hosts != nullptr && !around_.unsettled_hosts->contains(item.entry.host);
  }

  void keep_without_source() {
    if (!state_.heard.empty()) copy_originals();
    for (const auto& [key, item] : here_) {
      if (!item.own) continue;
      if (wanted_.contains(key)) {
        plan_.kept.push_back(key);
      } else if (was_heard_of(item)) {
        remove(key, item);
      } else {
        keep(key, item);
      }
    }
    for (const auto& [key, item] : state_.lost[side_])
      if (!was_heard_of(item)) restore(key, item);
  }

  void restore(const std::string& key, const Item& copy) {
    if (barred_.contains(copy.entry.service)) return;
    // Until the service's own instances are back, a reserve that may be dead would get all calls.
    if (side_ == Side::muster && around_.awaits_originals && copy.entry.metadata.contains(reserve_key)) return;
    auto value = side_ == Side::muster ? registration_of(copy.entry, copy.ip, lease_s_) : copy.value;
    add({Write::Kind::create, key, std::move(value)}, copy.entry, key, /*restores=*/true);
  }

  void end_if_outdated(const std::string& key, const Item& copy) {
    if (copy.ending || !state_.outdated[side_].contains(key)) return;
    if (side_ == Side::other) return remove(key, copy);
    add({Write::Kind::replace, key, registration_of(copy.entry, copy.ip, ending_lease_s)}, copy.entry, key);
  }

  /// Removes a copy that is not wanted only on evidence: the source is complete, lists its original, or has shown its
  /// end. Otherwise it is treated as if the whole source had the state `unseen`.
  void settle_unwanted(Source unseen) {
    std::set<std::string> seen;
    if (unseen != Source::complete) {
      seen = state_.ended[opposite(side_)];
      for (const auto& [key, item] : state_.items[opposite(side_)])
        if (item.is_original())
          for (std::string& address : addresses_of(item)) seen.insert(std::move(address));
    }
    const auto is_doubted = [&](const Item& copy) {
      const std::string address = address_of(copy.entry);
      const bool doubted = unseen != Source::complete && !seen.contains(address) && !taken_.contains(address);
      plan_.has_doubts = plan_.has_doubts || doubted;
      return doubted;
    };
    for (const auto& [key, item] : here_) {
      if (!item.own) continue;
      if (is_settled(item) || wanted_.contains(key)) {
        plan_.kept.push_back(key);
      } else if (!is_doubted(item)) {
        remove(key, item);
      } else if (unseen == Source::unreachable) {
        keep(key, item);
      } else {
        end_if_outdated(key, item);
      }
    }
    if (unseen != Source::unreachable) return;
    for (const auto& [key, item] : state_.lost[side_])
      if (!wanted_.contains(key) && is_doubted(item)) restore(key, item);
  }

  void remove(const std::string& key, const Item& item) { add({Write::Kind::remove, key, {}, item.value}, item.entry); }

  void copy_originals() {
    for (const auto& [key, item] : here_) {
      if (!item.is_original()) continue;
      const bool gives_way = item.dead && !around_.link.originals_always_win;
      for (auto& address : addresses_of(item)) (gives_way ? dead_ : taken_).insert(std::move(address));
    }
    if (side_ == Side::other) form_.emplace(service_, state_, around_.form, around_.link, around_.layout);
    if (side_ == Side::muster) skip_foreign_records();
    weighted_ = side_ == Side::other && !around_.layout.has_weights() && has_weighted_original();
    const bool knows_all = around_.sources[opposite(side_)] == Source::complete;
    if (around_.link.imports_pods) pods_.emplace(state_, around_.all_pods, around_.link.name);
    const Items pods = pods_ ? pods_->originals(around_.unsettled_hosts, plan_) : Items();
    // Of several originals at one address, one that is up counts.
    for (const bool up : {true, false}) {
      if (!up && side_ == Side::other) break;
      for (const auto& [key, item] : pods_ ? pods : state_.items[opposite(side_)]) {
        if (!item.is_original() || item.entry.up != up || is_settled(item)) continue;
        if (!knows_all && !was_heard_of(item)) continue;
        copy(key, item);
      }
    }
    for (const auto& [key, item] : here_) {
      if (!is_of_other_link(item) || !copied_.contains(copy_id(around_.link.name, item.entry))) continue;
      advise_of_link(item,
                     " cover the same instances, which are then listed twice; links with different sources must keep "
                     "different names, so divide the services with --service; only if that link reads the same source "
                     "at another URL, add --link ");
    }
    if (side_ == Side::other) advise_of_future_spelling();
  }

  void skip_foreign_records() {
    for (const auto& [key, obstacle] : state_.obstacles) {
      if (obstacle.may_be_stray) continue;  // it is reported as unreadable
      if (state_.items.other.contains(key) || !origin_of_id(key.substr(key.rfind('/') + 1)).empty()) continue;
      plan_.skipped[key] = "it is of another framework, which needs a link with its own --layout";
    }
  }

  bool has_weighted_original() const {
    for (const Side side : sides) {
      for (const auto& [key, item] : state_.items[side])
        if (item.is_original() && item.entry.up && !has_no_weight(item.entry)) return true;
    }
    return false;
  }

  /// muster does not keep the case of a name. Unless an instance there shows it, only the other registry does.
  void advise_of_spelling(const Entry& copy, const std::string& registered) {
    if (copy.service == registered || around_.link.spellings.contains(service_)) return;
    if (around_.link.trusts_notes || !form_->has_originals()) return;
    if (std::exchange(spelling_checked_, true)) return;
    Entry without = copy;
    without.service = registered;
    if (!tells_apart(around_.layout, copy, without)) return;
    plan_.advice.insert("exports are spelled " + copy.service + "; if the link may not write its notes, a restart " +
                        "can make that " + registered + ", unless you add --spell " + copy.service);
  }

  /// For a service that has not begun to move.
  void advise_of_future_spelling() {
    if (has_original_item(state_.items.muster)) return;
    const auto is_original = [](const auto& one) { return one.second.is_original(); };
    const auto original = std::find_if(here_.begin(), here_.end(), is_original);
    if (original == here_.end()) return;
    Entry entry = original->second.entry;
    entry.id = copy_id(around_.link.name, entry);
    advise_of_spelling(entry, service_);
  }

  void advise_of_tls(const Entry& copy) {
    if (!copy.secure || std::exchange(tls_checked_, true)) return;
    Entry plain = copy;
    plain.secure = false;
    const auto records = around_.layout.write(copy);
    if (!records || records->empty() || tells_apart(around_.layout, copy, plain)) return;
    plan_.advice.insert(copy.service + " has instances with only a TLS port, which this layout cannot say; its " +
                        "callers in the other registry must be set to use TLS");
  }

  void copy(const std::string& source, const Item& original) {
    if (original.entry.port == 0 || original.entry.host.empty()) {
      plan_.skipped[source] = "it has no address with a port";
      return;
    }
    const auto addresses = addresses_of(original);
    const auto is_taken = [&](const auto& one) {
      return taken_.contains(one) || (!original.entry.up && dead_.contains(one));
    };
    if (std::any_of(addresses.begin(), addresses.end(), is_taken)) return;
    if (weighted_ && has_no_weight(original.entry)) return;
    Entry entry = original.entry;
    entry.id = copy_id(around_.link.name, entry);
    if (const auto [first, is_new] = copied_.try_emplace(entry.id, protocol_of(entry)); !is_new) {
      if (first->second != protocol_of(entry))
        plan_.skipped[source] = "its address has a copy already, with the protocol '" + first->second + "'";
      return;
    }
    if (pods_) {
      entry.id = pods_->take_id(entry);
      pods_->keep_form_of_earlier_release(entry);
    }
    entry.origin = entry.metadata[origin_key] = around_.link.name;
    if (side_ == Side::muster) {
      entry.service.insert(0, around_.scope);
      drop_foreign_vip_addresses(entry);
      if (around_.link.is_reserve && entry.metadata[reserve_key] != last_reserve)
        entry.metadata[reserve_key] = usual_reserve;
      if (around_.link.is_reserve) entry.metadata.erase(threshold_key);  // that of a standby is about its own region
      if (!around_.link.reserve_below.empty()) entry.metadata[threshold_key] = around_.link.reserve_below;
      return import_entry(source, entry);
    }
    if (!in_scope_) {
      plan_.skipped[source] = around_.link.nacos_namespace.empty()
                                  ? "it is not in the Nacos group " + around_.link.group + "; see --nacos-group"
                                  : "it is not in the link's Nacos namespace and group; see --nacos-namespace";
      return;
    }
    if (!around_.scope.empty()) entry.service.erase(0, entry.service.rfind("@@") + 2);
    const std::string registered = std::exchange(entry.service, form_->spelling(entry));
    entry.shape = form_->shape();
    advise_of_spelling(entry, registered);
    advise_of_tls(entry);
    export_entry(source, entry);
  }

  void drop_foreign_vip_addresses(Entry& copy) {
    if (around_.vip_addresses == nullptr) return;
    for (const std::string& name : around_.vip_addresses->drop_foreign(copy))
      plan_.advice.insert("copies of " + service_ + " lack the VIP address " + name +
                          ", which another service has here");
  }

  /// A layout builds its records from names and metadata that the original's team has chosen.
  bool stays_in_service(const Record& record) const {
    const auto read = read_item(around_.link, around_.layout, record.key, record.value);
    const std::optional<Item> item = read ? *read : std::nullopt;
    return item && item->own && model::service_key(item->entry.service) == service_;
  }

  bool needs_lease(const Item& copy) const {
    return copy.ending || (copy.lease_s != lease_s_ && !state_.asked_for_lease.contains(copy.entry.id));
  }

  void import_entry(const std::string& source, const Entry& entry) {
    const auto there = here_.find(entry.id);
    const bool exists = there != here_.end();
    std::string ip = ip_of(entry.host);
    if (ip.empty() && exists) ip = there->second.ip;  // a failure of DNS removes nothing
    if (ip.empty()) {
      if (around_.addresses.contains(entry.host)) plan_.skipped[source] = "the host " + entry.host + " has no address";
      return;
    }
    wanted_.insert(entry.id);
    if (exists && is_registered_as(there->second, entry) && there->second.ip == ip && !needs_lease(there->second))
      return;
    if (std::string excess = around_.limits == nullptr ? "" : excess_of(entry, *around_.limits); !excess.empty()) {
      plan_.skipped[source] = std::move(excess);
      return;
    }
    // What muster refuses in a pod's metadata must not hold back its status.
    if (pods_ && exists && there->second.entry.up != entry.up && around_.refusals != nullptr &&
        around_.refusals->contains(entry.id)) {
      const Entry copy = with_status_of(entry, there->second.entry);
      return add({Write::Kind::replace, entry.id, registration_of(copy, ip, lease_s_)}, entry, source);
    }
    const auto kind = exists ? Write::Kind::replace : Write::Kind::create;
    add({kind, entry.id, registration_of(entry, ip, lease_s_)}, entry, source);
  }

  void export_entry(const std::string& source, const Entry& entry) {
    const auto records = around_.layout.write(entry);
    if (!records || records->empty()) {
      plan_.skipped[source] = records ? around_.layout.why_no_records(entry) : records.error().message;
      return;
    }
    if (const auto bar = barred_.find(entry.service); bar != barred_.end()) {
      plan_.skipped[source] = bar->second;
      return;
    }
    const auto is_safe = [this](const Record& record) {
      const auto there = here_.find(record.key);
      return record.shared_list || (there != here_.end() && there->second.value == record.value) ||
             stays_in_service(record);
    };
    if (!std::ranges::all_of(*records, is_safe)) {
      plan_.skipped[source] = "its name, host or metadata would make a record that is no copy in its own service";
      return;
    }
    for (const Record& record : *records) {
      Write write{Write::Kind::create, record.key, record.value};
      if (record.shared_list) {
        plan_.lists.push_back(record.key);
        const auto list = around_.lists.find(record.key);
        if (list != around_.lists.end() && list_has(list->second, record.value)) continue;
        write.kind = Write::Kind::add_to_list;
      }
      if (!wanted_.insert(record.key).second) continue;  // a list gets one missing member at a time
      if (const auto there = here_.find(record.key); there != here_.end()) {
        if (!there->second.own || there->second.value == record.value) continue;
        write.kind = Write::Kind::replace;
        write.seen = there->second.value;
      }
      if (around_.exports_held && write.kind == Write::Kind::create) {
        plan_.skipped[source] = "instances lie directly under the path, so their callers would call this one too";
        continue;
      }
      if (around_.blind && around_.form == nullptr && here_.empty()) {
        plan_.skipped[source] = "the records of its service may not be read, so a copy could fail their callers";
        continue;
      }
      add(std::move(write), entry, source);
    }
  }

  std::string ip_of(const std::string& host) const {
    if (is_ip_address(host)) return host;
    const auto known = around_.addresses.find(host);
    return known == around_.addresses.end() ? std::string() : known->second;
  }

  std::vector<std::string> addresses_of(const Item& item) const {
    std::vector<std::string> all = item.aliases;
    all.push_back(address_of(item.entry));
    if (const auto known = around_.addresses.find(item.entry.host); known != around_.addresses.end())
      all.push_back(address_of({.host = known->second, .port = item.entry.port}));
    return all;
  }

  Side side_;
  std::string service_;  ///< without the scope
  bool in_scope_ = false;
  const ServiceState& state_;
  const Surroundings& around_;
  const Items& here_;
  unsigned lease_s_;
  std::set<std::string> taken_;                ///< addresses of the originals here
  std::set<std::string> dead_;                 ///< and of those that give way to a live one
  std::map<std::string, std::string> copied_;  ///< the protocols of copies, by id
  std::set<std::string> wanted_;               ///< their keys
  std::optional<FormChoice> form_;             ///< for exports
  std::optional<PodCopies> pods_;              ///< for imports from Kubernetes
  bool weighted_ = false;                      ///< instances of weight 0 would get calls that they must not get
  bool spelling_checked_ = false;
  bool tls_checked_ = false;
  std::map<std::string, std::string> barred_;  ///< why a spelling of the service gets no copies
  Plan plan_;
};

}  // namespace

Plan compare(Side side, const std::string& service, const ServiceState& state, const Surroundings& around) {
  return Comparison(side, service, state, around).plan();
}

bool is_ip_address(const std::string& host) {
  return model::parse_ip_address(host).has_value();
}

}  // namespace muster::sync
