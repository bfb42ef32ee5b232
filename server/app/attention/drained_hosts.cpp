#include "server/app/attention/drained_hosts.hpp"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <memory>
#include <tuple>

#include "proto/model/service_name.hpp"
#include "proto/model/sorting.hpp"
#include "server/api/v1/instance_document.hpp"
#include "server/core/encoding/drain_ledger.hpp"
#include "server/core/encoding/stored_requests.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::app {
namespace {

constexpr std::size_t drains_read_max = 5'000, instances_read_max = 100'000, drained_hosts_written_max = 20;

void add_distinct(std::vector<std::string>& texts, std::string_view text) {
  constexpr std::size_t texts_max = 3;
  if (!text.empty() && texts.size() < texts_max && std::ranges::count(texts, text) == 0) texts.emplace_back(text);
}

void keep_earliest(core::WallMs& kept_ms, core::WallMs time_ms) {
  kept_ms = kept_ms == 0 ? time_ms : std::min(kept_ms, time_ms);
}

/// Empty if no registration is known.
std::string_view payload_of(const DrainedInstance& drain) {
  if (!drain.place || !drain.place->record.registration) return {};
  return *drain.place->record.registration->payload;
}

bool is_drained(const core::Record& record) {
  return core::override_value(record) == core::Status::out_of_service;
}

class DrainsByHost {
 public:
  /// Returns false if the limit of drains is reached.
  bool add(DrainedInstance drain, bool is_registered) {
    DrainedHost& host = entry_for(model::addresses_in(payload_of(drain)).address);
    const core::Record& record = drain.entry->record;
    if (is_registered) {
      ++host.registered;
      if (record.override_->until_ms == 0) keep_earliest(host.endless_since_ms, core::overridden_since(record));
    }
    host.drains.push_back(std::move(drain));
    return ++drains_ < drains_read_max;
  }

  void add_host(const core::EntryPtr& entry) {
    if (const auto machine = core::DrainedMachine::of(entry->key())) entry_for(machine->address).of_host = entry;
  }

  std::vector<DrainedHost> hosts;

 private:
  DrainedHost& entry_for(std::string_view address) {
    if (address.empty()) return hosts.emplace_back();
    const auto [found, is_new] = positions_.try_emplace(std::string(address), hosts.size());
    if (is_new) hosts.push_back({.address = found->first});
    return hosts[found->second];
  }

