#include "server/api/v1/search/pages.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "proto/v1/json_writer.hpp"
#include "proto/v1/nearest.hpp"
#include "proto/v1/write.hpp"
#include "server/api/v1/instance_document.hpp"
#include "server/api/v1/search/host_rows.hpp"
#include "server/api/v1/search/hosts.hpp"
#include "server/api/v1/search/instance_row.hpp"
#include "server/api/v1/search/instance_search.hpp"

namespace muster::api::v1 {
namespace {

using muster::v1::JsonWriter;

/// A page takes no row that would bring it above this size, except its first. The rest to 100 KB is for its end.
constexpr std::size_t page_bytes_max = 96'000;
constexpr std::size_t troubled_services_max = 20;

void write_state_counts(JsonWriter& out, const Counts& counts) {
  out.count("instances", counts.instances).key("statuses").open_object();
  for (std::size_t status = 0; status < counts.statuses.size(); ++status)
    if (counts.statuses[status] != 0)
      out.count(model::to_string(static_cast<model::Status>(status)), counts.statuses[status]);
  out.close_object().count("late", counts.late).count("preserved", counts.preserved);
  out.count("unreachable", counts.unreachable).count("drained", counts.drained);
  if (counts.not_responding > 0) out.count("not_responding", counts.not_responding);
  if (counts.reserves_idle + counts.reserves_in_use == 0) return;
  out.key("reserves").open_object().count("idle", counts.reserves_idle).count("in_use", counts.reserves_in_use);
  out.close_object();
}

std::string_view state_name(const ServiceRow& service) {
  return service_states[rank_of(service, PageOrder::service_states)];
}

bool has_state_beyond_health(const ServiceRow& service) {
  return state_name(service) != service_healths[rank_of(service)];
}

/// `coarse` counts the instances that are not responding as late, and idle reserves as out of service.
enum class StateDetail : std::uint8_t { coarse, fine };

/// Unlike the other counts, these have each instance once.
void write_states(JsonWriter& out, const Counts& counts, StateDetail detail) {
  const auto of = [&](core::Status status) -> std::size_t { return counts.statuses[static_cast<std::size_t>(status)]; };
  const std::size_t silent = detail == StateDetail::fine ? counts.not_responding : 0;
  const std::size_t idle = detail == StateDetail::fine ? counts.reserves_idle : 0;
  out.open_object().count("up", counts.up() - counts.late_up - counts.preserved_up);
  out.count("late", counts.late_up - silent)
      .count("preserved", counts.preserved_up)
      .count("down", of(core::Status::down));
  out.count("unknown", of(core::Status::unknown)).count("starting", of(core::Status::starting));
  out.count("drained", counts.drained_out_of_service);
  out.count("out_of_service", of(core::Status::out_of_service) - counts.drained_out_of_service - idle);
  if (detail == StateDetail::fine) out.count("not_responding", silent).count("idle_reserve", idle);
  out.close_object();
}

void write_disruption(JsonWriter& out, const DisruptedService& service) {
  if (const auto& outage = service.outage) {
    out.key("outage").open_object().time("since", outage->since_ms).text("cause", core::to_string(outage->cause));
    out.boolean("failure", service.has_failed()).close_object();
  }
  if (const auto& failover = service.failover) {
    out.key("failover").open_object().time("since", failover->since_ms);
    out.text("served_by", failover->served_by).close_object();
  }
}

/// `matches` is null unless the row is part of a page of instances, and `details_from` unless details are wanted.
std::string service_text(const ServiceRow& service, const ServiceMatches* matches = nullptr,
                         const RegistryMoment* details_from = nullptr) {
  std::string text;
  JsonWriter out(text);
  out.open_object();
  if (matches == nullptr) out.text("name", service.name);
  out.text("health", service_healths[rank_of(service)]);
  if (has_state_beyond_health(service)) out.text("state", state_name(service));
  write_state_counts(out, service.counts);
  out.count("eureka", service.counts.eureka);
  if (service.flapping > 0) out.count("flapping", service.flapping);
  if (service.counts.instances == 0) out.time("gone_since", service.gone_ms);
  if (const Counts& counts = service.counts; counts.reserves > 0)
    out.key("own").open_object().count("instances", counts.own()).count("up", counts.own_up()).close_object();
  if (service.disruption != nullptr) write_disruption(out, *service.disruption);
  if (matches != nullptr) out.count("matched", matches->matched).count("matched_up", matches->matched_up);
  if (details_from != nullptr) {
    write_states(out.key("states"), service.counts, StateDetail::coarse);
    write_states(out.key("own_states"), own_counts_of(*details_from, service), StateDetail::fine);
    labels_of(*details_from, service.name).write(out);
  }
  out.close_object();
  return text;
}

/// Writes the service that was probably meant, if there is one. Precondition: the search has found nothing.
void suggest_service(JsonWriter& out, const std::vector<ServiceRow>& services, std::string_view name) {
  if (find_service(services, name) != nullptr) return;
  std::vector<std::string_view> names;
  names.reserve(services.size());
  for (const ServiceRow& service : services) names.push_back(service.name);
  if (const std::string_view near = muster::v1::nearest(name, names); !near.empty()) out.text("suggestion", near);
}

/// The member `services` of a page of instances.
class ServicesOnPage {
 public:
  ServicesOnPage(const std::vector<ServiceRow>& services, const Findings& findings)
      : services_(services), matches_(findings.services) {}

