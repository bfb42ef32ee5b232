#include "server/api/v1/search/pages.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "proto/v1/json_writer.hpp"
#include "proto/v1/nearest.hpp"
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
  if (counts.reserves_idle + counts.reserves_in_use == 0) return;
  out.key("reserves").open_object().count("idle", counts.reserves_idle).count("in_use", counts.reserves_in_use);
  out.close_object();
}

std::size_t rank_of(const ServiceRow& service) {
  return static_cast<std::size_t>(service.health());
}

/// Unlike the other counts, these have each instance once.
void write_states(JsonWriter& out, const Counts& counts) {
  const auto of = [&](core::Status status) -> std::size_t { return counts.statuses[static_cast<std::size_t>(status)]; };
  out.key("states").open_object().count("up", counts.up() - counts.late_up - counts.preserved_up);
  out.count("late", counts.late_up).count("preserved", counts.preserved_up).count("down", of(core::Status::down));
  out.count("unknown", of(core::Status::unknown)).count("starting", of(core::Status::starting));
  out.count("drained", counts.drained_out_of_service);
  out.count("out_of_service", of(core::Status::out_of_service) - counts.drained_out_of_service).close_object();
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
  write_state_counts(out, service.counts);
  out.count("eureka", service.counts.eureka);
  if (service.flapping > 0) out.count("flapping", service.flapping);
  if (service.counts.instances == 0) out.time("gone_since", service.gone_ms);
  if (const Counts& counts = service.counts; counts.reserves > 0)
    out.key("own").open_object().count("instances", counts.own()).count("up", counts.own_up()).close_object();
  if (service.disruption != nullptr) write_disruption(out, *service.disruption);
  if (matches != nullptr) out.count("matched", matches->matched).count("matched_up", matches->matched_up);
  if (details_from != nullptr) {
    write_states(out, service.counts);
    labels_of(*details_from, service.name).write(out);
  }
  out.close_object();
  return text;
}

/// Returns the services that pass, ordered by health and then by name.
std::vector<const ServiceRow*> worst_first(const std::vector<ServiceRow>& services, const PageQuery& query) {
  std::array<std::vector<const ServiceRow*>, service_healths.size()> by_rank;
  for (const ServiceRow& service : services) {
    const auto is_in_name = [&](const std::string& word) { return service.name.find(word) != std::string_view::npos; };
    if (query.health.passes(service.health()) && std::all_of(query.words.begin(), query.words.end(), is_in_name))
      by_rank[rank_of(service)].push_back(&service);
  }
  std::vector<const ServiceRow*> out;
  for (const auto& rows : by_rank) out.insert(out.end(), rows.begin(), rows.end());
  return out;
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
  for (const ServiceRow* service : worst_first(services, {})) {
    const bool has_failed = service->disruption != nullptr && service->disruption->has_failed();
    if (service->health() > ServiceHealth::degraded && !(has_failed && service->counts.instances > 0)) continue;
    if (++written > troubled_services_max) break;
    out.raw(service_text(*service));
  }
  write_overdue_hosts(out.close_array().key("overdue_hosts"), moment);
  write_on_reserve(out, services);
  out.key("certificate");
  if (certificate_expiry_ms == 0)
    out.null();
  else
    out.open_object().time("expires_at", certificate_expiry_ms).close_object();
  out.close_object();
  return page;
}

Page services_page(const RegistryMoment& moment, const PageQuery& query) {
  const std::vector<ServiceRow> services = count_services(moment);
  const std::vector<const ServiceRow*> rows = worst_first(services, query);
  auto row = std::partition_point(rows.begin(), rows.end(), [&](const ServiceRow* service) {
    return std::pair(rank_of(*service), service->name) <=
           std::pair(query.after.rank, std::string_view(query.after.service));
  });
  Page page;
  JsonWriter out(page.body);
  out.open_object().count("total", rows.size()).key("services").open_array();
  const ServiceRow* last = nullptr;
  for (std::size_t written = 0; row != rows.end() && written < query.limit; ++row, ++written) {
    const std::string text = service_text(**row, nullptr, query.details ? &moment : nullptr);
    if (last != nullptr && page.body.size() + text.size() > page_bytes_max) break;
    out.raw(text);
    last = *row;
  }
  const bool has_more = last != nullptr && row != rows.end();
  out.close_array().text_or_null("next", has_more ? cursor_text(query.order, rank_of(*last), last->name, {}) : "");
  if (rows.empty() && query.words.size() == 1) suggest_service(out, services, query.words.front());
  out.close_object();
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
  out.open_object().count("total", findings.counts.instances).key("counts").open_object();
  write_state_counts(out, findings.counts);
  out.close_object().key("instances").open_array();
  std::size_t written = 0;
  for (; written < std::min(query.limit, findings.rows.size()); ++written) {
    const FoundInstance& found = findings.rows[written];
    const std::string text = instance_row(found, moment.nodes);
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