  boost::unordered_flat_map<std::string, std::size_t> positions_;
  std::size_t drains_ = 0;
};

void add_registered_drains(const core::Node& node, const api::ServiceFilter& readable, DrainsByHost& out) {
  std::size_t read = 0;
  const core::ServicesViewPtr services = readable.select(node.services());
  for (const core::ServicesView::Group& group : services->groups) {
    for (const core::ServiceSummary& summary : *group) {
      if (summary.counts[static_cast<std::size_t>(core::Status::up)] == summary.size) continue;
      const core::ServiceViewPtr service = node.service(*summary.name);
      if (!service) continue;
      for (const core::SegmentPtr& segment : service->segments) {
        for (const core::EntryPtr& entry : segment->entries) {
          if (++read > instances_read_max) return;
          if (is_drained(entry->record) && !out.add({entry, entry}, /*is_registered=*/true)) return;
        }
      }
    }
  }
}

void add_absent_drains(const core::Node& node, const api::ServiceFilter& readable, DrainsByHost& out) {
  for (const core::OrphanedOverride& one : node.orphaned_overrides(drains_read_max)) {
    if (!readable.shows(one.key.service)) continue;
    auto entry = std::make_shared<core::Entry>();
    entry->service = std::make_shared<const std::string>(one.key.service);
    entry->id = one.key.id;
    entry->record = one.as_record();
    if (is_drained(entry->record) && !out.add({std::move(entry), node.ended(one.key)}, /*is_registered=*/false)) return;
  }
}

void write_drain_texts(v1::JsonWriter& out, std::string_view name, const std::vector<std::string>& texts) {
  out.key(name).open_array();
  for (const std::string& text : texts) out.text(text);
  out.close_array();
}

/// Writes until when new instances are drained, and the first of those that were.
void write_new_instances(v1::JsonWriter& out, const DrainedHost& host) {
  constexpr std::size_t named_max = 5;
  if (!host.of_host) return;
  out.key("new_instances").open_object().time("until", host.of_host->record.override_->until_ms);
  out.key("drained").open_array();
  std::size_t count = 0;
  for (const DrainedInstance& one : host.drains)
    if (core::has_drain_from_host(one.entry->record) && ++count <= named_max)
      out.open_object().text("service", *one.entry->service).text("id", one.entry->id).close_object();
  out.close_array().count("total", count).close_object();
}

void write_drained_host(v1::JsonWriter& out, const DrainedHost& host, core::WallMs now_ms) {
  std::string_view host_name;
  std::size_t endless = 0;
  core::WallMs since_ms = 0, until_ms = 0;
  std::vector<std::string> by, reasons;
  const std::vector<DrainedInstance> only_host{{host.of_host, nullptr}};
  const std::vector<DrainedInstance>& drains = host.drains.empty() ? only_host : host.drains;
  for (const DrainedInstance& one : drains) {
    if (host_name.empty()) host_name = model::unpacked(payload_of(one)).host_name;
    if (host_name == host.address) host_name = {};
    const muster::v1::OverrideOut drain = api::v1::override_out(one.entry->record);
    keep_earliest(since_ms, core::overridden_since(one.entry->record));
    until_ms = std::max(until_ms, drain.until_ms);
    if (drain.until_ms == 0) ++endless;
    add_distinct(by, drain.by);
    add_distinct(reasons, drain.reason);
  }
  out.open_object().text_or_null("address", host.address).text_or_null("host_name", host_name);
  out.count("instances", host.registered).count("absent", host.drains.size() - host.registered);
  out.count("endless", endless).time("since", since_ms).time_or_null("until", endless > 0 ? 0 : until_ms);
  out.boolean("forgotten", host.is_forgotten(now_ms));
  write_drain_texts(out, "by", by);
  write_drain_texts(out, "reasons", reasons);
  write_new_instances(out, host);
  const core::Entry& example = *drains.front().entry;
  out.key("example").open_object().text("service", *example.service).text("id", example.id);
  muster::v1::write_override(out, api::v1::override_out(example.record));
  out.close_object().close_object();
}

}  // namespace

std::string DrainedHost::name() const {
  if (!address.empty()) return address;
  const core::Entry& first = *drains.front().entry;
  return model::name_with_slashes(*first.service) + " " + first.id;
}

std::vector<DrainedHost> drained_hosts(const core::Node& node, const api::ServiceFilter& readable,
                                       core::WallMs now_ms) {
  DrainsByHost drains;
  add_registered_drains(node, readable, drains);
  add_absent_drains(node, readable, drains);
  if (readable.shows_all())
    for (const core::EntryPtr& entry : node.host_drains()) drains.add_host(entry);
  const auto urgency = [now_ms](const DrainedHost& host) {
    return std::tuple(host.is_forgotten(now_ms), host.registered, host.drains.size());
  };
  model::stable_sort(drains.hosts, [&](const DrainedHost& a, const DrainedHost& b) {
    return urgency(a) != urgency(b) ? urgency(a) > urgency(b) : a.address < b.address;
  });
  return std::move(drains.hosts);
}

void write_drains(v1::JsonWriter& out, const std::vector<DrainedHost>& hosts, core::WallMs now_ms) {
  out.key("drains").open_array();
  for (std::size_t at = 0; at < std::min(hosts.size(), drained_hosts_written_max); ++at)
    write_drained_host(out, hosts[at], now_ms);
  out.close_array().count("drains_total", hosts.size());
}

}  // namespace muster::app
