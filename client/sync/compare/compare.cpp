#include "client/sync/compare/compare.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "proto/model/ip_address.hpp"
#include "proto/v1/json_writer.hpp"

namespace muster::sync {
namespace {

std::string registration_of(const Entry& entry, const std::string& ip, unsigned lease_s) {
  std::string text;
  v1::JsonWriter out(text);
  out.open_object().text("address", ip).text("host_name", entry.host);
  if (entry.secure) out.key("port").null();
  out.count(entry.secure ? "secure_port" : "port", entry.port).text("status", entry.up ? "UP" : "OUT_OF_SERVICE");
  // The name of the service loses its case. These keep it.
  out.text("vip_address", entry.service).text("secure_vip_address", entry.service);
  out.key("lease")
      .open_object()
      .count("duration_s", lease_s)
      .count("interval_s", std::max(1U, lease_s / 3))
      .close_object();
  out.key("metadata").open_object();
  for (const auto& [key, value] : entry.metadata) out.text(key, value);
  out.close_object().close_object();
  return text;
}

bool has_no_weight(const Entry& entry) {
  const auto weight = entry.metadata.find("weight");
  return weight != entry.metadata.end() && weight->second.starts_with('0') &&
         weight->second.find_first_not_of("0.") == std::string::npos;
}

/// Whether the layout writes the two entries differently.
bool tells_apart(const Layout& layout, const Entry& one, const Entry& other) {
  const auto first = layout.write(one);
  const auto second = layout.write(other);
  return first && second && *first != *second;
}

class Comparison {
 public:
  Comparison(Side side, const std::string& service, const ServiceState& state, const Surroundings& around)
      : side_(side), service_(service), state_(state), around_(around), here_(state.items[side]) {}

  Plan plan() && {
    if (side_ == Side::other)
      for (const auto& [key, obstacle] : state_.obstacles) barred_.try_emplace(obstacle.service, obstacle.why);
    switch (around_.sources[opposite(side_)]) {
      case Source::unreachable:
        keep_all();
        break;
      case Source::given_up:
        end_outdated();
        break;
      case Source::complete:
        copy_originals();
        remove_unwanted();
        break;
      case Source::ignored:
        remove_unwanted();
        for (const auto& [key, item] : here_)
          if (is_of_other_link(item)) advise_of_link(item, " stay; to remove them, add --link ");
        break;
    }
    return std::move(plan_);
  }

 private:
  void add(Write write, const Entry& copy, const std::string& source = {}, bool restores = false) {
    plan_.steps.push_back({std::move(write), address_of(copy), source, restores, copy.service});
  }

  bool is_of_other_link(const Item& item) const {
    return !item.entry.origin.empty() && item.entry.origin != around_.link.name;
  }

  void advise_of_link(const Item& copy, const char* text) {
    plan_.advice.insert("copies of the link " + copy.entry.origin +
                        (side_ == Side::muster ? " in muster" : " in the other registry") + text + copy.entry.origin);
  }

  void keep_all() {
    for (const auto& [key, item] : here_) {
      if (item.own && barred_.contains(item.entry.service)) {
        remove(key, item);
      } else if (item.own) {
        plan_.kept.push_back(key);
      }
    }
    for (const auto& [key, item] : state_.lost[side_]) {
      if (barred_.contains(item.entry.service)) continue;
      auto value = side_ == Side::muster ? registration_of(item.entry, item.ip, around_.link.lease_s) : item.value;
      add({Write::Kind::create, key, std::move(value)}, item.entry, key, /*restores=*/true);
    }
  }

  void end_outdated() {
    for (const auto& [key, item] : here_) {
      if (!item.own || item.ending || !state_.outdated[side_].contains(key)) continue;
      if (side_ == Side::other) {
        remove(key, item);
        continue;
      }
      add({Write::Kind::replace, key, registration_of(item.entry, item.ip, ending_lease_s)}, item.entry, key);
    }
  }

  void remove_unwanted() {
    for (const auto& [key, item] : here_) {
      if (!item.own) continue;
      if (wanted_.contains(key)) {
        plan_.kept.push_back(key);
      } else {
        remove(key, item);
      }
    }
  }

  void remove(const std::string& key, const Item& item) { add({Write::Kind::remove, key, {}, item.value}, item.entry); }