  /// Adds the service, if it exists and is new. Returns false if that would take more than `room` bytes in all.
  bool add(std::string_view name, std::size_t room) {
    const ServiceRow* service = find_service(services_, name);
    if (service == nullptr || texts_.contains(name)) return bytes_ <= room;
    const auto found = std::partition_point(matches_.begin(), matches_.end(),
                                            [&](const ServiceMatches& each) { return each.service < name; });
    const ServiceMatches matches = found != matches_.end() && found->service == name ? *found : ServiceMatches{};
    std::string text = service_text(*service, &matches);
    const std::size_t bytes = bytes_ + text.size() + 2 * name.size() + 4;  // each letter may need an escape
    if (bytes > room) return false;
    bytes_ = bytes;
    texts_.emplace(service->name, std::move(text));
    return true;
  }

  void write(JsonWriter& out) const {
    out.key("services").open_object();
    for (const auto& [name, text] : texts_) out.key(name).raw(text);
    out.close_object();
  }

 private:
  const std::vector<ServiceRow>& services_;
  const std::vector<ServiceMatches>& matches_;
  std::map<std::string_view, std::string> texts_;
  std::size_t bytes_ = 0;
};

/// Writes nothing if no service lives on its reserve.
void write_on_reserve(JsonWriter& out, const std::vector<ServiceRow>& services) {
  std::size_t total = 0;
  for (const ServiceRow& service : services) {
    if (service.counts.reserves_in_use == 0) continue;
    if (++total == 1) out.key("on_reserve").open_object().key("services").open_array();
    if (total <= troubled_services_max) out.text(service.name);
  }
  if (total > 0) out.close_array().count("total", total).close_object();
}

/// Writes nothing if the counts by health say the same.
void write_service_states(JsonWriter& out, const std::vector<ServiceRow>& services) {
  const auto differs = [](const ServiceRow& one) { return one.disruption != nullptr && has_state_beyond_health(one); };
  if (std::ranges::none_of(services, differs)) return;
  std::array<std::size_t, service_states.size()> counts{};
  for (const ServiceRow& service : services) ++counts[rank_of(service, PageOrder::service_states)];
  out.key("service_states").open_object();
  for (std::size_t rank = 0; rank < counts.size(); ++rank) out.count(service_states[rank], counts[rank]);
  out.close_object();
}

std::string host_text(const HostRow& host) {
  std::string text;
  JsonWriter out(text);
  out.open_object().text("address", host.address).text_or_null("host_name", host.name);
  out.text("health", instance_healths[static_cast<std::size_t>(host.health)]).count("instances", host.counts.instances);
  write_states(out.key("states"), host.counts, StateDetail::fine);
  out.key("services").open_array();
  for (const std::string_view service : host.services) out.text(service);
  out.close_array()
      .count("services_total", host.services_total)
      .count("absent_drains", host.absent_drains)
      .key("drain");
  if (host.drained) {
    muster::v1::write_override(out.open_object(), override_out(*host.drained));
    out.close_object();
  } else {
    out.null();
  }
  out.close_object();
  return text;
}

}  // namespace

Page summary_page(const RegistryMoment& moment, core::WallMs certificate_expiry_ms) {
  const std::vector<ServiceRow> services = count_services(moment);
  Counts counts;
  std::size_t with_instances = 0;
  std::array<std::size_t, service_healths.size()> by_health{};
  for (const ServiceRow& service : services) {
    counts.add(service.counts);
    with_instances += service.counts.instances > 0 ? 1 : 0;
    ++by_health[rank_of(service)];
  }
  Page page;
  JsonWriter out(page.body);
  out.open_object().count("services", with_instances);
  write_state_counts(out, counts);
  out.key("health").open_object();
  for (std::size_t rank = 0; rank < by_health.size(); ++rank) out.count(service_healths[rank], by_health[rank]);
  out.close_object().key("troubled").open_array();
  std::size_t written = 0;
  PageQuery by_state;
  by_state.order = PageOrder::service_states;
  for (const ServiceRow* service : worst_first(services, by_state)) {
    const bool has_failed = service->disruption != nullptr && service->disruption->has_failed();
    if (service->health() > ServiceHealth::degraded && !(has_failed && service->counts.instances > 0)) continue;
    if (++written > troubled_services_max) break;
    out.raw(service_text(*service));
  }
  write_overdue_hosts(out.close_array().key("overdue_hosts"), moment);
  write_on_reserve(out, services);
  write_service_states(out, services);
  out.key("certificate");
  if (certificate_expiry_ms == 0)
    out.null();
  else
    out.open_object().time("expires_at", certificate_expiry_ms).close_object();
  out.close_object();
  return page;
}

Page services_page(const RegistryMoment& moment, const PageQuery& query, ServiceOrder& order) {
  constexpr std::ptrdiff_t counted_at_once = 200;
  const RankedServices rows = order.of(moment, query);
  const auto first = std::ranges::partition_point(*rows, [&](const RankedService& service) {
    return std::tie(service.rank, service.name) <= std::tie(query.after.rank, query.after.service);
  });
  const auto end = first + std::min(rows->end() - first, static_cast<std::ptrdiff_t>(query.limit));
  Page page;
  JsonWriter out(page.body);
  out.open_object().count("total", rows->size()).key("services").open_array();
  std::vector<ServiceRow> counted;
  auto row = first;
  for (; row != end; ++row) {
    if ((row - first) % counted_at_once == 0) {
      std::set<std::string_view> names;
      for (const RankedService& one : std::span(row, std::min(end - row, counted_at_once) + row))
        names.insert(one.name);
      counted = count_services(moment, names);
    }
    const ServiceRow* const service = find_service(counted, row->name);
    if (service == nullptr) continue;
    const std::string text = service_text(*service, nullptr, query.details ? &moment : nullptr);
    if (row != first && page.body.size() + text.size() > page_bytes_max) break;
    out.raw(text);
  }
  std::string next;
  if (row != first && row != rows->end()) next = cursor_text(query.order, row[-1].rank, row[-1].name, {});
  out.close_array().text_or_null("next", next);
  if (next.empty()) order.forget(rows);
  if (rows->empty() && query.words.size() == 1) suggest_service(out, count_services(moment), query.words.front());
  out.close_object();
  return page;
}

Page hosts_page(const RegistryMoment& moment, const PageQuery& query) {
  const FoundHosts found = find_hosts(moment, query);
  Page page;
  JsonWriter out(page.body);
  out.open_object().count("total", found.total).key("health").open_object();
  for (std::size_t rank = 0; rank < found.by_health.size(); ++rank)
    out.count(instance_healths[rank], found.by_health[rank]);
  out.close_object().key("hosts").open_array();
  std::size_t written = 0;
  for (; written < std::min(query.limit, found.rows.size()); ++written) {
    const std::string text = host_text(found.rows[written]);
    if (written > 0 && page.body.size() + text.size() > page_bytes_max) break;
    out.raw(text);
  }
  std::string next;
  if (written > 0 && written < found.rows.size()) {
    const HostRow& last = found.rows[written - 1];
    next = cursor_text(query.order, static_cast<std::size_t>(last.health), last.address, {});
  }
  out.close_array().text_or_null("next", next).close_object();
  return page;
}

Page instances_page(const RegistryMoment& moment, const InstanceQuery& query) {
  // The search comes first, so that it counts and indexes a changed segment while that is in the processor's cache.
  const Findings findings = find_instances(moment, query);
  std::set<std::string_view> names(query.services.begin(), query.services.end());
  for (const FoundInstance& found : findings.rows) names.insert(*found.entry->service);
  const std::vector<ServiceRow> services = count_services(moment, names);
  ServicesOnPage on_page(services, findings);
  for (const std::string& service : query.services) on_page.add(service, page_bytes_max / 2);
  Page page;
  JsonWriter out(page.body);
  out.open_object().count("total", findings.counts.instances);
  if (query.order == PageOrder::match) out.count("exact", findings.exact);
  write_state_counts(out.key("counts").open_object(), findings.counts);
  out.close_object().key("instances").open_array();
  std::size_t written = 0;
  for (; written < std::min(query.limit, findings.rows.size()); ++written) {
    const FoundInstance& found = findings.rows[written];
    const std::string text = instance_row(found, moment.nodes, query.words);
    const std::size_t used = std::min(page.body.size() + text.size(), page_bytes_max);
    if (!on_page.add(*found.entry->service, written == 0 ? std::string::npos : page_bytes_max - used)) break;
    out.raw(text);
  }
  out.close_array();
  on_page.write(out);
  std::string next;
  if (written > 0 && written < findings.rows.size()) {
    const FoundInstance& last = findings.rows[written - 1];
    next = cursor_text(query.order, last.rank, *last.entry->service, last.entry->id);
  }
  out.text_or_null("next", next);
  if (findings.counts.instances == 0) {
    page.warning = query.warning;
    if (!query.services.empty())
      suggest_service(out, count_services(moment), query.services.front());
    else if (query.words.size() == 1)
      suggest_service(out, count_services(moment), query.words.front());
  }
  out.close_object();
  return page;
}

}  // namespace muster::api::v1
