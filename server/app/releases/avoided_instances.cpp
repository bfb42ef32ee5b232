#include "server/app/releases/avoided_instances.hpp"

#include <algorithm>
#include <format>
#include <ranges>
#include <string_view>
#include <utility>

#include "proto/model/service_name.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::seconds watchers_count_period{5};
/// At one time. The census has room for few questions, and operators need some too.
constexpr std::size_t services_counted_max = 20;

}  // namespace

std::string AvoidedInstance::text() const {
  const std::string who = callers == 1 ? "its caller" : std::format("{} of its {} callers", avoided_by, callers);
  return std::format("{} of {} is UP, but {} {} it.", key.id, model::name_with_slashes(key.service), who,
                     avoided_by == 1 ? "avoids" : "avoid");
}

void AvoidedInstances::add(const core::Node& node, const std::string& caller, const model::ServiceReport& report,
                           core::Monotonic now) {
  if (const auto known = services_.find(report.service); known != services_.end())
    if (const auto earlier = known->second.by_caller.extract(caller)) ejections_ -= earlier.mapped().ids.size();
  Ejections fresh{.ids = {}, .reported_at = now};
  for (const std::string& id : report.ejected)
    if (node.instance({report.service, id}).entry && !std::ranges::contains(fresh.ids, id)) fresh.ids.push_back(id);
  if (fresh.ids.empty() || ejections_ + fresh.ids.size() > ejections_max) return;
  ejections_ += fresh.ids.size();
  services_[report.service].by_caller.emplace(caller, std::move(fresh));
}

void AvoidedInstances::forget_old(core::Monotonic now) {
  for (Service& service : services_ | std::views::values) {
    std::erase_if(service.by_caller, [&](const auto& item) {
      const bool is_old = now - item.second.reported_at > report_memory;
      if (is_old) ejections_ -= item.second.ids.size();
      return is_old;
    });
  }
  std::erase_if(services_, [](const auto& item) { return item.second.by_caller.empty(); });
}

std::vector<std::string> AvoidedInstances::take_services_to_count(core::Monotonic now) {
  std::vector<std::pair<core::Monotonic, std::string>> due;
  for (const auto& [name, service] : services_)
    if (service.next_count <= now) due.emplace_back(service.next_count, name);
  std::ranges::sort(due);
  std::vector<std::string> out;
  for (auto& [time, name] : due | std::views::take(services_counted_max)) {
    services_.at(name).next_count = now + watchers_count_period;
    out.push_back(std::move(name));
  }
  return out;
}

void AvoidedInstances::set_watchers(const std::string& service, std::uint64_t watchers) {
  if (const auto known = services_.find(service); known != services_.end()) known->second.watchers = watchers;
}

std::vector<AvoidedInstance> AvoidedInstances::list(const core::Node& node) const {
  std::vector<AvoidedInstance> out;
  for (const auto& [name, service] : services_) {
    if (!service.watchers) continue;
    std::map<std::string_view, std::uint64_t> avoided_by;
    for (const Ejections& ejections : service.by_caller | std::views::values)
      for (const std::string& id : ejections.ids) ++avoided_by[id];
    for (const auto& [id, count] : avoided_by) {
      core::Key key{name, std::string(id)};
      if (const core::EntryPtr entry = node.instance(key).entry; entry && entry->visible == core::Status::up)
        out.push_back({std::move(key), count, std::max<std::uint64_t>(*service.watchers, service.by_caller.size())});
    }
  }
  return out;
}

}  // namespace muster::app
