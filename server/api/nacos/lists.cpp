#include "server/api/nacos/lists.hpp"

#include <algorithm>
#include <chrono>

namespace muster::api::nacos {
namespace {

constexpr std::chrono::microseconds cost_of_host{4}, cost_of_name{1};
/// Less than a client needs to move to another node.
constexpr std::int64_t time_lead_max_ms = 50;

LiveList::Done with_report(ReportDone done) {
  return [tell = std::move(done)](const ListResult& result) {
    tell(result.list ? result.as<Report>() : std::make_shared<const Report>(too_many_lists()));
  };
}

}  // namespace

wire::Failure too_many_lists() {
  return {wire::Code::not_ready,
          "Too many lists are being encoded, or memory is short. Try again, or use another node."};
}

std::shared_ptr<LiveList> Lists::list_of(const ListQuery& query) {
  return cache_.at(
      list_key({query.healthy_only ? "healthy" : "hosts", query.service.spelled, query.names.group, query.clusters}));
}

Encoding Lists::encoding_of(const ListQuery& query, const core::ServiceViewPtr& view) const {
  const auto encode = [query, view, slot = slot_](const ListPtr& last) {
    HostList list = encode_hosts({segments_of(view), query.service, slot}, query);
    if (!last || static_cast<const HostList&>(*last).hash != list.hash) list.sent_bytes = list.bytes;
    return std::make_shared<const HostList>(std::move(list));
  };
  return {encoding_cost(segments_of(view), cost_of_host), encode, ListPriority::essential};
}

void Lists::read_hosts(const ListQuery& query, LiveList::Done done) {
  const core::ServiceViewPtr view = registry_.service(query.service.key);
  list_of(query)->read({view}, [&] { return encoding_of(query, view); }, std::move(done));
}

LiveList::Followed Lists::follow_hosts(const ListQuery& query, core::Monotonic since,
                                       const std::shared_ptr<WatchGroup>& group,
                                       const std::optional<ListState>& known) {
  const core::ServiceViewPtr view = registry_.service(query.service.key);
  return list_of(query)->follow({view}, [&] { return encoding_of(query, view); }, since, group, known);
}

void Lists::report_on_service(const wire::ServiceName& name, const std::string& key,
                              const std::function<wire::OrFailure<std::string>(const ServiceHosts&)>& write,
                              ReportDone done) {
  const core::ServiceViewPtr view = registry_.service(name.key);
  const auto prepare = [&] {
    return Encoding{encoding_cost(segments_of(view), cost_of_host),
                    [view, name, write, slot = slot_](const ListPtr&) {
                      return std::make_shared<const Report>(write({segments_of(view), name, slot}));
                    },
                    ListPriority::essential};
  };
  cache_.at(list_key({"report", name.spelled, key}))->read({view}, prepare, with_report(std::move(done)));
}

Lists::ServicesPage Lists::page_of_names(const std::string& member, wire::Page page) {
  const auto write = [member, page](const ServiceList& services, const auto&) {
    std::string json;
    muster::v1::JsonWriter out(json);
    out.open_object().count("count", services.size()).key(member).open_array();
    std::vector<std::string> names;
    services.for_each(page, [&](const wire::ServiceName& name) { names.push_back(wire::bare_name(name.spelled)); });
    std::sort(names.begin(), names.end());
    for (const std::string& name : names) out.text(name);
    out.close_array().close_object();
    return json;
  };
  return {member, page, /*reads_hosts=*/false, write};
}

Encoding Lists::encoding_of(const ServicesPage& page, const std::shared_ptr<const ServiceList>& services,
                            const core::RegistryViewPtr& all) const {
  const auto encode = [write = page.write, services, all, slot = slot_](const ListPtr&) {
    return std::make_shared<const Report>(write(*services, [&](const wire::ServiceName& name) {
      return ServiceHosts{segments_with(all->segments, name.key), name, slot};
    }));
  };
  const EncodingCost of_names = cost_of_name * static_cast<std::int64_t>(std::min(page.page.size, services->size()));
  return {page.reads_hosts ? encoding_cost(all->segments, cost_of_host) : of_names, encode, ListPriority::essential};
}

/// All pages share one search.
void Lists::report_on_services(const ServiceSearch& search, ServicesPage page, ReportDone done) {
  const auto prepare = [&] {
    const core::RegistryViewPtr all = registry_.registry();
    const auto find = [all, search, slot = slot_](const ListPtr& last) {
      return std::make_shared<const ServiceList>(all->segments, search, static_cast<const ServiceList*>(last.get()),
                                                 slot);
    };
    return Encoding{cost_of_host * static_cast<std::int64_t>(all->size), find, ListPriority::essential};
  };
  page.key = list_key({"page", search.key, page.key, std::to_string(page.page.number), std::to_string(page.page.size)});
  const auto wanted = std::make_shared<const ServicesPage>(std::move(page));
  const auto tell = std::make_shared<const LiveList::Done>(with_report(std::move(done)));
  const auto write_page = [this, wanted, tell](const ListResult& found) {
    if (!found.list) return (*tell)(found);
    const auto prepare_page = [&] { return encoding_of(*wanted, found.as<ServiceList>(), registry_.registry()); };
    const ListState state =
        wanted->reads_hosts ? ListState{found.list} : ListState{.numbers = {found.as<ServiceList>()->hash()}};
    cache_.at(wanted->key)->read(state, prepare_page, *tell);
  };
  cache_.at(search.key)->read({registry_.registry()}, prepare, write_page);
}

std::int64_t Lists::next_time() {
  const auto shared_ms = static_cast<std::int64_t>(core::time_of({registry_.core().clock(), {}}));
  // After a time from a clock that was ahead, clients would take every later list for outdated.
  const std::int64_t wall_ms = std::min(registry_.wall_ms(), registry_.core().trusted_ms() + 1000);
  const std::int64_t now_ms = std::max(wall_ms, shared_ms);
  time_ms_ = std::max({time_ms_, now_ms, std::min(time_ms_ + 1, now_ms + time_lead_max_ms)});
  return time_ms_;
}

}  // namespace muster::api::nacos