  void copy_originals() {
    for (const auto& [key, item] : here_) {
      if (!item.entry.origin.empty()) continue;
      for (auto& address : addresses_of(item)) (item.dead ? dead_ : taken_).insert(std::move(address));
      spelled_by_originals_.insert(item.entry.service);
    }
    for (const auto& [key, item] : here_)
      if (item.own) spelled_by_copies_.insert(item.entry.service);
    weighted_ = side_ == Side::other && !around_.layout.has_weights() && has_weighted_original();
    // Of several originals at one address, one that is up counts.
    for (const bool up : {true, false}) {
      if (!up && side_ == Side::other) break;
      for (const auto& [key, item] : state_.items[opposite(side_)])
        if (item.entry.origin.empty() && item.entry.up == up) copy(key, item);
    }
    for (const auto& [key, item] : here_) {
      if (!is_of_other_link(item) || !copied_.contains(copy_id(around_.link.name, item.entry))) continue;
      advise_of_link(item,
                     " cover the same instances, which are then listed twice; if that is this link with "
                     "another URL, add --link ");
    }
    if (side_ == Side::other) advise_of_future_spelling();
  }

  bool has_weighted_original() const {
    for (const Side side : sides) {
      for (const auto& [key, item] : state_.items[side])
        if (item.entry.origin.empty() && item.entry.up && !has_no_weight(item.entry)) return true;
    }
    return false;
  }

  /// muster does not keep the case of a name. Unless an instance there shows it, only the other registry does.
  void advise_of_spelling(const Entry& copy, const std::string& registered) {
    if (copy.service == registered || around_.link.spellings.contains(service_)) return;
    if (std::exchange(spelling_checked_, true)) return;
    Entry without = copy;
    without.service = registered;
    if (!tells_apart(around_.layout, copy, without)) return;
    plan_.advice.insert("exports are spelled " + copy.service + " only while the other registry has such entries, " +
                        "and later " + registered + "; add --spell " + copy.service);
  }

  /// For a service that has not begun to move.
  void advise_of_future_spelling() {
    const auto is_original = [](const auto& one) { return one.second.entry.origin.empty(); };
    if (std::any_of(state_.items.muster.begin(), state_.items.muster.end(), is_original)) return;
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
    if (!copied_.insert(entry.id).second) return;
    entry.origin = entry.metadata[origin_key] = around_.link.name;
    if (side_ == Side::muster) return import_entry(source, entry);
    entry.service = spelling(entry.service);
    advise_of_spelling(entry, original.entry.service);
    advise_of_tls(entry);
    export_entry(source, entry);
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
    if (exists && there->second.entry == entry && there->second.ip == ip && !there->second.ending) return;
    const auto kind = exists ? Write::Kind::replace : Write::Kind::create;
    add({kind, entry.id, registration_of(entry, ip, around_.link.lease_s)}, entry, source);
  }

  void export_entry(const std::string& source, const Entry& entry) {
    const auto records = around_.layout.write(entry);
    if (!records) {
      plan_.skipped[source] = records.error().message;
      return;
    }
    if (const auto bar = barred_.find(entry.service); bar != barred_.end() && !records->empty()) {
      plan_.skipped[source] = bar->second;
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
      add(std::move(write), entry, source);
    }
  }

  /// muster ignores the case of names, but callers in the other registry do not.
  const std::string& spelling(const std::string& registered) const {
    const auto chosen = around_.link.spellings.find(service_);
    if (chosen != around_.link.spellings.end()) return chosen->second;
    if (spelled_by_originals_.contains(registered)) return registered;
    if (!spelled_by_originals_.empty()) return *spelled_by_originals_.begin();
    return registered != service_ || spelled_by_copies_.empty() ? registered : *spelled_by_copies_.begin();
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
  const std::string& service_;
  const ServiceState& state_;
  const Surroundings& around_;
  const Items& here_;
  std::set<std::string> taken_;   ///< addresses of the originals here
  std::set<std::string> dead_;    ///< and of those that give way to a live one
  std::set<std::string> copied_;  ///< ids of copies
  std::set<std::string> wanted_;  ///< their keys
  std::set<std::string> spelled_by_originals_;
  std::set<std::string> spelled_by_copies_;
  bool weighted_ = false;  ///< instances of weight 0 would get calls that they must not get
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
